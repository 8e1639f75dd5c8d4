#include "console/data/migrate/feed/row_decoder.h"

#include "common/mysql/number.h"
#include "common/mysql/parse/parse.h"
#include "common/mysql/schema/table.h"
#include "common/mysql/stored.h"

#include <stdlib.h>
#include <xxhash.h>

#define LAYOUTS_MAX 256 /* when the cache is full, it is emptied */
#define NOWHERE UINT32_MAX

struct decoded_field {
	struct my_type type;
	uint32_t from; /* its place in a whole row, which the rowid follows */
};

/* Where a table's records have the columns of its relation. */
struct record_layout {
	const struct relation *relation;
	struct slice definition;
	uint32_t whole_n;
	struct decoded_field *fields;
};

struct row_decoder {
	struct record_layout layouts[LAYOUTS_MAX];
	size_t layouts_n;
	struct ast_memory layout_memory, row_memory;
	struct buf space;
	/* Of this transaction: */
	uint64_t withheld; /* the sum of those rows' hashes */
	struct err misfit; /* why the last one is withheld */
	/* Some rows were not decoded, so `withheld` is meaningless. */
	bool undecoded;
};

struct row_decoder *row_decoder_new(void)
{
	struct row_decoder *d = calloc(1, sizeof *d);

	if (d)
		buf_init(&d->space, REMOTE_SQL_BYTES_MAX);
	return d;
}

void row_decoder_free(struct row_decoder *d)
{
	if (!d)
		return;
	ast_release(&d->layout_memory);
	ast_release(&d->row_memory);
	buf_done(&d->space);
	free(d);
}

void row_decoder_forget(struct row_decoder *d)
{
	d->layouts_n = 0;
	ast_clear(&d->layout_memory);
}

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for a row");
}

/* --- columns --- */

static int read_type(struct row_decoder *d, const struct relation_column *c,
		     struct my_type *ret_type, struct err *e)
{
	const struct my_collation *collation = collation_named(slice_str(c->collation));
	const struct parse_options o = {.version = LEXER_VERSION};
	struct ast *x = NULL;
	size_t at = 0;

	buf_clear(&d->space);
	buf_printf(&d->space, "CREATE TABLE t(c %s)", c->full_type);
	struct slice sql = ast_keep(&d->layout_memory, buf_slice(&d->space));
	if (!sql.p)
		return no_memory(e);
	if (parse_statement(sql, &o, &at, &d->layout_memory, &x, e) != 1 ||
	    my_type_read(ast_find(x, AST_COLUMN_DEF)->first,
			 collation ? collation->id : COLLATION_UTF8MB4_BIN, slice_str(c->name),
			 &d->layout_memory, ret_type, e))
		return err_set(e, ERR_REFUSED, "column %s has the unsupported type %s", c->name,
			       c->full_type);
	ret_type->revised = true; /* the older rules would change a stored DOUBLE(m,d) */
	return 0;
}

static bool place(struct record_layout *l, struct slice name, uint32_t from)
{
	for (size_t i = 0; i < l->relation->columns_n; i++) {
		if (l->fields[i].from == NOWHERE &&
		    my_name_eq(name, slice_str(l->relation->columns[i].name))) {
			l->fields[i].from = from;
			return true;
		}
	}
	return false;
}

static int differs(const struct relation *t, struct slice column, struct err *e)
{
	return err_set(e, ERR_REFUSED,
		       "only one side has the column %s.%.*s; undo the change in the target, or "
		       "copy again with --restart",
		       t->name, (int)column.n, (const char *)column.p);
}

static int make_layout(struct row_decoder *d, const struct relation *t,
		       const struct record_table *logged, struct record_layout *l, struct err *e)
{
	*l = (struct record_layout){.relation = t,
				    .definition = ast_keep(&d->layout_memory, logged->definition),
				    .whole_n = record_whole_n(logged)};
	l->fields = ast_allocate(&d->layout_memory, t->columns_n * sizeof *l->fields);
	if (!l->fields || !l->definition.p)
		return no_memory(e);
	for (size_t i = 0; i < t->columns_n; i++)
		l->fields[i].from = NOWHERE;
	for (uint32_t i = 0; i < l->whole_n; i++) {
		struct slice name = record_table_column(logged, i);
		if (!place(l, name, i) && !slice_begins(name, MY_HIDDEN_PREFIX))
			return differs(t, name, e);
	}
	place(l, logged->rowid_name, l->whole_n);
	for (size_t i = 0; i < t->columns_n; i++) {
		if (l->fields[i].from == NOWHERE && !t->columns[i].generated)
			return differs(t, slice_str(t->columns[i].name), e);
		if (read_type(d, &t->columns[i], &l->fields[i].type, e))
			return e->code;
	}
	return 0;
}

/* NULL: an error. */
static const struct record_layout *find_layout(struct row_decoder *d, const struct relation *t,
					       const struct record_table *logged, struct err *e)
{
	for (const struct record_layout *l = d->layouts; l < d->layouts + d->layouts_n; l++) {
		if (l->relation == t && slice_eq(l->definition, logged->definition) &&
		    l->whole_n == record_whole_n(logged))
			return l;
	}
	if (d->layouts_n == LAYOUTS_MAX)
		row_decoder_forget(d);
	return make_layout(d, t, logged, &d->layouts[d->layouts_n], e)
		       ? NULL
		       : &d->layouts[d->layouts_n++];
}

/* --- values --- */

static struct slice text_of(struct my_type type, struct value v, char space[DECIMAL_TEXT_MAX])
{
	struct decimal number = decimal_of_int(v.type == VALUE_INT ? v.i : 0), scaled;
	uint64_t large;

	if (type.base == MY_FLOAT && (v.type == VALUE_REAL || v.type == VALUE_INT))
		v = value_real(v.type == VALUE_REAL ? (float)v.r : (float)v.i);
	if (v.type == VALUE_REAL && (type.base != MY_DECIMAL || !decimal_of_double(v.r, &number)))
		return slice_of(space, (size_t)snprintf(space, DECIMAL_TEXT_MAX, "%.17g", v.r));
	if (v.type == VALUE_BLOB && my_type_whole(type) && number_read_large(v.s, &large))
		number = decimal_of_unsigned(large);
	else if (v.type == VALUE_BLOB ||
		 (v.type == VALUE_TEXT &&
		  (type.base != MY_DECIMAL || !decimal_read_key(v.s, &number))))
		return v.s;
	if (type.base == MY_DECIMAL && decimal_rescale(&number, type.scale, DECIMAL_ROUND, &scaled))
		number = scaled;
	return slice_of(space, decimal_text(&number, space));
}

/* false: the column cannot hold it. */
static bool convert(struct row_decoder *d, const struct my_type *type, struct value *v)
{
	struct stored_fault fault;

	/* A FLOAT is stored as its shortest digits, which for the largest one are out of range. */
	if (type->base == MY_FLOAT && v->type == VALUE_REAL)
		v->r = (float)v->r;
	struct value converted = stored_again(type, *v, &d->space, &fault);

	if (!fault.number)
		*v = converted;
	/* ENUM and SET values are left for the target to check, because information_schema shows
	 * some characters of their members as '?'. */
	return !fault.number || type->base == MY_ENUM || type->base == MY_SET;
}

/* Leaves *ret_row as it is if the row is withheld. */
static int convert_row(struct row_decoder *d, const struct record_layout *l,
		       const struct value *whole, const struct slice **ret_row, struct err *e)
{
	const struct relation *t = l->relation;
	struct slice *row = ast_allocate(&d->row_memory, t->columns_n * sizeof *row);
	char space[DECIMAL_TEXT_MAX];

	if (!row)
		return no_memory(e);
	for (size_t i = 0; i < t->columns_n; i++) {
		const struct relation_column *c = &t->columns[i];
		const struct decoded_field *f = &l->fields[i];
		row[i] = slice_of(NULL, 0);
		if (c->generated || (c->nullable && whole[f->from].type == VALUE_NULL))
			continue;
		struct value v = whole[f->from];
		if (v.type == VALUE_NULL || !convert(d, &f->type, &v)) {
			err_set(&d->misfit, ERR_REFUSED,
				"a value does not fit column %s.%s, which is %s in the target; "
				"correct the value or the column, and copy again with --restart",
				t->name, c->name, c->full_type);
			return 0;
		}
		struct slice text = text_of(f->type, v, space);
		row[i] = text.n ? ast_keep(&d->row_memory, text) : slice_str("");
		if (!row[i].p || !buf_ok(&d->space))
			return no_memory(e);
	}
	*ret_row = row;
	return 0;
}

static bool are_equal(const struct slice *a, const struct slice *b, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (!a[i].p != !b[i].p || !slice_eq(a[i], b[i]))
			return false;
	}
	return true;
}

static uint64_t hash_of(const struct record_layout *l, const struct value *whole)
{
	uint64_t hash = XXH3_64bits(l->definition.p, l->definition.n);

	for (const struct value *v = whole; v <= whole + l->whole_n; v++) {
		/* SQLite may store a whole real as an integer. */
		double number = v->type == VALUE_INT	? (double)v->i
				: v->type == VALUE_REAL ? v->r + 0.0
							: 0;
		struct slice bytes =
			v->type == VALUE_TEXT || v->type == VALUE_BLOB
				? v->s
				: slice_of(&number, v->type == VALUE_NULL ? 0 : sizeof number);
		hash = XXH3_64bits_withSeed(bytes.p, bytes.n, hash);
	}
	return hash;
}

int row_decoder_read(struct row_decoder *d, struct record_iter *it, const struct record *r,
		     struct source_change *change, struct err *e)
{
	d->undecoded |= !change->relation;
	if (!change->relation)
		return 0;
	const struct record_layout *l = find_layout(d, change->relation, r->table, e);
	if (!l)
		return e->code;

	size_t n = l->whole_n, values_n = 0;
	ast_clear(&d->row_memory);
	struct record_value *values =
		ast_allocate(&d->row_memory, (n + r->table->keys_n + 1) * sizeof *values);
	struct value *before = ast_allocate(&d->row_memory, 2 * (n + 1) * sizeof *before);
	if (!values || !before)
		return no_memory(e);
	struct value *after = before + n + 1;
	while (record_value_next(it, &values[values_n]))
		values_n++;
	if (!rd_ok(&it->rd))
		return err_set(e, ERR_PROTOCOL, "a row cannot be decoded");
	record_whole_rows(r, values, values_n, before, after);
	before[n] = value_int(r->rowid);
	after[n] = value_int(r->kind == RECORD_UPDATE ? r->new_rowid : r->rowid);

	if ((r->kind != RECORD_INSERT && convert_row(d, l, before, &change->before, e)) ||
	    (r->kind != RECORD_DELETE && convert_row(d, l, after, &change->after, e)))
		return e->code;
	if (r->kind != RECORD_INSERT && !change->before)
		d->withheld -= hash_of(l, before);
	if (r->kind != RECORD_DELETE && !change->after)
		d->withheld += hash_of(l, after);
	if (change->before && change->after &&
	    are_equal(change->before, change->after, change->relation->columns_n))
		change->before = change->after = NULL;
	return 0;
}

int row_decoder_commit(struct row_decoder *d, struct err *e)
{
	if (d->withheld && !d->undecoded) {
		*e = d->misfit;
		return e->code;
	}
	d->withheld = 0;
	d->undecoded = false;
	return 0;
}
