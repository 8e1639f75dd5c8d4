#include "agent/store/merge/stamps.h"

#include "agent/store/merge/executed.h"
#include "agent/store/merge/policy.h"
#include "agent/store/namespace/state.h"
#include "agent/store/rows/large_write.h"
#include "agent/store/schema/relations.h"
#include "common/mysql/temporary.h"
#include "common/proto/merge.h"

#include <stdlib.h>

/* The transaction's records are read on their own, so they must define their tables again. */
void stamps_watch(struct namespace *ns)
{
	if (ns->store->merges)
		capture_forget_tables(&ns->capture);
}

struct stamping {
	struct run *run;
	struct namespace *ns;
	struct version version;
	struct record_iter iter;
	struct buf key;
	bool has_receipt;
	struct buf inserted;
	uint64_t written;
	bool was_restored;		       /* within MERGE_LIFETIME_US */
	struct slice masks[RECORD_TABLES_MAX]; /* of each table's last update in a large write */
	/* The previous record, if it deleted a row that is named by its INTEGER PRIMARY KEY. */
	struct slice deleted_from;
	int64_t deleted;
};

static int put(struct stamping *s, struct slice table, struct value key, struct value column,
	       struct err *e)
{
	s->written++;
	return versions_put(s->ns, table, key, column, s->version, e);
}

static int put_deleted(struct stamping *s, struct err *e)
{
	struct slice table = s->deleted_from;

	s->deleted_from.n = 0;
	return table.n ? put(s, table, value_int(s->deleted), VERSION_GONE, e) : 0;
}

/* An INSERT has the key's values among the others, in the order of the columns. */
static void put_inserted_key(struct stamping *s, const struct record *r)
{
	struct rd keys = r->table->keys;
	struct record_value v;
	struct rd rd = s->iter.rd;
	uint32_t left = s->iter.values_left, column = s->iter.column;

	for (uint32_t i = 0; i < r->table->keys_n; i++) {
		uint64_t wanted = rd_varint(&keys);
		s->iter.rd = rd;
		s->iter.values_left = left;
		s->iter.column = column;
		while (record_value_next(&s->iter, &v))
			if (v.column == wanted)
				versions_key_add(&s->key, v.value);
	}
}

static struct value key_of(struct stamping *s, const struct record *r)
{
	struct record_value v;

	if (r->table->keys_n == 0)
		return value_int(r->new_rowid);
	buf_clear(&s->key);
	if (r->kind == RECORD_INSERT)
		put_inserted_key(s, r);
	for (uint32_t i = 0; r->kind != RECORD_INSERT && i < r->table->keys_n; i++)
		if (record_value_next(&s->iter, &v))
			versions_key_add(&s->key, v.value);
	return value_blob(buf_slice(&s->key));
}

/* *ret_table is NULL if no offline write can change the table's rows. */
static int find_table(struct stamping *s, struct slice name, struct schema_table **ret_table,
		      struct err *e)
{
	char *text = strndup((const char *)name.p, name.n);
	struct schema_table *t = NULL;
	int code = text ? 0 : err_set(e, ERR_NOMEM, "no memory for a table's name");

	if (!code && !temporary_is(name) && !strstr(text, MERGE_OWNER))
		code = schema_table(&s->ns->schema, text, &t, e);
	if (!code && t)
		code = relations_load(&s->ns->schema, t, e);
	free(text);
	bool keyed = !code && t && !t->relations->shadow &&
		     (t->aliased || !t->rowid || relations_primary(t->relations));
	*ret_table = keyed ? t : NULL;
	return code;
}

static int stamp_row(struct stamping *s, const struct record *r, bool aliased, struct err *e)
{
	struct slice table = r->table->name;
	bool replaces = r->kind == RECORD_INSERT && s->deleted_from.n && s->deleted == r->rowid &&
			slice_eq(s->deleted_from, table);
	struct record_value v;

	if (replaces)
		s->deleted_from.n = 0;
	int code = put_deleted(s, e);
	if (aliased && (r->kind == RECORD_DELETE || r->rowid != r->new_rowid)) {
		s->deleted_from = table;
		s->deleted = r->rowid;
	}
	if (code || r->kind == RECORD_DELETE)
		return code;

	struct value key = key_of(s, r);
	if (!buf_ok(&s->key))
		return err_set(e, ERR_NOMEM, "no memory for a row's key");
	if (r->kind == RECORD_INSERT && s->has_receipt) {
		wire_bytes(&s->inserted, table);
		value_put(&s->inserted, &key);
	}
	if (r->kind == RECORD_INSERT && aliased && !replaces)
		return s->was_restored ? put(s, table, key, VERSION_NEW, e) : 0;
	if (r->kind == RECORD_INSERT)
		return put(s, table, key, VERSION_WHOLE, e);
	while (!code && record_value_next(&s->iter, &v))
		code = put(s, table, key, value_text(record_table_column(r->table, v.column)), e);
	return code;
}

/* For a large write, records one version per updated column for all rows together. Versions for
 * each row could take the write beyond its size limit. */
static int stamp_bulk(struct stamping *s, const struct record *r, struct err *e)
{
	struct record_value v;
	int code = 0;

	if (r->kind != RECORD_UPDATE || slice_eq(r->mask, s->masks[r->table_number]))
		return 0;
	s->masks[r->table_number] = r->mask;
	while (!code && record_value_next(&s->iter, &v))
		if (!v.key)
			code = put(s, r->table->name, VERSION_ALL_ROWS,
				   value_text(record_table_column(r->table, v.column)), e);
	return code;
}

static int stamp_events(struct stamping *s, struct rd events, struct err *e)
{
	struct table_event v;
	int code = 0;

	while (!code && table_event_next(&events, &v))
		code = v.kind == TABLE_EMPTIED ? put(s, v.table, VERSION_ALL_ROWS, VERSION_GONE, e)
					       : schema_log_add(s->run, &v, e);
	return code;
}

static int stamp_records(struct stamping *s, struct slice payload, struct err *e)
{
	struct schema_table *tables[RECORD_TABLES_MAX];
	struct record r;
	int got = record_iter_init(&s->iter, payload) ? 1 : -1, code = 0;

	while (!code && got == 1 && (got = record_next(&s->iter, &r)) == 1) {
		if (r.kind == RECORD_TABLE) {
			s->masks[r.table_number] = slice_str("");
			code = find_table(s, r.table->name, &tables[r.table_number], e);
		} else if (r.table && tables[r.table_number]) {
			code = s->ns->capture.large
				       ? stamp_bulk(s, &r, e)
				       : stamp_row(s, &r, tables[r.table_number]->aliased, e);
		}
	}
	if (!code && got < 0)
		code = err_set(e, ERR_NOMEM, "cannot read a transaction's own records");
	return code ? code : put_deleted(s, e);
}

static int stamp_all(struct stamping *s, struct slice last, struct slice events, struct err *e)
{
	struct large_write *large = s->ns->capture.large;
	int64_t restore[2] = {0};

	if (s->ns->schema.references && merge_tables_have(s->ns, MERGE_RESTORES) &&
	    merge_sql_run(s->ns, MERGE_RESTORES_GET, NULL, restore, e) < 0)
		return e->code;
	s->was_restored = restore[0] && (uint64_t)restore[0] + MERGE_LIFETIME_US > s->ns->hlc_us;

	int code = stamp_events(s, rd_of(events), e);
	for (uint32_t i = 0, n = large_write_count(large); i < n && !code; i++)
		code = stamp_records(s, large_write_read(large, i), e);
	if (!code)
		code = stamp_records(s, last, e);
	if (!code && events.n)
		code = policies_expire(s->ns, e);
	return code || !s->written ? code : versions_expire(s->ns, s->written, e);
}

/* The payload grows while the versions are written, so they are derived from a copy. */
static void copy_records(const struct run *run, struct buf *copy)
{
	const struct capture *k = &run->ns->capture;

	buf_init(copy, SIZE_MAX);
	if (run->start.len > k->start)
		record_put_batch(copy, k->namespace, k->hlc_us);
	buf_append(copy, k->out->data + run->start.len, k->out->len - run->start.len);
	record_put_end(copy, slice_of("", 1));
}

int stamps_add(struct run *run, struct slice events, struct err *e)
{
	struct namespace *ns = run->ns;
	struct capture *k = &ns->capture;
	struct write_set *write_set = k->write_set;
	struct buf copy;

	/* Without merge format 2, an online change gets no versions: older nodes would not
	 * recognize it if its entry had rows. */
	if (!ns->store->merges || run->merged.len ||
	    (run->online && !ns->store->o.merge_format_2) || ns->schema.files)
		return 0;
	if (schema_load(&ns->schema, e))
		return e->code;
	/* Restored rows have not been changed. */
	if (listing_find(&ns->schema.listing, LISTED_VIEW, RESTORE_UNFINISHED))
		return 0;
	int code = capture_check(k, e);
	/* Only the first part of a large write could create the table. */
	if (code || (k->large && !merge_tables_have(ns, MERGE_PREFIX "versions")))
		return code;

	struct stamping *s = malloc(sizeof *s);
	copy_records(run, &copy);
	k->write_set = NULL; /* nobody locks versions */
	code = s && buf_ok(&copy) ? run_write_ready(run, e)
				  : err_set(e, ERR_NOMEM, "no memory for a write's versions");
	if (!code)
		code = merge_tables_create(run, false, e);
	if (!code && ns->store->o.merge_format_2 && !k->large)
		code = merge_tables_create_receipts(run, e);
	if (!code) {
		s->has_receipt = executed_needs_receipt(run);
		buf_init(&s->inserted, RECEIPT_BYTES_MAX);
		s->run = run;
		s->ns = ns;
		s->version =
			(struct version){.time_us = versions_time(ns->hlc_us, ns->store->wall_us),
					 .writer = k->large ? VERSION_BY_BULK : VERSION_BY_CLUSTER};
		s->written = s->deleted_from.n = 0;
		buf_init(&s->key, SIZE_MAX);
		k->mode = CAPTURE_ROWS;
		code = stamp_all(s, buf_slice(&copy), events, e);
		if (!code && s->has_receipt && buf_ok(&s->inserted))
			code = executed_put_receipt(run, buf_slice(&s->inserted), e);
		k->mode = CAPTURE_OFF;
		buf_done(&s->inserted);
		buf_done(&s->key);
	}
	k->write_set = write_set;
	buf_done(&copy);
	free(s);
	return code;
}
