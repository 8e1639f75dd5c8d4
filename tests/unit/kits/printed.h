/* Captures what a function prints to stdout and stderr, for tests of the command line. */
#ifndef DROVER_TESTS_UNIT_KITS_PRINTED_H
#define DROVER_TESTS_UNIT_KITS_PRINTED_H

#include "console/cli/command.h"

#include <assert.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

struct printed {
	int saved[2]; /* the real stdout and stderr */
	int files[2];
	char out[65536];
	char err[65536];
};

void printed_begin(struct printed *c);
/* Ends the capture and fills out and err. */
void printed_end(struct printed *c);

/* Runs `drover ARGS` (words separated by single spaces) and returns its exit code. It is defined
 * here and not in printed.c, so that only tests that use it need to link all commands. */
[[maybe_unused]] static int run_line(struct printed *c, const char *line)
{
	char words[4096], program[] = "drover";
	char *argv[64] = {program};
	int argc = 1;

	assert(strlen(line) < sizeof words);
	memcpy(words, line, strlen(line) + 1);
	for (char *word = strtok(words, " "); word; word = strtok(NULL, " "))
		argv[argc++] = word;
	/* Do not read or change the files of the person who runs the tests. */
	setenv("XDG_CONFIG_HOME", "/nonexistent", 1);
	setenv("XDG_STATE_HOME", "/nonexistent", 1);
	printed_begin(c);
	int code = command_main(argc, argv);
	printed_end(c);
	return code;
}

#endif
