#include "agent/store/rows/dedup.h"

#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"
#include "common/invariant.h"
#include "common/proto/sql.h"

#include <stdlib.h>
#include <string.h>

#define FORGOTTEN_BITS 16 /* of a client's hash */

void dedup_init(struct dedup *s, uint32_t max)
{
	*s = (struct dedup){.max = max ? max : 1};
}

void dedup_forget(struct dedup *s)
{
	while (s->newest) {
		struct dedup_entry *next = s->newest->older;
		free(s->newest->answer);
		free(s->newest);
		s->newest = next;
	}
	if (s->slots)
		memset(s->slots, 0, s->slots_n * sizeof *s->slots);
	s->oldest = s->last = NULL;
	s->used = s->retired_n = 0;
	s->gone_n = 0;
	s->loaded = false;
	free(s->forgotten);
	s->forgotten = NULL;
	s->forgotten_floor = 0;
}

void dedup_done(struct dedup *s)
{
	dedup_forget(s);
	free(s->slots);
	free(s->gone);
	s->slots = NULL;
	s->gone = NULL;
	s->slots_n = 0;
}

/* Client ids are normally random; sequential ones are spread well too. */
static uint32_t hash_of(uint64_t client)
{
	return (uint32_t)(client * 0x9e3779b97f4a7c15ull >> 32);
}

static uint32_t slot_of(const struct dedup *s, uint64_t client)
{
	return hash_of(client) & (s->slots_n - 1);
}

static uint64_t *forgotten_of(const struct dedup *s, uint64_t client)
{
	return &s->forgotten[hash_of(client) >> (32 - FORGOTTEN_BITS)];
}

static int grow(struct dedup *s, struct err *e)
{
	uint32_t slots_n = s->slots_n ? s->slots_n * 2 : 256;
	struct dedup_entry **slots = calloc(slots_n, sizeof *slots);

	if (!slots)
		return err_set(e, ERR_NOMEM, "no memory for client sessions");
	free(s->slots);
	s->slots = slots;
	s->slots_n = slots_n;
	for (struct dedup_entry *k = s->newest; k; k = k->older) {
		uint32_t at = slot_of(s, k->client);
		k->chain = slots[at];
		slots[at] = k;
	}
	return 0;
}

struct dedup_entry *dedup_find(struct dedup *s, uint64_t client)
{
	struct dedup_entry *k = s->slots_n ? s->slots[slot_of(s, client)] : NULL;

	while (k && k->client != client)
		k = k->chain;
	return k;
}

static void unlink_order(struct dedup *s, struct dedup_entry *k)
{
	if (k->newer)
		k->newer->older = k->older;
	else
		s->newest = k->older;
	if (k->older)
		k->older->newer = k->newer;
	else
		s->last = k->newer;
	if (s->oldest == k)
		s->oldest = k->newer;
	if (k->retired)
		s->retired_n--;
	else
		s->used--;
}

static void push_newest(struct dedup *s, struct dedup_entry *k)
{
	k->newer = NULL;
	k->older = s->newest;
	if (s->newest)
		s->newest->newer = k;
	else
		s->last = k;
	if (!s->oldest)
		s->oldest = k;
	s->newest = k;
	k->retired = false;
	s->used++;
}

static void note_forgotten(struct dedup *s, const struct dedup_entry *k)
{
	if (!s->forgotten && s->loaded)
		s->forgotten = calloc(1u << FORGOTTEN_BITS, sizeof *s->forgotten);
	uint64_t *until = s->forgotten && k->index != DEDUP_UNPROPOSED ? forgotten_of(s, k->client)
								       : &s->forgotten_floor;
	if (*until < k->index)
		*until = k->index;
}

uint64_t dedup_forgotten_until(const struct dedup *s, uint64_t client)
{
	uint64_t until = s->forgotten ? *forgotten_of(s, client) : 0;

	return until > s->forgotten_floor ? until : s->forgotten_floor;
}

/* No forgotten write is newer than this, whatever its client. 0: none was forgotten. */
static uint64_t remembered_from(const struct dedup *s)
{
	return s->oldest && s->used >= s->max ? s->oldest->index : 0;
}

static int forget(struct dedup *s, struct dedup_entry *k, struct err *e)
{
	struct dedup_entry **at = &s->slots[slot_of(s, k->client)];

	if (!ARRAY_GROW(s->gone, s->gone_n))
		return err_set(e, ERR_NOMEM, "no memory for client sessions");
	s->gone[s->gone_n++] = k->client;
	note_forgotten(s, k);
	while (*at != k)
		at = &(*at)->chain;
	*at = k->chain;
	unlink_order(s, k);
	free(k->answer);
	free(k);
	return 0;
}

static void retire_fences(struct dedup *s)
{
	for (; s->used > s->max && sql_is_fenced(s->oldest->sequence);
	     s->oldest = s->oldest->newer) {
		s->oldest->retired = true;
		s->retired_n++;
		s->used--;
	}
}

static int trim(struct dedup *s, struct err *e)
{
	int code = 0;

	retire_fences(s);
	while (!code && (s->used > s->max || s->retired_n > s->max)) {
		code = forget(s, s->used > s->max ? s->oldest : s->last, e);
		retire_fences(s);
	}
	INVARIANT(code || (s->used <= s->max && s->retired_n <= s->max));
	return code;
}

static int add(struct dedup *s, uint64_t client, struct dedup_entry **ret_session, struct err *e)
{
	if (s->used >= s->slots_n && grow(s, e))
		return e ? e->code : ERR_NOMEM;
	struct dedup_entry *k = calloc(1, sizeof *k);
	if (!k)
		return err_set(e, ERR_NOMEM, "no memory for client sessions");
	uint32_t at = slot_of(s, client);
	k->client = client;
	k->chain = s->slots[at];
	s->slots[at] = k;
	push_newest(s, k);
	*ret_session = k;
	return 0;
}

static int set_answer(struct dedup_entry *k, struct slice answer, struct err *e)
{
	if (answer.n > k->answer_cap) {
		uint8_t *to = realloc(k->answer, answer.n);
		if (!to)
			return err_set(e, ERR_NOMEM, "no memory for a client's response");
		k->answer = to;
		k->answer_cap = (uint32_t)answer.n;
	}
	if (answer.n)
		memcpy(k->answer, answer.p, answer.n);
	k->answer_n = (uint32_t)answer.n;
	return 0;
}

int dedup_put(struct dedup *s, uint64_t client, uint64_t sequence, uint64_t index, uint32_t ordinal,
	      struct slice answer, struct err *e)
{
	struct dedup_entry *k = dedup_find(s, client);
	int code;

	/* The order of the log decides whom all nodes forget. */
	INVARIANT(!s->loaded || !s->newest || s->newest->index <= index);
	if (k) {
		unlink_order(s, k);
		push_newest(s, k);
	} else if ((code = add(s, client, &k, e))) {
		return code;
	} else if (s->added) {
		atomic_fetch_add_explicit(s->added, 1, memory_order_relaxed);
	}
	if ((code = set_answer(k, answer, e)))
		return code;
	k->sequence = sequence;
	k->index = index;
	k->ordinal = ordinal;
	k->dirty = true;
	return trim(s, e);
}

void dedup_proposed(struct dedup *s, uint64_t index)
{
	for (struct dedup_entry *k = s->newest; k && k->index == DEDUP_UNPROPOSED; k = k->older)
		k->index = index;
	if (s->forgotten_floor == DEDUP_UNPROPOSED)
		s->forgotten_floor = index;
}

int dedup_load(struct dedup *s, struct connection *c, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code;

	if (s->loaded)
		return 0;
	dedup_forget(s);
	code = connection_prepare(c,
				  "SELECT client, sequence, idx, ordinal, answer FROM "
				  "drover_sessions ORDER BY idx, ordinal",
				  &stmt, e);
	while (own_sql_next(c, stmt, &code, e)) {
		struct dedup_entry *k = NULL;
		code = add(s, (uint64_t)sqlite3_column_int64(stmt, 0), &k, e);
		if (code)
			break;
		k->sequence = (uint64_t)sqlite3_column_int64(stmt, 1);
		k->index = (uint64_t)sqlite3_column_int64(stmt, 2);
		k->ordinal = (uint32_t)sqlite3_column_int64(stmt, 3);
		const void *p = sqlite3_column_blob(stmt, 4);
		code = set_answer(k, slice_of(p, (size_t)sqlite3_column_bytes(stmt, 4)), e);
	}
	sqlite3_finalize(stmt);
	retire_fences(s);
	s->forgotten_floor = remembered_from(s);
	if (code)
		dedup_forget(s);
	else
		s->loaded = true;
	return code;
}

static void remembers_from(sqlite3_context *c, int n, sqlite3_value **values)
{
	uint64_t index = remembered_from(sqlite3_user_data(c));

	(void)n, (void)values;
	sqlite3_result_int64(c, index > INT64_MAX ? INT64_MAX : (int64_t)index);
}

int dedup_tell(struct dedup *s, struct connection *c, struct err *e)
{
	return sqlite3_create_function(c->db, "drover_remembers_from", 0, SQLITE_UTF8, s,
				       remembers_from, NULL, NULL) == SQLITE_OK
		       ? 0
		       : err_set(e, ERR_NOMEM, "no memory for SQL functions");
}

int dedup_flush(struct dedup *s, struct connection *c, sqlite3_stmt *put, sqlite3_stmt *remove,
		struct err *e)
{
	int code = 0;

	for (size_t i = 0; i < s->gone_n && !code; i++) {
		sqlite3_bind_int64(remove, 1, (int64_t)s->gone[i]);
		code = connection_finish(c, remove, e);
	}
	/* Entries that changed since the last flush are at the newest end of the list. */
	for (struct dedup_entry *k = s->newest; k && k->dirty && !code; k = k->older) {
		struct value answer = value_blob(slice_of(k->answer, k->answer_n));
		sqlite3_bind_int64(put, 1, (int64_t)k->client);
		sqlite3_bind_int64(put, 2, (int64_t)k->sequence);
		sqlite3_bind_int64(put, 3, (int64_t)k->index);
		sqlite3_bind_int64(put, 4, k->ordinal);
		connection_bind(put, 5, &answer);
		code = connection_finish(c, put, e);
	}
	if (!code) {
		for (struct dedup_entry *k = s->newest; k && k->dirty; k = k->older)
			k->dirty = false;
		s->gone_n = 0;
	}
	return code;
}
