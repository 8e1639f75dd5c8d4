#include "console/testing/load/versions.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAGIC "drover versions 1\n"
/* Flags of a key's word: */
#define OPEN (1u << 31)	  /* the next version was sent; its outcome is not known */
#define CLOSED (1u << 30) /* not to be written any more */

struct header {
	char magic[24];
	uint64_t header_bytes;
	uint64_t keys;
	uint64_t shared;
	char title[];
};

struct shared_key {
	uint32_t least; /* versions from `least` to `sent` are possible */
	uint32_t sent;
	uint32_t lost; /* version of the first lost write; 0: none */
	uint32_t reserved;
};

/* A shared key's write that is under way. */
struct flight {
	uint32_t shared;
	uint32_t n; /* 0: none */
	uint32_t least;
};

struct versions {
	_Atomic uint32_t *words;
	uint64_t keys;
	struct header *file; /* NULL: in memory */
	size_t file_bytes;
	bool writing;
	int fd; /* if writing */
	struct shared_key *shared;
	uint32_t shared_n;
	pthread_mutex_t lock; /* protects shared keys and flights */
	struct flight *flights;
	uint32_t callers;
};

static int no_memory(uint64_t keys, struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory to keep account of %" PRIu64 " keys", keys);
}

int versions_new(struct versions **ret_versions, uint64_t keys, struct err *e)
{
	struct versions *v = calloc(1, sizeof *v);

	if (v) {
		pthread_mutex_init(&v->lock, NULL);
		v->keys = keys;
		v->words = calloc(keys + 1, sizeof *v->words);
	}
	if (!v || !v->words) {
		versions_free(v);
		return no_memory(keys, e);
	}
	*ret_versions = v;
	return 0;
}

void versions_free(struct versions *v)
{
	if (!v)
		return;
	if (v->file)
		munmap(v->file, v->file_bytes);
	else
		free(v->words);
	if (v->writing)
		close(v->fd);
	free(v->flights);
	pthread_mutex_destroy(&v->lock);
	free(v);
}

static uint64_t body_bytes(uint64_t keys, uint64_t shared)
{
	/* Shared keys begin at a multiple of 16. */
	return (keys * sizeof(uint32_t) + 15) / 16 * 16 + shared * sizeof(struct shared_key);
}

static int map(struct versions *v, int fd, bool writing, const char *path, struct err *e)
{
	void *p = mmap(NULL, v->file_bytes, writing ? PROT_READ | PROT_WRITE : PROT_READ,
		       MAP_SHARED, fd, 0);

	if (p == MAP_FAILED)
		return err_sys(e, ERR_IO, errno, "cannot map %s", path);
	v->file = p;
	return 0;
}

static void find_parts(struct versions *v)
{
	char *body = (char *)v->file + v->file->header_bytes;

	v->keys = v->file->keys;
	v->shared_n = (uint32_t)v->file->shared;
	v->words = (_Atomic uint32_t *)(void *)body;
	v->shared = (struct shared_key *)(void *)(body + body_bytes(v->keys, 0));
}

/* The sizes must fit the file, and the title must end within the header. */
static bool is_sound(const struct header *h, size_t bytes)
{
	if (bytes < sizeof *h || memcmp(h->magic, MAGIC, sizeof MAGIC) != 0)
		return false;
	if (h->header_bytes < VERSIONS_HEADER || h->header_bytes % VERSIONS_HEADER ||
	    h->header_bytes > bytes || h->keys > bytes || h->shared > bytes)
		return false;
	return h->header_bytes + body_bytes(h->keys, h->shared) == bytes &&
	       memchr(h->title, 0, h->header_bytes - sizeof *h);
}

static int open_file(struct versions *v, int fd, bool writing, const char *path, struct err *e)
{
	struct stat st;
	int rc;

	if (fstat(fd, &st) < 0)
		return err_sys(e, ERR_IO, errno, "cannot read %s", path);
	v->file_bytes = (size_t)st.st_size;
	if (v->file_bytes < VERSIONS_HEADER)
		return err_set(e, ERR_INVALID, "%s is not a load test ledger", path);
	rc = map(v, fd, writing, path, e);
	if (rc)
		return rc;
	if (!is_sound(v->file, v->file_bytes))
		return err_set(e, ERR_INVALID, "%s is not a load test ledger, or is damaged", path);
	find_parts(v);
	return 0;
}

int versions_read(struct versions **ret_versions, const char *path, struct err *e)
{
	struct versions *v = NULL;
	int fd = open(path, O_RDONLY | O_CLOEXEC), rc;

	if (fd < 0)
		return err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno, "cannot read %s",
			       path);
	v = calloc(1, sizeof *v);
	if (v)
		pthread_mutex_init(&v->lock, NULL);
	rc = v ? open_file(v, fd, false, path, e) : no_memory(0, e);
	close(fd);
	if (rc) {
		versions_free(v);
		return rc;
	}
	*ret_versions = v;
	return 0;
}

/* The space is reserved: a full disk would otherwise end the process at a write to the mapping. */
static int make_file(struct versions *v, int fd, const struct versions_plan *p, struct err *e)
{
	uint64_t header = sizeof(struct header) + strlen(p->title) + 1;
	int rc;

	header = (header + VERSIONS_HEADER - 1) / VERSIONS_HEADER * VERSIONS_HEADER;
	v->file_bytes = header + body_bytes(p->keys, p->shared);
	rc = ftruncate(fd, 0) < 0 ? errno : posix_fallocate(fd, 0, (off_t)v->file_bytes);
	if (rc)
		return err_sys(e, ERR_IO, rc, "cannot create %s (%zu bytes)", p->path,
			       v->file_bytes);
	rc = map(v, fd, true, p->path, e);
	if (rc)
		return rc;
	v->file->header_bytes = header;
	v->file->keys = p->keys;
	v->file->shared = p->shared;
	memcpy(v->file->title, p->title, strlen(p->title) + 1);
	memcpy(v->file->magic, MAGIC, sizeof MAGIC);
	find_parts(v);
	return 0;
}

/* Writes that were under way when the process before ended count as lost. */
static void adopt(struct versions *v)
{
	for (uint32_t i = 0; i < v->shared_n; i++) {
		struct shared_key *s = &v->shared[i];
		if (s->sent > s->least && !s->lost)
			s->lost = s->least ? s->least : 1;
	}
}

static bool is_same(const struct versions *v, const struct versions_plan *p)
{
	return v->keys == p->keys && v->shared_n == p->shared &&
	       strcmp(v->file->title, p->title) == 0;
}

static int keep(struct versions *v, const struct versions_plan *p, struct err *e)
{
	int fd = open(p->path, O_RDWR | O_CREAT | O_CLOEXEC, 0666), rc;

	if (fd < 0)
		return err_sys(e, ERR_IO, errno, "cannot create %s", p->path);
	rc = open_file(v, fd, true, p->path, NULL);
	if (rc == 0 && is_same(v, p)) {
		adopt(v);
	} else if (rc == 0) {
		rc = err_set(e, ERR_EXISTS, "%s covers different keys", p->path);
	} else {
		if (v->file)
			munmap(v->file, v->file_bytes);
		v->file = NULL;
		rc = make_file(v, fd, p, e);
	}
	v->writing = true;
	v->fd = fd;
	return rc;
}

int versions_keep(struct versions **ret_versions, const struct versions_plan *p, struct err *e)
{
	struct versions *v = calloc(1, sizeof *v);
	int rc;

	assert(strlen(p->title) < VERSIONS_TITLE_MAX);
	if (!v)
		return no_memory(p->keys, e);
	pthread_mutex_init(&v->lock, NULL);
	v->callers = p->callers;
	v->flights = calloc(p->callers + 1, sizeof *v->flights);
	rc = v->flights ? keep(v, p, e) : no_memory(p->keys, e);
	if (rc) {
		versions_free(v);
		return rc;
	}
	*ret_versions = v;
	return 0;
}

const char *versions_title(const struct versions *v)
{
	return v->file ? v->file->title : "";
}

uint64_t versions_keys(const struct versions *v)
{
	return v->keys;
}

static bool is_mapped(const struct versions *v, uint64_t key)
{
	assert(key < v->keys);
	return !v->writing || key < VERSIONS_MAPPED;
}

static off_t offset_of(const struct versions *v, uint64_t key)
{
	return (off_t)(v->file->header_bytes + key * sizeof(uint32_t));
}

/* The mapping shows the same bytes as the file, so it also serves if a system call fails. */
static uint32_t word_of(const struct versions *v, uint64_t key)
{
	uint32_t word;

	if (is_mapped(v, key) || pread(v->fd, &word, sizeof word, offset_of(v, key)) != sizeof word)
		word = atomic_load_explicit(&v->words[key], memory_order_acquire);
	return word;
}

uint32_t versions_get(const struct versions *v, uint64_t key)
{
	return word_of(v, key) & ~(OPEN | CLOSED);
}

void versions_set(struct versions *v, uint64_t key, uint32_t n)
{
	if (is_mapped(v, key) || pwrite(v->fd, &n, sizeof n, offset_of(v, key)) != sizeof n)
		atomic_store_explicit(&v->words[key], n, memory_order_release);
}

uint32_t versions_begin(struct versions *v, uint64_t key)
{
	uint32_t word = word_of(v, key);

	if (word & (OPEN | CLOSED) || word == VERSIONS_MAX)
		return 0;
	versions_set(v, key, word | OPEN);
	return word + 1;
}

void versions_end(struct versions *v, uint64_t key, uint32_t n, enum versions_outcome outcome)
{
	switch (outcome) {
	case VERSIONS_DONE:
		versions_set(v, key, n);
		break;
	case VERSIONS_DONE_AFTER_LOSS:
		versions_set(v, key, n | CLOSED);
		break;
	case VERSIONS_NOT_DONE:
		versions_set(v, key, n - 1);
		break;
	case VERSIONS_UNKNOWN:
		break; /* stays open */
	}
}

uint32_t versions_begin_shared(struct versions *v, uint32_t shared, uint32_t caller)
{
	struct flight *own = &v->flights[caller];
	struct shared_key *s = &v->shared[shared];

	assert(shared < v->shared_n && caller < v->callers && own->n == 0);
	pthread_mutex_lock(&v->lock);
	if (s->sent < VERSIONS_MAX) {
		*own = (struct flight){.shared = shared, .n = ++s->sent, .least = s->sent};
		if (s->lost && s->lost < own->least)
			own->least = s->lost;
		for (uint32_t i = 0; i < v->callers; i++) {
			const struct flight *f = &v->flights[i];
			if (f->n && f->shared == shared && f->n < own->least)
				own->least = f->n;
		}
	}
	pthread_mutex_unlock(&v->lock);
	return own->n;
}

void versions_end_shared(struct versions *v, uint32_t caller, enum versions_outcome outcome)
{
	struct flight *own = &v->flights[caller];
	struct shared_key *s = &v->shared[own->shared];

	pthread_mutex_lock(&v->lock);
	/* A completed write rules out the versions of all writes that ended before it was sent. */
	if ((outcome == VERSIONS_DONE || outcome == VERSIONS_DONE_AFTER_LOSS) &&
	    own->least > s->least)
		s->least = own->least;
	if ((outcome == VERSIONS_UNKNOWN || outcome == VERSIONS_DONE_AFTER_LOSS) &&
	    (!s->lost || own->n < s->lost))
		s->lost = own->n;
	own->n = 0;
	pthread_mutex_unlock(&v->lock);
}

void versions_clear(struct versions *v, uint64_t key, uint64_t n)
{
	static const uint32_t zeros[1024];

	assert(key <= v->keys && n <= v->keys - key);
	while (n) {
		uint64_t part = n < 1024 ? n : 1024;
		ssize_t bytes = (ssize_t)(part * sizeof zeros[0]);
		if (!v->writing ||
		    pwrite(v->fd, zeros, (size_t)bytes, offset_of(v, key)) != bytes) {
			part = 1;
			versions_set(v, key, 0);
		}
		key += part;
		n -= part;
	}
}

void versions_clear_shared(struct versions *v, uint32_t shared)
{
	assert(shared < v->shared_n);
	v->shared[shared] = (struct shared_key){0};
}

struct versions_span versions_span(const struct versions *v, uint64_t key)
{
	uint32_t word = word_of(v, key), n = word & ~(OPEN | CLOSED);
	bool open = word & OPEN;

	return (struct versions_span){.least = n, .most = n + open};
}

struct versions_span versions_span_shared(const struct versions *v, uint32_t shared)
{
	assert(shared < v->shared_n);
	return (struct versions_span){.least = v->shared[shared].least,
				      .most = v->shared[shared].sent};
}
