#include "console/watch/model/recording.h"

#include "common/buf.h"
#include "common/clock.h"
#include "common/durable.h"
#include "common/version.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zstd.h>

#define TEXT_OF(n) #n
#define NUMBER(n) TEXT_OF(n)
#define HEAD "{\"drover_recording\":" NUMBER(VERSION_RECORDING) "}"
#define FLUSH_MS 900
#define CHUNK_BYTES (128u << 10)

/* --- writing --- */

struct recorder {
	char *path;
	int fd;
	ZSTD_CCtx *zstd;
	uint64_t flushed_ms;
	bool waiting; /* there is data that was not written out yet */
	bool failed;  /* an error occurred and was reported */
	uint8_t out[CHUNK_BYTES];
};

static int write_all(struct recorder *r, size_t n, struct err *e)
{
	size_t done = 0;

	while (done < n) {
		ssize_t wrote = write(r->fd, r->out + done, n - done);
		if (wrote < 0 && errno == EINTR)
			continue;
		if (wrote < 0)
			return err_sys(e, ERR_IO, errno, "recording stopped: cannot write %s",
				       r->path);
		done += (size_t)wrote;
	}
	return 0;
}

static int put(struct recorder *r, const char *text, size_t size, ZSTD_EndDirective how,
	       struct err *e)
{
	ZSTD_inBuffer in = {text, size, 0};
	size_t left;

	do {
		ZSTD_outBuffer out = {r->out, sizeof r->out, 0};
		left = ZSTD_compressStream2(r->zstd, &out, &in, how);
		int rc = ZSTD_isError(left) ? err_set(e, ERR_NOMEM,
						      "recording stopped: cannot compress %s: %s",
						      r->path, ZSTD_getErrorName(left))
					    : write_all(r, out.pos, e);
		if (rc) {
			r->failed = true;
			return rc;
		}
	} while (in.pos < in.size || (how != ZSTD_e_continue && left > 0));
	return 0;
}

static void recorder_free(struct recorder *r)
{
	ZSTD_freeCCtx(r->zstd);
	if (r->fd >= 0)
		close(r->fd);
	free(r->path);
	free(r);
}

int recorder_new(struct recorder **ret_recorder, const char *path, struct err *e)
{
	struct recorder *r = calloc(1, sizeof *r);

	if (!r)
		return err_set(e, ERR_NOMEM, "no memory to record");
	r->fd = -1;
	r->path = strdup(path);
	r->zstd = ZSTD_createCCtx();
	if (!r->path || !r->zstd) {
		recorder_free(r);
		return err_set(e, ERR_NOMEM, "no memory to record");
	}
	ZSTD_CCtx_setParameter(r->zstd, ZSTD_c_checksumFlag, 1);
	r->fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int rc = 0;
	if (r->fd < 0 && errno == EEXIST)
		rc = err_set(e, ERR_EXISTS,
			     "%s already exists; choose another name for the recording", path);
	else if (r->fd < 0)
		rc = err_sys(e, ERR_IO, errno, "cannot create the recording %s", path);
	if (rc == 0)
		rc = put(r, HEAD "\n", strlen(HEAD) + 1, ZSTD_e_flush, e);
	if (rc) {
		recorder_free(r);
		return rc;
	}
	r->flushed_ms = clock_mono_ms();
	*ret_recorder = r;
	return 0;
}

int recorder_tick(struct recorder *r, struct err *e)
{
	uint64_t now_ms = clock_mono_ms();

	if (r->failed || !r->waiting || now_ms - r->flushed_ms < FLUSH_MS)
		return 0;
	r->waiting = false;
	r->flushed_ms = now_ms;
	return put(r, NULL, 0, ZSTD_e_flush, e);
}

int recorder_put(struct recorder *r, const struct news *news, struct err *e)
{
	if (r->failed)
		return 0;
	char *line = news_print(news);
	if (!line) {
		r->failed = true;
		return err_set(e, ERR_NOMEM, "recording stopped: no memory for %s", r->path);
	}
	size_t size = strlen(line);
	int rc = 0;
	if (size < RECORDING_LINE_MAX) {
		line[size] = '\n';
		rc = put(r, line, size + 1, ZSTD_e_continue, e);
		r->waiting = true;
	}
	free(line);
	return rc ? rc : recorder_tick(r, e);
}

int recorder_end(struct recorder *r, struct err *e)
{
	int rc = 0;

	if (!r)
		return 0;
	if (!r->failed)
		rc = put(r, NULL, 0, ZSTD_e_end, e);
	int sys = durable_sync(r->fd);
	if (close(r->fd) && !sys)
		sys = errno;
	if (sys && rc == 0 && !r->failed)
		rc = err_sys(e, ERR_IO, sys, "the recording %s may be incomplete", r->path);
	r->fd = -1;
	recorder_free(r);
	return rc;
}

/* --- reading --- */

struct player {
	char *path;
	int fd;
	ZSTD_DCtx *zstd;
	uint8_t in[CHUNK_BYTES];
	ZSTD_inBuffer input;
	struct buf text;      /* decompressed */
	size_t at, looked;    /* start of the next line; there is no newline before `looked` */
	unsigned long number; /* number of the last line */
	bool ended;
};

/* Decompresses more text. Returns 0 at the end, which may be in the middle of a frame. */
static int decompress(struct player *p, struct err *e)
{
	size_t before = p->text.len;

	while (p->text.len == before) {
		uint8_t *room = buf_reserve(&p->text, CHUNK_BYTES);
		if (!room)
			return err_set(e, ERR_NOMEM, "no memory to read the recording %s", p->path);
		ZSTD_outBuffer out = {room, CHUNK_BYTES, 0};
		size_t rc = ZSTD_decompressStream(p->zstd, &out, &p->input);
		if (ZSTD_isError(rc))
			return err_set(e, ERR_INVALID, "%s is damaged after line %lu: %s", p->path,
				       p->number, ZSTD_getErrorName(rc));
		p->text.len += out.pos;
		if (out.pos || p->input.pos < p->input.size)
			continue;
		ssize_t n;
		do {
			n = read(p->fd, p->in, sizeof p->in);
		} while (n < 0 && errno == EINTR);
		if (n < 0)
			return err_sys(e, ERR_IO, errno, "cannot read the recording %s", p->path);
		if (n == 0)
			return 0;
		p->input = (ZSTD_inBuffer){p->in, (size_t)n, 0};
	}
	return 1;
}

/* Returns 1 with a line, NUL-terminated and valid until the next call, or 0 at the end. */
static int next_line(struct player *p, char **ret_line, size_t *ret_size, struct err *e)
{
	while (!p->ended) {
		char *begin = (char *)p->text.data + p->at;
		char *newline = p->text.len > p->looked ? memchr(p->text.data + p->looked, '\n',
								 p->text.len - p->looked)
							: NULL;
		if (newline) {
			*newline = 0;
			*ret_line = begin;
			*ret_size = (size_t)(newline - begin);
			p->at = p->looked = p->at + *ret_size + 1;
			p->number++;
			return 1;
		}
		size_t rest = p->text.len - p->at;
		if (rest > RECORDING_LINE_MAX)
			return err_set(e, ERR_INVALID,
				       "%s is not a recording: line %lu is too long", p->path,
				       p->number + 1);
		if (p->at && rest)
			memmove(p->text.data, begin, rest);
		buf_cut(&p->text, rest);
		p->at = 0;
		p->looked = rest;
		int rc = decompress(p, e);
		if (rc < 0)
			return rc;
		p->ended = rc == 0;
	}
	return 0;
}

static int read_head(struct player *p, struct err *e)
{
	struct err why = {0};
	size_t size = 0;
	char *line = NULL;
	int rc = next_line(p, &line, &size, &why);

	if (rc == ERR_IO || rc == ERR_NOMEM) {
		*e = why;
		return rc;
	}
	json_t *head = rc == 1 ? json_loadb(line, size, 0, NULL) : NULL;
	json_int_t form = json_integer_value(json_object_get(head, "drover_recording"));
	json_decref(head);
	if (form > VERSION_RECORDING)
		return err_set(e, ERR_INVALID,
			       "%s was recorded by a newer drover (format %lld); play it with that "
			       "version",
			       p->path, (long long)form);
	if (form != VERSION_RECORDING)
		return err_set(e, ERR_INVALID, "%s is not a drover recording", p->path);
	return 0;
}

int player_new(struct player **ret_player, const char *path, struct err *e)
{
	struct player *p = calloc(1, sizeof *p);
	struct err why = {0};
	int rc = 0;

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory to read a recording");
	/* Room for the longest line and the data read after it. */
	buf_init(&p->text, RECORDING_LINE_MAX + 2 * CHUNK_BYTES);
	p->path = strdup(path);
	p->zstd = ZSTD_createDCtx();
	p->fd = open(path, O_RDONLY | O_CLOEXEC);
	if (p->fd < 0)
		rc = err_sys(&why, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno,
			     "cannot open the recording %s", path);
	else if (!p->path || !p->zstd)
		rc = err_set(&why, ERR_NOMEM, "no memory to read a recording");
	else
		rc = read_head(p, &why);
	if (rc) {
		player_free(p);
		if (e)
			*e = why;
		return rc;
	}
	*ret_player = p;
	return 0;
}

int player_next(struct player *p, struct news *ret_news, struct err *e)
{
	struct err why;
	struct news news;
	size_t size;
	char *line;

	for (;;) {
		int rc = next_line(p, &line, &size, e);
		if (rc <= 0)
			return rc;
		if (news_parse(line, size, &news, &why))
			return err_set(e, ERR_INVALID, "%s, line %lu: %s", p->path, p->number,
				       why.text);
		if (news.kind != NEWS_UNKNOWN) {
			*ret_news = news;
			return 1;
		}
		news_done(&news);
	}
}

void player_free(struct player *p)
{
	if (!p)
		return;
	ZSTD_freeDCtx(p->zstd);
	buf_done(&p->text);
	if (p->fd >= 0)
		close(p->fd);
	free(p->path);
	free(p);
}
