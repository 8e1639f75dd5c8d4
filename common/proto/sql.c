#include "common/proto/sql.h"

#include "common/proto/legacy.h"
#include "common/proto/resend.h"

#include <endian.h>
#include <string.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#define REQUEST_VERSION 1
/* Requests with a step and a transaction have a version of their own. An agent that does not know
 * steps then refuses them, instead of executing each as a transaction. */
#define REQUEST_VERSION_STEP 2
#define DESCRIBED 32768u /* added to the number of parameters: a descriptor follows */
#define ANSWER_VERSION 1
#define ANSWER_WITH_WAIT 2
#define ANSWER_PART 3
#define ANSWER_QUEUED 4
#define ANSWER_DETAILED 5  /* an error */
#define ANSWER_IDS 6	   /* a prefix of any other version */
#define EXAMINED_FOLLOWS 3 /* in place of the next result's enum sql_result_kind */
#define FLAG_FENCE (1u << 28)
#define FLAG_META (1u << 29)
#define WIRE_FLAGS                                                                         \
	(SQL_RESTRICTED | SQL_ATTACHED | SQL_DETAIL | SQL_GRANTS | SQL_USER | FLAG_FENCE | \
	 FLAG_META)
#define HAS_SCHEMA_NS (1ull << 32)
#define HAS_REPLAY (1ull << 33)

static uint32_t flags_of_kind(enum request_kind kind)
{
	return (request_kind_fences(kind) ? FLAG_FENCE : 0) |
	       (kind == REQUEST_FENCE_META || kind == REQUEST_CATCH_UP ? FLAG_META : 0);
}

static enum request_kind kind_of(const struct sql_request *q, uint64_t flags)
{
	if (flags & FLAG_FENCE)
		return flags & FLAG_META ? REQUEST_FENCE_META : REQUEST_FENCE;
	if (flags & FLAG_META)
		return REQUEST_CATCH_UP;
	struct sql_statement s = sql_first_statement(q);
	if (q->statements_n != 1 || s.descriptor.kind)
		return REQUEST_SQL;
	return slice_eq(s.text, slice_str(FS_STATEMENT))      ? REQUEST_FILES
	       : slice_eq(s.text, slice_str(MERGE_STATEMENT)) ? REQUEST_MERGE
	       : slice_eq(s.text, slice_str(UNDO_STATEMENT))  ? REQUEST_UNDO
							      : REQUEST_SQL;
}

void sql_request_begin(struct sql_writer *w, struct buf *b, const struct sql_request *head,
		       uint32_t statements_n)
{
	bool has_schema_ns = head->flags & SQL_SCHEMA && head->schema_ns;
	bool has_replay = head->reports_ids || head->ids.n || head->time_us || head->seed;

	*w = (struct sql_writer){.b = b};
	wire_u8(b, head->step == SQL_STEP_NONE ? REQUEST_VERSION : REQUEST_VERSION_STEP);
	wire_u8(b, (uint8_t)head->mode);
	wire_u8(b, (uint8_t)head->level);
	wire_varint(b, (head->flags & ~WIRE_FLAGS) | flags_of_kind(head->kind) |
			       (head->denied ? SQL_RESTRICTED : 0) |
			       (head->attached.n ? SQL_ATTACHED : 0) |
			       (head->lacks ? SQL_GRANTS : 0) | (head->user.n ? SQL_USER : 0) |
			       (head->reads_detail ? SQL_DETAIL : 0) |
			       (has_schema_ns ? HAS_SCHEMA_NS : 0) | (has_replay ? HAS_REPLAY : 0));
	wire_varint(b, head->timeout_ms);
	wire_varint(b, head->max_rows);
	wire_u64(b, head->client);
	wire_varint(b, head->sequence);
	wire_varint(b, head->min_index);
	if (head->step != SQL_STEP_NONE) {
		wire_u8(b, (uint8_t)head->step);
		wire_varint(b, head->transaction);
	}
	if (head->flags & SQL_SCHEMA)
		wire_varint(b, head->schema);
	if (has_schema_ns)
		wire_varint(b, head->schema_ns);
	if (head->flags & SQL_LIMITED)
		wire_varint(b, head->limit_ms);
	if (head->flags & SQL_WAITS)
		wire_varint(b, head->wait_ms);
	if (head->flags & SQL_CONTEXT)
		wire_bytes(b, head->context);
	if (head->denied)
		wire_varint(b, head->denied);
	if (head->attached.n)
		wire_bytes(b, head->attached);
	if (head->lacks) {
		wire_u32(b, head->lacks);
		wire_bytes(b, head->table_grants);
	}
	if (head->user.n)
		wire_bytes(b, head->user);
	if (has_replay) {
		wire_u8(b, head->reports_ids);
		wire_bytes(b, head->ids);
		wire_u64(b, head->time_us);
		wire_u64(b, head->seed);
	}
	wire_bytes(b, head->namespace);
	wire_varint(b, statements_n);
}

/* Text: 0 for "the same as before", else its length + 1 and the bytes. The encoded size of the
 * parameters precedes them, so that a reader can skip them. */
void sql_request_add(struct sql_writer *w, struct slice text, const struct value *params,
		     uint32_t params_n)
{
	if (w->n > 0 && slice_eq(text, w->last)) {
		wire_varint(w->b, 0);
	} else {
		wire_varint(w->b, text.n + 1);
		buf_append(w->b, text.p, text.n);
		w->last = text;
	}
	wire_varint(w->b, params_n);
	if (params_n > 0) {
		size_t at = w->b->len;
		uint32_t size;
		wire_u32(w->b, 0);
		for (uint32_t i = 0; i < params_n; i++)
			value_put(w->b, &params[i]);
		if (buf_ok(w->b)) {
			size = htole32((uint32_t)(w->b->len - at - sizeof size));
			memcpy(w->b->data + at, &size, sizeof size);
		}
	}
	w->n++;
}

void sql_request_put(struct buf *b, const struct sql_statement *s, struct slice text)
{
	const struct sql_descriptor *d = &s->descriptor;

	wire_varint(b, text.n + 1);
	buf_append(b, text.p, text.n);
	wire_varint(b, s->params_n | (d->kind ? DESCRIBED : 0));
	if (d->kind) {
		bool same = (d->hints.n || d->access.n) && slice_eq(text, s->text);
		wire_u8(b, d->kind);
		wire_varint(b, d->traits);
		wire_varint(b, d->rows_n);
		wire_bytes(b, d->notes);
		wire_bytes(b, d->origin);
		/* Hints and access refer to the original text, so drop them if it is replaced. */
		wire_bytes(b, same ? d->hints : slice_str(""));
		wire_bytes(b, same ? d->access : slice_str(""));
	}
	if (s->params_n > 0) {
		wire_u32(b, (uint32_t)rd_left(&s->params));
		buf_append(b, s->params.p, rd_left(&s->params));
	}
}

void sql_request_of(struct buf *b, const struct sql_request *head, struct slice text)
{
	struct sql_writer w;

	buf_clear(b);
	sql_request_begin(&w, b, head, 1);
	sql_request_add(&w, text, NULL, 0);
}

bool sql_request_decode(struct slice in, struct sql_request *ret_request)
{
	resend_take(&in);
	struct rd r = rd_of(in);
	struct sql_request q = {0};

	uint8_t version = rd_u8(&r);
	if (version != REQUEST_VERSION && version != REQUEST_VERSION_STEP)
		return false;
	uint8_t mode = rd_u8(&r), level = rd_u8(&r);
	uint64_t flags = rd_varint(&r);
	uint64_t timeout_ms = rd_varint(&r);
	uint64_t max_rows = rd_varint(&r);
	q.client = rd_u64(&r);
	q.sequence = rd_varint(&r);
	q.min_index = rd_varint(&r);
	if (version == REQUEST_VERSION_STEP) {
		uint8_t step = rd_u8(&r);
		q.transaction = rd_varint(&r);
		if (step < SQL_STEP_FIRST || step > SQL_STEP_ROLLBACK || q.client == 0 ||
		    q.transaction == 0)
			return false;
		q.step = (enum sql_step)step;
	}
	if (flags & SQL_SCHEMA)
		q.schema = rd_varint(&r);
	if (flags & SQL_SCHEMA && flags & HAS_SCHEMA_NS) {
		q.schema_ns = rd_varint(&r);
		flags &= ~HAS_SCHEMA_NS;
	}
	uint64_t limit_ms = flags & SQL_LIMITED ? rd_varint(&r) : 0;
	uint64_t wait_ms = flags & SQL_WAITS ? rd_varint(&r) : 0;
	if (flags & SQL_CONTEXT)
		q.context = rd_bytes(&r);
	uint64_t denied = flags & SQL_RESTRICTED ? rd_varint(&r) : 0;
	if (flags & SQL_ATTACHED)
		q.attached = rd_bytes(&r);
	if (flags & SQL_GRANTS) {
		q.lacks = rd_u32(&r);
		q.table_grants = rd_bytes(&r);
	}
	if (flags & SQL_USER)
		q.user = rd_bytes(&r);
	if (flags & HAS_REPLAY) {
		q.reports_ids = rd_u8(&r) != 0;
		q.ids = rd_bytes(&r);
		q.time_us = rd_u64(&r);
		q.seed = rd_u64(&r);
		flags &= ~HAS_REPLAY;
	}
	q.namespace = rd_bytes(&r);
	uint64_t n = rd_count(&r, 2);
	if (!rd_ok(&r) || mode > SQL_WRITE || level > SQL_LINEARIZABLE || flags > UINT32_MAX ||
	    timeout_ms > UINT32_MAX || max_rows > UINT32_MAX || n > UINT32_MAX ||
	    limit_ms > UINT32_MAX || wait_ms > UINT32_MAX || denied > UINT32_MAX ||
	    q.namespace.n >= SQL_NAMESPACE_MAX)
		return false;
	q.limit_ms = (uint32_t)limit_ms;
	q.wait_ms = (uint32_t)wait_ms;
	q.mode = (enum sql_mode)mode;
	q.level = (enum sql_level)level;
	q.flags = (uint32_t)flags & ~WIRE_FLAGS;
	q.denied = (uint32_t)denied;
	q.reads_detail = flags & SQL_DETAIL;
	q.timeout_ms = (uint32_t)timeout_ms;
	q.max_rows = (uint32_t)max_rows;
	q.statements_n = (uint32_t)n;
	q.statements = rd_take(&r, rd_left(&r));
	q.kind = kind_of(&q, flags);
	*ret_request = q;
	return true;
}

void sql_request_copy_replay(struct sql_request *to, const struct sql_request *from)
{
	to->reports_ids = from->reports_ids;
	to->ids = from->ids;
	to->time_us = from->time_us;
	to->seed = from->seed;
}

void sql_source_put(struct buf *attached, const struct sql_source *source)
{
	wire_bytes(attached, source->namespace);
	wire_varint(attached, source->schema);
	wire_u64(attached, source->client);
}

unsigned sql_sources_get(const struct sql_request *q,
			 struct sql_source ret_sources[SQL_SOURCES_MAX])
{
	struct rd r = rd_of(q->attached);
	unsigned n = 1;

	ret_sources[0] = (struct sql_source){q->namespace, q->schema, q->client};
	for (; rd_left(&r) && n < SQL_SOURCES_MAX; n++) {
		ret_sources[n].namespace = rd_bytes(&r);
		ret_sources[n].schema = rd_varint(&r);
		ret_sources[n].client = rd_u64(&r);
		if (ret_sources[n].namespace.n >= SQL_NAMESPACE_MAX)
			return 0;
	}
	return rd_end(&r) ? n : 0;
}

void sql_cursor_init(struct sql_cursor *c, const struct sql_request *r)
{
	*c = (struct sql_cursor){.rd = rd_of(r->statements), .left = r->statements_n};
}

int sql_cursor_next(struct sql_cursor *c, struct sql_statement *ret_statement)
{
	struct sql_statement s = {0};

	if (c->left == 0)
		return rd_end(&c->rd) ? 0 : -1;
	uint64_t n = rd_varint(&c->rd);
	if (n == 0)
		s.text = c->last;
	else
		s.text = rd_take(&c->rd, (size_t)(n - 1));
	uint64_t params_n = rd_varint(&c->rd);
	if (params_n & DESCRIBED) {
		params_n -= DESCRIBED;
		s.descriptor.kind = rd_u8(&c->rd);
		s.descriptor.traits = (uint32_t)rd_varint(&c->rd);
		s.descriptor.rows_n = (uint32_t)rd_varint(&c->rd);
		s.descriptor.notes = rd_bytes(&c->rd);
		s.descriptor.origin = rd_bytes(&c->rd);
		s.descriptor.hints = rd_bytes(&c->rd);
		s.descriptor.access = rd_bytes(&c->rd);
		if (s.descriptor.kind < SQL_KIND_SQLITE || s.descriptor.kind > SQL_KIND_VACUUM)
			return -1;
	}
	if (params_n > SQL_PARAMS_MAX)
		return -1;
	if (params_n > 0)
		s.params = rd_of(rd_take(&c->rd, rd_u32(&c->rd)));
	if (!rd_ok(&c->rd) || (s.text.p == NULL && n == 0))
		return -1;
	s.params_n = (uint32_t)params_n;
	c->last = s.text;
	c->left--;
	*ret_statement = s;
	return 1;
}

struct sql_statement sql_first_statement(const struct sql_request *r)
{
	struct sql_statement first = {0};
	struct sql_cursor cursor;

	sql_cursor_init(&cursor, r);
	sql_cursor_next(&cursor, &first);
	return first;
}

static void put_detail(struct buf *b, const struct err_detail *d)
{
	wire_varint(b, d->reason);
	wire_u16(b, d->number);
	wire_str(b, d->state);
	wire_varint(b, d->id);
	wire_str(b, d->object);
	wire_str(b, d->value);
}

static void get_detail(struct rd *r, struct err_detail *d)
{
	uint64_t reason = rd_varint(r);

	d->reason =
		reason < REASONS_END ? (enum reason)reason : REASON_NONE; /* a later release's */
	d->number = rd_u16(r);
	rd_text(r, d->state, sizeof d->state);
	d->id = rd_varint(r);
	rd_text(r, d->object, sizeof d->object);
	rd_text(r, d->value, sizeof d->value);
}

static void encode_answer(struct buf *b, const struct sql_answer *a, bool detailed)
{
	if (a->ids.n) {
		wire_u8(b, ANSWER_IDS);
		wire_bytes(b, a->ids);
	}
	wire_u8(b, a->stream.id	     ? ANSWER_PART
		   : detailed	     ? ANSWER_DETAILED
		   : a->lock_wait_us ? ANSWER_WITH_WAIT
		   : a->queued	     ? ANSWER_QUEUED
				     : ANSWER_VERSION);
	if (a->stream.id) {
		wire_u32(b, a->stream.node);
		wire_u64(b, a->stream.id);
	} else if (a->lock_wait_us || detailed) {
		wire_varint(b, a->lock_wait_us);
	}
	wire_svarint(b, a->status);
	wire_varint(b, a->group);
	wire_varint(b, a->index);
	if (a->status != 0) {
		wire_bytes(b, a->message);
		wire_varint(b, a->statement);
		wire_svarint(b, a->offset);
		wire_varint(b, a->leader_id);
		wire_bytes(b, a->leader_rpc);
		if (detailed)
			put_detail(b, &a->detail);
		return;
	}
	wire_varint(b, a->results_n);
	buf_append(b, a->results.p, a->results.n);
}

void sql_answer_encode(struct buf *b, const struct sql_answer *a)
{
	encode_answer(b, a, a->status != 0);
}

void sql_answer_encode_legacy(struct buf *b, const struct sql_answer *a)
{
	char text[LEGACY_ERROR_BYTES_MAX];
	struct sql_answer legacy = *a;
	struct err e;

	if (sql_answer_error(a, &e))
		legacy.message = slice_str(legacy_error_print(&e, text));
	encode_answer(b, &legacy, false);
}

bool sql_answer_decode(struct slice in, struct sql_answer *ret_answer)
{
	struct rd r = rd_of(in);
	struct sql_answer a = {.offset = -1};

	uint8_t version = rd_u8(&r);
	if (version == ANSWER_IDS) {
		a.ids = rd_bytes(&r);
		version = rd_u8(&r);
	}
	bool detailed = version == ANSWER_DETAILED;
	if (version == ANSWER_WITH_WAIT || detailed)
		a.lock_wait_us = rd_varint(&r);
	if (version == ANSWER_PART) {
		a.stream.node = rd_u32(&r);
		a.stream.id = rd_u64(&r);
	}
	a.queued = version == ANSWER_QUEUED;
	if (version != ANSWER_VERSION && !a.lock_wait_us && !a.stream.id && !a.queued && !detailed)
		return false;
	int64_t status = rd_svarint(&r);
	a.group = rd_varint(&r);
	a.index = rd_varint(&r);
	if (status > 0 || status < -4096 || (status ? a.stream.id != 0 : detailed))
		return false;
	a.status = (int)status;
	if (status != 0) {
		a.message = rd_bytes(&r);
		a.statement = (uint32_t)rd_varint(&r);
		a.offset = (int32_t)rd_svarint(&r);
		a.leader_id = (uint32_t)rd_varint(&r);
		a.leader_rpc = rd_bytes(&r);
		if (detailed)
			get_detail(&r, &a.detail);
		else
			legacy_error_read(&a);
		if (!rd_end(&r))
			return false;
	} else {
		uint64_t n = rd_count(&r, 3);
		if (!rd_ok(&r) || n > UINT32_MAX)
			return false;
		a.results_n = (uint32_t)n;
		a.results = rd_take(&r, rd_left(&r));
	}
	*ret_answer = a;
	return true;
}

struct sql_answer sql_answer_of(int status, struct slice body)
{
	struct sql_answer a = {.status = status, .message = body, .offset = -1};

	if (status == 0 && !sql_answer_decode(body, &a)) {
		a.status = ERR_PROTOCOL;
		a.message = slice_str("the node's response is malformed");
	}
	return a;
}

struct sql_answer sql_answer_failed(const struct err *e)
{
	return (struct sql_answer){.status = e->code,
				   .message = slice_str(e->text),
				   .detail = e->detail,
				   .offset = -1};
}

int sql_answer_error(const struct sql_answer *a, struct err *e)
{
	if (a->status && e) {
		err_quote(e, a->status, a->message);
		e->detail = a->detail;
	}
	return a->status;
}

void sql_result_done(struct buf *b, int64_t changes, int64_t last_rowid)
{
	wire_u8(b, SQL_DONE);
	wire_svarint(b, changes);
	wire_svarint(b, last_rowid);
}

/* ROWS: u32 size of what follows, u64 rows, u8 truncated, columns_n, names and types, values. */
void sql_rows_begin(struct sql_rows_writer *w, struct buf *b, uint32_t columns_n)
{
	*w = (struct sql_rows_writer){.b = b};
	wire_u8(b, SQL_ROWS);
	w->at = b->len;
	wire_u32(b, 0);
	wire_u64(b, 0);
	wire_u8(b, 0);
	wire_varint(b, columns_n);
}

void sql_rows_column(struct sql_rows_writer *w, const char *name, const char *declared_type)
{
	wire_str(w->b, name ? name : "");
	wire_str(w->b, declared_type ? declared_type : "");
}

uint32_t sql_rows_max(const struct sql_request *q, uint32_t limit)
{
	return q->max_rows == SQL_ALL_ROWS || (q->max_rows && q->max_rows < limit) ? q->max_rows
										   : limit;
}

void sql_rows_end(struct sql_rows_writer *w, uint64_t rows_n, bool truncated)
{
	if (!buf_ok(w->b))
		return;
	uint32_t size = htole32((uint32_t)(w->b->len - w->at - sizeof size));
	uint64_t rows = htole64(rows_n);
	uint8_t *to = w->b->data + w->at;
	memcpy(to, &size, sizeof size);
	memcpy(to + 4, &rows, sizeof rows);
	to[12] = truncated;
}

void sql_result_cursor_init(struct sql_result_cursor *c, const struct sql_answer *a)
{
	*c = (struct sql_result_cursor){.rd = rd_of(a->results), .left = a->results_n};
}

static bool rows_decode(struct rd *in, struct sql_result *ret)
{
	struct rd r = rd_of(rd_take(in, rd_u32(in)));

	if (!rd_ok(in))
		return false;
	ret->rows_n = rd_u64(&r);
	ret->truncated = rd_u8(&r) != 0;
	uint64_t columns_n = rd_count(&r, 2);
	ret->names = r;
	for (uint64_t i = 0; i < columns_n * 2 && rd_ok(&r); i++)
		rd_bytes(&r);
	if (!rd_ok(&r) || columns_n > UINT32_MAX)
		return false;
	if (columns_n == 0 ? ret->rows_n != 0 : ret->rows_n > rd_left(&r) / columns_n)
		return false;
	ret->columns_n = (uint32_t)columns_n;
	ret->values = r;
	return true;
}

/* Reads a result and its effects. */
static bool result_decode(struct rd *r, struct sql_result *ret)
{
	ret->kind = rd_u8(r);
	if (ret->kind == SQL_DONE) {
		ret->changes = rd_svarint(r);
		ret->last_rowid = rd_svarint(r);
	} else if (ret->kind != SQL_ROWS || !rows_decode(r, ret)) {
		return false;
	}
	ret->has_effects = sql_effects_get(r, &ret->effects);
	return rd_ok(r);
}

void sql_result_examined(struct buf *b, uint64_t rows)
{
	wire_u8(b, EXAMINED_FOLLOWS);
	wire_varint(b, rows);
}

static uint64_t examined_decode(struct rd *r)
{
	if (!rd_left(r) || *r->p != EXAMINED_FOLLOWS)
		return 0;
	rd_u8(r);
	return rd_varint(r);
}

int sql_result_next(struct sql_result_cursor *c, struct sql_result *ret_result)
{
	struct sql_result res = {0};

	if (c->left == 0)
		return rd_end(&c->rd) ? 0 : -1;
	if (!result_decode(&c->rd, &res))
		return -1;
	res.examined = examined_decode(&c->rd);
	if (!rd_ok(&c->rd))
		return -1;
	c->left--;
	*ret_result = res;
	return 1;
}

/* Nodes of earlier releases compare it with the XXH3 of all bytes. */
uint64_t sql_results_hash(struct slice results)
{
	struct rd r = rd_of(results);
	struct sql_result unused;
	XXH3_state_t state;

	XXH3_64bits_reset(&state);
	while (rd_ok(&r) && rd_left(&r)) {
		const uint8_t *from = r.p;
		if (!result_decode(&r, &unused))
			return XXH3_64bits(results.p, results.n);
		XXH3_64bits_update(&state, from, (size_t)(r.p - from));
		examined_decode(&r);
	}
	return XXH3_64bits_digest(&state);
}

bool sql_first_result(const struct sql_answer *a, struct sql_result *ret_result)
{
	return sql_result_next(&(struct sql_result_cursor){rd_of(a->results), a->results_n},
			       ret_result) == 1;
}

bool sql_first_rows(const struct sql_answer *a, struct sql_result *ret_rows)
{
	return sql_first_result(a, ret_rows) && ret_rows->kind == SQL_ROWS;
}
