#include "agent/store/lock/sketch.h"

#define COLUMNS_MAX 6

/* All values that are not integers share a bit, since SQLite may convert them. */
static unsigned bit_of(uint64_t table, int column, const struct value *v)
{
	struct value other = value_null();

	return relations_hash_value(v->type == VALUE_INT ? v : &other, table + (uint64_t)column) %
	       (SKETCH_WORDS * 64);
}

static bool has(const struct sketch *s, unsigned bit)
{
	return s->words[bit / 64] >> (bit % 64) & 1;
}

void sketch_add_row(struct sketch *s, struct hook_row *row)
{
	for (int column = RELATIONS_ROWID;
	     column < COLUMNS_MAX && column < (int)row->table->columns_n; column++) {
		struct value v = relations_value(row, column);
		unsigned bit = bit_of(row->table->relations->table, column, &v);
		s->words[bit / 64] |= (uint64_t)1 << (bit % 64);
	}
}

void sketch_merge(struct sketch *s, const struct sketch *other)
{
	for (size_t i = 0; i < SKETCH_WORDS; i++)
		s->words[i] |= other->words[i];
}

bool sketch_may_have(const struct sketch *s, uint64_t table, int column, const struct value *v)
{
	struct value other = value_null();

	return column >= COLUMNS_MAX || v->type != VALUE_INT || has(s, bit_of(table, column, v)) ||
	       has(s, bit_of(table, column, &other));
}
