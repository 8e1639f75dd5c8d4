/* File operations, many at the same time, each in a request of its own:
 *
 *   files_client CLUSTER_INI NAME format
 *   files_client CLUSTER_INI NAME make|stat|remove DIRECTORY COUNT [CLIENTS [EACH]]
 *
 * make makes the empty files 0 … COUNT-1 in a directory of the root, which it makes first if need
 * be, CLIENTS (16) requests at a time with EACH (1) operations. Every operation must be done
 * exactly once: a file that is there already, or is missing, is a failure. Prints how many were
 * done in a second.
 */
#include "common/clock.h"
#include "console/cli/cli.h"
#include "console/fs/volume.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define PATIENCE_MS 60000

static struct cli cli;
static struct volume *volume;
static enum fs_verb verb;
static uint64_t directory;
static unsigned count, each = 1, next_file, busy;
static struct err failure;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t over = PTHREAD_COND_INITIALIZER;

static void go_on(void);

static void done(void *ctx, int status, const struct fs_reply *replies, size_t n,
		 const struct err *why)
{
	(void)ctx;
	pthread_mutex_lock(&lock);
	if (status && !failure.code)
		failure = *why;
	for (size_t i = 0; i < n && !failure.code; i++)
		if (replies[i].error)
			err_set(&failure, ERR_CONFLICT, "a file: %s", strerror(replies[i].error));
	busy--;
	pthread_mutex_unlock(&lock);
	go_on();
}

/* Sends the next request, if any is left. */
static void go_on(void)
{
	struct fs_op ops[FS_OPS_MAX];
	char names[FS_OPS_MAX][16];
	unsigned n = 0;

	pthread_mutex_lock(&lock);
	for (; n < each && next_file < count && !failure.code; n++, next_file++) {
		snprintf(names[n], sizeof names[n], "%u", next_file);
		ops[n] = (struct fs_op){.verb = verb,
					.ino = directory,
					.name = slice_str(names[n]),
					.mode = verb == FS_MAKE ? S_IFREG | 0644 : 0,
					.flags = each > 1 && verb != FS_FIND ? FS_BRIEF : 0};
		ops[n].flags |= verb == FS_MAKE ? FS_EXCLUSIVE : 0;
	}
	busy += n > 0;
	pthread_mutex_unlock(&lock);
	if (n && volume_start(volume, ops, n, 0, done, NULL, &failure)) {
		pthread_mutex_lock(&lock);
		busy--;
		pthread_mutex_unlock(&lock);
	}
	pthread_cond_signal(&over);
}

static int ask(struct fs_op op, struct fs_reply *ret_reply, struct err *e)
{
	struct buf body;

	buf_init(&body, 1 << 20);
	int rc = volume_ask(volume, &op, 1, 0, &body, ret_reply, e);
	buf_done(&body);
	return rc;
}

static int run(unsigned clients, struct err *e)
{
	uint64_t from_us = clock_mono_us();

	for (unsigned i = 0; i < clients; i++)
		go_on();
	pthread_mutex_lock(&lock);
	while (busy)
		pthread_cond_wait(&over, &lock);
	*e = failure;
	pthread_mutex_unlock(&lock);
	if (!e->code)
		printf("%.0f\n", count * 1e6 / (double)(clock_mono_us() - from_us));
	return e->code;
}

static int format(const char *name, struct err *e)
{
	struct fs_op op = {.verb = FS_FORMAT, .mode = 0755};
	struct buf ops, answer;
	struct caller *caller = NULL;
	struct sql_answer a;

	buf_init(&ops, 1024);
	buf_init(&answer, 4096);
	fs_op_put(&ops, &op);
	struct value v = value_blob(buf_slice(&ops));
	struct client_statement statement = {slice_str(FS_STATEMENT), &v, 1};
	struct client_request r = {
		.namespace = name, .mode = SQL_WRITE, .statements = &statement, .statements_n = 1};
	int rc = caller_new(&caller, cli.client, e);
	if (!rc)
		rc = client_wait(caller, &r, &answer, &a, e);
	caller_free(caller);
	buf_done(&ops);
	buf_done(&answer);
	return rc;
}

/* The directory's number, after making it if it is missing. */
static int find_dir(const char *name, struct err *e)
{
	struct fs_op op = {
		.verb = FS_MAKE, .ino = FS_ROOT, .name = slice_str(name), .mode = S_IFDIR | 0755};
	struct fs_reply reply;
	int rc = ask(op, &reply, e);

	if (rc == 0 && reply.error)
		rc = err_set(e, ERR_INVALID, "directory %s: %s", name, strerror(reply.error));
	directory = reply.attr.ino;
	return rc;
}

int main(int argc, char **argv)
{
	struct err e = {0};
	int rc = ERR_INVALID;

	cli.config = argc > 1 ? argv[1] : NULL;
	if (argc < 4 || cli_load(&cli, &e) || cli_connect(&cli))
		link_exit(2);
	if (argc < 6) {
		rc = format(argv[2], &e);
		if (rc)
			fprintf(stderr, "files_client: %s: %s\n", e.text, err_name(rc));
		cli_done(&cli);
		link_exit(rc != 0);
	}
	struct volume_options o = {
		.client = cli.client, .name = argv[2], .timeout_ms = PATIENCE_MS};
	verb = strcmp(argv[3], "make") == 0   ? FS_MAKE
	       : strcmp(argv[3], "stat") == 0 ? FS_FIND
					      : FS_REMOVE;
	count = (unsigned)atoi(argv[5]);
	each = argc > 7 ? (unsigned)atoi(argv[7]) : 1;
	rc = volume_open(&volume, &o, &e);
	if (!rc)
		rc = find_dir(argv[4], &e);
	if (!rc)
		rc = run(argc > 6 ? (unsigned)atoi(argv[6]) : 16, &e);
	if (rc)
		fprintf(stderr, "files_client: %s: %s\n", e.text, err_name(rc));
	volume_close(volume, 1000);
	cli_done(&cli);
	link_exit(rc != 0);
}
