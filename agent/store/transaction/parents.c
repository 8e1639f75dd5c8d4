#include "agent/store/transaction/parents.h"

#include "agent/store/lock/write_set.h"
#include "agent/store/rows/row_image.h"
#include "agent/store/sqlite/connection.h"

int parents_table(struct schema *s, uint64_t table, struct schema_table **ret_table, struct err *e)
{
	struct schema_table *t = NULL;
	int code = schema_load(s, e);

	for (size_t i = 0; !code && s->references && i < s->listing.n; i++) {
		const struct listed *row = &s->listing.rows[i];
		if (row->name_hash == table &&
		    (row->flags & (LISTED_TABLE | LISTED_VIRTUAL)) == LISTED_TABLE) {
			code = schema_table(s, row->name, &t, e);
			break;
		}
	}
	if (!code && t)
		code = relations_load(s, t, e);
	if (!code)
		*ret_table = t && t->relations->referenced ? t : NULL;
	return code;
}

int parents_each_lock(struct connection *c, const struct parent_row *row, parents_take *take,
		      void *ctx, struct err *e)
{
	struct schema_table *t = row->table;
	struct hook_row stored = {.table = t, .rowid = row->rowid};
	bool before = c->internal;

	c->internal = true;
	int code = row_image_reader(c, t, &stored.stmt, e);
	for (int i = 0; !code && i < (t->rowid ? 1 : (int)t->keys_n); i++) {
		struct value key = row->finder ? value_of_column(row->finder, row->column + i)
					       : value_int(row->rowid);
		connection_bind(stored.stmt, i + 1, &key);
		stored.rowid = key.type == VALUE_INT ? key.i : 0;
	}
	int rc = code ? SQLITE_DONE : sqlite3_step(stored.stmt);
	for (uint32_t i = 0; rc == SQLITE_ROW && i < t->relations->keys_n; i++) {
		const struct relation_key *key = &t->relations->keys[i];
		uint64_t name = key->foreign || key->compute ? 0 : relations_key_name(key, &stored);
		if (name)
			take(ctx, key->table, write_set_children_of(name));
	}
	if (rc != SQLITE_ROW && rc != SQLITE_DONE)
		code = connection_error(c, e);
	else if (stored.failed)
		code = err_set(e, ERR_NOMEM, "no memory to lock the keys of a row of %s", t->name);
	sqlite3_reset(stored.stmt);
	c->internal = before;
	return code;
}
