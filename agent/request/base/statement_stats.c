#include "agent/request/base/statement_stats.h"

#include "common/json.h"
#include "common/proto/account.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#define SLOTS 4096
#define RECENT_TEXTS 8
#define STEPS 8				  /* buckets for each power of two */
#define BUCKETS (30 * STEPS)		  /* up to 71 minutes */
#define ID_MASK ((UINT64_C(1) << 53) - 1) /* exact in every JSON reader */

struct counts {
	uint64_t calls, total_us, max_us, rows, errors, lock_wait_us;
	uint64_t examined, examined_divisor;
	uint32_t buckets[BUCKETS];
};

struct stats_entry {
	uint64_t id;
	struct counts counts;
	const char *protocol;
	char account[ACCOUNT_MAX], namespace[SQL_NAMESPACE_MAX];
	struct blob *example;
	char text[];
};

struct statement_stats {
	pthread_mutex_t lock;
	size_t n;
	struct stats_entry *slots[SLOTS]; /* open addressing */
	struct counts other;
};

static unsigned bucket_of(uint64_t us)
{
	unsigned shift = us < STEPS ? 0 : 60 - (unsigned)__builtin_clzll(us);
	unsigned bucket = shift * STEPS + (unsigned)(us >> shift);

	return bucket < BUCKETS ? bucket : BUCKETS - 1;
}

static uint64_t highest_in(unsigned bucket)
{
	return bucket < STEPS
		       ? bucket
		       : ((uint64_t)(bucket % STEPS + STEPS + 1) << (bucket / STEPS - 1)) - 1;
}

/* Halving all buckets before one overflows keeps their proportions. */
static void fill_bucket(struct counts *c, unsigned bucket, uint32_t n)
{
	for (; c->buckets[bucket] > UINT32_MAX - n; n /= 2)
		for (unsigned i = 0; i < BUCKETS; i++)
			c->buckets[i] /= 2;
	c->buckets[bucket] += n;
}

static void add_counts(struct counts *to, const struct counts *c)
{
	to->calls += c->calls;
	to->total_us += c->total_us;
	to->max_us = c->max_us > to->max_us ? c->max_us : to->max_us;
	to->rows += c->rows;
	to->errors += c->errors;
	to->lock_wait_us += c->lock_wait_us;
	to->examined += c->examined;
	to->examined_divisor += c->examined_divisor;
	for (unsigned i = 0; i < BUCKETS; i++)
		fill_bucket(to, i, c->buckets[i]);
}

static uint64_t p99_us(const struct counts *c)
{
	uint64_t all = 0, seen = 0;

	for (unsigned i = 0; i < BUCKETS; i++)
		all += c->buckets[i];
	for (unsigned i = 0; i < BUCKETS && highest_in(i) < c->max_us; i++) {
		seen += c->buckets[i];
		if (seen * 100 >= all * 99)
			return highest_in(i);
	}

	return c->max_us;
}

static struct stats_entry **slot_of(struct statement_stats *s, uint64_t id)
{
	size_t at = id % SLOTS;

	while (s->slots[at] && s->slots[at]->id != id)
		at = (at + 1) % SLOTS;
	return &s->slots[at];
}

static int by_total_time(const void *a, const void *b)
{
	const struct stats_entry *const *x = a, *const *y = b;

	return ((*x)->counts.total_us < (*y)->counts.total_us) -
	       ((*x)->counts.total_us > (*y)->counts.total_us);
}

static void keep_most_expensive(struct statement_stats *s, size_t keep)
{
	struct stats_entry *all[STATEMENT_STATS_MAX] = {0};
	size_t n = 0;

	for (size_t i = 0; i < SLOTS; i++) {
		if (s->slots[i])
			all[n++] = s->slots[i];
		s->slots[i] = NULL;
	}

	qsort(all, n, sizeof all[0], by_total_time);
	for (s->n = 0; s->n < keep && s->n < n; s->n++)
		*slot_of(s, all[s->n]->id) = all[s->n];
	for (size_t i = keep; i < n; i++) {
		add_counts(&s->other, &all[i]->counts);
		blob_unref(all[i]->example);
		free(all[i]);
	}
}

struct statement_stats *statement_stats_new(void)
{
	struct statement_stats *s = calloc(1, sizeof *s);

	if (s)
		pthread_mutex_init(&s->lock, NULL);
	return s;
}

void statement_stats_reset(struct statement_stats *s)
{
	pthread_mutex_lock(&s->lock);
	keep_most_expensive(s, 0);
	s->other = (struct counts){0};
	pthread_mutex_unlock(&s->lock);
}

void statement_stats_free(struct statement_stats *s)
{
	if (!s)
		return;
	statement_stats_reset(s);
	pthread_mutex_destroy(&s->lock);
	free(s);
}

static struct stats_entry *add_entry(struct statement_stats *s, uint64_t id,
				     const struct execution *x)
{
	struct stats_entry *e = calloc(1, sizeof *e + x->text.n + 1);

	if (!e)
		return NULL;
	if (s->n == STATEMENT_STATS_MAX)
		keep_most_expensive(s, s->n - s->n / 10);
	e->id = id;
	e->protocol = x->protocol;
	snprintf(e->account, sizeof e->account, "%s", x->account);
	slice_copy(x->namespace, e->namespace, sizeof e->namespace);
	memcpy(e->text, x->text.p, x->text.n);
	s->n++;
	return *slot_of(s, id) = e;
}

void statement_stats_add(struct statement_stats *s, const struct execution *x)
{
	uint64_t id = XXH3_64bits_withSeed(x->account, strlen(x->account), (uint8_t)x->protocol[0]);

	id = XXH3_64bits_withSeed(x->namespace.p, x->namespace.n, id);
	id = XXH3_64bits_withSeed(x->text.p, x->text.n, id) & ID_MASK;
	pthread_mutex_lock(&s->lock);
	struct stats_entry *e = *slot_of(s, id);
	if (!e)
		e = add_entry(s, id, x);
	if (e && !e->example && x->request.n && x->request.n <= STATEMENT_EXAMPLE_BYTES_MAX)
		e->example = blob_new(x->request.p, (uint32_t)x->request.n);
	struct counts *c = e ? &e->counts : &s->other;
	c->calls++;
	c->total_us += x->took_us;
	c->max_us = x->took_us > c->max_us ? x->took_us : c->max_us;
	c->rows += x->rows;
	c->errors += x->failed;
	c->lock_wait_us += x->lock_wait_us;
	if (x->counts_examined) {
		c->examined += x->examined;
		c->examined_divisor += x->rows ? x->rows : 1;
	}
	fill_bucket(c, bucket_of(x->took_us), 1);
	pthread_mutex_unlock(&s->lock);
}

/* Clients with parameters repeat a few texts, and normalizing one costs almost as much as running
 * it. The key is a hash, because a text may be long or contain a password. */
static struct slice normalize_cached(struct slice sql)
{
	static thread_local struct recent_statement {
		uint64_t hash;
		size_t n;
		char text[NORMALIZE_BYTES_MAX];
	} recent[RECENT_TEXTS];
	uint64_t hash = XXH3_64bits(sql.p, sql.n);
	struct recent_statement *r = &recent[hash % RECENT_TEXTS];

	if (r->hash != hash)
		r->n = normalize(sql, NORMALIZE_SQLITE, r->text);
	r->hash = hash;
	return slice_of(r->text, r->n);
}

/* Joins the distinct statements of a request. Returns the length. */
static size_t normalize_all(const struct sql_request *q, char *ret_text)
{
	struct sql_cursor cursor;
	struct sql_statement s;
	const uint8_t *last = NULL;
	size_t n = 0;

	sql_cursor_init(&cursor, q);
	for (; n < NORMALIZE_BYTES_MAX && sql_cursor_next(&cursor, &s) == 1; last = s.text.p) {
		if (s.text.p == last)
			continue;
		struct slice more = normalize_cached(s.text);
		memcpy(mempcpy(ret_text + n, more.p, more.n), "; ", 2);
		if (!memmem(ret_text, n, ret_text + n, more.n + 2))
			n += more.n + 2;
	}

	return n > NORMALIZE_BYTES_MAX + 2 ? NORMALIZE_BYTES_MAX : n ? n - 2 : 0;
}

void statement_stats_add_request(struct statement_stats *s, const char *protocol,
				 const char *account, struct slice request,
				 const struct sql_answer *a, uint64_t took_us)
{
	struct execution x = {.protocol = protocol,
			      .account = account,
			      .request = request,
			      .took_us = took_us,
			      .lock_wait_us = a->lock_wait_us,
			      .failed = a->status != 0};
	char text[2 * NORMALIZE_BYTES_MAX + 2];
	struct sql_result_cursor cursor;
	struct sql_request q;
	struct sql_result r;

	if (!sql_request_decode(request, &q))
		return;
	x.namespace = q.namespace.n ? q.namespace : slice_str("main");
	x.text = slice_of(text, normalize_all(&q, text));
	if (x.text.n == 0 && q.step >= SQL_STEP_COMMIT)
		x.text = slice_str(q.step == SQL_STEP_COMMIT ? "COMMIT" : "ROLLBACK");
	sql_result_cursor_init(&cursor, a);
	while (!x.failed && sql_result_next(&cursor, &r) == 1)
		x.rows += r.kind == SQL_ROWS ? r.rows_n : (uint64_t)r.changes;
	if (x.text.n)
		statement_stats_add(s, &x);
}

bool statement_stats_example(struct statement_stats *s, uint64_t id, const char *account,
			     struct buf *b)
{
	pthread_mutex_lock(&s->lock);
	const struct stats_entry *e = *slot_of(s, id);
	bool found = e && e->example && (!account || strcmp(account, e->account) == 0);
	if (found)
		buf_append(b, e->example->data, e->example->size_bytes);
	pthread_mutex_unlock(&s->lock);
	return found;
}

/* The six sums, then the number and count of each bucket in use. */
static json_t *counts_json(const struct counts *c)
{
	json_t *list = json_pack("[IIIIII]", (json_int_t)c->calls, (json_int_t)c->total_us,
				 (json_int_t)c->max_us, (json_int_t)c->rows, (json_int_t)c->errors,
				 (json_int_t)c->lock_wait_us);

	for (unsigned i = 0; i < BUCKETS; i++) {
		if (c->buckets[i] == 0)
			continue;
		json_array_append_new(list, json_integer(i));
		json_array_append_new(list, json_integer(c->buckets[i]));
	}

	return list;
}

static uint64_t item(const json_t *list, size_t i)
{
	return (uint64_t)json_integer_value(json_array_get(list, i));
}

/* Entries of releases before 0.5.0 lack "examined". */
static void add_reported(struct counts *to, const json_t *entry)
{
	const json_t *list = json_object_get(entry, "counts"),
		     *examined = json_object_get(entry, "examined");
	struct counts c = {item(list, 0),     item(list, 1),	 item(list, 2),
			   item(list, 3),     item(list, 4),	 item(list, 5),
			   item(examined, 0), item(examined, 1), {0}};

	for (size_t i = 6; i < json_array_size(list); i += 2)
		c.buckets[item(list, i) % BUCKETS] = (uint32_t)item(list, i + 1);
	add_counts(to, &c);
}

static json_t *entry_json(uint64_t id, const char *text, const struct counts *c)
{
	return json_pack("{s:I,s:o,s:o,s:[II]}", "id", (json_int_t)id, "statement",
			 json_text(slice_str(text)), "counts", counts_json(c), "examined",
			 (json_int_t)c->examined, (json_int_t)c->examined_divisor);
}

json_t *statement_stats_report(struct statement_stats *s)
{
	json_t *list = json_array();

	pthread_mutex_lock(&s->lock);
	for (size_t i = 0; i < SLOTS; i++) {
		const struct stats_entry *e = s->slots[i];
		if (!e)
			continue;
		json_t *entry = entry_json(e->id, e->text, &e->counts);
		json_object_update_new(entry,
				       json_pack("{s:s,s:o,s:o,s:o}", "protocol", e->protocol,
						 "account", json_text(slice_str(e->account)),
						 "user", json_text(account_name(e->account)),
						 "namespace", json_text(slice_str(e->namespace))));
		json_array_append_new(list, entry);
	}

	if (s->other.calls)
		json_array_append_new(list, entry_json(0, "(other)", &s->other));
	pthread_mutex_unlock(&s->lock);
	return list;
}

/* parts: the nodes' entries for one statement. */
static json_t *merged_row(const json_t *parts)
{
	struct counts c = {0};

	for (size_t i = 0; i < json_array_size(parts); i++)
		add_reported(&c, json_array_get(parts, i));
	json_t *row = json_pack("{s:I,s:f,s:f,s:f,s:f,s:I,s:I,s:f}", "calls", (json_int_t)c.calls,
				"total_ms", (double)c.total_us / 1e3, "mean_ms",
				(double)(c.calls ? c.total_us / c.calls : 0) / 1e3, "p99_ms",
				(double)p99_us(&c) / 1e3, "max_ms", (double)c.max_us / 1e3, "rows",
				(json_int_t)c.rows, "errors", (json_int_t)c.errors, "lock_wait_ms",
				(double)c.lock_wait_us / 1e3);
	json_object_update(row, json_array_get(parts, 0));
	if (c.examined_divisor)
		json_object_update_new(
			row, json_pack("{s:I,s:I}", "rows_examined", (json_int_t)c.examined,
				       "examined_per_row",
				       (json_int_t)((c.examined + c.examined_divisor / 2) /
						    c.examined_divisor)));
	return row;
}

json_t *statement_stats_merge(const json_t *reports)
{
	json_t *by_id = json_object(), *rows = json_array();

	for (size_t i = 0; i < json_array_size(reports); i++) {
		json_t *part = json_array_get(reports, i);
		char key[24];
		snprintf(key, sizeof key, "%lld", (long long)json_field_int(part, "id"));
		if (!json_object_get(by_id, key))
			json_object_set_new(by_id, key, json_array());
		json_array_append(json_object_get(by_id, key), part);
	}

	for (void *at = json_object_iter(by_id); at; at = json_object_iter_next(by_id, at))
		json_array_append_new(rows, merged_row(json_object_iter_value(at)));
	json_decref(by_id);
	return rows;
}
