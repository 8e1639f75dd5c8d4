#include "agent/net/fault_damage.h"

#include "agent/base/event_log.h"
#include "common/prng.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define PAGE_BYTES_MAX 65536u
#define LOG_PAGE_BYTES 4096u
#define SQLITE_WAL_HEADER_BYTES 32u
#define SQLITE_FRAME_HEADER_BYTES 24u
#define TRIES_PER_PAGE 100

/* Page i of a file is at first + i * step. */
struct pages {
	uint64_t first, step, n;
	uint32_t bytes;
};

/* Shared with the child, which may not allocate. */
struct damage_work {
	int error; /* errno */
	uint32_t hits_n;
	struct hit {
		size_t file;
		uint64_t page_offset, offset;
	} hits[FAULT_COUNT_MAX];
	uint8_t page[PAGE_BYTES_MAX], other[PAGE_BYTES_MAX];
	struct pages files[];
};

/* --- in the child: only async-signal-safe calls --- */

static bool read_at(int fd, uint8_t *to, size_t n, uint64_t offset)
{
	return pread(fd, to, n, (off_t)offset) == (ssize_t)n;
}

static bool is_zero(const uint8_t *p, size_t n)
{
	return p[0] == 0 && memcmp(p, p + 1, n - 1) == 0;
}

/* Finds the written pages by binary search: the rest of a segment is filled with zeros. */
static struct pages pages_of_segment(struct damage_work *w, int fd, uint64_t size)
{
	uint64_t written = 0, end = size / LOG_PAGE_BYTES;

	while (written < end) {
		uint64_t middle = written + (end - written) / 2;
		if (read_at(fd, w->page, LOG_PAGE_BYTES, middle * LOG_PAGE_BYTES) &&
		    !is_zero(w->page, LOG_PAGE_BYTES))
			written = middle + 1;
		else
			end = middle;
	}
	return (struct pages){.step = LOG_PAGE_BYTES, .n = written, .bytes = LOG_PAGE_BYTES};
}

/* The headers are described in https://sqlite.org/fileformat2.html. */
static struct pages pages_of_sqlite(int fd, uint64_t size, bool is_wal)
{
	uint8_t h[SQLITE_WAL_HEADER_BYTES];

	if (size < sizeof h || !read_at(fd, h, sizeof h, 0))
		return (struct pages){0};
	uint32_t bytes = (uint32_t)(is_wal ? h[9] << 16 | h[10] << 8 : h[17] << 16 | h[16] << 8);
	if (bytes < 512 || bytes > PAGE_BYTES_MAX)
		return (struct pages){0};
	if (!is_wal)
		return (struct pages){.step = bytes, .n = size / bytes, .bytes = bytes};
	return (struct pages){.first = sizeof h + SQLITE_FRAME_HEADER_BYTES,
			      .step = bytes + SQLITE_FRAME_HEADER_BYTES,
			      .n = (size - sizeof h) / (bytes + SQLITE_FRAME_HEADER_BYTES),
			      .bytes = bytes};
}

static struct pages pages_of(struct damage_work *w, const char *path, bool in_log)
{
	struct pages pages = {0};
	struct stat st;
	int fd = open(path, O_RDONLY);

	if (fd < 0)
		return pages;
	if (fstat(fd, &st) == 0)
		pages = in_log ? pages_of_segment(w, fd, (uint64_t)st.st_size)
			       : pages_of_sqlite(fd, (uint64_t)st.st_size,
						 strcmp(path + strlen(path) - 4, "-wal") == 0);
	close(fd);
	return pages;
}

/* Returns whether the page has changed. Sets hit->offset to the first byte written. */
static bool change_page(struct damage_work *w, int fd, enum fault_kind kind, struct prng *prng,
			struct hit *hit)
{
	const struct pages *p = &w->files[hit->file];
	size_t from = 0, n = p->bytes;

	if (!read_at(fd, w->page, n, hit->page_offset) || is_zero(w->page, n))
		return false;
	if (kind == FAULT_FLIP_BYTE) {
		/* Choose a nonzero byte, since zeros are most likely unused space. */
		for (from = prng_below(prng, p->bytes); w->page[from] == 0;)
			from = (from + 1) % n;
		n = 1;
		/* Unlike an exclusive or, this is not undone by repeating it. */
		w->other[from] = (uint8_t)(w->page[from] + 1 + prng_below(prng, 127));
	} else if (kind == FAULT_ZERO_PAGE) {
		memset(w->other, 0, n);
	} else if (!read_at(fd, w->other, n, p->first + prng_next(prng) % p->n * p->step) ||
		   memcmp(w->other, w->page, n) == 0) {
		return false;
	}
	hit->offset = hit->page_offset + from;
	errno = EIO;
	if (pwrite(fd, w->other + from, n, (off_t)hit->offset) != (ssize_t)n)
		w->error = errno;
	return w->error == 0;
}

static bool was_hit(const struct damage_work *w, const struct hit *hit)
{
	for (uint32_t i = 0; i < w->hits_n; i++)
		if (w->hits[i].file == hit->file && w->hits[i].page_offset == hit->page_offset)
			return true;
	return false;
}

static void change_pages(struct damage_work *w, const glob_t *paths, const struct fault *f)
{
	struct prng prng = {f->seed};
	uint64_t total = 0;

	for (size_t i = 0; i < paths->gl_pathc; i++) {
		w->files[i] = pages_of(w, paths->gl_pathv[i], f->in_log);
		total += w->files[i].n;
	}
	for (int64_t tries = total ? f->amount * TRIES_PER_PAGE : 0;
	     tries > 0 && w->hits_n < f->amount && !w->error; tries--) {
		uint64_t page = prng_next(&prng) % total;
		struct hit hit = {0};
		while (page >= w->files[hit.file].n)
			page -= w->files[hit.file++].n;
		hit.page_offset = w->files[hit.file].first + page * w->files[hit.file].step;
		/* The node may have deleted the file meanwhile. */
		int fd = was_hit(w, &hit) ? -1 : open(paths->gl_pathv[hit.file], O_RDWR);
		if (fd < 0)
			continue;
		if (change_page(w, fd, f->kind, &prng, &hit))
			w->hits[w->hits_n++] = hit;
		close(fd);
	}
	for (uint32_t i = 0; i < w->hits_n; i++) {
		int fd = open(paths->gl_pathv[w->hits[i].file], O_RDWR);
		if (fd < 0)
			continue;
		if (fdatasync(fd) < 0)
			w->error = errno;
		close(fd);
	}
}

/* --- in the node --- */

static void find_files(const char *data, const char *pattern, int flags, glob_t *paths)
{
	char path[2 * CONF_PATH_MAX + 64];
	size_t n = 0;

	for (; *data && n < 2 * CONF_PATH_MAX; data++) {
		if (strchr("*?[\\", *data))
			path[n++] = '\\';
		path[n++] = *data;
	}
	snprintf(path + n, sizeof path - n, "/%s", pattern);
	glob(path, flags, NULL, paths);
}

static int run_child(struct damage_work *w, const glob_t *paths, const struct fault *f,
		     struct err *e)
{
	int status = 0;
	pid_t child = fork();

	if (child < 0)
		return err_sys(e, ERR_IO, errno, "cannot start a process to damage files");
	if (child == 0) {
		change_pages(w, paths, f);
		_exit(0);
	}
	while (waitpid(child, &status, 0) < 0 && errno == EINTR)
		continue;
	if (status != 0 || w->error)
		return err_sys(e, ERR_IO, w->error ? w->error : EINTR,
			       "failed after changing %u pages", w->hits_n);
	if (w->hits_n < f->amount)
		return err_set(
			e, ERR_NOT_FOUND,
			"changed only %u of %lld pages, because %s no more; write some data first",
			w->hits_n, (long long)f->amount,
			f->in_log ? "the log has" : "the databases have");
	return 0;
}

int fault_damage(const struct agent_conf *conf, const struct fault *f, const char *by,
		 struct err *e)
{
	struct fault own = *f;
	glob_t paths = {0};

	/* Nodes have the same files, and one command should damage different pages of them. */
	own.seed ^= (uint64_t)conf->id << 32;
	find_files(conf->data, f->in_log ? "log/*.seg" : "group-*/ns-*[0-9].db", 0, &paths);
	if (!f->in_log)
		find_files(conf->data, "group-*/ns-*[0-9].db-wal", GLOB_APPEND, &paths);
	size_t bytes = sizeof(struct damage_work) + paths.gl_pathc * sizeof(struct pages);
	struct damage_work *w =
		mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (w == MAP_FAILED) {
		globfree(&paths);
		return err_set(e, ERR_NOMEM, "no memory to damage files");
	}
	int rc = run_child(w, &paths, &own, e);
	for (uint32_t i = 0; i < w->hits_n; i++)
		event_log(LOG_WARN, EVENT_OF(FAULT), "'%s' injected %s into %s at offset %llu", by,
			  fault_forms[f->kind].name, paths.gl_pathv[w->hits[i].file],
			  (unsigned long long)w->hits[i].offset);
	munmap(w, bytes);
	globfree(&paths);
	return rc;
}
