#include "agent/store/sqlite/statement.h"

#include "agent/store/functions/optimizations.h"
#include "agent/store/sqlite/classify.h"
#include "agent/store/sqlite/connection.h"
#include "agent/store/sqlite/increment.h"
#include "agent/store/sqlite/literals.h"
#include "agent/store/sqlite/meter.h"
#include "common/sql_token.h"

#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define CACHED_TEXT_MAX 16384 /* longer texts are rarely sent twice, unless they are `reused` */
#define FACTORED_TEXT_MAX 65536

void statement_tables_add(struct statement_tables *set, uint64_t table)
{
	if (statement_tables_include(set, 0, table))
		return;
	if (set->n < STATEMENT_TABLES_MAX)
		set->tables[set->n] = table;
	set->n++;
}

void statement_tables_merge(struct statement_tables *set, const struct statement_tables *more)
{
	if (more->n > STATEMENT_TABLES_MAX)
		*set = *more;
	else
		for (uint32_t i = 0; i < more->n; i++)
			statement_tables_add(set, more->tables[i]);
}

int statement_cache_init(struct statement_cache *cache, uint32_t max, struct err *e)
{
	uint32_t slots = 64;

	if (max < 8)
		max = 8;
	while (slots < max)
		slots *= 2;
	*cache = (struct statement_cache){.slots_n = slots, .max = max};
	cache->slots = calloc(slots, sizeof *cache->slots);
	if (!cache->slots)
		return err_set(e, ERR_NOMEM, "no memory for a statement cache");
	return 0;
}

static void statement_free(struct statement *st)
{
	if (st->is_long)
		optimizations_set(sqlite3_db_handle(st->stmt), false);
	if (st->footprint)
		st->free_footprint(st->footprint);
	sqlite3_finalize(st->stmt);
	buf_done(&st->permissions);
	free(st->object);
	free(st->inserts);
	free(st->text);
	free(st);
}

static void lru_unlink(struct statement_cache *cache, struct statement *st)
{
	if (st->newer)
		st->newer->older = st->older;
	else
		cache->newest = st->older;
	if (st->older)
		st->older->newer = st->newer;
	else
		cache->oldest = st->newer;
	st->newer = st->older = NULL;
}

static void lru_push(struct statement_cache *cache, struct statement *st)
{
	st->older = cache->newest;
	st->newer = NULL;
	if (cache->newest)
		cache->newest->newer = st;
	else
		cache->oldest = st;
	cache->newest = st;
}

/* A long statement takes several places, so that the cache's memory has the same bound. */
static uint32_t places_of(const struct statement *st)
{
	return (uint32_t)((st->text_n + CACHED_TEXT_MAX - 1) / CACHED_TEXT_MAX);
}

static bool is_cacheable(const struct statement_script *s)
{
	return !s->uncached && s->text.n <= (s->reused ? FACTORED_TEXT_MAX : CACHED_TEXT_MAX);
}

static void cache_drop(struct statement_cache *cache, struct statement *st)
{
	struct statement **at = &cache->slots[st->hash & (cache->slots_n - 1)];

	while (*at != st)
		at = &(*at)->chain;
	*at = st->chain;
	lru_unlink(cache, st);
	cache->used -= places_of(st);
	statement_free(st);
}

static void cache_add(struct statement_cache *cache, struct statement *st)
{
	struct statement **slot = &cache->slots[st->hash & (cache->slots_n - 1)];

	while (cache->used + places_of(st) > cache->max)
		cache_drop(cache, cache->oldest);
	slot = &cache->slots[st->hash & (cache->slots_n - 1)];
	st->chain = *slot;
	*slot = st;
	st->cached = true;
	lru_push(cache, st);
	cache->used += places_of(st);
}

static uint64_t cache_hash(const struct statement_cache *cache, struct slice text)
{
	return XXH3_64bits(text.p, text.n) + cache->no_foreign_keys;
}

static struct statement *cache_find(struct statement_cache *cache, struct slice text, uint64_t hash)
{
	struct statement *st = cache->slots[hash & (cache->slots_n - 1)];

	while (st &&
	       !(st->hash == hash && st->text_n == text.n && memcmp(st->text, text.p, text.n) == 0))
		st = st->chain;
	if (st && st != cache->newest) {
		lru_unlink(cache, st);
		lru_push(cache, st);
	}
	return st;
}

void statement_cache_clear(struct statement_cache *cache)
{
	cache->clears++;
	while (cache->oldest)
		cache_drop(cache, cache->oldest);
}

void statement_cache_done(struct statement_cache *cache)
{
	if (!cache->slots)
		return;
	statement_cache_clear(cache);
	free(cache->slots);
	cache->slots = NULL;
}

void statement_script_init(struct statement_script *s, struct slice text)
{
	*s = (struct statement_script){.text = text};
	buf_init(&s->parameterized, LITERALS_TEXT_MAX);
	buf_init(&s->literals, 2 * LITERALS_TEXT_MAX);
}

void statement_script_done(struct statement_script *s)
{
	free(s->copy);
	s->copy = NULL;
	buf_done(&s->parameterized);
	buf_done(&s->literals);
}

/* The first token after any empty statements. */
static struct token first_token(struct slice sql)
{
	size_t at = 0;
	struct token t;

	do
		t = token_next(sql, &at);
	while (token_is_char(t, ';'));
	return t;
}

bool statement_blank(struct slice sql)
{
	return first_token(sql).kind == TOKEN_END;
}

/* SQLite rejects `INT NOT NULL AUTO_INCREMENT` as a syntax error in any table, so it is translated
 * before the statement's kind is known. *ret_tail: where in `text` the next statement begins. */
static int prepare_reworded(struct connection *c, struct slice text, sqlite3_stmt **ret_stmt,
			    const char **ret_tail)
{
	struct buf better;
	const char *tail;
	int rc = SQLITE_ERROR;

	buf_init(&better, 2 * text.n + 64);
	if (increment_reword(text, &better)) {
		const char *sql = buf_str(&better);
		rc = sqlite3_prepare_v3(c->db, sql, -1, 0, ret_stmt, &tail);
		if (rc == SQLITE_OK) /* all translated text is before the tail */
			*ret_tail = (const char *)text.p + text.n - strlen(tail);
	}
	buf_done(&better);
	return rc;
}

/* Is the first statement longer than FACTORED_TEXT_MAX? */
static bool begins_long(struct slice sql)
{
	return sql.n > FACTORED_TEXT_MAX && !token_occurs(slice_of(sql.p, FACTORED_TEXT_MAX), ";");
}

/* A statement notices a newer schema when its program runs. EXPLAIN never runs it, and PRAGMA
 * index_list and others have an empty one if the old schema lacks their object. */
static bool ignores_schema_changes(struct slice sql)
{
	struct token verb = first_token(sql);

	return token_is_word(verb, "EXPLAIN") || token_is_word(verb, "PRAGMA");
}

/* Prepares the statement at s->at. *ret_statement is NULL if only blanks are left. */
static int prepare_at(struct connection *c, struct statement_script *s,
		      struct statement **ret_statement, int32_t *ret_offset, struct err *e)
{
	const char *text = s->copy + s->at, *tail;
	size_t left = s->text.n - s->at;
	struct classify k;
	sqlite3_stmt *stmt = NULL;
	int code = 0;

	*ret_offset = -1;
	if (classify_is_vacuum(text, left))
		return err_set(e, ERR_UNSUPPORTED,
			       "VACUUM must be the first statement of a request, outside of a "
			       "transaction, and without INTO; use drover backup for a copy");
	if (ignores_schema_changes(slice_of(text, left)))
		connection_exec(c, "SELECT 1 FROM sqlite_schema LIMIT 1", NULL);
	classify_init(&k);
	bool is_long = begins_long(slice_of(text, left));
	if (is_long)
		optimizations_set(c->db, true);
	c->collect = &k;
	c->refusal_code = 0;
	int rc = sqlite3_prepare_v3(c->db, text, (int)left + 1,
				    is_cacheable(s) ? SQLITE_PREPARE_PERSISTENT : 0, &stmt, &tail);
	if (rc == SQLITE_ERROR && c->refusal_code == 0 && strcasestr(text, "auto_increment"))
		rc = prepare_reworded(c, slice_of(text, left), &stmt, &tail);
	c->collect = NULL;
	s->base = s->at;
	if (rc != SQLITE_OK) {
		int at = sqlite3_error_offset(c->db);
		if (at >= 0)
			*ret_offset = (int32_t)(s->base + (size_t)at);
		code = connection_error(c, e);
		goto out;
	}
	c->refusal_code = 0;
	s->at = (size_t)(tail - s->copy);
	if (!stmt)
		goto out;
	struct statement *st = calloc(1, sizeof *st);
	if (!st) {
		sqlite3_finalize(stmt);
		code = err_set(e, ERR_NOMEM, "no memory for a statement");
		goto out;
	}
	st->stmt = stmt;
	st->is_long = is_long;
	code = classify_statement(&k, st, text, (size_t)(tail - text), e);
	if (code) {
		statement_free(st);
		goto out;
	}
	*ret_statement = st;
out:
	if (is_long && !*ret_statement)
		optimizations_set(c->db, false);
	classify_done(&k);
	return code;
}

static int script_start(struct statement_script *s, struct err *e)
{
	if (s->text.n && memchr(s->text.p, 0, s->text.n))
		return err_set(e, ERR_INVALID, "the SQL text contains a NUL byte");
	if (s->text.n >= SQL_REQUEST_BYTES_MAX)
		return err_set(e, ERR_LIMIT, "the SQL text is longer than %u bytes",
			       SQL_REQUEST_BYTES_MAX);
	s->copy = malloc(s->text.n + 1);
	if (!s->copy)
		return err_set(e, ERR_NOMEM, "no memory for a text of %zu bytes", s->text.n);
	if (s->text.n)
		memcpy(s->copy, s->text.p, s->text.n);
	s->copy[s->text.n] = 0;
	return 0;
}

/* Prepares the next statement and keeps it, if it is the text's only one. */
static int prepare_next(struct connection *c, struct statement_script *s, uint64_t hash,
			struct statement **ret_statement, int32_t *ret_offset, struct err *e)
{
	bool first = !s->copy, whole = first && is_cacheable(s);
	struct statement *st = NULL;

	if (first && script_start(s, e))
		return e->code;
	while (!st && s->at < s->text.n) {
		int code = prepare_at(c, s, &st, ret_offset, e);
		if (code)
			return code;
	}
	if (!st || statement_blank(slice_of(s->copy + s->at, s->text.n - s->at))) {
		s->ended = true;
		if (st && whole && s->base == 0 && !ignores_schema_changes(s->text)) {
			st->text = s->copy;
			st->text_n = s->text.n;
			st->hash = hash;
			s->copy = NULL;
			cache_add(&c->cache, st);
		}
	}
	*ret_statement = st;
	return 0;
}

/* The same statement without its literals. NULL: that is not possible. */
static struct statement *next_parameterized(struct connection *c, struct statement_script *s)
{
	struct slice text = s->text;
	struct statement *st;
	struct err ignored;
	int32_t offset;

	s->literals_n = literals_take(text, &s->parameterized, &s->literals);
	if (!s->literals_n)
		return NULL;
	s->text = buf_slice(&s->parameterized);
	uint64_t hash = cache_hash(&c->cache, s->text);
	st = cache_find(&c->cache, s->text, hash);
	if (st)
		s->ended = true;
	else if (prepare_next(c, s, hash, &st, &offset, &ignored))
		st = NULL;
	if (st && st->cached && st->params_n == s->literals_n)
		return st;
	statement_release(st);
	free(s->copy);
	s->copy = NULL;
	s->text = text;
	s->at = s->base = 0;
	s->ended = false;
	s->literals_n = 0;
	return NULL;
}

static int find_next(struct connection *c, struct statement_script *s,
		     struct statement **ret_statement, int32_t *ret_offset, struct err *e)
{
	struct statement *st = NULL;
	uint64_t hash = 0;

	*ret_offset = -1;
	if (!s->copy && !s->ended && is_cacheable(s)) {
		hash = cache_hash(&c->cache, s->text);
		st = cache_find(&c->cache, s->text, hash);
		if (st)
			s->ended = true;
		else if (!s->verbatim)
			st = next_parameterized(c, s);
	}
	*ret_statement = st;
	return st || s->ended ? 0 : prepare_next(c, s, hash, ret_statement, ret_offset, e);
}

int statement_next(struct connection *c, struct statement_script *s,
		   struct statement **ret_statement, int32_t *ret_offset, struct err *e)
{
	struct meter meter;

	if (allowance_current)
		return find_next(c, s, ret_statement, ret_offset, e);
	uint64_t deadline_us = c->deadline_us;
	connection_start_clock(c);
	meter_begin(&meter, c);
	int code = meter_end(&meter, find_next(c, s, ret_statement, ret_offset, e), e);
	c->deadline_us = deadline_us;
	if (code) {
		statement_release(*ret_statement);
		*ret_statement = NULL;
	}
	return code;
}

void statement_release(struct statement *st)
{
	if (!st)
		return;
	if (st->cached)
		sqlite3_reset(st->stmt);
	else
		statement_free(st);
}

int statement_bind(struct connection *c, struct statement *st, struct rd params, uint32_t params_n,
		   struct err *e)
{
	if (params_n != st->params_n)
		return err_set(e, ERR_SQL, "the statement takes %u parameters, %u were given",
			       st->params_n, params_n);
	for (uint32_t i = 0; i < params_n; i++) {
		struct value v = value_get(&params);
		if (!rd_ok(&params))
			return err_set(e, ERR_INVALID, "parameter %u is malformed", i + 1);
		if (connection_bind(st->stmt, (int)i + 1, &v) != SQLITE_OK)
			return connection_error(c, e);
	}
	if (params_n && !rd_end(&params))
		return err_set(e, ERR_INVALID, "more parameter bytes than parameters");
	return 0;
}
