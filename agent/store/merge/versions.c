#include "agent/store/merge/versions.h"

#include "agent/store/merge/policy.h"
#include "agent/store/namespace/state.h"
#include "agent/store/schema/relations.h"
#include "common/mysql/temporary.h"
#include "common/proto/merge.h"

#include <math.h>
#include <stdlib.h>

#define AHEAD_US_MAX 60000000 /* by so much an HLC may be ahead of a correct clock */
#define EXPIRE_MIN 16

uint64_t versions_time(uint64_t hlc_us, uint64_t wall_us)
{
	return hlc_us <= wall_us + AHEAD_US_MAX ? hlc_us : wall_us;
}

/* SQLite may report 1.0 for 1, and the reverse. */
void versions_key_add(struct buf *key, struct value v)
{
	if (v.type == VALUE_REAL && fabs(v.r) < 0x1p63 && v.r == trunc(v.r))
		v = value_int((int64_t)v.r);
	value_put(key, &v);
}

int versions_put(struct namespace *ns, struct slice table, struct value key, struct value column,
		 struct version v, struct err *e)
{
	const struct value params[] = {value_text(table),
				       key,
				       column,
				       value_int((int64_t)ns->hlc_us),
				       value_int((int64_t)v.time_us),
				       value_int((int64_t)v.queue)};

	return merge_sql_run(ns, MERGE_VERSION_PUT, params, NULL, e);
}

int versions_find(struct namespace *ns, struct slice table, struct value key, struct value column,
		  uint64_t base_us, struct version *ret_version, struct err *e)
{
	const struct value params[] = {value_text(table), key, column,
				       column.type == VALUE_TEXT ? VERSION_WHOLE : column,
				       value_int((int64_t)base_us)};
	int64_t row[2];
	int found = merge_sql_run(ns, MERGE_VERSION_GET, params, row, e);

	if (found == 1)
		*ret_version = (struct version){(uint64_t)row[0], (uint64_t)row[1]};
	return found;
}

int versions_expire(struct namespace *ns, uint64_t written, struct err *e)
{
	const struct value params[] = {value_int((int64_t)(ns->hlc_us - MERGE_LIFETIME_US)),
				       value_int((int64_t)(EXPIRE_MIN + written))};

	return merge_sql_run(ns, MERGE_VERSIONS_EXPIRE, params, NULL, e);
}

/* The transaction's records are read on their own, so they must define their tables again. */
void versions_watch(struct namespace *ns)
{
	if (ns->store->merges)
		capture_forget_tables(&ns->capture);
}

struct stamping {
	struct namespace *ns;
	struct version version;
	struct record_iter iter;
	struct buf key;
	uint64_t written;
	bool defines;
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
	if (code || r->kind == RECORD_DELETE || (r->kind == RECORD_INSERT && aliased && !replaces))
		return code;

	struct value key = key_of(s, r);
	if (!buf_ok(&s->key))
		return err_set(e, ERR_NOMEM, "no memory for a row's key");
	if (r->kind == RECORD_INSERT)
		return put(s, table, key, VERSION_WHOLE, e);
	while (!code && record_value_next(&s->iter, &v))
		code = put(s, table, key, value_text(record_table_column(r->table, v.column)), e);
	return code;
}

static int stamp_records(struct stamping *s, struct slice payload, struct err *e)
{
	struct schema_table *tables[RECORD_TABLES_MAX];
	struct record r;
	int got = record_iter_init(&s->iter, payload) ? 1 : -1, code = 0;

	while (!code && got == 1 && (got = record_next(&s->iter, &r)) == 1) {
		if (r.kind == RECORD_TABLE) {
			code = find_table(s, r.table->name, &tables[r.table_number], e);
		} else if (r.kind == RECORD_TEXT && !temporary_is_defined(r.text)) {
			s->defines = true;
			code = policies_follow(s->ns, r.text, e);
		} else if (r.table && tables[r.table_number]) {
			code = stamp_row(s, &r, tables[r.table_number]->aliased, e);
		}
	}
	if (!code && got < 0)
		code = err_set(e, ERR_NOMEM, "cannot read a transaction's own records");
	if (!code)
		code = put_deleted(s, e);
	if (!code && s->defines)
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

int versions_stamp(struct run *run, struct err *e)
{
	struct namespace *ns = run->ns;
	struct capture *k = &ns->capture;
	struct write_set *write_set = k->write_set;
	struct buf copy;

	if (!ns->store->merges || run->merged.len || k->large || run->online || ns->schema.files)
		return 0;
	int code = capture_check(k, e);
	if (code)
		return code;

	struct stamping *s = malloc(sizeof *s);
	copy_records(run, &copy);
	k->write_set = NULL; /* nobody locks versions */
	code = s && buf_ok(&copy) ? run_write_ready(run, e)
				  : err_set(e, ERR_NOMEM, "no memory for a write's versions");
	if (!code)
		code = merge_tables_create(run, false, e);
	if (!code) {
		s->ns = ns;
		s->version = (struct version){versions_time(ns->hlc_us, ns->store->wall_us), 0};
		s->written = s->deleted_from.n = s->defines = 0;
		buf_init(&s->key, SIZE_MAX);
		k->mode = CAPTURE_ROWS;
		code = stamp_records(s, buf_slice(&copy), e);
		k->mode = CAPTURE_OFF;
		buf_done(&s->key);
	}
	k->write_set = write_set;
	buf_done(&copy);
	free(s);
	return code;
}
