#include "agent/mysql/session/saved.h"

#include "agent/mysql/session/failover.h"
#include "agent/mysql/session/prepared.h"
#include "agent/mysql/session/session.h"
#include "common/proto/relay.h"

#include <xxhash.h>

#define KEEP_BYTES 1024

void saved_init(struct saved *v, saved_take *take)
{
	*v = (struct saved){.take = take};
	buf_init(&v->record, RELAY_BYTES_MAX);
	buf_init(&v->status, RELAY_BYTES_MAX);
	buf_init(&v->value, RELAY_BYTES_MAX);
	buf_init(&v->hashes, VARIABLES_MAX * sizeof(uint64_t));
	buf_init(&v->removed, RELAY_BYTES_MAX);
}

void saved_done(struct saved *v)
{
	buf_done(&v->record);
	buf_done(&v->status);
	buf_done(&v->value);
	buf_done(&v->hashes);
	buf_done(&v->removed);
}

/* Passes saved.value on, unless it equals *last. */
static void pass_on(struct mysql_session *s, uint64_t key, struct buf *last)
{
	struct saved *v = s->saved;
	struct buf value = v->value;

	v->failed |= !buf_ok(&value);
	if (!last || !slice_eq(buf_slice(last), buf_slice(&value)))
		v->take(s, key, buf_slice(&value));
	if (last) {
		v->value = *last;
		*last = value;
	}
	buf_trim(&v->value, KEEP_BYTES);
}

static void wire_warnings(struct buf *b, struct warnings w)
{
	wire_varint(b, w.n);
	wire_varint(b, w.errors_n);
	wire_str(b, w.error_state);
	wire_bytes(b, buf_slice(&w.kept));
}

static void get_warnings(struct rd *r, struct warnings *w)
{
	w->n = (uint32_t)rd_varint(r);
	w->errors_n = (uint32_t)rd_varint(r);
	rd_text(r, w->error_state, sizeof w->error_state);
	struct slice kept = rd_bytes(r);
	buf_append(&w->kept, kept.p, kept.n);
}

#define PUT(type, name, encoding) wire_##encoding(&v->value, s->name);
/* Release 0.4.0 sends no field after `warnings`. */
#define GET(type, name, encoding)                                   \
	if ((void *)&s->name <= (void *)&s->warnings || rd_left(r)) \
		GET_##encoding(s->name);
#define GET_u8(field) field = rd_u8(r)
#define GET_varint(field) field = rd_varint(r)
#define GET_svarint(field) field = rd_svarint(r)
#define GET_str(field) rd_text(r, field, sizeof field)
#define GET_warnings(field) get_warnings(r, &field)

static bool restore_status(struct mysql_session *s, struct rd *r)
{
	s->multi_statements = rd_u8(r);
	SESSION_STATUS(GET)
	return rd_ok(r) && buf_ok(&s->warnings.kept);
}

static void put_type(struct my_type t, struct buf *b)
{
	const uint8_t small[] = {t.base,     t.scale,  t.is_unsigned,
				 t.zerofill, t.legacy, t.open_scale};

	buf_append(b, small, sizeof small);
	wire_varint(b, t.collation);
	wire_varint(b, t.length);
}

static struct my_type get_type(struct rd *r)
{
	struct my_type t = {.base = rd_u8(r)};

	t.scale = rd_u8(r);
	t.is_unsigned = rd_u8(r);
	t.zerofill = rd_u8(r);
	t.legacy = rd_u8(r);
	t.open_scale = rd_u8(r);
	t.collation = (uint16_t)rd_varint(r);
	t.length = (uint32_t)rd_varint(r);
	return t;
}

static void put_variable(const struct variable *v, struct buf *b)
{
	wire_str(b, v->name);
	wire_u8(b, (uint8_t)v->type);
	wire_bytes(b, buf_slice(&v->text));
	put_type(v->as, b);
	put_type(v->text_as, b);
}

/* Passes on those that differ from what the proxy has at their position. */
static void put_each_variable(struct mysql_session *s)
{
	struct saved *v = s->saved;
	uint32_t n = s->variables.n;

	while (v->hashes.len < n * sizeof(uint64_t) && buf_ok(&v->hashes))
		wire_u64(&v->hashes, 0);
	v->failed |= !buf_ok(&v->hashes);
	for (uint32_t i = 0; i < v->hashes.len / sizeof(uint64_t); i++) {
		uint8_t *known = v->hashes.data + i * sizeof(uint64_t);
		if (i < n)
			put_variable(&s->variables.items[i], &v->value);
		uint64_t hash =
			XXH3_64bits_withSeed(v->value.data, v->value.len, s->identity.client);
		if (memcmp(known, &hash, sizeof hash) != 0)
			pass_on(s, SAVED_VARIABLE + i, NULL);
		memcpy(known, &hash, sizeof hash);
		buf_clear(&v->value);
	}
	buf_trim(&v->value, KEEP_BYTES);
}

static void put_variables(struct mysql_session *s)
{
	const struct variables *all = &s->variables;
	struct buf *b = &s->saved->value;
	bool apart = s->saved->splits_variables;

	wire_u16(b, all->named_collation);
	wire_varint(b, apart ? 0 : all->n);
	for (uint32_t i = 0; i < all->n && !apart; i++)
		put_variable(&all->items[i], b);
	pass_on(s, SAVED_VARIABLES, NULL);
	if (apart)
		put_each_variable(s);
}

static bool restore_variable(struct restoring *to, struct rd *r)
{
	if (to->variables.n == VARIABLES_MAX)
		return false;
	struct variable *v = &to->each[to->variables.n++];

	rd_text(r, v->name, sizeof v->name);
	v->type = rd_u8(r);
	struct slice text = rd_bytes(r);
	v->text = (struct buf){.data = (uint8_t *)text.p, .len = text.n}; /* only read */
	v->as = get_type(r);
	v->text_as = get_type(r);
	return rd_ok(r);
}

static bool restore_variables(struct restoring *to, struct rd *r)
{
	to->variables.items = to->each;
	to->variables.named_collation = rd_u16(r);
	for (uint64_t n = rd_varint(r); n; n--)
		if (!restore_variable(to, r))
			return false;
	return rd_ok(r);
}

static void put_prepared(const struct mysql_prepared *p, struct buf *b)
{
	wire_bytes(b, slice_of(p->text, p->text_n));
	wire_str(b, p->name);
	wire_str(b, p->database);
	wire_varint(b, p->params_n);
	for (uint32_t i = 0; i < p->params_n; i++) /* clients send these only once */
		wire_u16(b, p->params[i].type);
	wire_varint(b, p->modes);
}

static bool restore_prepared(struct mysql_session *s, uint32_t id, struct rd *r)
{
	struct mysql_prepared *p = prepared_add(s, id, rd_bytes(r));

	if (!p)
		return false;
	rd_text(r, p->name, sizeof p->name);
	rd_text(r, p->database, sizeof p->database);
	if (!prepared_expect(p, (uint32_t)rd_count(r, 2)))
		return false;
	for (uint32_t i = 0; i < p->params_n; i++)
		p->params[i].type = rd_u16(r);
	if (rd_left(r)) /* from release 0.5.0 on */
		p->modes = (unsigned)rd_varint(r);
	p->changed = false;
	p->saved = true;
	return rd_ok(r);
}

/* Those that the command has used are at the front of the list. */
static void put_used_statements(struct mysql_session *s)
{
	struct saved *v = s->saved;

	for (struct mysql_prepared *p = s->prepared; p && p->used; p = p->next) {
		v->unfinished_n -= p->unfinished;
		p->unfinished = p->has_rows || p->has_long_data;
		v->unfinished_n += p->unfinished;
		if (p->changed) {
			put_prepared(p, &v->value);
			pass_on(s, SAVED_PREPARED + (uint64_t)p->id, NULL);
		}
		p->used = p->changed = false;
		p->saved = true;
	}
}

void saved_touch_all(struct mysql_session *s)
{
	buf_clear(&s->saved->record);
	buf_clear(&s->saved->status);
	s->variables.changed = true;
	if (s->saved->hashes.len)
		memset(s->saved->hashes.data, 0, s->saved->hashes.len);
	for (struct mysql_prepared *p = s->prepared; p; p = p->next)
		p->used = p->changed = true;
}

void saved_forget(struct saved *v, const struct mysql_prepared *p)
{
	v->unfinished_n -= p->unfinished;
	if (p->saved)
		wire_u32(&v->removed, p->id);
}

void saved_put_record(struct mysql_session *s)
{
	failover_put(&s->failover->record, &s->saved->value);
	pass_on(s, SAVED_RECORD, &s->saved->record);
}

void saved_put_all(struct mysql_session *s)
{
	struct saved *v = s->saved;

	saved_put_record(s);
	wire_u8(&v->value, s->multi_statements);
	SESSION_STATUS(PUT)
	pass_on(s, SAVED_STATUS, &v->status);
	if (s->variables.changed) {
		s->variables.changed = false;
		put_variables(s);
	}
	v->failed |= !buf_ok(&v->removed);
	for (struct rd r = rd_of(buf_slice(&v->removed)); rd_left(&r);)
		v->take(s, SAVED_PREPARED + (uint64_t)rd_u32(&r), slice_str(""));
	buf_trim(&v->removed, KEEP_BYTES);
	put_used_statements(s);
}

bool saved_restore(struct mysql_session *s, struct restoring *to, uint64_t key, struct slice value)
{
	struct rd r = rd_of(value);

	switch (key) {
	case SAVED_RECORD:
		return failover_get(value, &s->failover->record);
	case SAVED_STATUS:
		return restore_status(s, &r);
	case SAVED_VARIABLES:
		return restore_variables(to, &r);
	default:
		if (key < SAVED_VARIABLE)
			return key > SAVED_PREPARED &&
			       restore_prepared(s, (uint32_t)(key - SAVED_PREPARED), &r);
		/* Note that the proxy has this item, so that it is removed there if the session has
		 * fewer variables later. */
		if (s->saved->hashes.len <= to->variables.n * sizeof(uint64_t))
			wire_u64(&s->saved->hashes, 0);
		return key - SAVED_VARIABLE == to->variables.n && restore_variable(to, &r);
	}
}

bool saved_restored(struct mysql_session *s, struct restoring *to)
{
	return !to->variables.items || variables_replace(&s->variables, &to->variables);
}
