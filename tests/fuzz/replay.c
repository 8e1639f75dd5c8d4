/* Runs a fuzz target on each file that is named, as libFuzzer does, in builds without it. */
#include "tests/fuzz/target.h"

#include "common/file.h"

#include <stdio.h>
#include <stdlib.h>

#define INPUT_BYTES_MAX (1 << 20)

int main(int argc, char **argv)
{
	for (int i = 1; i < argc; i++) {
		struct buf input;

		fprintf(stderr, "Running: %s\n", argv[i]);
		buf_init(&input, INPUT_BYTES_MAX);
		if (file_read(argv[i], &input)) {
			perror(argv[i]);
			return 1;
		}
		/* In an allocation of its exact size, a sanitizer notices a read past the end. */
		uint8_t *exact = malloc(input.len);
		if (!exact)
			return 1;
		if (input.len)
			memcpy(exact, input.data, input.len);
		LLVMFuzzerTestOneInput(exact, input.len);
		free(exact);
		buf_done(&input);
	}
	return 0;
}
