#include "console/data/offline/contents.h"

#include "common/proto/record.h"
#include "console/data/feed/feed_line.h"

#include <inttypes.h>
#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define NUMBER_MAX (1u << 25) /* more than the largest offline_mb can hold */

static const uint8_t no_answer = RECORD_ANSWER_NONE;

/* Ids of queues are positive and odd. */
static uint64_t id_of(struct slice bytes, uint64_t seed)
{
	return XXH64(bytes.p, bytes.n, seed) >> 1 | 1;
}

static void note_damage(struct queue_contents *c, json_t *take_text)
{
	c->transactions.failed |= json_array_append_new(c->damage, take_text) != 0;
}

static struct queued blank(uint64_t number)
{
	return (struct queued){.number = number,
			       .oldest = 1,
			       .flags = QUEUED_ANONYMOUS,
			       .answer = slice_of(&no_answer, 1)};
}

static void add(struct queue_contents *c, struct queued t)
{
	while (++c->last < t.number && buf_ok(&c->transactions)) {
		const struct queued missing = blank(c->last);
		queued_put(&c->transactions, &missing);
	}
	if (c->is_doubtful) {
		t.flags |= QUEUED_DOUBTFUL;
		t.client = t.sequence = 0;
	}
	queued_put(&c->transactions, &t);
	if (c->readable++ == 0)
		c->oldest_us = t.time_us;
}

/* --- queue files --- */

static int add_frame(struct queue_contents *c, struct slice body, size_t offset, struct err *e)
{
	struct rd r = rd_of(body);
	struct queued t;

	while (queued_next(&r, &t)) {
		if ((r.bad = t.number <= c->last || t.number > NUMBER_MAX))
			break;
		if (t.number > c->last + 1)
			note_damage(c, json_sprintf("transactions %" PRIu64 " to %" PRIu64
						    ", before byte %zu, are unreadable",
						    c->last + 1, t.number - 1, offset));
		add(c, t);
	}
	return rd_ok(&r)
		       ? 0
		       : err_set(e, ERR_CORRUPT, "a transaction at byte %zu is malformed", offset);
}

static int parse_frames(struct queue_contents *c, struct slice file, struct err *e)
{
	struct slice body = queue_frame_at(file, 0);
	size_t end = body.n ? QUEUE_FRAME_HEAD_BYTES + body.n : 1;
	struct queue_head head = {.namespace = slice_str("")};

	if (body.n && !queue_frame_get_head(body, &head))
		return err_set(e, ERR_UNSUPPORTED, "the queue is from a later version of drover");
	c->queue = head.queue;
	c->node = head.node;
	c->ns = head.ns;
	c->origin = head.origin;
	slice_copy(head.namespace, c->namespace, sizeof c->namespace);
	if ((c->is_doubtful = !body.n))
		note_damage(c,
			    json_string("the header, which identifies the queue, is unreadable"));
	for (size_t at; (at = queue_frame_after(file, end - 1));) {
		body = queue_frame_at(file, at);
		end = at + QUEUE_FRAME_HEAD_BYTES + body.n;
		c->queue = c->queue ? c->queue : id_of(body, 0);
		if (add_frame(c, body, at, e))
			return e->code;
	}
	if (!c->queue)
		return err_set(e, ERR_CORRUPT,
			       "this is not a queue of offline writes, or none of it is readable");
	if (queue_frames_sealed(file) > end)
		note_damage(c, json_sprintf("acknowledged writes after transaction %" PRIu64
					    ", from byte %zu on, are unreadable",
					    c->last, end));
	else if (queue_frames_len(file) > end)
		note_damage(
			c, json_sprintf(
				   "what follows transaction %" PRIu64 ", from byte %zu on, is "
				   "unreadable; a crash during a write that was never acknowledged "
				   "also causes that",
				   c->last, end));
	return 0;
}

/* --- JSON lines --- */

static bool put_row(struct buf *b, json_t *columns, const json_t *row)
{
	bool ok = json_object_size(row) == json_object_size(columns);
	const char *name;
	struct buf scratch;
	struct value v;
	json_t *value;

	buf_init(&scratch, SIZE_MAX);
	json_object_foreach(columns, name, value)
	{
		value = json_object_get(row, name);
		if ((ok = ok && value && feed_value(value, &scratch, &v, NULL) == 0))
			value_put(b, &v);
	}
	buf_done(&scratch);
	return ok;
}

/* *previous is the heading of the transaction's previous change. */
static bool put_change(struct buf *b, struct buf *previous, const json_t *line)
{
	json_t *before = json_object_get(line, "before"), *after = json_object_get(line, "after");
	json_t *columns = before ? before : after, *value;
	enum row_operation operation = !before ? ROW_INSERT : after ? ROW_UPDATE : ROW_DELETE;
	struct buf heading;
	const char *name;

	buf_init(&heading, SIZE_MAX);
	wire_str(&heading, json_field_text(line, "table"));
	wire_varint(&heading, json_object_size(columns));
	json_object_foreach(columns, name, value)
	{
		wire_str(&heading, name);
	}
	bool repeats = b->len && slice_eq(buf_slice(&heading), buf_slice(previous));
	wire_u8(b, (uint8_t)operation);
	wire_bytes(b, repeats ? slice_str("") : buf_slice(&heading));
	buf_done(previous);
	*previous = heading;
	return buf_ok(previous) && json_object_size(columns) &&
	       strcmp(json_field_text(line, "op"), row_operation_name(operation)) == 0 &&
	       (!before || put_row(b, columns, before)) && (!after || put_row(b, columns, after));
}

/* The lines have neither the user's privileges nor the state that the replica had. */
static void add_lines(struct queue_contents *c, const json_t *line, struct buf *changes)
{
	struct queued t = blank(json_field_count(line, "transaction"));

	t.time_us = json_field_count(line, "time_us");
	t.base_us = c->readable ? c->oldest_us : t.time_us;
	t.user = slice_str(json_field_text(line, "user"));
	t.changes = buf_slice(changes);
	c->queue = c->queue ? c->queue : id_of(t.changes, t.time_us);
	c->transactions.failed |= !buf_ok(changes);
	c->is_doubtful |= json_object_get(line, "queue_id") != NULL;
	add(c, t);
	buf_clear(changes);
}

/* A bad line may belong to the transaction before or after it, so it is not skipped. */
static int parse_lines(struct queue_contents *c, struct slice file, struct err *e)
{
	struct buf changes, heading;
	json_t *previous = NULL;
	size_t lines = 0;
	bool ok = true;

	buf_init(&changes, SIZE_MAX);
	buf_init(&heading, SIZE_MAX);
	for (size_t n; ok && file.n; file = slice_from(file, n), lines++) {
		const uint8_t *end = memchr(file.p, '\n', file.n);
		n = end ? (size_t)(end - file.p) + 1 : file.n;
		json_t *line = json_loadb((const char *)file.p, n, JSON_ALLOW_NUL, NULL);
		uint64_t number = json_field_count(line, "transaction");
		if (previous && number != json_field_count(previous, "transaction"))
			add_lines(c, previous, &changes);
		ok = number > c->last && number <= NUMBER_MAX &&
		     put_change(&changes, &heading, line);
		json_decref(previous);
		previous = line;
	}
	if (ok)
		add_lines(c, previous, &changes);
	json_decref(previous);
	buf_done(&changes);
	buf_done(&heading);
	return ok ? 0
		  : err_set(e, ERR_CORRUPT,
			    "line %zu is not a queued change; correct it, or remove "
			    "all lines of its transaction",
			    lines);
}

int contents_parse(struct queue_contents *c, const char *name, struct slice file, struct err *e)
{
	bool is_lines = slice_begins(file, "{\"");
	const char *dash = strrchr(name, '-');

	*c = (struct queue_contents){.damage = json_array()};
	buf_init(&c->transactions, CONTENTS_BYTES_MAX);
	if (is_lines && dash)
		slice_copy(slice_of(name, (size_t)(dash - name)), c->namespace,
			   sizeof c->namespace);
	if (is_lines ? parse_lines(c, file, e) : parse_frames(c, file, e))
		return e->code;
	/* Before 0.5.0, only the name of a live queue's file had the id. */
	if (!c->ns && !is_lines && slice_begins(slice_str(name), "ns-"))
		c->ns = strtoull(name + strlen("ns-"), NULL, 10);
	return buf_ok(&c->transactions) ? 0 : err_set(e, ERR_NOMEM, "no memory for the queue");
}

int contents_doubt_before(struct queue_contents *c, uint64_t number, struct err *e)
{
	struct buf old = c->transactions;
	struct queued t;

	buf_init(&c->transactions, CONTENTS_BYTES_MAX);
	for (struct rd r = rd_of(buf_slice(&old)); queued_next(&r, &t);) {
		if (t.number < number)
			t.flags |= QUEUED_DOUBTFUL;
		queued_put(&c->transactions, &t);
	}
	buf_done(&old);
	return buf_ok(&c->transactions) ? 0 : err_set(e, ERR_NOMEM, "no memory for the queue");
}

void contents_done(struct queue_contents *c)
{
	buf_done(&c->transactions);
	json_decref(c->damage);
}
