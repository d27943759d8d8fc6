#include <sodium.h>

#include "crc32c.h"
