#include "console/data/backup/fetch.h"

#include "common/client_json.h"
#include "common/cond.h"
#include "common/clock.h"
#include "common/proto/snapshot_wire.h"
#include "console/cluster/node_status.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <xxhash.h>

#define WINDOW 4
#define ANSWER_MS 10000
#define PAUSE_MS 100
#define WAIT_MS 200
#define PENDING_MS 2000 /* between status requests while the copy is not ready */
#define COPIES_MAX 5	/* maximum number of new starts for one file */
#define READ_BYTES (1u << 20)

enum slot_state { SLOT_FREE, SLOT_ASKED, SLOT_ANSWERED };

struct fetch;

/* A range of the file that is being fetched, in order. */
struct fetch_slot {
	struct fetch *f;
	enum slot_state state;
	uint64_t offset, end; /* equal: nothing is left */
	uint64_t not_before_ms;
	int status;
	struct buf body;
};

struct fetch {
	const struct fetch_options *o;
	struct fetch_manifest m;
	int fd;
	struct fetch_slot slots[WINDOW];
	uint64_t next; /* offset of the first byte that no slot has been given */
	uint64_t done;
	uint64_t heard_ms;	     /* time of the last answer */
	struct err why;		     /* the last error since then; code 0: none */
	uint64_t status_ms, applied; /* when the node was last asked for its position; the result */
	struct buf raw;
	bool gone;
	char bad[SNAPSHOT_ID_SIZE]; /* id of a copy that did not match its manifest; "": none */
	pthread_mutex_t lock;
	pthread_cond_t answered;
};

int fetch_manifest_parse(struct slice json, uint64_t ns, struct fetch_manifest *ret_manifest,
			 struct err *e)
{
	json_t *o = json_loadb((const char *)json.p, json.n, 0, NULL);
	const json_t *files = json_object_get(o, "files"), *dropped = json_object_get(o, "dropped");
	const char *id = json_string_value(json_object_get(o, "id"));
	struct fetch_manifest m = {
		.index = json_field_count(o, "index"),
		.term = json_field_count(o, "term"),
		.made_us = json_field_count(o, "made_us"),
	};
	bool sound = id && strlen(id) == SNAPSHOT_ID_SIZE - 1 && json_is_array(files);
	bool is_dropped = false;

	for (size_t i = 0; sound && i < json_array_size(files); i++) {
		const json_t *file = json_array_get(files, i);
		const char *digest = json_string_value(json_object_get(file, "xxh3"));
		if (json_field_count(file, "ns") != ns)
			continue;
		m.found = true;
		m.file = i;
		m.bytes = json_field_count(file, "bytes");
		sound = m.bytes > 0 && digest && strlen(digest) == 32;
		snprintf(m.digest, sizeof m.digest, "%s", digest ? digest : "");
	}
	for (size_t i = 0; i < json_array_size(dropped); i++)
		is_dropped |= (uint64_t)json_integer_value(json_array_get(dropped, i)) == ns;
	snprintf(m.id, sizeof m.id, "%s", id ? id : "");
	json_decref(o);
	if (is_dropped)
		return err_set(e, ERR_NOT_FOUND,
			       "the namespace has just been dropped or replaced; repeat the "
			       "backup, after any restore has finished");
	if (!sound)
		return err_set(e, ERR_PROTOCOL, "cannot decode the snapshot manifest");
	*ret_manifest = m;
	return 0;
}

static bool may_pass(int code)
{
	return code == ERR_UNREACHABLE || code == ERR_CLOSED || code == ERR_TIMEOUT ||
	       code == ERR_BUSY;
}

static void nudge(const struct fetch *f)
{
	struct rpc_conn *c = client_conn(f->o->client, f->o->node);

	if (c)
		rpc_conn_nudge(c);
}

static int check_patience(const struct fetch *f, struct err *e)
{
	const struct err *why = &f->why;

	if (f->o->interrupted && f->o->interrupted())
		return err_set(e, ERR_CLOSED, "interrupted");
	if (clock_mono_ms() - f->heard_ms < FETCH_SILENCE_MS)
		return 0;
	return err_set(e, why->code ? why->code : ERR_TIMEOUT,
		       "the node is making no progress%s%.300s", why->text[0] ? ": " : "",
		       why->text);
}

/* Making a large copy may take any time. But a node that lacks min_index also says that the copy is
 * pending, and if it is cut off, that never ends. */
static void watch_pending(struct fetch *f)
{
	uint64_t now_ms = clock_mono_ms();

	if (f->applied >= f->o->min_index)
		f->heard_ms = now_ms;
	if (now_ms < f->heard_ms + PENDING_MS || now_ms < f->status_ms + PENDING_MS)
		return;
	f->status_ms = now_ms;
	json_t *status = client_get_json(f->o->client, f->o->node, RPC_STATUS, ANSWER_MS);
	struct node_status *said = status ? calloc(1, sizeof *said) : NULL;
	if (said)
		node_status_take(said, status);
	const struct group_status *g =
		said ? group_status_find(said->groups, said->groups_n, f->o->group) : NULL;
	if (g && g->applied > f->applied) {
		f->applied = g->applied;
		f->heard_ms = now_ms;
	}
	err_set(&f->why, ERR_TIMEOUT,
		"it has not reached seq %" PRIu64 "; see 'drover status', or use another node",
		f->o->min_index);
	free(said);
	json_decref(status);
}

/* Sends one OPEN. *ret_there false: the copy is not ready, so ask again later. */
static int open_once(struct fetch *f, struct buf *body, bool *ret_there, struct err *e)
{
	struct snapshot_open open = {.group = f->o->group, .min_index = f->o->min_index};
	struct snapshot_answer answer;
	struct buf request;
	struct err why = {0};
	int rc;

	*ret_there = false;
	memcpy(open.bad, f->bad, sizeof open.bad);
	buf_init(&request, 256);
	snapshot_open_put(&request, &open);
	buf_clear(body);
	rc = client_rpc(f->o->client, f->o->node, RPC_SNAPSHOT_OPEN, buf_slice(&request), ANSWER_MS,
			body, &why);
	buf_done(&request);
	if (may_pass(rc)) {
		nudge(f);
		f->why = why;
		return check_patience(f, e);
	}
	if (rc) {
		if (e)
			*e = why;
		return rc;
	}
	rc = snapshot_answer_get(&answer, buf_slice(body), e);
	if (rc)
		return rc;
	switch (answer.kind) {
	case SNAPSHOT_MANIFEST:
		*ret_there = true;
		return fetch_manifest_parse(answer.manifest, f->o->ns, &f->m, e);
	case SNAPSHOT_PENDING:
		watch_pending(f);
		return check_patience(f, e);
	case SNAPSHOT_FAILED:
		if (answer.code == ERR_BUSY) {
			err_set(&f->why, ERR_BUSY, "%s", answer.text);
			return check_patience(f, e);
		}
		return err_set(e, answer.code, "no snapshot of group %u: %s", f->o->group,
			       answer.text);
	default:
		return err_set(e, ERR_PROTOCOL, "malformed response to a snapshot request");
	}
}

static int open_copy(struct fetch *f, struct err *e)
{
	bool there = false;
	struct buf body;
	int rc = 0;

	buf_init(&body, SNAPSHOT_MANIFEST_BYTES_MAX + 4096);
	f->heard_ms = clock_mono_ms();
	f->why = (struct err){0};
	while (!rc && !there) {
		rc = open_once(f, &body, &there, e);
		if (!rc && !there)
			usleep(PAUSE_MS * 1000);
	}
	buf_done(&body);
	return rc;
}

static void answered(void *ctx, int status, struct slice body)
{
	struct fetch_slot *s = ctx;

	pthread_mutex_lock(&s->f->lock);
	buf_clear(&s->body);
	buf_append(&s->body, body.p, body.n);
	s->status = status ? status : buf_ok(&s->body) ? 0 : ERR_NOMEM;
	s->state = SLOT_ANSWERED;
	pthread_cond_signal(&s->f->answered);
	pthread_mutex_unlock(&s->f->lock);
}

/* The lock protects only a slot's state. The slot itself belongs to this thread while it is free or
 * answered, and to the answer's callback while it is requested. The network's threads therefore
 * never wait for the disk. */
static enum slot_state get_state(struct fetch_slot *s)
{
	pthread_mutex_lock(&s->f->lock);
	enum slot_state state = s->state;
	pthread_mutex_unlock(&s->f->lock);
	return state;
}

static void set_state(struct fetch_slot *s, enum slot_state state)
{
	pthread_mutex_lock(&s->f->lock);
	s->state = state;
	pthread_mutex_unlock(&s->f->lock);
}

static void ask(struct fetch *f, struct fetch_slot *s, uint64_t now_ms)
{
	struct rpc_conn *c = client_conn(f->o->client, f->o->node);
	struct snapshot_read read = {
		.group = f->o->group,
		.file = f->m.file,
		.offset = s->offset,
		.max_bytes = s->end - s->offset,
	};
	struct slice part;
	struct buf request;

	if (s->offset == s->end) {
		uint64_t left = f->m.bytes - f->next;
		s->offset = f->next;
		f->next += left < SNAPSHOT_CHUNK_BYTES_MAX ? left : SNAPSHOT_CHUNK_BYTES_MAX;
		s->end = f->next;
		read.offset = s->offset;
		read.max_bytes = s->end - s->offset;
	}
	memcpy(read.id, f->m.id, SNAPSHOT_ID_SIZE);
	buf_init(&request, 256);
	snapshot_read_put(&request, &read);
	part = buf_slice(&request);
	set_state(s, SLOT_ASKED);
	int rc = c ? rpc_start(c, RPC_SNAPSHOT_READ, &part, 1, ANSWER_MS, answered, s, &f->why)
		   : err_set(&f->why, ERR_UNREACHABLE, "not connected");
	buf_done(&request);
	if (rc) {
		set_state(s, SLOT_FREE);
		s->not_before_ms = now_ms + PAUSE_MS;
	}
}

static int write_at(int fd, struct slice bytes, uint64_t offset, const char *path, struct err *e)
{
	while (bytes.n > 0) {
		ssize_t n = pwrite(fd, bytes.p, bytes.n, (off_t)offset);
		if (n < 0 && errno != EINTR)
			return err_sys(e, ERR_IO, errno, "cannot write %s", path);
		if (n > 0) {
			bytes = slice_of(bytes.p + n, bytes.n - (size_t)n);
			offset += (uint64_t)n;
		}
	}
	return 0;
}

static int take_chunk(struct fetch *f, struct fetch_slot *s, const struct snapshot_chunk *chunk,
		      struct err *e)
{
	int rc;

	if (strcmp(chunk->id, f->m.id) != 0 || chunk->file != f->m.file ||
	    chunk->offset != s->offset || chunk->raw_bytes == 0 ||
	    chunk->raw_bytes > s->end - s->offset)
		return err_set(e, ERR_PROTOCOL, "received the wrong snapshot chunk");
	buf_clear(&f->raw);
	rc = snapshot_chunk_unpack(chunk, &f->raw, e);
	if (!rc)
		rc = write_at(f->fd, buf_slice(&f->raw), s->offset, f->o->path, e);
	if (rc)
		return rc;
	s->offset += f->raw.len;
	f->done += f->raw.len;
	f->heard_ms = clock_mono_ms();
	f->why = (struct err){0};
	if (f->o->on_progress)
		f->o->on_progress(f->o->ctx, f->done, f->m.bytes);
	return 0;
}

static int take_answer(struct fetch *f, struct fetch_slot *s, uint64_t now_ms, struct err *e)
{
	struct snapshot_answer answer;
	int rc;

	set_state(s, SLOT_FREE);
	if (may_pass(s->status)) {
		s->not_before_ms = now_ms + PAUSE_MS;
		err_set(&f->why, s->status, "%.300s", buf_str(&s->body));
		nudge(f);
		return 0;
	}
	if (s->status)
		return err_set(e, s->status, "cannot fetch a snapshot chunk: %.300s",
			       buf_str(&s->body));
	rc = snapshot_answer_get(&answer, buf_slice(&s->body), e);
	if (rc)
		return rc;
	switch (answer.kind) {
	case SNAPSHOT_CHUNK:
		return take_chunk(f, s, &answer.chunk, e);
	case SNAPSHOT_GONE:
		f->gone = true;
		return 0;
	case SNAPSHOT_FAILED:
		return err_set(e, answer.code, "cannot fetch a snapshot chunk: %s", answer.text);
	default:
		return err_set(e, ERR_PROTOCOL, "malformed response to a chunk request");
	}
}

static unsigned count_in(struct fetch *f, enum slot_state state)
{
	unsigned n = 0;

	for (unsigned i = 0; i < WINDOW; i++)
		n += get_state(&f->slots[i]) == state;
	return n;
}

/* Waits for an answer, but only briefly. */
static void wait_a_little(struct fetch *f)
{
	unsigned answered_n = 0;

	pthread_mutex_lock(&f->lock);
	for (unsigned i = 0; i < WINDOW; i++)
		answered_n += f->slots[i].state == SLOT_ANSWERED;
	if (answered_n == 0)
		cond_wait_us(&f->answered, &f->lock, WAIT_MS * 1000);
	pthread_mutex_unlock(&f->lock);
}

/* Processes the answers and sends new requests. Returns false if there was nothing to do. */
static bool step(struct fetch *f, int *rc, struct err *e)
{
	uint64_t now_ms = clock_mono_ms();
	bool moved = false;

	for (unsigned i = 0; i < WINDOW && !*rc && !f->gone; i++) {
		struct fetch_slot *s = &f->slots[i];
		if (get_state(s) == SLOT_ANSWERED) {
			*rc = take_answer(f, s, now_ms, e);
			moved = true;
		}
		if (get_state(s) != SLOT_FREE)
			continue;
		bool has_more = s->offset < s->end || f->next < f->m.bytes;
		if (!*rc && !f->gone && has_more && now_ms >= s->not_before_ms) {
			ask(f, s, now_ms);
			moved = true;
		}
	}
	return moved;
}

static int pull(struct fetch *f, struct err *e)
{
	int rc = 0;

	f->next = f->done = 0;
	f->gone = false;
	f->heard_ms = clock_mono_ms();
	f->why = (struct err){0};
	for (unsigned i = 0; i < WINDOW; i++)
		f->slots[i].offset = f->slots[i].end = f->slots[i].not_before_ms = 0;
	while (!rc && !f->gone && f->done < f->m.bytes) {
		if (!step(f, &rc, e))
			wait_a_little(f);
		if (!rc)
			rc = check_patience(f, e);
	}
	/* Requests in flight still refer to their slots. */
	while (count_in(f, SLOT_ASKED) > 0)
		usleep(1000);
	for (unsigned i = 0; i < WINDOW; i++)
		f->slots[i].state = SLOT_FREE;
	return rc;
}

static int check_digest(struct fetch *f, struct err *e)
{
	XXH3_state_t *state = XXH3_createState();
	uint8_t *bytes = malloc(READ_BYTES);
	char hex[40];
	uint64_t at = 0;
	ssize_t n = 0;

	if (!state || !bytes) {
		XXH3_freeState(state);
		free(bytes);
		return err_set(e, ERR_NOMEM, "no memory to verify the backup");
	}
	XXH3_128bits_reset(state);
	while (at < f->m.bytes && (n = pread(f->fd, bytes, READ_BYTES, (off_t)at)) > 0) {
		XXH3_128bits_update(state, bytes, (size_t)n);
		at += (uint64_t)n;
	}
	XXH128_hash_t hash = XXH3_128bits_digest(state);
	XXH3_freeState(state);
	free(bytes);
	if (n < 0)
		return err_sys(e, ERR_IO, errno, "cannot read %s", f->o->path);
	snprintf(hex, sizeof hex, "%016" PRIx64 "%016" PRIx64, (uint64_t)hash.high64,
		 (uint64_t)hash.low64);
	if (at == f->m.bytes && strcmp(hex, f->m.digest) == 0)
		return 0;
	return err_set(e, ERR_CORRUPT,
		       "the received data failed to match the node's manifest twice; check the "
		       "disks of node %u and of this machine",
		       f->o->node);
}

/* Fetches a whole file, starting with OPEN. If f->gone is set at the end, it must be called
 * again. */
static int fetch_once(struct fetch *f, struct err *e)
{
	int rc = open_copy(f, e);

	if (rc || !f->m.found)
		return rc;
	if (ftruncate(f->fd, 0) != 0)
		return err_sys(e, ERR_IO, errno, "cannot write %s", f->o->path);
	rc = pull(f, e);
	if (rc || f->gone)
		return rc;
	rc = check_digest(f, e);
	if (rc != ERR_CORRUPT || f->bad[0])
		return rc;
	/* Retries once: the node then discards its copy and makes a new one. */
	memcpy(f->bad, f->m.id, sizeof f->bad);
	f->gone = true;
	return 0;
}

int fetch_namespace(const struct fetch_options *o, struct fetched *ret_fetched, struct err *e)
{
	struct fetch f = {.o = o, .gone = true};
	int rc = 0;

	f.fd = open(o->path, O_RDWR | O_CLOEXEC);
	if (f.fd < 0)
		return err_sys(e, ERR_IO, errno, "%s", o->path);
	pthread_mutex_init(&f.lock, NULL);
	cond_init_monotonic(&f.answered);
	buf_init(&f.raw, SNAPSHOT_CHUNK_BYTES_MAX);
	for (unsigned i = 0; i < WINDOW; i++) {
		f.slots[i].f = &f;
		buf_init(&f.slots[i].body, 2u * SNAPSHOT_CHUNK_BYTES_MAX + 4096);
	}
	for (int tries = 0; f.gone && !rc; tries++) {
		f.gone = false;
		rc = tries < COPIES_MAX
			     ? fetch_once(&f, e)
			     : err_set(e, ERR_CLOSED, "the node keeps losing its snapshots");
	}
	for (unsigned i = 0; i < WINDOW; i++)
		buf_done(&f.slots[i].body);
	buf_done(&f.raw);
	pthread_cond_destroy(&f.answered);
	pthread_mutex_destroy(&f.lock);
	close(f.fd);
	if (!rc)
		*ret_fetched = (struct fetched){
			.index = f.m.index,
			.term = f.m.term,
			.made_us = f.m.made_us,
			.bytes = f.m.found ? f.m.bytes : 0,
		};
	return rc;
}
