/* Prints what the console learns of a running cluster, a line of JSON each, until it is ended or
 * its reader is gone:
 *
 *   live_dump CLUSTER_INI [entries]
 *
 * At SIGTERM it says on stderr how long its longest call took and how long it took to end, in ms.
 */
#include "common/clock.h"
#include "console/watch/model/live.h"
#include "console/cli/cli.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static volatile sig_atomic_t ended;
static uint64_t longest_us;

static void on_end(int number)
{
	(void)number;
	ended = 1;
}

static uint64_t took(uint64_t since_us)
{
	uint64_t us = clock_mono_us() - since_us;

	longest_us = us > longest_us ? us : longest_us;
	return us;
}

static void print_all(struct live *l)
{
	uint64_t since_us = clock_mono_us();
	struct news r;

	while (live_next(l, &r)) {
		took(since_us);
		char *line = news_print(&r);
		puts(line ? line : "no memory");
		free(line);
		news_done(&r);
		since_us = clock_mono_us();
	}
	fflush(stdout);
}

static void watch(struct live *l)
{
	while (!ended && !ferror(stdout)) {
		uint64_t since_us = clock_mono_us();
		uint32_t wait_ms = live_tick(l);
		took(since_us);
		poll(&(struct pollfd){.fd = live_fd(l), .events = POLLIN}, 1, (int)wait_ms);
		print_all(l);
	}
}

int main(int argc, char **argv)
{
	struct cli cli = {.config = argc > 1 ? argv[1] : NULL};
	struct err e = {0};
	struct live *l;

	signal(SIGTERM, on_end);
	if (cli_load(&cli, &e) || live_new(&l, &cli, &e)) {
		fprintf(stderr, "live_dump: %s\n", e.text);
		return 1;
	}
	live_want_entries(l, argc > 2 && strcmp(argv[2], "entries") == 0);
	watch(l);
	uint64_t since_us = clock_mono_us();
	live_free(l);
	fprintf(stderr, "longest call %.1f ms, end %.1f ms\n", (double)longest_us / 1000,
		(double)(clock_mono_us() - since_us) / 1000);
	cli_done(&cli);
	return 0;
}
