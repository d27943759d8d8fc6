// libprotobuf's C++ codec for the measured messages, and a counter of all allocations.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

enum { PROTOBUF_HEARTBEAT, PROTOBUF_ASSIGNMENT, PROTOBUF_BATCH };
// The source of a message's memory: one allocation per part, a fresh arena per message, or a reused message.
enum { PROTOBUF_HEAP, PROTOBUF_ARENA, PROTOBUF_REUSE };

// Decodes and destroys `times` messages; false when one is refused.
bool protobuf_decode(int message, int memory, const void *bytes, size_t count, int times);

// Parses a message for encoding, in the given kind of memory; NULL when it is refused.
void *protobuf_parse(int message, int memory, const void *bytes, size_t count);
// Writes the message `times` times to `output`, and returns its size in bytes.
size_t protobuf_encode(void *message, void *output, size_t room, int times);
// Writes the message once, with its maps in order.
size_t protobuf_encode_in_order(void *message, void *output, size_t room);

// The whole process's calls of malloc and its relatives since the start.
uint64_t allocation_count(void);

// Makes the optimiser treat a value as used.
void observe(const void *value);

#ifdef __cplusplus
}
#endif
