#include "console/testing/faults/play.h"

#include "common/clock.h"
#include "console/cluster/cluster.h"
#include "console/text/text.h"
#include "console/text/words.h"
#include "console/cli/cli.h"

#include <assert.h>
#include <errno.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define ASK_MS 1000
#define LOOK_MS 50

struct play {
	struct cli *cli;
	uint64_t start_ms;
	uint32_t leader; /* of group 1, when the last command began; 0: there was none */
};

/* --- commands --- */

/* Returns the last line of a command's output that is not empty. */
static void last_line(int fd, char *ret_text, size_t size)
{
	char all[4096];
	off_t end = lseek(fd, 0, SEEK_END);
	off_t from = end > (off_t)sizeof all - 1 ? end - (off_t)sizeof all + 1 : 0;
	ssize_t n = pread(fd, all, sizeof all - 1, from);

	while (n > 0 && strchr(" \t\n", all[n - 1]))
		n--;
	all[n > 0 ? n : 0] = 0;
	const char *line = strrchr(all, '\n');
	struct text t = text_in(ret_text, size);
	text_put(&t, "%s", line ? line + 1 : all);
}

/* Runs this program again, with stdout and stderr going to fd. */
static int run_self(char *const *argv, int fd)
{
	posix_spawn_file_actions_t actions;
	int status = 0;
	pid_t pid;

	posix_spawn_file_actions_init(&actions);
	int rc = posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", 0, 0);
	if (rc == 0)
		rc = posix_spawn_file_actions_adddup2(&actions, fd, STDOUT_FILENO);
	if (rc == 0)
		rc = posix_spawn_file_actions_adddup2(&actions, fd, STDERR_FILENO);
	if (rc == 0)
		rc = posix_spawn(&pid, "/proc/self/exe", &actions, NULL, argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	if (rc)
		return EXIT_FAILED;
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_FAILED;
}

/* Returns the exit code, and the last line of the output. */
static int run_command(const struct play *p, const char *text, char *ret_said, size_t size)
{
	static char program[] = "drover", config[] = "-c", yes[] = "--yes";
	char line[CONF_LINE_MAX + 2], *argv[SCHEDULE_WORDS_MAX + 5] = {program, config};
	int fd = memfd_create("drover-chaos", MFD_CLOEXEC);

	argv[2] = p->cli->conf->path;
	snprintf(line, sizeof line, "%s", text);
	int n = words_split(line, argv + 3, SCHEDULE_WORDS_MAX);
	assert(n > 0); /* schedule_parse has already parsed it */
	if (fd < 0) {
		snprintf(ret_said, size, "cannot be run: %s", strerror(errno));
		return EXIT_FAILED;
	}
	if (command_find(argv[3])->traits & COMMAND_DESTRUCTIVE)
		argv[3 + n] = yes;
	int code = run_self(argv, fd);
	last_line(fd, ret_said, size);
	close(fd);
	return code;
}

/* --- expectations --- */

static bool is_led(const struct cluster_view *view)
{
	for (unsigned group = 0; group <= view->conf->shards; group++) {
		if (!cluster_leader(view, group))
			return false;
	}
	return view->health != HEALTH_NO_QUORUM;
}

static bool is_so(const struct play *p, enum schedule_state state, const struct cluster_view *view)
{
	const struct cluster_node *leader = cluster_leader(view, 1);

	switch (state) {
	case EXPECT_LEADER:
		return is_led(view);
	case EXPECT_ANOTHER_LEADER:
		return is_led(view) && leader->conf->id != p->leader;
	case EXPECT_QUORUM:
		return view->health != HEALTH_NO_QUORUM;
	case EXPECT_NO_QUORUM:
		return view->health == HEALTH_NO_QUORUM;
	case EXPECT_HEALTHY:
		return view->health == HEALTH_HEALTHY;
	case EXPECT_VERIFY:
	case EXPECT_STATES:
		break;
	}
	return false;
}

/* Checks once. A violation is final, because waiting does not make different data equal. */
static int look(const struct play *p, const struct schedule_step *step, struct play_result *r)
{
	if (step->state == EXPECT_VERIFY) {
		int code = run_command(p, "verify", r->detail, sizeof r->detail);
		return code == EXIT_DONE || code == EXIT_VIOLATION ? code : EXIT_FAILED;
	}
	struct err e;
	struct cluster_view *view = cluster_look(p->cli, ASK_MS, &e);
	bool so = view && is_so(p, step->state, view);
	snprintf(r->detail, sizeof r->detail, "%.290s", view ? view->verdict : e.text);
	cluster_view_free(view);
	return so ? EXIT_DONE : EXIT_FAILED;
}

static int await(const struct play *p, const struct schedule_step *step, struct play_result *r)
{
	uint64_t deadline_ms = clock_mono_ms() + step->within_ms;

	for (;;) {
		int code = look(p, step, r);
		if (code != EXIT_FAILED || clock_mono_ms() >= deadline_ms || cli_interrupted())
			return code;
		cli_sleep_ms(LOOK_MS);
	}
}

/* --- steps --- */

static int do_command(struct play *p, const struct schedule_step *step, struct play_result *r)
{
	p->leader = cluster_ask_leader(p->cli, 1, ASK_MS);
	int code = run_command(p, step->text, r->detail, sizeof r->detail);
	if (code == EXIT_VIOLATION || code == EXIT_INTERRUPTED)
		return code;
	/* A degraded cluster counts as success: faults are meant to degrade it. */
	bool done = code == EXIT_DONE || code == EXIT_DEGRADED;
	return done == (step->verb == SCHEDULE_DO) ? EXIT_DONE : EXIT_FAILED;
}

int play_schedule(struct cli *cli, const struct schedule *s,
		  void (*tell)(void *ctx, const struct play_result *result), void *ctx)
{
	struct play p = {.cli = cli, .start_ms = clock_mono_ms()};
	int code = EXIT_DONE;

	for (uint32_t i = 0; i < s->n && code == EXIT_DONE; i++) {
		const struct schedule_step *step = &s->steps[i];
		struct play_result r = {.step = step};
		uint64_t now_ms = clock_mono_ms();
		if (now_ms < p.start_ms + step->at_ms)
			cli_sleep_ms(p.start_ms + step->at_ms - now_ms);
		if (cli_interrupted())
			return EXIT_INTERRUPTED;
		now_ms = clock_mono_ms();
		r.at_ms = now_ms - p.start_ms;
		code = step->verb == SCHEDULE_EXPECT ? await(&p, step, &r)
						     : do_command(&p, step, &r);
		code = cli_interrupted() ? EXIT_INTERRUPTED : code;
		r.code = code;
		r.took_ms = clock_mono_ms() - now_ms;
		tell(ctx, &r);
	}
	return code;
}

bool play_put_right(struct cli *cli)
{
	static const char *const commands_right[] = {"resume all", "start all", "heal"};
	const struct play p = {.cli = cli};
	char said[300];
	bool right = true;

	for (size_t i = 0; i < sizeof commands_right / sizeof commands_right[0]; i++) {
		int code = run_command(&p, commands_right[i], said, sizeof said);
		/* A node that is down cannot be resumed; it is started next. */
		right &= i == 0 || code == EXIT_DONE || code == EXIT_DEGRADED;
	}
	return right;
}
