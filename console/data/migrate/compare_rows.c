/* Compares the rows of one table, in whatever order the sides return them.
 *
 * A row's identity is the hash of its key, or without one of all its values, and chooses a bucket.
 * The first pass adds the hashes of the source's rows to their buckets and subtracts the target's.
 * If a sum is not zero, a second pass keeps such sums for each identity and column, in as many of
 * the differing buckets as fit into memory.
 */
#include "console/data/migrate/compare_state.h"

#include "common/json.h"
#include "common/mysql/json_canonical.h"
#include "common/mysql/number.h"
#include "common/utf8.h"
#include "console/client/libmariadb.h"

#include <inttypes.h>
#include <sodium.h>

#define BUCKETS_MAX (1u << 18)
#define BUCKETS_FEW 1024
#define TALLIES_BYTES_MAX (48u << 20)
/* Limit for a parsed JSON document; a larger one is compared as text. */
#define JSON_BYTES_MAX (32u << 20)
#define BATCH_CONDITIONS 200
#define BATCH_BYTES (256u << 10)
#define NAMED_MAX 20 /* differing rows that are listed for each table */
#define LABEL_SIZE 200
#define LABEL_VALUE_BYTES 64

/* The rows of one identity. */
struct row_tally {
	struct row_tally *next;
	uint64_t identity, rows[SIDES];
	bool lossy;
	char label[LABEL_SIZE]; /* "id = 7" */
	uint64_t sums[];
};

struct row_bucket {
	uint64_t sum, rows[SIDES];
	struct row_tally *tallies;
	bool chosen; /* for the second pass */
};

struct scanned_column {
	enum field_form form;
	int scale;
};

struct table_scan {
	struct comparison_pair *p;
	const struct table_pair *t;
	const struct relation *relation;
	struct scanned_column *columns;
	uint64_t *hashes; /* of the current row's values */
	struct row_bucket *buckets;
	size_t buckets_n, tally_bytes, tallies_n;
	bool naming; /* the second pass */
	uint64_t rows[SIDES];
	struct buf queries[SIDES], scratch;
};

/* --- values --- */

static uint64_t hash(const struct table_scan *s, const void *bytes, size_t n)
{
	uint64_t h;

	crypto_shorthash((uint8_t *)&h, bytes, n, s->p->hash_key);
	return h;
}

/* Strips leading zeros (from ZEROFILL) and trailing zeros after the decimal point. */
static struct slice without_zeros(struct slice digits)
{
	while (digits.n > 1 && digits.p[0] == '0' && digits.p[1] != '.')
		digits = slice_from(digits, 1);
	if (!memchr(digits.p, '.', digits.n) || memchr(digits.p, 'e', digits.n))
		return digits;
	while (digits.p[digits.n - 1] == '0')
		digits.n--;
	digits.n -= digits.p[digits.n - 1] == '.';
	return digits;
}

/* 1.10 and 11e-1 become 1.1. A number that has more digits than its double keeps them. */
static void respell_numbers(struct json_tree *tree, struct json_node *node)
{
	char text[NUMBER_ORDER_MAX];
	uint8_t key[NUMBER_ORDER_MAX];

	if (node->kind == JSON_NODE_NUMBER && !json_number_is_integer(node->text) &&
	    node->text.n < sizeof text / 2) {
		char digits[2 * sizeof key + 2] = "#";
		for (size_t i = 0; i < node->text.n; i++)
			text[i] = (char)(node->text.p[i] == 'E' ? 'e' : node->text.p[i]);
		text[node->text.n] = '\0';
		sodium_bin2hex(digits + 1, sizeof digits - 1, key,
			       number_order(slice_str(text), key));
		node->text = json_tree_keep(tree, slice_str(digits));
	}
	for (struct json_node *member = node->first; member; member = member->next)
		respell_numbers(tree, member);
}

static struct slice canonical_json(struct slice text, struct buf *b)
{
	struct json_tree tree;

	json_tree_init(&tree, JSON_BYTES_MAX);
	struct json_node *root = json_tree_read(&tree, text);

	if (root) {
		json_canonical(&tree, root, false);
		respell_numbers(&tree, root);
		json_node_put(root, JSON_TIGHT, 0, b);
	}
	if (root && !tree.failed && buf_ok(b))
		text = buf_slice(b);
	json_tree_done(&tree);
	return text;
}

static uint64_t hash_value(struct table_scan *s, const struct scanned_column *c, struct slice value)
{
	if (!value.p)
		return 0;
	buf_clear(&s->scratch);
	if (c->form == FORM_NUMBER) {
		value = without_zeros(value);
	} else if (c->form == FORM_JSON) {
		value = canonical_json(value, &s->scratch);
	} else if (c->form == FORM_REAL) {
		double real = strtod((const char *)value.p, NULL);
		char digits[400];
		if (c->scale < 0)
			return hash(s, &real, sizeof real);
		snprintf(digits, sizeof digits, "%.*f", c->scale, real);
		return hash(s, digits, strlen(digits));
	}
	return hash(s, value.p, value.n);
}

/* --- rows --- */

static bool is_lossy(const struct relation_column *c, struct slice value)
{
	return c->form == FORM_TEXT && value.p && slice_begins(value, RELATION_LOSSY);
}

static void put_shown(const struct relation_column *c, struct slice value, struct buf *b)
{
	bool lossy = is_lossy(c, value), cut = value.n > LABEL_VALUE_BYTES;

	if (cut)
		value.n = LABEL_VALUE_BYTES;
	if (lossy || (value.p && c->form == FORM_BYTES)) {
		buf_put_text(b, "x'");
		buf_put_hex(b, slice_from(value, lossy));
		buf_put_text(b, "'");
	} else {
		relation_put_value(c, slice_of(value.p, utf8_sound(value)), b);
	}
	buf_put_text(b, cut ? "..." : "");
}

static void set_label(struct table_scan *s, struct row_tally *tally, char **values,
		      const unsigned long *lengths)
{
	const struct relation *r = s->relation;
	struct buf *b = &s->scratch;

	buf_clear(b);
	for (size_t k = 0; k < (r->key_n ? r->key_n : r->columns_n) && b->len < LABEL_SIZE; k++) {
		size_t i = r->key_n ? r->key[k] : k;
		buf_printf(b, "%s%s = ", k ? ", " : "", r->columns[i].name);
		put_shown(&r->columns[i], slice_of(values[i], lengths[i]), b);
	}
	if (b->len >= LABEL_SIZE) {
		buf_cut(b, utf8_sound(slice_of(b->data, LABEL_SIZE - sizeof "...")));
		buf_put_text(b, "...");
	}
	slice_copy(buf_slice(b), tally->label, sizeof tally->label);
}

/* false: no memory. */
static bool add_row(struct table_scan *s, int side, char **values, const unsigned long *lengths)
{
	const struct relation *r = s->relation;
	uint64_t key[RELATION_KEY_MAX];

	for (size_t i = 0; i < r->columns_n; i++)
		s->hashes[i] = hash_value(s, &s->columns[i], slice_of(values[i], lengths[i]));
	for (size_t k = 0; k < r->key_n; k++)
		key[k] = s->hashes[r->key[k]];
	/* The hash is made odd, so that the hashes of equal rows can never add up to zero. */
	uint64_t all = hash(s, s->hashes, r->columns_n * sizeof *s->hashes) | 1;
	uint64_t identity = r->key_n ? hash(s, key, r->key_n * sizeof *key) : all;
	struct row_bucket *bucket = &s->buckets[(identity >> 1) % s->buckets_n];
	struct row_tally *tally = bucket->tallies;

	if (!s->naming) {
		bucket->sum += side == SOURCE ? all : -all;
		bucket->rows[side]++;
	}
	if (!bucket->chosen)
		return true;
	while (tally && tally->identity != identity)
		tally = tally->next;
	if (!tally) {
		if (++s->tallies_n > 2 * TALLIES_BYTES_MAX / s->tally_bytes ||
		    !(tally = calloc(1, s->tally_bytes)))
			return false;
		tally->identity = identity;
		tally->next = bucket->tallies;
		bucket->tallies = tally;
		set_label(s, tally, values, lengths);
	}
	tally->rows[side]++;
	for (size_t i = 0; i < r->columns_n; i++) {
		tally->sums[i] += side == SOURCE ? s->hashes[i] : -s->hashes[i];
		tally->lossy |= is_lossy(&r->columns[i], slice_of(values[i], lengths[i]));
	}
	return true;
}

/* At the end, *result is freed and becomes NULL. */
static int read_row(struct table_scan *s, int side, void **result, struct err *e)
{
	struct remote *r = &s->p->remotes[side];
	unsigned long *lengths;
	char **values;

	if (cli_interrupted())
		return err_set(e, ERR_REFUSED, "interrupted");
	if (mysql_next(&r->link, *result, &values, &lengths, e))
		return remote_failed(r, e);
	if (!values) {
		maria.free_result(*result);
		*result = NULL;
		return 0;
	}
	if (s->rows[side]++ % 1024 == 0)
		progress_tell(s->p->m->progress,
			      "%s table %" PRIu64 " of %zu: %" PRIu64 " of about %" PRIu64 " rows",
			      s->naming ? "Finding the differences of" : "Comparing",
			      s->p->result.tables + 1, s->p->tables_n, s->rows[side],
			      s->t->whole ? s->t->estimated_rows : s->t->conditions_n);
	return add_row(s, side, values, lengths) ? 0 : compare_no_memory(e);
}

/* Reads from the sides alternately, so that both work at once. */
static int run_queries(struct table_scan *s, struct err *e)
{
	struct remote *remotes = s->p->remotes;
	void *results[SIDES] = {0};
	int rc = 0;

	for (int side = 0; side < SIDES && rc == 0; side++) {
		if (!buf_ok(&s->queries[side]))
			rc = compare_no_memory(e);
		else if (mysql_ask(&remotes[side].link, buf_slice(&s->queries[side]),
				   &results[side], e))
			rc = remote_failed(&remotes[side], e);
	}
	for (int side = 0; rc == 0 && (results[SOURCE] || results[TARGET]); side = !side) {
		if (results[side])
			rc = read_row(s, side, &results[side], e);
	}
	for (int side = 0; side < SIDES; side++) {
		if (results[side]) {
			mysql_link_cut(&remotes[side].link);
			maria.free_result(results[side]);
		}
	}
	return rc;
}

/* Appends the conditions from the byte `at` on, and returns where the next batch begins. */
static size_t put_batch(const struct buf *conditions, size_t at, struct buf *query)
{
	for (size_t n = 0, end = at + BATCH_BYTES;
	     at < conditions->len && at < end && n < BATCH_CONDITIONS; n++) {
		const char *condition = (const char *)conditions->data + at;
		remote_format(query, n ? " OR %s" : " WHERE %s", condition);
		at += strlen(condition) + 1;
	}
	return at;
}

static int run_pass(struct table_scan *s, struct err *e)
{
	const size_t lengths[SIDES] = {s->queries[SOURCE].len, s->queries[TARGET].len};
	const struct buf *conditions = &s->t->conditions;
	size_t at = 0;
	int rc;

	s->rows[SOURCE] = s->rows[TARGET] = 0;
	do {
		put_batch(conditions, at, &s->queries[SOURCE]);
		at = put_batch(conditions, at, &s->queries[TARGET]);
		rc = run_queries(s, e);
		for (int side = 0; side < SIDES; side++)
			buf_cut(&s->queries[side], lengths[side]);
	} while (rc == 0 && at < conditions->len);
	return rc;
}

/* --- differences --- */

static uint64_t distance(const uint64_t rows[SIDES])
{
	return rows[SOURCE] > rows[TARGET] ? rows[SOURCE] - rows[TARGET]
					   : rows[TARGET] - rows[SOURCE];
}

/* Chooses as many differing buckets for the second pass as fit into memory; false: none differs.
 * For each of the others, a lower bound of its differences is counted. */
static bool choose_buckets(struct table_scan *s)
{
	uint64_t rows = 0;

	for (struct row_bucket *b = s->buckets; b < s->buckets + s->buckets_n; b++) {
		uint64_t own = b->rows[SOURCE] + b->rows[TARGET];
		if (b->sum == 0)
			continue;
		b->chosen = rows == 0 || rows + own <= TALLIES_BYTES_MAX / s->tally_bytes;
		if (b->chosen) {
			rows += own;
		} else {
			s->p->result.differences_n += distance(b->rows) ? distance(b->rows) : 1;
			s->p->result.has_more = true;
		}
	}
	return rows > 0;
}

static void report_row(struct table_scan *s, const struct row_tally *tally)
{
	const struct relation *r = s->relation;
	const char *source = s->p->m->source->name, *target = s->p->m->target->name;
	const uint64_t *rows = tally->rows;
	json_t *columns = json_array();
	bool in_json = false;
	struct buf *b = &s->scratch;

	buf_clear(b);
	if (rows[SOURCE] == 0 || rows[TARGET] == 0)
		buf_printf(b, "is %s in %s", rows[SOURCE] ? "missing" : "only", target);
	else if (distance(rows))
		buf_printf(b, "has a count of %" PRIu64 " in %s, but %" PRIu64 " in %s",
			   rows[SOURCE], source, rows[TARGET], target);
	for (size_t i = 0; i < r->columns_n && !distance(rows); i++) {
		if (tally->sums[i]) {
			buf_printf(b, "%s%s", b->len ? ", " : "differs in ", r->columns[i].name);
			in_json |= s->columns[i].form == FORM_JSON;
			json_array_append_new(columns, json_string(r->columns[i].name));
		}
	}
	if (in_json && s->p->m->source->flavor == FLAVOR_MYSQL)
		buf_put_text(b, "; if the JSON has a decimal of more than 15 digits, make it a "
				"string in the source");
	if (tally->lossy)
		buf_printf(b,
			   "; in %s it has an invalid ENUM value, or bytes that do not convert to "
			   "Unicode and back",
			   s->p->server->side->name);
	if (!s->t->has_snapshot && s->p->lacks_log)
		buf_put_text(b, "; the table's engine has no snapshots, so a concurrent write can "
				"cause this");
	compare_report(s->p, s->t->database, r->name,
		       !distance(rows)		     ? "different_row"
		       : rows[SOURCE] > rows[TARGET] ? "missing_row"
						     : "extra_row",
		       json_pack("{s:o,s:o}", "key", json_text(slice_str(tally->label)), "columns",
				 columns),
		       "the row (%s) %s", tally->label, buf_str(b));
}

static void report_rows(struct table_scan *s)
{
	uint64_t found = 0;

	for (size_t i = 0; i < s->buckets_n; i++) {
		for (const struct row_tally *t = s->buckets[i].tallies; t; t = t->next) {
			if (!distance(t->rows) &&
			    sodium_is_zero((const uint8_t *)t->sums, s->tally_bytes - sizeof *t))
				continue;
			if (found++ < NAMED_MAX)
				report_row(s, t);
			else
				s->p->result.differences_n++;
		}
	}
	if (found == 0)
		compare_report(s->p, s->t->database, s->relation->name, "not_compared", NULL,
			       "the rows changed while they were read; compare them again");
}

/* --- the table --- */

/* Selects the source's columns on both sides. false: the target lacks one. */
static bool prepare(struct table_scan *s, const struct relation *target)
{
	for (size_t i = 0; i < s->relation->columns_n; i++) {
		const struct relation_column *c[SIDES] = {&s->relation->columns[i]};
		for (size_t k = 0; k < target->columns_n && !c[TARGET]; k++) {
			if (strcasecmp(target->columns[k].name, c[SOURCE]->name) == 0)
				c[TARGET] = &target->columns[k];
		}
		if (!c[TARGET])
			return false;
		/* MariaDB's JSON is text. */
		s->columns[i].form = c[TARGET]->form == FORM_JSON ? FORM_JSON : c[SOURCE]->form;
		s->columns[i].scale = relation_fixed_scale(c[SOURCE]);
		for (int side = 0; side < SIDES; side++) {
			buf_put_text(&s->queries[side], i ? "," : "SELECT ");
			relation_put_checked(c[side], s->p->remotes[side].side->flavor,
					     &s->queries[side]);
		}
	}
	for (int side = 0; side < SIDES; side++)
		remote_format(&s->queries[side], " FROM %N", s->t->definitions[side]->name);
	return true;
}

static int scan(struct table_scan *s, const struct relation *target, struct err *e)
{
	if (!s->columns || !s->hashes || !s->buckets)
		return compare_no_memory(e);
	if (!prepare(s, target)) {
		compare_report(s->p, s->t->database, s->relation->name, "not_compared", NULL,
			       "the rows were not compared, because a column is missing");
		return 0;
	}
	if (run_pass(s, e))
		return e->code;
	s->p->result.rows += s->rows[SOURCE];
	if (!(s->naming = choose_buckets(s)))
		return 0;
	if (run_pass(s, e))
		return e->code;
	report_rows(s);
	return 0;
}

int compare_rows(struct comparison_pair *p, struct table_pair *t, struct err *e)
{
	struct relation *target;

	if (compare_describe(p, t, e) || relation_read(&p->remotes[TARGET], t->relation->database,
						       t->definitions[TARGET]->name, &target, e))
		return e->code;
	size_t n = t->relation->columns_n;
	struct table_scan s = {
		.p = p,
		.t = t,
		.relation = t->relation,
		.columns = calloc(n, sizeof *s.columns),
		.hashes = calloc(n, sizeof *s.hashes),
		.buckets_n = (t->whole ? t->estimated_rows : t->conditions_n) < BUCKETS_FEW
				     ? BUCKETS_FEW
				     : BUCKETS_MAX,
		.tally_bytes = sizeof(struct row_tally) + n * sizeof(uint64_t),
	};

	s.buckets = calloc(s.buckets_n, sizeof *s.buckets);
	buf_init(&s.scratch, JSON_BYTES_MAX);
	for (int side = 0; side < SIDES; side++)
		buf_init(&s.queries[side], REMOTE_SQL_BYTES_MAX);
	int rc = scan(&s, target, e);

	for (size_t i = 0; s.naming && i < s.buckets_n; i++) {
		for (struct row_tally *tally; (tally = s.buckets[i].tallies); free(tally))
			s.buckets[i].tallies = tally->next;
	}
	for (int side = 0; side < SIDES; side++)
		buf_done(&s.queries[side]);
	buf_done(&s.scratch);
	free(s.buckets);
	free(s.hashes);
	free(s.columns);
	relation_free(target);
	return rc ? err_wrap(e, "cannot compare %s.%s", t->relation->database, t->relation->name)
		  : 0;
}
