#include "agent/store/namespace/journal.h"

#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/mysql/schema/catalog.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define RECORD_BYTES_MAX (JOURNAL_BYTES_MAX / 2)

struct journal_record {
	struct journal_record *next, *previous; /* in the order of their entries */
	uint64_t ns, index;
	size_t n; /* 0: the changes are unknown */
	uint8_t bytes[];
};

/* Writes the catalog's query for the changed tables. false: none of them exists any more. */
static bool put_query(const struct listing *l, struct buf *sql)
{
	uint64_t hashes[LISTING_CHANGED_MAX], bits = 0;
	bool any = false;

	for (uint32_t k = 0; k < l->changed_n; k++)
		bits |= table_bit(hashes[k] = table_hash(l->changed[k]));
	buf_put_text(sql, "WITH drover_changed(r) AS (VALUES");
	for (const struct listed *row = l->rows; row < l->rows + l->n; row++) {
		for (uint32_t k = 0; bits & table_bit(row->table_hash) && k < l->changed_n; k++)
			if (hashes[k] == row->table_hash) {
				buf_printf(sql, "%s(%" PRId64 ")", any ? "," : "", row->rowid);
				any = true;
			}
	}
	buf_put_text(sql, ") " CATALOG_SQL_OF(" m.rowid IN drover_changed AND" CATALOG_CLIENTS));
	return any;
}

static int put_rows(struct connection *c, const char *sql, struct buf *values, uint64_t *ret_n,
		    struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = connection_prepare(c, sql, &stmt, e);

	while (own_sql_next(c, stmt, &code, e)) {
		for (int i = 0; i < CATALOG_COLUMNS; i++) {
			struct value v = value_of_column(stmt, i);
			value_put(values, &v);
		}
		++*ret_n;
	}
	sqlite3_finalize(stmt);
	return code;
}

/* In the format of catalog_update(). */
static int put_change(struct namespace *ns, struct buf *change, struct err *e)
{
	const struct listing *l = &ns->schema.listing;
	struct buf sql, values;
	uint64_t rows_n = 0;
	int code = 0;

	buf_init(&sql, RECORD_BYTES_MAX);
	buf_init(&values, RECORD_BYTES_MAX);
	if (put_query(l, &sql))
		code = put_rows(&ns->connection, buf_str(&sql), &values, &rows_n, e);
	wire_varint(change, l->changed_n);
	for (uint32_t i = 0; i < l->changed_n; i++)
		wire_str(change, l->changed[i]);
	wire_varint(change, rows_n);
	wire_bytes(change, buf_slice(&values));
	change->failed |= !buf_ok(&sql) || !buf_ok(&values);
	buf_done(&sql);
	buf_done(&values);
	return code;
}

static struct journal_record *record_new(uint64_t ns, struct slice change)
{
	struct journal_record *r = malloc(sizeof *r + change.n);

	if (!r)
		return NULL;
	*r = (struct journal_record){.ns = ns, .n = change.n};
	if (change.n)
		memcpy(r->bytes, change.p, change.n);
	return r;
}

int journal_prepare(struct namespace *ns, struct err *e)
{
	struct journal *j = &ns->store->journal;
	struct listing *l = &ns->schema.listing;
	struct buf change;
	struct err local;
	int code = 0;

	free(j->prepared);
	j->prepared = NULL;
	/* The connection also shows the schema changes of a transaction that is still open. */
	if (ns->transactions.live && ns->transactions.locks.everything)
		return 0;
	buf_init(&change, RECORD_BYTES_MAX);
	code = schema_load(&ns->schema, &local);
	if (l->flags & LISTED_PER_USER)
		atomic_store(&ns->store->per_user[ns->id % DEFINED_SLOTS], true);
	if (!code && l->changes_known)
		code = put_change(ns, &change, &local);
	if (!code) {
		j->prepared =
			record_new(ns->id, buf_ok(&change) ? buf_slice(&change) : slice_str(""));
		listing_watch(l, true);
	}
	buf_done(&change);
	if (!code || !ns->in_transaction || !sqlite3_get_autocommit(ns->connection.db))
		return 0;
	return err_set(e, ERR_IO, "reading changed definitions: %s", local.text);
}

static void drop_oldest(struct journal *j)
{
	struct journal_record *r = j->oldest;

	j->floor = r->index > j->floor ? r->index : j->floor;
	j->bytes -= sizeof *r + r->n;
	j->oldest = r->next;
	*(j->oldest ? &j->oldest->previous : &j->newest) = NULL;
	free(r);
}

void journal_add(struct namespace *ns, uint64_t index)
{
	struct store *s = ns->store;
	struct journal *j = &s->journal;
	struct journal_record *r = j->prepared;

	j->prepared = NULL;
	if (!r || r->ns != ns->id) {
		free(r);
		listing_watch(&ns->schema.listing, false);
		r = record_new(ns->id, slice_str(""));
	}
	pthread_mutex_lock(&s->lock);
	if (r) {
		r->index = index;
		r->previous = j->newest;
		*(j->newest ? &j->newest->next : &j->oldest) = r;
		j->newest = r;
		j->bytes += sizeof *r + r->n;
	} else {
		journal_clear(j, index);
	}
	while (j->bytes > JOURNAL_BYTES_MAX)
		drop_oldest(j);
	pthread_mutex_unlock(&s->lock);
}

void journal_clear(struct journal *j, uint64_t floor)
{
	free(j->prepared);
	j->prepared = NULL;
	while (j->oldest)
		drop_oldest(j);
	j->floor = floor > j->floor ? floor : j->floor;
}

bool journal_read(struct store *s, uint64_t ns, uint64_t since, struct buf *ret_changes,
		  uint64_t *ret_index)
{
	pthread_mutex_lock(&s->lock);
	uint64_t applied = s->applied;
	bool known = since >= s->journal.floor && since <= applied;
	const struct journal_record *first = NULL;
	for (const struct journal_record *r = s->journal.newest; known && r && r->index > since;
	     r = r->previous)
		first = r;
	for (const struct journal_record *r = first; r && known; r = r->next) {
		if (r->ns != ns || r->index > applied)
			continue;
		known = r->n > 0;
		buf_append(ret_changes, r->bytes, r->n);
	}
	pthread_mutex_unlock(&s->lock);
	if (!known || !buf_ok(ret_changes))
		return false;
	*ret_index = applied;
	return true;
}
