#include "agent/store/hints/word_index.h"

#include "agent/store/functions/argument.h"
#include "agent/store/hints/postings.h"
#include "agent/store/hints/row_log.h"
#include "agent/store/schema/relations.h"
#include "common/clock.h"
#include "common/sql_token.h"

#include <stdlib.h>
#include <string.h>

#define REST_TIMES 4	    /* an index is not built again for so many times its building time, */
#define REST_FREE_MS 100    /* unless that was less than this */
#define TOO_LARGE_MS 600000 /* nor for so long after it did not fit */
#define CHECK_ROWS 256	    /* rows between clock checks */
#define PAST_STATES 1024
#define FEW_ROWS 100 /* candidates that are quick to try, however small the table is */

struct word_index {
	char *path, *query; /* the file, and the rows from rowid ?1 on */
	uint64_t table;
	struct row_log log;
	/* Under the lock of `all`. */
	unsigned references;
	uint64_t used_ms;
	size_t size_bytes;
	/* Under `lock`. While `building` is set, others do not wait for it. */
	pthread_mutex_t lock;
	atomic_bool building;
	struct postings postings;
	uint64_t state;
	uint64_t past[PAST_STATES]; /* the last ones in which it was complete, as a ring */
	uint64_t past_n;
	bool begun, complete;
	int64_t next;		  /* not complete: the rows from here on are missing */
	uint64_t rows, rewritten; /* read while it was built, and since */
	uint64_t built_ms, rest_until_ms;
};

static struct {
	pthread_mutex_t lock;
	struct word_index *of[WORD_INDEXES_MAX];
	atomic_uint n;
} all = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* --- the list; the first three with its lock --- */

static void release(struct word_index *x)
{
	if (--x->references)
		return;
	postings_done(&x->postings);
	row_log_done(&x->log);
	pthread_mutex_destroy(&x->lock);
	free(x->path);
	free(x->query);
	free(x);
}

static void remove_at(unsigned at)
{
	release(all.of[at]);
	all.of[at] = all.of[--all.n];
}

static void remove_oldest(void)
{
	unsigned oldest = 0;

	for (unsigned i = 1; i < all.n; i++)
		if (all.of[i]->used_ms < all.of[oldest]->used_ms)
			oldest = i;
	remove_at(oldest);
}

static struct word_index *index_new(const char *path, const char *table, const char *query)
{
	struct word_index *x = calloc(1, sizeof *x);

	if (!x)
		return NULL;
	x->path = strdup(path);
	x->query = strdup(query);
	x->table = table_hash(table);
	x->references = 1;
	row_log_init(&x->log);
	pthread_mutex_init(&x->lock, NULL);
	if (x->path && x->query)
		return x;
	release(x);
	return NULL;
}

static struct word_index *obtain(const char *path, const char *table, const char *query)
{
	struct word_index *x = NULL;

	pthread_mutex_lock(&all.lock);
	for (unsigned i = 0; i < all.n && !x; i++)
		if (strcmp(all.of[i]->query, query) == 0 && strcmp(all.of[i]->path, path) == 0)
			x = all.of[i];
	if (!x && (x = index_new(path, table, query))) {
		if (all.n == WORD_INDEXES_MAX)
			remove_oldest();
		all.of[all.n++] = x;
	}
	if (x) {
		x->references++;
		x->used_ms = clock_mono_ms();
	}
	pthread_mutex_unlock(&all.lock);
	return x;
}

/* With x's lock. */
static void account(struct word_index *x)
{
	pthread_mutex_lock(&all.lock);
	x->size_bytes = x->postings.size_bytes;
	while (all.n) {
		size_t size_bytes = 0;
		for (unsigned i = 0; i < all.n; i++)
			size_bytes += all.of[i]->size_bytes;
		if (size_bytes <= WORD_INDEX_BYTES_MAX)
			break;
		remove_oldest();
	}
	pthread_mutex_unlock(&all.lock);
}

void word_index_expire(void)
{
	pthread_mutex_lock(&all.lock);
	for (unsigned i = all.n; i-- > 0;)
		if (all.of[i]->used_ms + WORD_INDEX_IDLE_MS < clock_mono_ms())
			remove_at(i);
	pthread_mutex_unlock(&all.lock);
}

/* --- the writer --- */

void word_watch_begin(struct word_watch *w, sqlite3 *db, uint64_t state)
{
	word_watch_end(w);
	if (all.n == 0)
		return;
	const char *path = sqlite3_db_filename(db, "main");
	pthread_mutex_lock(&all.lock);
	for (unsigned i = 0; i < all.n; i++) {
		struct word_index *x = all.of[i];
		if (strcmp(x->path, path) != 0 ||
		    (!w->indexes && !(w->indexes = calloc(all.n, sizeof *w->indexes))))
			continue;
		x->references++;
		w->indexes[w->n++] = x;
		row_log_begin(&x->log, state);
	}
	pthread_mutex_unlock(&all.lock);
}

void word_watch_row(struct word_watch *w, uint64_t table, int64_t rowid)
{
	for (unsigned i = 0; i < w->n; i++)
		if (w->indexes[i]->table == table)
			row_log_add(&w->indexes[i]->log, rowid);
}

void word_watch_commit(struct word_watch *w, uint64_t state, bool redefined)
{
	for (unsigned i = 0; i < w->n; i++)
		row_log_commit(&w->indexes[i]->log, state, redefined);
	word_watch_end(w);
}

void word_watch_end(struct word_watch *w)
{
	if (!w->indexes)
		return;
	pthread_mutex_lock(&all.lock);
	while (w->n)
		release(w->indexes[--w->n]);
	pthread_mutex_unlock(&all.lock);
	free(w->indexes);
	w->indexes = NULL;
}

/* --- reading the table --- */

static void forget(struct word_index *x)
{
	postings_done(&x->postings);
	x->begun = x->complete = false;
	x->rows = x->rewritten = x->built_ms = x->past_n = 0;
}

static bool fits(const struct word_index *x)
{
	return !x->postings.failed && x->postings.size_bytes <= WORD_INDEX_BYTES_MAX;
}

static void add_row(struct word_index *x, sqlite3_stmt *rows)
{
	int64_t rowid = sqlite3_column_int64(rows, 0);
	char room[NUMBER_TEXT_MAX];

	for (int i = 1; i < sqlite3_column_count(rows); i++) {
		struct slice text = argument_text(sqlite3_column_value(rows, i), room);
		for (uint64_t key; (key = fulltext_next_key(&text));)
			postings_add(&x->postings, key, rowid);
	}
}

static bool is_late(uint64_t rows, uint64_t until_ms)
{
	return rows % CHECK_ROWS == CHECK_ROWS - 1 && clock_mono_ms() > until_ms;
}

/* false: it has not read them all. */
static bool add_changed(struct word_index *x, sqlite3_stmt *rows, const struct row_list *changed,
			uint64_t until_ms)
{
	for (size_t i = 0; i < changed->n && (x->complete || changed->of[i] < x->next); i++) {
		sqlite3_bind_int64(rows, 1, changed->of[i]);
		if (sqlite3_step(rows) == SQLITE_ROW &&
		    sqlite3_column_int64(rows, 0) == changed->of[i])
			add_row(x, rows);
		x->rewritten++;
		if (sqlite3_reset(rows) != SQLITE_OK || !fits(x) || is_late(i, until_ms))
			return false;
	}
	return true;
}

static void build(struct word_index *x, sqlite3_stmt *rows, uint64_t until_ms)
{
	uint64_t began_ms = clock_mono_ms();
	int rc;

	sqlite3_bind_int64(rows, 1, x->next);
	while ((rc = sqlite3_step(rows)) == SQLITE_ROW) {
		x->next = sqlite3_column_int64(rows, 0);
		if (!fits(x) || is_late(x->rows++, until_ms))
			break;
		add_row(x, rows);
	}
	x->complete = rc == SQLITE_DONE;
	x->built_ms += clock_mono_ms() - began_ms;
	x->rest_until_ms =
		x->built_ms < REST_FREE_MS ? 0 : clock_mono_ms() + REST_TIMES * x->built_ms;
}

static void read_rows(struct word_index *x, struct connection *c, uint64_t state,
		      const struct row_list *changed)
{
	uint64_t ms = c->statement_ms_max / 4; /* the search itself still needs time */
	uint64_t until_ms =
		clock_mono_ms() + (ms && ms < WORD_INDEX_BUILD_MS ? ms : WORD_INDEX_BUILD_MS);
	sqlite3_stmt *rows = NULL;

	x->building = !x->complete || changed->n > CHECK_ROWS;
	if (!connection_prepare(c, x->query, &rows, NULL) &&
	    add_changed(x, rows, changed, until_ms)) {
		x->state = state;
		if (!x->complete)
			build(x, rows, until_ms);
	}
	sqlite3_finalize(rows);
	if (!fits(x)) {
		forget(x);
		x->rest_until_ms = clock_mono_ms() + TOO_LARGE_MS;
	}
	x->building = false;
	account(x);
}

/* Tries to bring the index to the connection's state, which is not older. */
static void advance(struct word_index *x, struct connection *c, uint64_t state)
{
	struct row_list changed = {0};

	if (x->begun && (x->rewritten > x->rows + ROW_LOG_MAX ||
			 !row_log_between(&x->log, x->state, state, &changed)))
		forget(x);
	if (!x->begun && clock_mono_ms() >= x->rest_until_ms) {
		x->begun = true;
		x->next = INT64_MIN;
	}
	row_list_sort(&changed);
	if (x->complete && changed.n == 0)
		x->state = state;
	else if (x->begun)
		read_rows(x, c, state, &changed);
	if (x->complete && x->state == state)
		x->past[x->past_n++ % PAST_STATES] = state;
	row_list_done(&changed);
}

/* --- searching --- */

static void find(const struct word_index *x, const struct fulltext_search *s, struct row_list *ret)
{
	bool first = true;

	for (unsigned i = 0; i < s->n && !s->all; i++)
		postings_find(&x->postings, s->keys[i], ret);
	for (unsigned i = 0; i < s->n && s->all && (first || ret->n); i++) {
		struct row_list one = {0};
		postings_find(&x->postings, s->keys[i], &one);
		row_list_sort(&one);
		if (first && !one.failed) {
			*ret = one;
			first = false;
			continue;
		}
		if (!one.failed)
			row_list_intersect(ret, &one);
		row_list_done(&one);
	}
	ret->failed |= s->all && first;
}

/* Adds the rows whose words in this state the index may lack. false: they are not known. */
static bool add_unread(struct word_index *x, uint64_t state, struct row_list *ret)
{
	for (uint64_t i = x->past_n; i > 0 && x->past_n - i < PAST_STATES; i--)
		if (x->past[(i - 1) % PAST_STATES] <= state)
			return row_log_between(&x->log, x->past[(i - 1) % PAST_STATES], state, ret);
	return false;
}

static bool search(struct word_index *x, struct connection *c, uint64_t state,
		   const struct fulltext_search *s, struct row_list *ret)
{
	if (x->building)
		return false;
	pthread_mutex_lock(&x->lock);
	if (state > x->state || (state == x->state && !x->complete))
		advance(x, c, state);
	if (x->complete)
		find(x, s, ret);
	bool found = add_unread(x, state, ret) && !ret->failed;
	row_list_sort(ret);
	found &= ret->n <= (x->rows + x->rewritten) / 2 + FEW_ROWS;
	pthread_mutex_unlock(&x->lock);
	return found;
}

/* NULL: no memory, or these are not the names of columns. */
static char *query_of(const char *table, struct slice columns)
{
	sqlite3_str *sql = sqlite3_str_new(NULL);
	struct token t;
	size_t at = 0;

	sqlite3_str_appendall(sql, "SELECT _rowid_");
	while ((t = token_next(columns, &at)).kind == TOKEN_QUOTED)
		sqlite3_str_appendf(sql, ",%.*s", (int)t.text.n, (const char *)t.text.p);
	sqlite3_str_appendf(sql, " FROM main.\"%w\" WHERE _rowid_>=?1 ORDER BY 1", table);
	if (t.kind != TOKEN_END)
		sqlite3_str_reset(sql);
	return sqlite3_str_finish(sql);
}

static void put_rowids(const struct row_list *r, struct buf *json)
{
	buf_put_text(json, "[");
	for (size_t i = 0; i < r->n; i++) {
		buf_append(json, ",", i > 0);
		buf_append(json, "-", r->of[i] < 0);
		buf_put_number(json, r->of[i] < 0 ? -(uint64_t)r->of[i] : (uint64_t)r->of[i]);
	}
	buf_put_text(json, "]");
}

bool word_index_search(struct connection *c, const char *table, struct slice columns,
		       struct slice words, bool boolean, struct buf *ret_rowids)
{
	struct fulltext_search s;
	struct row_list rowids = {0};
	int64_t state = 0;

	/* Within a transaction, the query will see the same state. A view has no metadata. */
	if (sqlite3_db_readonly(c->db, "main") != 1 || sqlite3_get_autocommit(c->db) ||
	    !fulltext_search(words, boolean, &s) ||
	    connection_int(c, "SELECT applied FROM main.drover_meta", 0, &state, NULL) ||
	    sqlite3_table_column_metadata(c->db, "main", table, "_rowid_", NULL, NULL, NULL, NULL,
					  NULL) != SQLITE_OK)
		return false;

	char *query = query_of(table, columns);
	struct word_index *x =
		query ? obtain(sqlite3_db_filename(c->db, "main"), table, query) : NULL;
	sqlite3_free(query);
	if (!x)
		return false;
	bool internal = c->internal;
	c->internal = true;
	bool found = search(x, c, (uint64_t)state, &s, &rowids);
	c->internal = internal;
	pthread_mutex_lock(&all.lock);
	release(x);
	pthread_mutex_unlock(&all.lock);
	if (found)
		put_rowids(&rowids, ret_rowids);
	row_list_done(&rowids);
	return found && buf_ok(ret_rowids);
}
