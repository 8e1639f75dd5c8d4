#include "tests/unit/kits/disk_trace.h"

#include "tests/unit/kits/disk_faulty.h"

#include <setjmp.h>
#include <stdarg.h>

#include <assert.h>
#include <cmocka.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define FILE_BYTES_MAX (64 << 20)
#define PATH_BYTES 512

struct call {
	enum faulty_op op;
	char *path, *to;
	uint64_t offset; /* or the new size */
	struct buf bytes;
};

struct disk_trace {
	char *dir;
	struct faulty *before;
	struct call *calls;
	size_t n;
};

/* Held across a call, so that the record has the order in which the calls took effect. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct disk_trace *recording;

/* SQLite builds the WAL's index anew after a crash. */
static bool matters(const char *path)
{
	return !strstr(path, "-shm") && !strstr(path, " (deleted)");
}

/* NULL: the call is not recorded. */
static struct call *add(enum faulty_op op, const char *path)
{
	struct disk_trace *t = recording;

	if (!t || strncmp(path, t->dir, strlen(t->dir)) != 0 || !matters(path))
		return NULL;
	t->calls = realloc(t->calls, (t->n + 1) * sizeof *t->calls);
	assert(t->calls);
	struct call *c = &t->calls[t->n++];
	*c = (struct call){.op = op, .path = strdup(path)};
	buf_init(&c->bytes, FILE_BYTES_MAX);
	if (op == FAULTY_SYNC && strcmp(path, t->dir) == 0)
		c->op = FAULTY_SYNC_DIR;
	return c;
}

static struct call *add_for(enum faulty_op op, int fd)
{
	char link[32], path[PATH_BYTES] = "";

	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	return recording && readlink(link, path, sizeof path - 1) > 0 ? add(op, path) : NULL;
}

ssize_t disk_trace_write(int fd, const struct iovec *iov, int n, off_t offset)
{
	pthread_mutex_lock(&lock);
	ssize_t written = syscall(SYS_pwritev, fd, iov, n, offset, 0);
	struct call *c = written > 0 ? add_for(FAULTY_WRITE, fd) : NULL;
	for (int i = 0; c && i < n; i++) {
		c->offset = (uint64_t)offset;
		buf_append(&c->bytes, iov[i].iov_base, iov[i].iov_len);
	}
	pthread_mutex_unlock(&lock);
	return written;
}

int disk_trace_truncate(int fd, off_t bytes)
{
	pthread_mutex_lock(&lock);
	int rc = (int)syscall(SYS_ftruncate, fd, bytes);
	struct call *c = rc == 0 ? add_for(FAULTY_TRUNCATE, fd) : NULL;
	if (c)
		c->offset = (uint64_t)bytes;
	pthread_mutex_unlock(&lock);
	return rc;
}

int disk_trace_sync(int fd)
{
	pthread_mutex_lock(&lock);
	add_for(FAULTY_SYNC, fd);
	pthread_mutex_unlock(&lock);
	return 0;
}

int disk_trace_rename(const char *from, const char *to)
{
	pthread_mutex_lock(&lock);
	int rc = renameat(AT_FDCWD, from, AT_FDCWD, to);
	struct call *c = rc == 0 ? add(FAULTY_RENAME, from) : NULL;
	if (c)
		c->to = strdup(to);
	pthread_mutex_unlock(&lock);
	return rc;
}

int disk_trace_unlink(const char *path)
{
	pthread_mutex_lock(&lock);
	int rc = unlinkat(AT_FDCWD, path, 0);
	if (rc == 0)
		add(FAULTY_UNLINK, path);
	pthread_mutex_unlock(&lock);
	return rc;
}

/* A file's creation is not recorded: it takes place with its first use. */
static struct disk_file *open_or_create(const struct disk *d, const char *path)
{
	struct disk_file *f = NULL;

	if (d->open(d->ctx, path, DISK_WRITE, &f, NULL))
		assert_int_equal(d->open(d->ctx, path, DISK_CREATE, &f, NULL), 0);
	return f;
}

static void play(const struct disk *d, const struct call *c)
{
	if (c->op == FAULTY_SYNC_DIR) {
		assert_int_equal(d->sync_dir(d->ctx, c->path, NULL), 0);
		return;
	}
	struct disk_file *f = open_or_create(d, c->path);
	assert_int_equal(c->op == FAULTY_WRITE
				 ? disk_pwrite(d, f, c->bytes.data, c->bytes.len, c->offset, NULL)
			 : c->op == FAULTY_TRUNCATE ? d->truncate(f, c->offset, NULL)
			 : c->op == FAULTY_SYNC	    ? d->sync(f, NULL)
			 : c->op == FAULTY_RENAME   ? d->rename(d->ctx, c->path, c->to, NULL)
						    : d->unlink(d->ctx, c->path, NULL),
			 0);
	d->close(f);
}

/* A file that does not exist is empty. The caller calls buf_done(). */
static struct buf read_file(const struct disk *d, const char *dir, const char *name)
{
	char path[PATH_BYTES];
	struct disk_file *f = NULL;
	uint64_t bytes = 0;
	struct buf b;

	buf_init(&b, FILE_BYTES_MAX);
	snprintf(path, sizeof path, "%s/%s", dir, name);
	if (!d->open(d->ctx, path, DISK_READ, &f, NULL) && !d->size(f, &bytes, NULL) && bytes)
		assert_int_equal(d->pread(f, buf_reserve(&b, bytes), bytes, 0, &b.len, NULL), 0);
	d->close(f);
	return b;
}

struct pair {
	const struct disk *from, *to;
	const char *from_dir, *to_dir;
};

static int copy_file(void *pair, const char *name, struct err *e)
{
	const struct pair *p = pair;
	char path[PATH_BYTES];

	if (!matters(name))
		return 0;
	struct buf b = read_file(p->from, p->from_dir, name);
	snprintf(path, sizeof path, "%s/%s", p->to_dir, name);
	struct disk_file *f = open_or_create(p->to, path);
	int code = b.len ? disk_pwrite(p->to, f, b.data, b.len, 0, e) : 0;
	p->to->close(f);
	buf_done(&b);
	return code;
}

static int compare_file(void *pair, const char *name, struct err *e)
{
	const struct pair *p = pair;
	struct buf a = read_file(p->from, p->from_dir, name), b = read_file(p->to, p->to_dir, name);
	bool same = !matters(name) || slice_eq(buf_slice(&a), buf_slice(&b));

	buf_done(&a);
	buf_done(&b);
	return same ? 0
		    : err_set(e, ERR_CORRUPT, "%s was changed by a call that is not traced", name);
}

static void each_file(struct pair p, int (*visit)(void *pair, const char *name, struct err *e))
{
	struct err e;

	if (p.from->list(p.from->ctx, p.from_dir, visit, &p, &e))
		fail_msg("%s", e.text);
}

static struct faulty *play_back(const struct disk_trace *t, size_t calls, uint64_t seed)
{
	struct faulty *seeded = faulty_new(seed);

	each_file((struct pair){faulty_disk(t->before), faulty_disk(seeded), t->dir, t->dir},
		  copy_file);
	struct faulty *d = faulty_copy(seeded); /* in which all is durable */
	faulty_free(seeded);
	for (size_t i = 0; i < calls; i++)
		play(faulty_disk(d), &t->calls[i]);
	return d;
}

struct disk_trace *disk_trace_begin(const char *dir)
{
	struct disk_trace *t = calloc(1, sizeof *t);

	assert_non_null(t);
	t->dir = realpath(dir, NULL);
	t->before = faulty_new(1);
	each_file((struct pair){disk_real(), faulty_disk(t->before), t->dir, t->dir}, copy_file);
	pthread_mutex_lock(&lock);
	recording = t;
	pthread_mutex_unlock(&lock);
	return t;
}

void disk_trace_end(struct disk_trace *t)
{
	pthread_mutex_lock(&lock);
	recording = NULL;
	pthread_mutex_unlock(&lock);
	struct faulty *d = play_back(t, t->n, 1);
	each_file((struct pair){disk_real(), faulty_disk(d), t->dir, t->dir}, compare_file);
	each_file((struct pair){faulty_disk(d), disk_real(), t->dir, t->dir}, compare_file);
	faulty_free(d);
}

void disk_trace_free(struct disk_trace *t)
{
	for (size_t i = 0; i < t->n; i++) {
		free(t->calls[i].path);
		free(t->calls[i].to);
		buf_done(&t->calls[i].bytes);
	}
	faulty_free(t->before);
	free(t->calls);
	free(t->dir);
	free(t);
}

size_t disk_trace_calls(const struct disk_trace *t)
{
	return t->n;
}

bool disk_trace_renames_or_deletes(const struct disk_trace *t, size_t call)
{
	return t->calls[call].op == FAULTY_RENAME || t->calls[call].op == FAULTY_UNLINK;
}

void disk_trace_cut(const struct disk_trace *t, size_t calls, uint64_t seed, const char *to)
{
	struct faulty *d = play_back(t, calls, seed);

	faulty_crash(d);
	assert_int_equal(mkdir(to, 0700), 0);
	each_file((struct pair){faulty_disk(d), disk_real(), t->dir, to}, copy_file);
	faulty_free(d);
}
