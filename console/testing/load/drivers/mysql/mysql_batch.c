#include "console/testing/load/drivers/mysql/mysql_batch.h"

#include <stdlib.h>
#include <string.h>

#define TEXT_BYTES_MAX (1u << 30)

struct mysql_column {
	enum maria_type type;
	union {
		int32_t *i32;
		int64_t *i64;
		double *r;
		char **text; /* offsets in the batch's text, until they are bound */
		void *any;
	};
	unsigned long *lengths;
	char *nulls;
};

static enum maria_type type_of(const struct data_type *type)
{
	switch (cell_kind_of(type->kind)) {
	case CELL_BOOL:
		return MARIA_LONG;
	case CELL_INT:
		return type->kind == DATA_BIG_INT || type->is_unsigned ? MARIA_LONGLONG
								       : MARIA_LONG;
	case CELL_REAL:
		return MARIA_DOUBLE;
	case CELL_BYTES:
		return MARIA_BLOB;
	default:
		return MARIA_STRING;
	}
}

static bool is_text(const struct mysql_column *c)
{
	return c->type == MARIA_STRING || c->type == MARIA_BLOB;
}

static size_t width_of(const struct mysql_column *c)
{
	return c->type == MARIA_LONG ? sizeof(int32_t) : sizeof(int64_t);
}

int mysql_batch_init(struct mysql_batch *b, const struct data_table *t, uint32_t rows_max,
		     struct err *e)
{
	*b = (struct mysql_batch){.table = t, .rows_max = rows_max};
	buf_init(&b->text, TEXT_BYTES_MAX);
	b->columns = calloc(t->columns_n, sizeof *b->columns);
	for (uint32_t i = 0; b->columns && i < t->columns_n; i++) {
		struct mysql_column *c = &b->columns[i];
		c->type = type_of(&t->columns[i].type);
		c->any = malloc(rows_max * width_of(c));
		c->nulls = calloc(rows_max, 1);
		if (is_text(c))
			c->lengths = malloc(rows_max * sizeof *c->lengths);
		else
			b->number_bytes += width_of(c);
		if (!c->any || !c->nulls || (is_text(c) && !c->lengths)) {
			mysql_batch_done(b);
			break;
		}
	}
	return b->columns ? 0 : err_set(e, ERR_NOMEM, "no memory for a batch of %u rows", rows_max);
}

void mysql_batch_done(struct mysql_batch *b)
{
	for (uint32_t i = 0; b->columns && i < b->table->columns_n; i++) {
		free(b->columns[i].any);
		free(b->columns[i].lengths);
		free(b->columns[i].nulls);
	}
	free(b->columns);
	free(b->binds);
	buf_done(&b->text);
	*b = (struct mysql_batch){0};
}

void mysql_batch_clear(struct mysql_batch *b)
{
	b->rows_n = 0;
	buf_clear(&b->text);
}

void mysql_batch_set(struct mysql_batch *b, uint32_t column, const struct cell *cell)
{
	struct mysql_column *c = &b->columns[column];
	uint32_t row = b->rows_n;

	c->nulls[row] = cell->kind == CELL_NULL;
	if (is_text(c)) {
		size_t at = b->text.len;
		/* Bytes are sent as they are. */
		if (cell->kind == CELL_BYTES)
			buf_append(&b->text, cell->s.p, cell->s.n);
		else
			cell_sql(&b->text, &b->table->columns[column].type, cell);
		c->text[row] = (char *)(uintptr_t)at;
		c->lengths[row] = b->text.len - at;
	} else if (cell->kind == CELL_NULL) {
		memset((char *)c->any + row * width_of(c), 0, width_of(c));
	} else if (c->type == MARIA_DOUBLE) {
		c->r[row] = cell->r;
	} else if (c->type == MARIA_LONG) {
		c->i32[row] = (int32_t)cell->i;
	} else {
		c->i64[row] = cell->i;
	}
}

void mysql_batch_end_row(struct mysql_batch *b)
{
	b->rows_n++;
}

size_t mysql_batch_bytes(const struct mysql_batch *b)
{
	return b->rows_n * b->number_bytes + b->text.len;
}

static struct maria_bind *take_binds(struct mysql_batch *b, size_t n)
{
	if (!buf_ok(&b->text))
		return NULL;
	if (n > b->binds_n) {
		free(b->binds);
		b->binds = malloc(n * sizeof *b->binds);
		b->binds_n = b->binds ? n : 0;
	}
	if (b->binds)
		memset(b->binds, 0, n * sizeof *b->binds);
	return b->binds;
}

struct maria_bind *mysql_batch_arrays(struct mysql_batch *b)
{
	struct maria_bind *binds = take_binds(b, b->table->columns_n);

	for (uint32_t i = 0; binds && i < b->table->columns_n; i++) {
		struct mysql_column *c = &b->columns[i];
		for (uint32_t row = 0; is_text(c) && row < b->rows_n; row++)
			c->text[row] = (char *)b->text.data + (uintptr_t)c->text[row];
		binds[i].buffer_type = c->type;
		binds[i].buffer = c->any;
		binds[i].length = c->lengths;
		binds[i].indicator = c->nulls;
	}
	return binds;
}

static void bind_value(struct mysql_batch *b, uint32_t column, uint32_t row,
		       struct maria_bind *ret_bind)
{
	struct mysql_column *c = &b->columns[column];

	ret_bind->buffer_type = c->type;
	ret_bind->is_null = &c->nulls[row];
	if (is_text(c)) {
		ret_bind->buffer = (char *)b->text.data + (uintptr_t)c->text[row];
		ret_bind->length = &c->lengths[row];
		ret_bind->buffer_length = c->lengths[row];
	} else {
		ret_bind->buffer = (char *)c->any + row * width_of(c);
	}
}

struct maria_bind *mysql_batch_values(struct mysql_batch *b)
{
	uint32_t columns_n = b->table->columns_n;
	struct maria_bind *binds = take_binds(b, (size_t)b->rows_n * columns_n);

	for (size_t i = 0; binds && i < (size_t)b->rows_n * columns_n; i++)
		bind_value(b, (uint32_t)(i % columns_n), (uint32_t)(i / columns_n), &binds[i]);
	return binds;
}

struct maria_bind *mysql_batch_row(struct mysql_batch *b, const uint32_t *columns, uint32_t n)
{
	struct maria_bind *binds = take_binds(b, n);

	for (uint32_t i = 0; binds && i < n; i++)
		bind_value(b, columns[i], 0, &binds[i]);
	return binds;
}
