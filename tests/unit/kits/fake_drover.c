#include "tests/unit/kits/fake_drover.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char script[] =
	"#!/bin/sh\n"
	"echo \"$*\" >>\"${0%/*}/calls\"\n"
	"case $* in\n"
	"*--dry-run*n2*) echo \"would $1 n2 and with it the quorum\"; exit 4 ;;\n"
	"*--dry-run*) echo \"would $*\" ;;\n"
	"kill*) echo n1: killed ;;\n"
	"snapshot*) seq -f 'n%g: copied with a rather long line to tell of it' \"$4\" ;;\n"
	"status*) printf 'one\\ntwo\\nthree\\n' ;;\n"
	"resume*) echo 'waiting for n1 to answer ...' >&2; echo n1: resumed ;;\n"
	"verify*) echo 'drover verify: they differ' >&2; exit 1 ;;\n"
	"wal*) cat ;;\n"
	"stress*) trap 'echo interrupted; exit 130' INT; echo begun\n"
	"\twhile :; do sleep 0.02; done ;;\n"
	"logs*) yes 'a line of a log' | head -c 9000000; echo the last ;;\n"
	"help*) [ -t 0 ] || (: </dev/tty) 2>/dev/null || echo \"no terminal, $NO_COLOR\" ;;\n"
	"esac\n";

static char directory[64], path[96], calls_path[96], calls[8192];

const char *fake_drover_begin(void)
{
	strcpy(directory, "/tmp/fake_drover.XXXXXX");
	char *made = mkdtemp(directory);
	assert(made);
	snprintf(path, sizeof path, "%s/drover", directory);
	snprintf(calls_path, sizeof calls_path, "%s/calls", directory);
	FILE *f = fopen(path, "we");
	assert(f);
	fputs(script, f);
	fclose(f);
	chmod(path, 0700);
	return path;
}

const char *fake_drover_calls(void)
{
	FILE *f = fopen(calls_path, "re");

	calls[0] = 0;
	if (f) {
		calls[fread(calls, 1, sizeof calls - 1, f)] = 0;
		fclose(f);
	}
	return calls;
}

void fake_drover_end(void)
{
	unlink(path);
	unlink(calls_path);
	rmdir(directory);
}

void fake_drover_await(struct jobs *j)
{
	struct pollfd fds[2 * JOBS_MAX];

	do {
		size_t n = jobs_poll(j, fds, 2 * JOBS_MAX);
		/* A process that has closed its pipes gives no further event when it ends. */
		poll(fds, n, n ? 1000 : 1);
	} while (!jobs_step(j));
}
