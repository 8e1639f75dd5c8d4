#include "agent/store/hints/word_index.h"

#include "agent/store/functions/argument.h"
#include "agent/store/hints/indexed_rows.h"
#include "agent/store/hints/members.h"
#include "agent/store/hints/postings.h"
#include "agent/store/hints/row_log.h"
#include "agent/store/schema/relations.h"
#include "common/clock.h"
#include "common/mysql/hint.h"
#include "common/sql_token.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#define REST_TIMES 4	    /* delay before a rebuild, as a multiple of the build time */
#define REST_FREE_MS 100    /* a build quicker than this causes no delay */
#define TOO_LARGE_MS 600000 /* delay before a rebuild if the index was too large */
#define CHECK_ROWS 256	    /* rows between clock checks */
#define PAST_STATES 1024
#define FEW_ROWS 100 /* candidates that are quick to try, however small the table is */

/* How a row's columns become words. */
struct word_rule {
	enum weights weights;
	char members[HINT_NAME_MAX]; /* the JSON path of a multi-valued key, or empty */
};

struct word_index {
	char *path, *query; /* the database file; SQL that reads the rows from rowid ?1 on */
	uint64_t table;
	struct word_rule rule;
	struct row_log log;
	/* Under the lock of `all`. */
	unsigned references;
	uint64_t used_ms;
	size_t size_bytes;
	/* Under `lock`. While `building` is set, others do not wait for it. */
	pthread_mutex_t lock;
	atomic_bool building;
	struct postings postings;
	struct indexed_rows indexed;
	uint64_t state;
	uint64_t newest; /* the latest state in which it has read a row; at least `state` */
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

/* --- the list of indexes; the first three functions need its lock --- */

static void release(struct word_index *x)
{
	if (--x->references)
		return;
	postings_done(&x->postings);
	indexed_rows_done(&x->indexed);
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

static struct word_index *obtain(const char *path, const char *table, const char *query,
				 const struct word_rule *rule)
{
	struct word_index *x = NULL;

	pthread_mutex_lock(&all.lock);
	for (unsigned i = 0; i < all.n && !x; i++)
		if (strcmp(all.of[i]->query, query) == 0 && strcmp(all.of[i]->path, path) == 0 &&
		    all.of[i]->rule.weights == rule->weights &&
		    strcmp(all.of[i]->rule.members, rule->members) == 0)
			x = all.of[i];
	if (!x && (x = index_new(path, table, query))) {
		x->rule = *rule;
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

static size_t size_of(const struct word_index *x)
{
	return x->postings.size_bytes + x->indexed.cap * sizeof *x->indexed.of;
}

/* With x's lock. */
static void account(struct word_index *x)
{
	pthread_mutex_lock(&all.lock);
	x->size_bytes = size_of(x);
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
	indexed_rows_done(&x->indexed);
	x->begun = x->complete = false;
	x->rows = x->rewritten = x->built_ms = x->past_n = 0;
}

static bool fits(const struct word_index *x)
{
	return !x->postings.failed && !x->indexed.failed && size_of(x) <= WORD_INDEX_BYTES_MAX;
}

struct indexed_texts {
	struct fulltext_row row;
	char numbers[FULLTEXT_COLUMNS_MAX][NUMBER_TEXT_MAX];
};

static const struct fulltext_row *texts_of(sqlite3_stmt *rows, struct indexed_texts *t)
{
	t->row.n = (size_t)sqlite3_column_count(rows) - 1;
	for (size_t i = 0; i < t->row.n; i++)
		t->row.texts[i] =
			argument_text(sqlite3_column_value(rows, (int)i + 1), t->numbers[i]);
	return &t->row;
}

static bool seek(sqlite3_stmt *rows, int64_t rowid)
{
	sqlite3_bind_int64(rows, 1, rowid);
	return sqlite3_step(rows) == SQLITE_ROW && sqlite3_column_int64(rows, 0) == rowid;
}

static bool add_members(struct word_index *x, int64_t rowid, struct slice document)
{
	struct row_list hashes = {0};
	bool ok = members_of(document, x->rule.members, &hashes);

	if (ok && indexed_rows_put(&x->indexed, rowid,
				   XXH3_64bits(hashes.of, hashes.n * sizeof *hashes.of)))
		for (size_t i = 0; i < hashes.n; i++)
			postings_add(&x->postings, members_key(hashes.of[i]), rowid);
	row_list_done(&hashes);
	return ok;
}

/* false: the row could not be read, and the index is unchanged. */
static bool add_row(struct word_index *x, sqlite3_stmt *rows)
{
	int64_t rowid = sqlite3_column_int64(rows, 0);
	struct fulltext_word w = {.weights = x->rule.weights};
	uint64_t hash = 0;
	struct indexed_texts t;

	texts_of(rows, &t);
	if (x->rule.members[0])
		return t.row.n == 1 && add_members(x, rowid, t.row.texts[0]);
	for (size_t i = 0; i < t.row.n; i++)
		hash = XXH3_64bits_withSeed(t.row.texts[i].p, t.row.texts[i].n, hash);
	if (!indexed_rows_put(&x->indexed, rowid, hash))
		return true;
	for (size_t i = 0; i < t.row.n; i++)
		while (fulltext_next_word(&t.row.texts[i], &w.text))
			if (!fulltext_is_ignored(w.text))
				postings_add(&x->postings, fulltext_key(w), rowid);
	return true;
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
		if (!seek(rows, changed->of[i]))
			indexed_rows_remove(&x->indexed, changed->of[i]);
		else if (!add_row(x, rows))
			return false;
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
		if (!fits(x) || is_late(x->rows++, until_ms) || !add_row(x, rows))
			break;
	}
	x->complete = rc == SQLITE_DONE;
	x->built_ms += clock_mono_ms() - began_ms;
	x->rest_until_ms =
		x->built_ms < REST_FREE_MS ? 0 : clock_mono_ms() + REST_TIMES * x->built_ms;
}

static void read_rows(struct word_index *x, struct connection *c, uint64_t state,
		      const struct row_list *changed)
{
	uint64_t ms = (c->statement_ms_max + 3ull) / 4; /* the search itself still needs time */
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
	x->newest = state > x->newest ? state : x->newest;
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

/* Takes x's lock and brings it up to date. false: another thread is building it. */
static bool enter(struct word_index *x, struct connection *c, uint64_t state)
{
	bool internal = c->internal;

	if (x->building)
		return false;
	pthread_mutex_lock(&x->lock);
	c->internal = true;
	if (state > x->state || (state == x->state && !x->complete))
		advance(x, c, state);
	c->internal = internal;
	return true;
}

/* Without the index, `limit` matches are found after about limit * rows / matches rows. Is it
 * cheaper to list the matches? That is decided without reading the postings. */
static bool beats_limit(const struct word_index *x, const struct fulltext_search *s, int64_t limit)
{
	size_t bytes = 0;

	for (unsigned i = 0; i < s->n; i++) {
		size_t one = postings_bytes(&x->postings, s->keys[i]);
		bytes = !s->all ? bytes + one : !i || one < bytes ? one : bytes;
	}
	return (double)bytes <= 4 * sqrt((double)limit * (double)x->indexed.existing) + FEW_ROWS;
}

static bool search(struct word_index *x, struct connection *c, uint64_t state,
		   const struct fulltext_search *s, int64_t limit, struct row_list *ret)
{
	if (!enter(x, c, state))
		return false;
	bool found = limit <= 0 || beats_limit(x, s, limit);
	if (found && x->complete)
		find(x, s, ret);
	found = found && add_unread(x, state, ret) && !ret->failed;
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
	size_t at = 0, n = 0;

	sqlite3_str_appendall(sql, "SELECT _rowid_");
	while ((t = token_next(columns, &at)).kind == TOKEN_QUOTED && n++ < FULLTEXT_COLUMNS_MAX)
		sqlite3_str_appendf(sql, ",%.*s", (int)t.text.n, (const char *)t.text.p);
	sqlite3_str_appendf(sql, " FROM main.\"%w\" WHERE _rowid_>=?1 ORDER BY 1", table);
	if (t.kind != TOKEN_END)
		sqlite3_str_reset(sql);
	return sqlite3_str_finish(sql);
}

/* Returns a reference, and the connection's state. NULL: it cannot use an index. */
static struct word_index *open_index(struct connection *c, const char *table, struct slice columns,
				     const struct word_rule *rule, uint64_t *ret_state)
{
	int64_t state = 0;

	/* Within a transaction, the query will see the same state. A view has no metadata. */
	if (sqlite3_db_readonly(c->db, "main") != 1 || sqlite3_get_autocommit(c->db) ||
	    connection_int(c, "SELECT applied FROM main.drover_meta", 0, &state, NULL) ||
	    sqlite3_table_column_metadata(c->db, "main", table, "_rowid_", NULL, NULL, NULL, NULL,
					  NULL) != SQLITE_OK)
		return NULL;

	char *query = query_of(table, columns);
	struct word_index *x =
		query ? obtain(sqlite3_db_filename(c->db, "main"), table, query, rule) : NULL;
	sqlite3_free(query);
	*ret_state = (uint64_t)state;
	return x;
}

static void close_index(struct word_index *x)
{
	pthread_mutex_lock(&all.lock);
	release(x);
	pthread_mutex_unlock(&all.lock);
}

static bool list_rowids(struct connection *c, const char *table, struct slice columns,
			const struct word_rule *rule, const struct fulltext_search *s,
			int64_t limit, struct buf *ret_rowids)
{
	struct row_list rowids = {0};
	uint64_t state;
	struct word_index *x = open_index(c, table, columns, rule, &state);

	if (!x)
		return false;
	bool found = search(x, c, state, s, limit, &rowids);
	close_index(x);
	if (found)
		row_list_put_json(&rowids, ret_rowids);
	row_list_done(&rowids);
	return found && buf_ok(ret_rowids);
}

bool word_index_search(struct connection *c, const char *table, struct slice columns,
		       const struct fulltext_query *q, struct buf *ret_rowids)
{
	struct word_rule rule = {.weights = q->weights};
	struct fulltext_search s;

	return fulltext_query_keys(q, &s) &&
	       list_rowids(c, table, columns, &rule, &s, 0, ret_rowids);
}

bool word_index_members(struct connection *c, const char *table, struct slice column,
			const char *path, const struct fulltext_search *s, int64_t limit,
			struct buf *ret_rowids)
{
	struct word_rule rule = {0};

	sqlite3_snprintf(sizeof rule.members, rule.members, "%s", path);
	return *path && list_rowids(c, table, column, &rule, s, limit, ret_rowids);
}

/* --- counting the rows of a word, or all rows if it is NULL --- */

/* Counts the rows with the word (NULL: all rows) for which the index is exact, and adds the
 * doubtful rows to *unsure. The caller holds x's lock. */
static uint64_t count_indexed(const struct word_index *x, const struct fulltext_word *w,
			      struct row_list *unsure)
{
	struct row_list exact = {0}, edited = {0};
	uint64_t n = w ? 0 : x->indexed.existing;

	if (w)
		postings_find(&x->postings, fulltext_key(*w),
			      !w->prefix || fulltext_key(*w).digest.complete ? &exact : unsure);
	row_list_sort(unsure);
	for (size_t i = 0; !w && i < unsure->n; i++)
		n -= indexed_rows_get(&x->indexed, unsure->of[i]).exists;
	for (size_t i = 0; i < exact.n; i++) {
		struct indexed_row row = indexed_rows_get(&x->indexed, exact.of[i]);
		if (row.edited)
			row_list_add(&edited, row.rowid);
		else
			n += row.exists && !row_list_has(unsure, row.rowid);
	}
	for (size_t i = 0; i < edited.n; i++)
		row_list_add(unsure, edited.of[i]);
	row_list_sort(unsure);
	unsure->failed |= exact.failed || edited.failed;
	row_list_done(&edited);
	row_list_done(&exact);
	return n;
}

static bool count(struct word_index *x, struct connection *c, uint64_t state,
		  const struct fulltext_word *w, uint64_t *ret)
{
	struct row_list unsure = {0};
	sqlite3_stmt *rows = NULL;
	struct indexed_texts t;

	if (connection_should_stop(c) || !enter(x, c, state))
		return false;
	bool ok = x->complete && state <= x->state &&
		  row_log_between(&x->log, state, x->newest, &unsure);
	*ret = ok ? count_indexed(x, w, &unsure) : 0;
	pthread_mutex_unlock(&x->lock);

	ok = ok && !unsure.failed && !(unsure.n && connection_prepare(c, x->query, &rows, NULL));
	for (size_t i = 0; ok && i < unsure.n; i++) {
		if (seek(rows, unsure.of[i]))
			*ret += w ? fulltext_count(texts_of(rows, &t), *w).words : 1;
		ok = sqlite3_reset(rows) == SQLITE_OK;
	}
	sqlite3_finalize(rows);
	row_list_done(&unsure);
	return ok;
}

bool word_index_count(struct connection *c, const char *table, struct slice columns,
		      const struct fulltext_query *q, struct fulltext_totals *ret)
{
	uint64_t state;
	struct word_index *x =
		open_index(c, table, columns, &(struct word_rule){.weights = q->weights}, &state);

	if (!x)
		return false;
	bool ok = count(x, c, state, NULL, &ret->rows);
	for (uint16_t i = 0; ok && i < q->words_n; i++)
		ok = count(x, c, state, &q->words[i], &ret->words[i]);
	close_index(x);
	return ok;
}
