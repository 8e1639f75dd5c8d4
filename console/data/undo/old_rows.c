#include "console/data/undo/old_rows.h"

#include "common/array.h"
#include "common/sqlite/column.h"
#include "console/cluster/control/cleanup.h"
#include "console/data/backup/db.h"
#include "console/data/repository/download.h"
#include "console/data/undo/undo.h"

#include <errno.h>
#include <limits.h>
#include <sys/stat.h>

#define DIRECTORY "%s/before"

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for the old rows");
}

static int explain_refusal(const struct undo *u, struct err *e)
{
	err_wrap(e, "neither the log nor a continuous backup has the old values");
	struct err why = *e;
	return err_set(e, ERR_REFUSED, "%s. %s", why.text,
		       u->logs_old_values
			       ? "The log lacks those of TRUNCATE, of very large writes, and of "
				 "writes to a nearly full disk"
			       : "With the namespace option UNDO = 'ON', the log has those of "
				 "future writes");
}

static int open_backup(struct old_rows *o, struct err *e)
{
	char dir[PATH_MAX], path[PATH_MAX + SQL_NAMESPACE_MAX + 4];
	struct undo *u = o->u;
	const struct download_options options = {
		.dir = dir,
		.until = {.seq = u->position.seq, .tx = u->position.tx, .before = true},
		.only = u->namespace,
		.namespace_id = u->namespace_id,
		.incarnation = u->log.nodes.incarnation,
		.quiet = true};

	if (o->db)
		return 0;
	u->from_backup = true;
	buf_init(&o->definition, SIZE_MAX);
	snprintf(dir, sizeof dir, DIRECTORY, u->scratch);
	snprintf(path, sizeof path, "%s/%s.db", dir, u->namespace);
	if (mkdir(dir, 0700) < 0)
		return err_sys(e, ERR_IO, errno, "cannot create %s", dir);
	progress_end(&u->progress);
	int rc = download_run(u->cli, &options, e);
	if (rc)
		return rc == ERR_REFUSED
			       ? explain_refusal(u, e)
			       : err_wrap(e, "cannot read the old values from the backup");
	return db_open_read(path, &o->db, e) ? e->code : db_exec(o->db, "BEGIN", e);
}

void old_rows_done(struct old_rows *o)
{
	char dir[PATH_MAX];

	sqlite3_finalize(o->find);
	sqlite3_close(o->db);
	buf_done(&o->definition);
	free(o->values);
	snprintf(dir, sizeof dir, DIRECTORY, o->u->scratch);
	if (o->db)
		cleanup_remove(dir);
}

/* A qualified name cannot be taken for a string if the column is missing. */
static void put_column(struct buf *sql, const char *before, struct slice name)
{
	buf_printf(sql, "%s t.", before);
	buf_put_quoted(sql, '"', name);
}

/* Selects the rowid or NULL, and the columns, of all rows or of the one with a given key. */
static int prepare(struct old_rows *o, const struct record_table *t, bool all, struct err *e)
{
	struct rd columns = t->columns, keys = t->keys;
	struct buf sql;

	buf_init(&sql, SIZE_MAX);
	if (t->keys_n)
		buf_put_text(&sql, "SELECT NULL");
	else
		put_column(&sql, "SELECT", t->rowid_name);
	for (uint32_t i = 0; i < t->columns_n; i++)
		put_column(&sql, ",", rd_bytes(&columns));
	buf_put_text(&sql, " FROM ");
	buf_put_quoted(&sql, '"', t->name);
	buf_put_text(&sql, " t");
	for (uint32_t i = 0; !all && (i == 0 || i < t->keys_n); i++) {
		put_column(&sql, i ? " AND" : " WHERE",
			   t->keys_n ? record_table_column(t, (uint32_t)rd_varint(&keys))
				     : t->rowid_name);
		buf_put_text(&sql, "=?");
	}
	sqlite3_finalize(o->find);
	o->find = NULL;
	free(o->values);
	o->values = calloc(t->columns_n + 1, sizeof *o->values);
	int rc = buf_ok(&sql) && o->values ? db_prepare(o->db, buf_str(&sql), &o->find, e)
					   : no_memory(e);
	buf_done(&sql);
	return rc;
}

/* Returns 1 with the columns of the next row in o->values, or 0. */
static int next_row(struct old_rows *o, struct err *e)
{
	int found = db_step(o->find, e);

	for (int i = 1; found == 1 && i < sqlite3_column_count(o->find); i++)
		o->values[i - 1] = db_column(o->find, i);
	return found;
}

int old_rows_complete(struct old_rows *o, struct change_line *l, struct err *e)
{
	const struct record_table *t = l->record->table;
	struct value rowid = value_int(l->record->rowid);
	int rc = open_backup(o, e);

	if (!rc && !slice_eq(buf_slice(&o->definition), t->definition)) {
		buf_clear(&o->definition);
		buf_append(&o->definition, t->definition.p, t->definition.n);
		rc = prepare(o, t, false, e);
	}
	sqlite3_reset(o->find);
	if (!rc && !t->keys_n)
		rc = db_bind(o->find, 1, &rowid, e);
	for (uint32_t i = 0; i < t->keys_n && !rc; i++)
		rc = db_bind(o->find, (int)i + 1, &l->values[i].value, e);
	if (rc || (rc = next_row(o, e)) < 0)
		return rc;
	l->before = o->values;
	return rc ? 0
		  : err_set(e, ERR_CORRUPT,
			    "the backup lacks a row of %.*s that the transaction has changed; run "
			    "'drover backup verify'",
			    (int)t->name.n, (const char *)t->name.p);
}

/* Makes the definition that the log would have for the table. */
static int define(struct old_rows *o, const char *table, struct buf *definition, struct err *e)
{
	struct table_description d;

	if (db_describe(o->db, table, DESCRIBE_ROWID, &d, e))
		return e->code;
	const char **names = calloc(d.columns_n + 1, sizeof *names);
	const char *rowid = d.without_rowid ? NULL : d.alias ? d.alias->name : d.rowid_name;
	uint32_t *keys = calloc(d.keys_n + 1, sizeof *keys), n = 0;
	int rc = names && keys ? 0 : no_memory(e);

	for (const struct described_column *c = d.columns; !rc && c < d.columns + d.columns_n;
	     c++) {
		if (c->storage != COLUMN_ORDINARY || c == d.alias)
			continue;
		if (c->key)
			keys[c->key - 1] = n;
		names[n++] = c->name;
	}
	if (!rc)
		record_definition_put(definition, table, names, n, rowid, keys,
				      d.without_rowid ? d.keys_n : 0);
	free(names);
	free(keys);
	describe_done(&d);
	return rc;
}

int old_rows_each(struct old_rows *o, const struct change_line *l, const char *table,
		  change_take_line *take, void *ctx, struct err *e)
{
	struct change_line row = *l;
	struct record_table t;
	struct record deleted = {.kind = RECORD_DELETE, .table = &t};
	struct buf definition;

	buf_init(&definition, SIZE_MAX);
	int rc = open_backup(o, e) ? e->code : define(o, table, &definition, e);
	if (!rc)
		rc = buf_ok(&definition) && record_table_decode(buf_slice(&definition), &t)
			     ? prepare(o, &t, true, e)
			     : no_memory(e);
	buf_clear(&o->definition);
	row.record = &deleted;
	row.table = slice_str(table);
	row.before = o->values;
	row.values_n = 0;
	while (!rc && (rc = next_row(o, e)) == 1) {
		deleted.rowid = deleted.new_rowid = sqlite3_column_int64(o->find, 0);
		rc = take(ctx, &row, e);
	}
	buf_done(&definition);
	return rc;
}
