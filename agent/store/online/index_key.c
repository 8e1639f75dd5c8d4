#include "agent/store/online/index_key.h"

#include "agent/store/sqlite/own_sql.h"
#include "common/mysql/weights_prefix.h"

#include <stdlib.h>
#include <string.h>

#define ORDER(a, b) (((a) > (b)) - ((a) < (b)))

struct index_column {
	enum weights weights;
	bool nocase, descends;
};

/* The order of SQLite's storage classes. */
static const uint8_t ranks[] = {
	[VALUE_NULL] = 0, [VALUE_INT] = 1, [VALUE_REAL] = 1, [VALUE_TEXT] = 2, [VALUE_BLOB] = 3};

int index_key_read(struct index_key *k, struct connection *c, const char *table, const char *index,
		   const char *rowid, struct err *e)
{
	sqlite3_str *values = sqlite3_str_new(NULL);
	struct table_description d;
	int code = own_sql_describe(c, table, DESCRIBE_COLUMNS | DESCRIBE_INDEXES, &d, e);
	const struct described_index *x = describe_index(&d, index);
	bool simple = x && !x->unique && !x->partial && !x->has_expression;

	*k = (struct index_key){.columns =
					simple ? calloc(x->columns_n, sizeof *k->columns) : NULL};
	for (; simple && k->columns && k->n < x->columns_n; k->n++) {
		const struct indexed_column *part = &x->columns[k->n];
		struct index_column column = {weights_named(part->collation),
					      sqlite3_stricmp(part->collation, "NOCASE") == 0,
					      part->descending};
		/* SQLite stores the whole numbers of a REAL column as integers, which a query does
		 * not show. */
		bool real = part->column >= 0 && d.columns[part->column].affinity == AFFINITY_REAL;
		simple = !real && (column.weights || column.nocase ||
				   sqlite3_stricmp(part->collation, "BINARY") == 0);
		sqlite3_str_appendf(values, "%s\"%w\"", k->n ? "," : "",
				    part->name ? part->name : rowid);
		k->columns[k->n] = column;
	}
	describe_done(&d);
	k->values = sqlite3_str_finish(values);
	if (simple && !k->values)
		return err_set(e, ERR_NOMEM, "no memory for the columns of %s", index);
	return code ? code : simple;
}

void index_key_done(struct index_key *k)
{
	sqlite3_free(k->values);
	free(k->columns);
	*k = (struct index_key){0};
}

/* A long double holds every integer exactly. */
static long double number_of(const struct value *v)
{
	return v->type == VALUE_INT ? (long double)v->i : v->r;
}

static int compare_values(const struct index_column *c, const struct value *a,
			  const struct value *b)
{
	if (a->type == VALUE_INT && b->type == VALUE_INT)
		return ORDER(a->i, b->i);
	if (a->type == VALUE_NULL || ranks[a->type] != ranks[b->type])
		return ranks[a->type] - ranks[b->type];
	if (a->type == VALUE_INT || a->type == VALUE_REAL)
		return ORDER(number_of(a), number_of(b));
	if (a->type == VALUE_TEXT && c->weights)
		return weights_compare(c->weights, a->s, b->s);
	if (a->type == VALUE_BLOB || !c->nocase)
		return slice_compare(a->s, b->s);
	int order = sqlite3_strnicmp((const char *)a->s.p, (const char *)b->s.p,
				     (int)(a->s.n < b->s.n ? a->s.n : b->s.n));
	return order ? order : ORDER(a->s.n, b->s.n);
}

int index_key_compare(const struct index_key *k, struct slice a, struct slice b)
{
	struct rd left = rd_of(a), right = rd_of(b);

	for (const struct index_column *c = k->columns; c < k->columns + k->n; c++) {
		struct value x = value_get(&left), y = value_get(&right);
		int order = compare_values(c, &x, &y);
		if (order)
			return c->descends ? -order : order;
	}
	return 0;
}

static uint64_t prefix_of_number(double number)
{
	uint64_t bits;

	memcpy(&bits, &number, sizeof bits);
	return number < 0 ? ~bits : bits | UINT64_C(1) << 63;
}

/* NOCASE ignores the bytes after a NUL. */
static uint64_t prefix_of_bytes(struct slice s, bool nocase)
{
	uint64_t prefix = 0;

	for (size_t i = 0; i < s.n && i < sizeof prefix && (s.p[i] || !nocase); i++) {
		bool folds = nocase && s.p[i] >= 'A' && s.p[i] <= 'Z';
		prefix |= (uint64_t)(s.p[i] | folds << 5) << (56 - 8 * i);
	}
	return prefix;
}

uint64_t index_key_prefix(const struct index_key *k, const struct value *first)
{
	const struct index_column *c = k->columns;
	uint64_t prefix = 0;

	if (first->type == VALUE_INT || first->type == VALUE_REAL)
		prefix = prefix_of_number((double)number_of(first));
	else if (first->type == VALUE_TEXT && c->weights)
		prefix = weights_prefix(c->weights, first->s);
	else if (first->type != VALUE_NULL)
		prefix = prefix_of_bytes(first->s, first->type == VALUE_TEXT && c->nocase);
	prefix = (uint64_t)ranks[first->type] << 62 | prefix >> 2;
	return c->descends ? ~prefix : prefix;
}

bool index_key_prefix_is_whole(const struct index_key *k, const struct value *first)
{
	const int64_t limit = INT64_C(1) << 51; /* a double without its last two bits */

	return k->n == 2 && (first->type == VALUE_NULL ||
			     (first->type == VALUE_INT && first->i > -limit && first->i < limit));
}
