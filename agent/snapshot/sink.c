#include "agent/snapshot/sink_state.h"

#include "common/log.h"
#include "common/mark.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void close_all(struct snapshot_sink *s)
{
	for (size_t i = 0; s->files && i < s->m.files_n; i++) {
		s->disk->close(s->files[i].file);
		s->files[i].file = NULL;
	}
	for (unsigned i = 0; i < SINK_WINDOW; i++) {
		s->pieces[i].used = s->pieces[i].here = false;
		buf_clear(&s->pieces[i].raw);
	}
}

static void forget_manifest(struct snapshot_sink *s)
{
	close_all(s);
	free(s->files);
	s->files = NULL;
	manifest_done(&s->m);
	s->m = (struct manifest){0};
	s->opened = false;
	s->first = 0;
	s->progress = (struct snapshot_progress){0};
}

static void fail(struct snapshot_sink *s, const struct err *why)
{
	if (why->code == ERR_CORRUPT && s->opened && !s->bad[0]) {
		MARK(snapshot_came_damaged);
		log_warn("snapshot", "%s: requesting a new copy", why->text);
		memcpy(s->bad, s->m.id, sizeof s->bad);
		forget_manifest(s);
		s->open_at_ms = 0;
		return;
	}
	s->state = SINK_FAILED;
	s->why = *why;
}

/* Do not begin if the disk would get full: the log is on it too. */
static int has_room(struct snapshot_sink *s, struct err *e)
{
	uint64_t need = s->progress.total_bytes - s->progress.resumed_bytes;
	uint64_t left = disk_space(s->disk, s->data);

	if (left >= need + SINK_SPARE_BYTES)
		return 0;
	return err_set(e, ERR_DISK_FULL,
		       "it needs another %" PRIu64 " MiB, the disk of %s has %" PRIu64
		       " MiB left, and %u MiB are reserved; free some space",
		       (need >> 20) + 1, s->data, left >> 20, SINK_SPARE_BYTES >> 20);
}

static int take_manifest(struct snapshot_sink *s, struct slice bytes, struct err *e)
{
	struct manifest m;
	int rc = manifest_decode(&m, bytes, e);

	if (rc < 0)
		return rc;
	if (m.group != s->o.group || m.index < s->o.min_index) {
		manifest_done(&m);
		return err_set(e, ERR_PROTOCOL,
			       "received a snapshot of group %u at %" PRIu64
			       ", but requested group %u at %" PRIu64 " or later",
			       m.group, m.index, s->o.group, s->o.min_index);
	}
	forget_manifest(s);
	s->m = m;
	s->files = calloc(m.files_n + 1, sizeof *s->files);
	if (!s->files)
		return err_set(e, ERR_NOMEM, "no memory to fetch %zu files", m.files_n);
	bool same = sink_same_copy(s, m.id);
	if (!same) {
		rc = sink_empty_in(s, e);
		if (rc == 0)
			rc = sink_write_manifest_in(s, bytes, e);
	}
	s->progress.index = m.index;
	for (size_t i = 0; i < m.files_n && rc == 0; i++) {
		int wanted = s->o.wants ? s->o.wants(s->o.ctx, m.files[i].ns, e) : 1;
		if (wanted < 0)
			return wanted;
		s->files[i].wanted = wanted;
		if (!wanted)
			continue;
		s->progress.total_bytes += m.files[i].bytes;
		if (same)
			rc = sink_look_at_file(s, i, e);
	}
	if (rc == 0)
		rc = has_room(s, e);
	if (s->progress.resumed_bytes > 0)
		MARK(snapshot_resumed);
	s->opened = rc == 0;
	return rc;
}

/* --- chunks --- */

static struct sink_piece *piece_free(struct snapshot_sink *s)
{
	for (unsigned i = 0; i < SINK_WINDOW; i++) {
		if (!s->pieces[i].used)
			return &s->pieces[i];
	}
	return NULL;
}

static struct sink_piece *piece_find(struct snapshot_sink *s, uint64_t file, uint64_t offset)
{
	for (unsigned i = 0; i < SINK_WINDOW; i++) {
		struct sink_piece *p = &s->pieces[i];
		if (p->used && p->file == file && p->offset == offset)
			return p;
	}
	return NULL;
}

static void send_body(struct snapshot_sink *s, struct buf *b)
{
	if (buf_ok(b))
		s->o.send(s->o.ctx, buf_slice(b));
	buf_done(b);
}

static void ask(struct snapshot_sink *s, struct sink_piece *p, uint64_t now_ms)
{
	struct snapshot_read r = {
		.group = s->o.group, .file = p->file, .offset = p->offset, .max_bytes = p->bytes};
	struct buf b;

	memcpy(r.id, s->m.id, sizeof r.id);
	p->asked_ms = now_ms;
	buf_init(&b, 256);
	snapshot_read_put(&b, &r);
	send_body(s, &b);
}

/* The next chunk to request; NULL: there is none, or no slot is free. */
static struct sink_piece *next_piece(struct snapshot_sink *s)
{
	struct sink_piece *p = piece_free(s);

	for (size_t i = s->first; p && i < s->m.files_n; i++) {
		struct sink_file *f = &s->files[i];
		uint64_t left = s->m.files[i].bytes - f->asked;
		if (!f->wanted || f->whole || left == 0)
			continue;
		p->used = true;
		p->here = false;
		p->file = i;
		p->offset = f->asked;
		p->bytes = left < s->o.chunk_bytes ? left : s->o.chunk_bytes;
		f->asked += p->bytes;
		return p;
	}
	return NULL;
}

/* Writes the chunks of this file that have arrived and are next in order. */
static int write_pieces(struct snapshot_sink *s, size_t i, struct err *e)
{
	struct sink_file *f = &s->files[i];
	struct sink_piece *p;
	int rc = 0;

	while (rc == 0 && (p = piece_find(s, i, f->written)) && p->here) {
		rc = sink_open_file(s, i, e);
		if (rc == 0)
			rc = disk_pwrite(s->disk, f->file, p->raw.data, p->raw.len, p->offset, e);
		if (rc < 0)
			return rc;
		f->written += p->raw.len;
		s->progress.done_bytes += p->raw.len;
		p->offset += p->raw.len;
		p->bytes -= p->raw.len;
		p->here = false;
		buf_clear(&p->raw);
		/* If the source sent less, the rest is requested as if it had been lost. */
		if (p->bytes == 0)
			p->used = false;
		else
			p->asked_ms = 0;
	}
	if (f->written == s->m.files[i].bytes && !f->whole)
		rc = sink_finish_file(s, i, e);
	return rc;
}

static int take_chunk(struct snapshot_sink *s, const struct snapshot_chunk *c, struct err *e)
{
	struct sink_piece *p =
		s->opened && strcmp(c->id, s->m.id) == 0 ? piece_find(s, c->file, c->offset) : NULL;

	if (!p || p->here || c->raw_bytes == 0 || c->raw_bytes > p->bytes)
		return 0;
	int rc = snapshot_chunk_unpack(c, &p->raw, e);
	if (rc == ERR_CORRUPT) {
		log_warn("snapshot", "%s: requesting it again", e->text);
		buf_clear(&p->raw);
		return 0;
	}
	if (rc < 0)
		return rc;
	p->here = true;
	return write_pieces(s, p->file, e);
}

/* --- completion --- */

/* Reduces the manifest to the files that were wanted. */
static void keep_wanted(struct snapshot_sink *s)
{
	size_t n = 0;

	for (size_t i = 0; i < s->m.files_n; i++) {
		if (s->files[i].wanted)
			s->m.files[n++] = s->m.files[i];
	}
	s->m.files_n = n;
	free(s->files);
	s->files = NULL;
}

static int finish(struct snapshot_sink *s, struct err *e)
{
	char path[SINK_PATH_MAX], parent[SINK_PATH_MAX];

	close_all(s);
	keep_wanted(s);
	sink_path_in(s, MANIFEST_IN, path);
	snprintf(parent, sizeof parent, "%s/snapshots", s->data);
	snprintf(s->whole, sizeof s->whole, "%s/snapshots/whole-%u@%" PRIu64, s->data, s->o.group,
		 s->m.index);
	int rc = s->disk->unlink(s->disk->ctx, path, e);
	if (rc == 0)
		rc = manifest_save(&s->m, s->disk, s->in, e);
	if (rc == 0)
		rc = disk_remove_dir(s->disk, s->whole, e);
	if (rc == 0)
		rc = s->disk->rename(s->disk->ctx, s->in, s->whole, e);
	if (rc == 0)
		rc = s->disk->sync_dir(s->disk->ctx, parent, e);
	if (rc == 0)
		s->state = SINK_WHOLE;
	return rc;
}

/* Finishes files that need no chunks: empty ones, and those that were complete in the directory. */
static int settle(struct snapshot_sink *s, struct err *e)
{
	int rc = 0;

	for (; s->first < s->m.files_n && rc == 0; s->first++) {
		struct sink_file *f = &s->files[s->first];
		if (!f->wanted || f->whole)
			continue;
		if (f->written == s->m.files[s->first].bytes)
			rc = sink_finish_file(s, s->first, e);
		if (rc == 0 && !f->whole)
			return 0;
	}
	return rc == 0 ? finish(s, e) : rc;
}

/* --- answers and steps --- */

void snapshot_sink_accept(struct snapshot_sink *s, uint64_t index)
{
	if (index < s->o.min_index)
		s->o.min_index = index;
}

void snapshot_sink_receive(struct snapshot_sink *s, struct slice body, uint64_t now_ms)
{
	struct snapshot_answer a;
	struct err e = {0};

	if (s->state != SINK_RUNNING)
		return;
	int rc = snapshot_answer_get(&a, body, &e);
	if (rc < 0) {
		log_warn("snapshot", "%s", e.text);
		return;
	}
	if (a.group != s->o.group)
		return;
	switch (a.kind) {
	case SNAPSHOT_MANIFEST:
		if (!s->opened)
			rc = take_manifest(s, a.manifest, &e);
		break;
	case SNAPSHOT_PENDING:
		s->open_at_ms = now_ms + SINK_PENDING_MS;
		break;
	case SNAPSHOT_CHUNK:
		rc = take_chunk(s, &a.chunk, &e);
		break;
	case SNAPSHOT_GONE:
		if (s->opened && strcmp(a.id, s->m.id) == 0) {
			forget_manifest(s);
			s->open_at_ms = now_ms;
		}
		break;
	case SNAPSHOT_FAILED:
		/* The source is busy or shutting down: ask again. */
		if (a.code != ERR_BUSY && a.code != ERR_CLOSED && a.code != ERR_NOMEM)
			rc = err_set(&e, a.code, "the source has no snapshot: %s", a.text);
		break;
	default:
		break;
	}
	if (rc < 0)
		fail(s, &e);
}

uint64_t snapshot_sink_step(struct snapshot_sink *s, uint64_t now_ms)
{
	uint64_t next = UINT64_MAX;
	struct err e = {0};
	struct buf b;

	if (s->state != SINK_RUNNING)
		return UINT64_MAX;
	if (!s->opened) {
		if (now_ms < s->open_at_ms)
			return s->open_at_ms;
		s->open_at_ms = now_ms + SINK_RETRY_MS;
		struct snapshot_open o = {.group = s->o.group, .min_index = s->o.min_index};
		memcpy(o.bad, s->bad, sizeof o.bad);
		buf_init(&b, 64);
		snapshot_open_put(&b, &o);
		send_body(s, &b);
		return s->open_at_ms;
	}
	if (settle(s, &e) < 0)
		fail(s, &e);
	if (s->state != SINK_RUNNING)
		return UINT64_MAX;
	if (!s->opened)
		return now_ms;
	for (struct sink_piece *p; (p = next_piece(s));)
		ask(s, p, now_ms);
	for (unsigned i = 0; i < SINK_WINDOW; i++) {
		struct sink_piece *p = &s->pieces[i];
		if (!p->used || p->here)
			continue;
		if (now_ms >= p->asked_ms + SINK_RETRY_MS) {
			MARK(snapshot_chunk_asked_again);
			ask(s, p, now_ms);
		}
		if (p->asked_ms + SINK_RETRY_MS < next)
			next = p->asked_ms + SINK_RETRY_MS;
	}
	return next;
}

int snapshot_sink_new(struct snapshot_sink **ret_sink, const struct snapshot_sink_options *o,
		      struct err *e)
{
	struct snapshot_sink *s = calloc(1, sizeof *s);

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory to fetch a snapshot");
	s->o = *o;
	s->disk = o->disk;
	snprintf(s->data, sizeof s->data, "%s", o->data);
	s->o.data = s->data;
	if (s->o.chunk_bytes == 0 || s->o.chunk_bytes > SNAPSHOT_CHUNK_BYTES_MAX)
		s->o.chunk_bytes = SNAPSHOT_CHUNK_BYTES_MAX;
	snprintf(s->in, sizeof s->in, "%s/snapshots/in-%u", s->data, o->group);
	for (unsigned i = 0; i < SINK_WINDOW; i++)
		buf_init(&s->pieces[i].raw, SNAPSHOT_CHUNK_BYTES_MAX);
	int rc = sink_make_in(s, e);
	if (rc < 0) {
		free(s);
		return rc;
	}
	*ret_sink = s;
	return 0;
}

void snapshot_sink_free(struct snapshot_sink *s)
{
	if (!s)
		return;
	forget_manifest(s);
	for (unsigned i = 0; i < SINK_WINDOW; i++)
		buf_done(&s->pieces[i].raw);
	free(s);
}

enum snapshot_sink_state snapshot_sink_state(const struct snapshot_sink *s, struct err *ret_why)
{
	if (s->state == SINK_FAILED && ret_why)
		*ret_why = s->why;
	return s->state;
}

void snapshot_sink_progress(const struct snapshot_sink *s, struct snapshot_progress *ret_progress)
{
	*ret_progress = s->progress;
}

const struct manifest *snapshot_sink_manifest(const struct snapshot_sink *s)
{
	return &s->m;
}

const char *snapshot_sink_dir(const struct snapshot_sink *s)
{
	return s->whole;
}
