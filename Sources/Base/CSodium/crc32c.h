// The processor's CRC-32C instruction, which neither libsodium nor Swift offers.
#include <stdbool.h>
#include <stdint.h>

#if defined(__x86_64__)
static inline bool crc32c_has_instruction(void) {
    uint32_t a = 1, b, c = 0, d;
    __asm__("cpuid" : "+a"(a), "=b"(b), "+c"(c), "=d"(d));
    return c >> 20 & 1;  // SSE 4.2
}

static inline uint32_t crc32c_add_word(uint32_t state, uint64_t word) {
    uint64_t wide = state;
    __asm__ volatile("crc32q %1, %0" : "+r"(wide) : "r"(word));
    return (uint32_t)wide;
}
#else
static inline bool crc32c_has_instruction(void) { return false; }
static inline uint32_t crc32c_add_word(uint32_t state, uint64_t word) { __builtin_trap(); }
#endif
