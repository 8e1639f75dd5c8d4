#include "console/watch/ui/job.h"

#include "common/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define ARGUMENTS_MAX 256
#define READ_BYTES 65536
#define READS_MAX 16 /* of one job in a step, so that it cannot block the screen */
#define END_MS 2000  /* time between an interrupt and a kill */

extern char **environ;

struct running_job {
	struct ui_job job;
	char *text;
	pid_t pid;
	int fds[2]; /* for its output and its errors; -1: ended */
};

struct jobs {
	char *program, *config;
	uint32_t next_id;
	size_t n;
	struct running_job items[JOBS_MAX]; /* in ascending order of id */
	uint32_t keep;			    /* the job to be kept; 0: none */
	size_t kept_n;
	struct running_job kept[JOBS_KEPT_MAX]; /* ended jobs, the newest first */
};

struct jobs *jobs_new(const char *program, const char *config)
{
	struct jobs *j = calloc(1, sizeof *j);

	if (!j)
		return NULL;
	j->next_id = 1;
	j->program = strdup(program);
	j->config = strdup(config);
	if (j->program && j->config)
		return j;
	jobs_free(j);
	return NULL;
}

static void running_done(struct running_job *r)
{
	for (int i = 0; i < 2; i++) {
		if (r->fds[i] >= 0)
			close(r->fds[i]);
	}
	buf_done(&r->job.out);
	buf_done(&r->job.errors);
	free(r->text);
}

static void interrupt(const struct running_job *r)
{
	/* After a process was reaped, its pid may belong to another one. */
	if (r->job.running)
		kill(-r->pid, r->job.hidden ? SIGKILL : SIGINT);
}

void jobs_free(struct jobs *j)
{
	const struct timespec pause = {0, 10000000};

	if (!j)
		return;
	for (size_t i = 0; i < j->n; i++)
		interrupt(&j->items[i]);
	uint64_t until_ms = clock_mono_ms() + END_MS;
	for (size_t i = 0; i < j->n; i++) {
		pid_t pid = j->items[i].pid;
		while (waitpid(pid, NULL, WNOHANG) == 0) {
			if (clock_mono_ms() >= until_ms)
				kill(-pid, SIGKILL);
			nanosleep(&pause, NULL);
		}
		running_done(&j->items[i]);
	}
	for (size_t i = 0; i < j->kept_n; i++)
		running_done(&j->kept[i]);
	free(j->program);
	free(j->config);
	free(j);
}

/* Returns the environment with settings for output that people read here. The strings still belong
 * to environ. NULL: no memory. */
static char **plain_environment(void)
{
	static char no_color[] = "NO_COLOR=1", output[] = "DROVER_OUTPUT=table";
	size_t n = 0, used = 0;

	while (environ[n])
		n++;
	char **all = calloc(n + 3, sizeof *all);
	if (!all)
		return NULL;
	for (size_t i = 0; i < n; i++) {
		if (strncmp(environ[i], "NO_COLOR=", 9) != 0 &&
		    strncmp(environ[i], "DROVER_OUTPUT=", 14) != 0)
			all[used++] = environ[i];
	}
	all[used++] = no_color;
	all[used] = output;
	return all;
}

/* Makes "drover NAME -c CONFIG ...". A -c that the user typed comes later and so takes
 * precedence. */
static int make_arguments(const struct jobs *j, int argc, const char *const *argv,
			  char **ret_arguments, struct err *e)
{
	static char program_name[] = "drover", flag[] = "-c";
	int n = 0;

	if (argc < 1 || argc > ARGUMENTS_MAX)
		return err_set(e, ERR_INVALID, "a command must have 1 to %d words", ARGUMENTS_MAX);
	ret_arguments[n++] = program_name;
	ret_arguments[n++] = (char *)argv[0];
	if (j->config[0]) {
		ret_arguments[n++] = flag;
		ret_arguments[n++] = j->config;
	}
	for (int i = 1; i < argc; i++)
		ret_arguments[n++] = (char *)argv[i];
	ret_arguments[n] = NULL;
	return 0;
}

/* Resets the signal handlers and masks of the console for the new process. */
static void use_plain_signals(posix_spawnattr_t *attributes, short flags)
{
	sigset_t none, all;

	sigemptyset(&none);
	sigfillset(&all);
	posix_spawnattr_setsigmask(attributes, &none);
	posix_spawnattr_setsigdefault(attributes, &all);
	posix_spawnattr_setflags(attributes,
				 (short)(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | flags));
}

/* fds: stdin, stdout and stderr. The new session has no terminal, and an interrupt reaches its
 * whole process group. */
static int spawn(const struct jobs *j, char **arguments, const int *fds, pid_t *ret_pid,
		 struct err *e)
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	char **environment = plain_environment();

	if (!environment)
		return err_set(e, ERR_NOMEM, "no memory to start a command");
	posix_spawn_file_actions_init(&actions);
	for (int i = 0; i < 3; i++)
		posix_spawn_file_actions_adddup2(&actions, fds[i], i);
	posix_spawn_file_actions_addclosefrom_np(&actions, 3);
	posix_spawnattr_init(&attributes);
	use_plain_signals(&attributes, POSIX_SPAWN_SETSID);
	int rc = posix_spawn(ret_pid, j->program, &actions, &attributes, arguments, environment);
	posix_spawnattr_destroy(&attributes);
	posix_spawn_file_actions_destroy(&actions);
	free(environment);
	return rc ? err_sys(e, ERR_IO, rc, "cannot start %s", j->program) : 0;
}

/* Uses a file in memory instead of a pipe, so that nobody has to write to it while the job runs. */
static int open_input(const char *input, int *ret_fd, struct err *e)
{
	int fd = input ? memfd_create("input", MFD_CLOEXEC)
		       : open("/dev/null", O_RDONLY | O_CLOEXEC);
	size_t size = input ? strlen(input) : 0;

	if (fd < 0)
		return err_sys(e, ERR_IO, errno, "cannot set up a command's input");
	for (size_t at = 0; at < size;) {
		ssize_t n = write(fd, input + at, size - at);
		if (n < 0) {
			err_sys(e, ERR_IO, errno, "cannot set up a command's input");
			close(fd);
			return ERR_IO;
		}
		at += (size_t)n;
	}
	if (input)
		lseek(fd, 0, SEEK_SET);
	*ret_fd = fd;
	return 0;
}

static void close_all(int *fds, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (fds[i] >= 0)
			close(fds[i]);
	}
}

/* Sets the pid and fds of r. */
static int launch(const struct jobs *j, char **arguments, const char *input, struct running_job *r,
		  struct err *e)
{
	/* stdin, and both ends of the two pipes. */
	int ends[5] = {-1, -1, -1, -1, -1};
	int rc = open_input(input, &ends[0], e);

	if (rc == 0 && (pipe2(&ends[1], O_CLOEXEC) || pipe2(&ends[3], O_CLOEXEC)))
		rc = err_sys(e, ERR_IO, errno, "cannot create a pipe to a command");
	if (rc == 0)
		rc = spawn(j, arguments, (int[]){ends[0], ends[2], ends[4]}, &r->pid, e);
	if (rc) {
		close_all(ends, 5);
		return rc;
	}
	r->fds[0] = ends[1];
	r->fds[1] = ends[3];
	fcntl(ends[1], F_SETFL, O_NONBLOCK);
	fcntl(ends[3], F_SETFL, O_NONBLOCK);
	ends[1] = ends[3] = -1;
	close_all(ends, 5);
	return 0;
}

int jobs_start(struct jobs *j, int argc, const char *const *argv, const char *text,
	       const char *input, job_done *done, void *ctx, uint32_t *ret_id, struct err *e)
{
	char *arguments[ARGUMENTS_MAX + 4];
	struct running_job r = {.job = {.done = done, .ctx = ctx}};

	if (j->n == JOBS_MAX)
		return err_set(e, ERR_BUSY,
			       "%d commands are already running; wait for one to finish", JOBS_MAX);
	int rc = make_arguments(j, argc, argv, arguments, e);
	if (rc)
		return rc;
	r.text = strdup(text);
	if (!r.text)
		return err_set(e, ERR_NOMEM, "no memory to start a command");
	rc = launch(j, arguments, input, &r, e);
	if (rc) {
		free(r.text);
		return rc;
	}
	buf_init(&r.job.out, JOB_BYTES_MAX);
	buf_init(&r.job.errors, JOB_BYTES_MAX);
	r.job.id = j->next_id++;
	r.job.text = r.text;
	r.job.running = true;
	r.job.begun_us = clock_steady_us();
	j->items[j->n++] = r;
	if (ret_id)
		*ret_id = r.job.id;
	return 0;
}

static int code_of(int status)
{
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

int jobs_run_here(const struct jobs *j, int argc, const char *const *argv, int *ret_code,
		  struct err *e)
{
	static const int keys[] = {SIGINT, SIGQUIT, SIGTSTP};
	struct sigaction ignore = {.sa_handler = SIG_IGN}, before[3];
	char *arguments[ARGUMENTS_MAX + 4];
	posix_spawnattr_t attributes;
	pid_t pid;
	int status = 0, rc = make_arguments(j, argc, argv, arguments, e);

	if (rc)
		return rc;
	/* Signals from the terminal are meant for the command, not for the console. */
	for (size_t i = 0; i < 3; i++)
		sigaction(keys[i], &ignore, &before[i]);
	posix_spawnattr_init(&attributes);
	use_plain_signals(&attributes, 0);
	rc = posix_spawn(&pid, j->program, NULL, &attributes, arguments, environ);
	posix_spawnattr_destroy(&attributes);
	if (rc == 0) {
		while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
			;
	}
	for (size_t i = 0; i < 3; i++)
		sigaction(keys[i], &before[i], NULL);
	if (rc)
		return err_sys(e, ERR_IO, rc, "cannot start %s", j->program);
	*ret_code = code_of(status);
	return 0;
}

void jobs_interrupt(struct jobs *j, uint32_t id)
{
	for (size_t i = 0; i < j->n; i++) {
		if (j->items[i].job.id == id)
			interrupt(&j->items[i]);
	}
}

int jobs_start_hidden(struct jobs *j, const char *const *argv, job_done *done, void *ctx,
		      uint32_t *ret_id, struct err *e)
{
	int argc = 0;

	while (argv[argc])
		argc++;
	int rc = jobs_start(j, argc, argv, argv[0], NULL, done, ctx, ret_id, e);
	if (rc == 0)
		j->items[j->n - 1].job.hidden = true;
	return rc;
}

void jobs_cancel(struct jobs *j, uint32_t id)
{
	for (size_t i = 0; i < j->n; i++)
		if (j->items[i].job.id == id)
			j->items[i].job.done = NULL;
	jobs_interrupt(j, id);
}

void jobs_consume(struct jobs *j, uint32_t id, size_t bytes)
{
	for (size_t i = 0; i < j->n && bytes > 0; i++) {
		struct buf *out = &j->items[i].job.out;
		if (j->items[i].job.id != id)
			continue;
		memmove(out->data, out->data + bytes, out->len - bytes);
		buf_cut(out, out->len - bytes);
	}
}

bool jobs_ending(const struct jobs *j)
{
	for (size_t i = 0; i < j->n; i++)
		if (j->items[i].fds[0] < 0 && j->items[i].fds[1] < 0)
			return true;
	return false;
}

const struct ui_job *jobs_at(const struct jobs *j, size_t i)
{
	for (size_t k = 0; k < j->n; k++)
		if (!j->items[k].job.hidden && i-- == 0)
			return &j->items[k].job;
	return NULL;
}

const struct ui_job *jobs_find(const struct jobs *j, uint32_t id)
{
	for (size_t i = 0; i < j->n; i++) {
		if (j->items[i].job.id == id)
			return &j->items[i].job;
	}
	return NULL;
}

size_t jobs_poll(const struct jobs *j, struct pollfd *ret_fds, size_t max)
{
	size_t n = 0;

	for (size_t i = 0; i < j->n; i++) {
		for (int k = 0; k < 2 && n < max; k++) {
			if (j->items[i].fds[k] >= 0)
				ret_fds[n++] =
					(struct pollfd){.fd = j->items[i].fds[k], .events = POLLIN};
		}
	}
	return n;
}

/* Removes the older half of the text, in whole lines. */
static void make_room(struct buf *b, size_t n)
{
	if (b->len + n <= b->max)
		return;
	size_t cut = b->len / 2;
	const uint8_t *end = memchr(b->data + cut, '\n', b->len - cut);
	if (end)
		cut = (size_t)(end + 1 - b->data);
	memmove(b->data, b->data + cut, b->len - cut);
	buf_cut(b, b->len - cut);
}

/* Returns true if there was new data or the pipe has ended. */
static bool read_pipe(int *fd, struct buf *b)
{
	char bytes[READ_BYTES];
	bool came = false;

	for (int i = 0; i < READS_MAX && *fd >= 0; i++) {
		ssize_t n = read(*fd, bytes, sizeof bytes);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0 && errno == EAGAIN)
			break;
		came = true;
		if (n <= 0) {
			close(*fd);
			*fd = -1;
			break;
		}
		make_room(b, (size_t)n);
		buf_append(b, bytes, (size_t)n);
	}
	return came;
}

static bool read_output(struct running_job *r)
{
	bool came = read_pipe(&r->fds[0], &r->job.out);

	return read_pipe(&r->fds[1], &r->job.errors) || came;
}

/* Whether the process has ended and all of its output was read. Agents that it has started may keep
 * the pipes open. */
static bool has_ended(struct running_job *r)
{
	int status;

	if (r->job.running) {
		if (waitpid(r->pid, &status, WNOHANG) != r->pid)
			return false;
		r->job.running = false;
		r->job.code = code_of(status);
		r->job.ended_us = clock_steady_us();
	}
	return !read_output(r) || (r->fds[0] < 0 && r->fds[1] < 0);
}

void jobs_keep(struct jobs *j, const struct ui_job *job)
{
	j->keep = job->id;
}

const struct ui_job *jobs_kept_at(const struct jobs *j, size_t i)
{
	return i < j->kept_n ? &j->kept[i].job : NULL;
}

/* Keeps the end of the text, starting with a whole line. */
static void keep_end(struct buf *b)
{
	size_t from = b->len > JOB_KEPT_BYTES_MAX ? b->len - JOB_KEPT_BYTES_MAX : 0;
	const uint8_t *line = from ? memchr(b->data + from, '\n', b->len - from) : NULL;
	struct buf end;

	if (line)
		from = (size_t)(line + 1 - b->data);
	buf_init(&end, JOB_KEPT_BYTES_MAX);
	buf_append(&end, b->data + from, b->len - from);
	buf_done(b);
	*b = end;
}

static void keep(struct jobs *j, struct running_job *take_r)
{
	if (j->kept_n == JOBS_KEPT_MAX)
		running_done(&j->kept[--j->kept_n]);
	memmove(&j->kept[1], &j->kept[0], j->kept_n++ * sizeof j->kept[0]);
	keep_end(&take_r->job.out);
	keep_end(&take_r->job.errors);
	for (int i = 0; i < 2; i++) {
		if (take_r->fds[i] >= 0)
			close(take_r->fds[i]);
		take_r->fds[i] = -1;
	}
	j->kept[0] = *take_r;
}

bool jobs_step(struct jobs *j)
{
	bool changed = false;

	for (size_t i = 0; i < j->n;) {
		changed |= read_output(&j->items[i]);
		if (!has_ended(&j->items[i])) {
			i++;
			continue;
		}
		/* Removed from the list first, because its callback may start other jobs. */
		struct running_job r = j->items[i];
		memmove(&j->items[i], &j->items[i + 1], (--j->n - i) * sizeof r);
		if (r.job.done)
			r.job.done(r.job.ctx, &r.job);
		if (j->keep == r.job.id)
			keep(j, &r);
		else
			running_done(&r);
		changed = true;
	}
	return changed;
}
