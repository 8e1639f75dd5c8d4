/* What every fuzz target defines. libFuzzer calls it with generated inputs, and replay.c with
 * stored ones. It returns 0, and aborts if the input reveals a bug. */
#ifndef DROVER_TESTS_FUZZ_TARGET_H
#define DROVER_TESTS_FUZZ_TARGET_H

#include <stddef.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#endif
