/* What mounts and commands rely on in console/fs, against a running cluster:
 *
 *   fs_volume CLUSTER_INI NAME own     each change is seen by the reads that follow it
 *   fs_volume CLUSTER_INI NAME ended   a session that has ended: ESTALE, and then a new one
 *   fs_volume CLUSTER_INI NAME silent  a session that ended unnoticed is not used after a long
 * pause fs_volume CLUSTER_INI NAME reader  for a user who may only read: shared locks, and nothing
 * else fs_volume CLUSTER_INI NAME close   says "ready" and waits for a line; then starts more than
 * can be under way, and closes everything without an answer fs_volume CLUSTER_INI NAME put FILE...
 *                                      copies the files into the root, so slowly that all stored
 *                                      chunks are confirmed whenever the copy looks for answers
 *   fs_volume CLUSTER_INI NAME pieces  makes the file /pieces, with more pieces than one answer
 * lists: an x at every even offset, and at the end "the last chunk"
 *
 * Ends with 0 if all is well, and otherwise says what is not.
 */
#include "common/latch.h"
#include "console/cli/cli.h"
#include "console/fs/fstree.h"
#include "console/fs/volume_state.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define ROUNDS 500
#define REQUESTS 300 /* more than a volume sends at once */
#define STORES 20
#define PIECES 60000
#define PIECES_AT_ONCE 4000

static struct cli cli;
static struct volume *volume;

static void fail(const char *what, const char *why)
{
	printf("%s: %s\n", what, why);
	link_exit(1);
}

static void check(const char *what, int rc, const struct err *e)
{
	if (rc)
		fail(what, e->text);
}

/* The operation's errno; the request itself must succeed. */
static int ask(struct volume *v, struct fs_op op, struct fs_reply *ret_reply)
{
	struct err e = {0};
	struct buf body;

	buf_init(&body, 2 << 20);
	check("a request", volume_ask(v, &op, 1, 0, &body, ret_reply, &e), &e);
	buf_done(&body);
	return ret_reply->error;
}

static void own(void)
{
	struct fs_reply reply;
	char name[32];

	for (int i = 0; i < ROUNDS; i++) {
		snprintf(name, sizeof name, "own%d", i);
		struct fs_op make = {.verb = FS_MAKE,
				     .ino = FS_ROOT,
				     .name = slice_str(name),
				     .mode = S_IFREG | 0644};
		struct fs_op find = {.verb = FS_FIND, .ino = FS_ROOT, .name = slice_str(name)};
		struct fs_op drop = {.verb = FS_REMOVE, .ino = FS_ROOT, .name = slice_str(name)};
		if (ask(volume, make, &reply) || ask(volume, find, &reply))
			fail("a file that was made", strerror(reply.error));
		if (ask(volume, drop, &reply) || ask(volume, find, &reply) != ENOENT)
			fail("a file that was removed", strerror(reply.error));
	}
}

static void ended(void)
{
	uint64_t first, second;
	struct fs_reply reply;
	struct err e = {0};

	check("a session", volume_session(volume, &first, &e), &e);
	check("the same session", volume_session(volume, &second, &e), &e);
	if (first != second)
		fail("the session", "is another one though nothing has happened");
	ask(volume, (struct fs_op){.verb = FS_LEAVE, .session = first}, &reply);
	struct fs_op write = {.verb = FS_WRITE, .ino = FS_ROOT, .session = first};
	if (ask(volume, write, &reply) != ESTALE)
		fail("a write in the name of a session that has ended", strerror(reply.error));
	check("a new session", volume_session(volume, &second, &e), &e);
	if (first == second)
		fail("the session", "has ended and is still used");
	write.session = second;
	if (ask(volume, write, &reply) != EISDIR)
		fail("a write in the name of the new session", strerror(reply.error));
}

static void silent(void)
{
	uint64_t first, second, before, after;
	struct fs_reply reply;
	struct err e = {0};

	check("a session", volume_session(volume, &first, &e), &e);
	check("an inode number", volume_inode(volume, &before, &e), &e);
	ask(volume, (struct fs_op){.verb = FS_LEAVE, .session = first}, &reply);
	pthread_mutex_lock(&volume->lock);
	volume->confirmed_ms -= FS_SILENCE_MS + 1;
	pthread_mutex_unlock(&volume->lock);
	check("a new session", volume_session(volume, &second, &e), &e);
	if (first == second)
		fail("the session", "is used without a recent heartbeat");
	check("another inode number", volume_inode(volume, &after, &e), &e);
	if (after < before + FS_NUMBERS)
		fail("the inode number", "was reserved by the old session");
}

static void reader(void)
{
	struct fs_op op = {.verb = FS_LOCK, .ino = FS_ROOT, .mode = F_RDLCK};
	struct fs_reply reply;
	struct err e = {0};
	struct buf body;

	if (volume_session(volume, &op.session, &e) != ERR_AUTH)
		fail("a session for writing", "is not refused");
	check("a session for locks", volume_lock_session(volume, &op.session, &e), &e);
	if (ask(volume, op, &reply))
		fail("a shared lock", strerror(reply.error));
	op.mode = F_WRLCK;
	buf_init(&body, 1 << 16);
	if (volume_ask(volume, &op, 1, 0, &body, &reply, &e) != ERR_AUTH)
		fail("an exclusive lock", "is not refused");
	buf_done(&body);
	op.mode = F_UNLCK;
	if (ask(volume, op, &reply))
		fail("unlocking", strerror(reply.error));
}

/* --- a slow copy --- */

static bool pause_copy(void *ctx, const struct fstree_count *count)
{
	(void)ctx, (void)count;
	cli_sleep_ms(4 * FSTREE_PROGRESS_MS);
	return true;
}

static void put_slowly(char **files, int n)
{
	struct fstree tree = {.volume = volume, .progress = pause_copy};
	struct fstree_count count;
	struct err e = {0};

	check("the contents", content_new(&tree.content, volume, &e), &e);
	check("the copy", fstree_put(&tree, (const char *const *)files, (size_t)n, "/", &count, &e),
	      &e);
	if (count.problems)
		fail("the copy", "has left out files");
	content_free(tree.content);
}

/* --- a long list of pieces --- */

struct storing {
	struct latch latch;
	struct fs_piece piece;
};

static void on_piece(void *ctx, int status, const struct fs_piece *piece, const struct err *why)
{
	struct storing *s = ctx;

	check("a chunk", status, why);
	s->piece = *piece;
	latch_done(&s->latch);
}

/* Stores the text as one chunk and puts it n times into the file, at every second offset. */
static void write_pieces(struct fs_content *content, struct fs_op write, const char *text,
			 uint64_t from, unsigned n)
{
	struct storing s = {.latch = LATCH(1)};
	struct blob *bytes = blob_new(text, (uint32_t)strlen(text));
	struct fs_reply reply;
	struct err e = {0};
	struct buf pieces;

	check("a chunk", content_start_store(content, write.session, bytes, on_piece, &s, &e), &e);
	latch_wait(&s.latch);
	blob_unref(bytes);
	buf_init(&pieces, FS_REQUEST_BYTES_MAX);
	for (unsigned i = 0; i < n; i++) {
		s.piece.offset = from + 2 * i;
		fs_piece_put(&pieces, &s.piece);
	}
	write.data = buf_slice(&pieces);
	if (ask(volume, write, &reply))
		fail("a write", strerror(reply.error));
	buf_done(&pieces);
}

static void many_pieces(void)
{
	struct fs_op make = {.verb = FS_MAKE,
			     .ino = FS_ROOT,
			     .name = slice_str("pieces"),
			     .mode = S_IFREG | 0644};
	struct fs_op write = {.verb = FS_WRITE};
	struct fs_content *content;
	struct fs_reply reply;
	struct err e = {0};

	check("a session", volume_session(volume, &write.session, &e), &e);
	check("the contents", content_new(&content, volume, &e), &e);
	if (ask(volume, make, &reply))
		fail("a new file", strerror(reply.error));
	write.ino = reply.attr.ino;
	for (unsigned i = 0; i < PIECES; i += PIECES_AT_ONCE)
		write_pieces(content, write, "x", 2 * i, PIECES_AT_ONCE);
	write_pieces(content, write, "the last chunk", 2 * PIECES, 1);
	content_free(content);
	ask(volume, (struct fs_op){.verb = FS_MAP, .ino = write.ino}, &reply);
	if (!reply.more)
		fail("the file's pieces", "fit into one answer");
}

/* --- closing --- */

static atomic_uint started, answered;

static void on_reply(void *ctx, int status, const struct fs_reply *replies, size_t n,
		     const struct err *why)
{
	(void)ctx, (void)status, (void)replies, (void)n, (void)why;
	atomic_fetch_add(&answered, 1);
}

static void on_stored(void *ctx, int status, const struct fs_piece *piece, const struct err *why)
{
	(void)ctx, (void)status, (void)piece, (void)why;
	atomic_fetch_add(&answered, 1);
}

static void close_all(void)
{
	struct fs_op op = {.verb = FS_STAT, .ino = FS_ROOT};
	struct fs_content *content;
	struct err e = {0};
	uint64_t session;

	check("a session", volume_session(volume, &session, &e), &e);
	check("the contents", content_new(&content, volume, &e), &e);
	puts("ready");
	fflush(stdout);
	getchar();
	struct blob *bytes = blob_new("some", 4);
	for (int i = 0; i < STORES; i++)
		started += content_start_store(content, session, bytes, on_stored, NULL, &e) == 0;
	for (int i = 0; i < REQUESTS; i++) {
		op.verb = i % 2 ? FS_STAT : FS_GROW;
		started += volume_start(volume, &op, 1, 0, on_reply, NULL, &e) == 0;
	}
	blob_unref(bytes);
	content_free(content);
	volume_close(volume, 100);
	volume = NULL;
	if (started != STORES + REQUESTS || answered != started)
		fail("what was under way", "was not reported exactly once");
}

int main(int argc, char **argv)
{
	struct err e = {0};

	if (argc < 4)
		return 2;
	cli.config = argv[1];
	check("the cluster file", cli_load(&cli, &e), &e);
	check("the cluster", cli_connect(&cli), &cli.err);
	struct volume_options o = {.client = cli.client, .name = argv[2]};
	check("the file system", volume_open(&volume, &o, &e), &e);
	if (strcmp(argv[3], "own") == 0)
		own();
	else if (strcmp(argv[3], "ended") == 0)
		ended();
	else if (strcmp(argv[3], "silent") == 0)
		silent();
	else if (strcmp(argv[3], "reader") == 0)
		reader();
	else if (strcmp(argv[3], "put") == 0)
		put_slowly(argv + 4, argc - 4);
	else if (strcmp(argv[3], "pieces") == 0)
		many_pieces();
	else
		close_all();
	volume_close(volume, 2000);
	cli_done(&cli);
	link_exit(0);
}
