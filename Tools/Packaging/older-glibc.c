// Lets programs that are linked on Debian 12 load on glibc 2.34.
//
// Swift's Glibc module refers to hypotf, which the linker would bind to its newest version, that of glibc 2.35. Since
// 2.27, glibc has had the same function under a second name, whose version has not changed.

float hypotf32(float x, float y);

__attribute__((visibility("hidden"))) float hypotf(float x, float y) { return hypotf32(x, y); }
