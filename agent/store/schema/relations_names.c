/* The lock names of tables, rows and key values. */
#include "agent/store/schema/relations.h"

#include "agent/store/sqlite/connection.h"
#include "common/mysql/letters.h"
#include "common/mysql/weights.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

uint64_t relations_hash_value(const struct value *v, uint64_t name)
{
	int64_t whole;

	switch (v->type) {
	case VALUE_NULL:
		return XXH3_64bits_withSeed("", 0, name);
	case VALUE_INT:
		return XXH3_64bits_withSeed(&v->i, sizeof v->i, name);
	case VALUE_REAL:
		if (v->r != floor(v->r) || fabs(v->r) >= 0x1p63)
			return XXH3_64bits_withSeed(&v->r, sizeof v->r, name);
		whole = (int64_t)v->r;
		return XXH3_64bits_withSeed(&whole, sizeof whole, name);
	default:
		return XXH3_64bits_withSeed(v->s.p, v->s.n, name + v->type);
	}
}

struct value relations_value(struct hook_row *row, int column)
{
	sqlite3_value *v = NULL;

	if (column == RELATIONS_ROWID)
		return value_int(row->rowid);
	if (row->stmt)
		return value_of_column(row->stmt, column);
	struct schema_column *c = &row->table->columns[column];
	int at = c->at[row->after ? hook_columns_new_image(row->op) : HOOK_OLD];
	if ((row->after ? sqlite3_preupdate_new : sqlite3_preupdate_old)(row->db, at, &v) ==
	    SQLITE_OK)
		return value_of_sqlite(schema_value(c, v));
	row->failed = true;
	return value_null();
}

/* The text '7' refers to the number 7 if the columns' types differ. */
static struct value as_number(struct slice text)
{
	char copy[32], *end;

	if (text.n == 0 || text.n >= sizeof copy || isalpha(text.p[0]))
		return value_text(text);
	memcpy(copy, text.p, text.n);
	copy[text.n] = 0;
	errno = 0;
	int64_t whole = strtoll(copy, &end, 10);
	if (!*end)
		return errno ? value_text(text) : value_int(whole);
	double real = strtod(copy, &end);
	return *end ? value_text(text) : value_real(real);
}

/* Some collations take ß for s and others for ss, so a run of s counts as one. */
static uint64_t hash_folded(struct slice text, uint64_t seed, bool *ret_failed)
{
	struct buf plain, folded;
	size_t n = 0;

	buf_init(&plain, 8 * text.n + 8);
	buf_init(&folded, 16 * text.n + 8);
	letters_fold_plain(LETTERS_UNICODE, text, &plain);
	letters_fold_all(buf_slice(&plain), &folded);
	for (size_t i = 0; i < folded.len; i++)
		if (n == 0 || folded.data[i] != 'S' || folded.data[n - 1] != 'S')
			folded.data[n++] = folded.data[i];
	uint64_t hash = XXH3_64bits_withSeed(folded.data, n, seed);
	*ret_failed |= !buf_ok(&plain) || !buf_ok(&folded);
	buf_done(&plain);
	buf_done(&folded);
	return hash;
}

static uint64_t hash_weights(enum weights w, struct slice text, uint64_t seed, bool *ret_failed)
{
	struct buf key;

	buf_init(&key, 64 * text.n + 16);
	weights_key(w, text, &key);
	uint64_t hash = XXH3_64bits_withSeed(key.data, key.len, seed);
	*ret_failed |= !buf_ok(&key);
	buf_done(&key);
	return hash;
}

static uint64_t hash_part(const struct relation_key *key, uint32_t i, struct value v, uint64_t seed,
			  bool *ret_failed)
{
	if (v.type == VALUE_TEXT && i < RELATIONS_WEIGHTS_MAX && key->weights[i])
		return hash_weights(key->weights[i], v.s, seed, ret_failed);
	if (v.type == VALUE_TEXT) {
		while (v.s.n && v.s.p[v.s.n - 1] == ' ')
			v.s.n--;
		v = as_number(v.s);
	}
	return v.type == VALUE_TEXT && key->folds ? hash_folded(v.s, seed, ret_failed)
						  : relations_hash_value(&v, seed);
}

static uint64_t computed_name(const struct relation_key *key, struct hook_row *row)
{
	uint64_t name = key->table;

	for (uint32_t i = 0; i < key->parts_n; i++) {
		struct value v = relations_value(row, key->parts[i].column);
		connection_bind(key->compute, (int)i + 1, &v);
		name += key->parts[i].seed;
	}
	int rc = sqlite3_step(key->compute);
	for (int i = 0; rc == SQLITE_ROW && name && i < sqlite3_column_count(key->compute); i++) {
		struct value v = value_of_column(key->compute, i);
		name = v.type == VALUE_NULL ? 0
					    : hash_part(key, (uint32_t)i, v, name, &row->failed);
	}
	sqlite3_reset(key->compute);
	return rc == SQLITE_DONE ? 0 : name;
}

/* A sum, because a foreign key may list its parent's columns in another order. */
uint64_t relations_key_name(const struct relation_key *key, struct hook_row *row)
{
	uint64_t name = ~key->table;

	if (key->compute)
		return computed_name(key, row);
	for (uint32_t i = 0; i < key->parts_n; i++) {
		struct value v = relations_value(row, key->parts[i].column);
		if (v.type == VALUE_NULL)
			return 0;
		name += hash_part(key, i, v, key->parts[i].seed, &row->failed);
	}
	return name;
}

bool relations_key_stays(const struct relation_key *key, struct hook_row *before,
			 struct hook_row *after)
{
	for (uint32_t i = 0; i < key->parts_n; i++) {
		struct value was = relations_value(before, key->parts[i].column);
		struct value is = relations_value(after, key->parts[i].column);
		if (!value_eq(&was, &is))
			return false;
	}
	return true;
}
