// The code that protoc generated in the scratch folder, which the build passes with -I.
#include "link.pb.cc"
