#include "console/data/backup/fill.h"

#include "common/sqlite/column.h"

#include <stdlib.h>

#define TELL_ROWS 1000
#define SQL_BYTES_MAX (4u << 20)

/* One table's statements and memory for one row. */
struct pipe {
	struct fill *f;
	const struct layout_table *t;
	struct content *sum;
	struct buf insert;
	struct buf row;
	struct value *values;
	sqlite3_stmt *select;
};

static int pipe_open(struct pipe *p, struct fill *f, size_t table, struct err *e)
{
	struct buf sql;
	int rc;

	*p = (struct pipe){
		.f = f,
		.t = &f->layout->tables[table],
		.sum = &f->contents[table],
		.values = calloc(layout_width(&f->layout->tables[table]) + 1, sizeof *p->values),
	};
	buf_init(&p->insert, SQL_BYTES_MAX);
	buf_init(&p->row, 2u * SQL_REQUEST_BYTES_MAX);
	buf_init(&sql, SQL_BYTES_MAX);
	layout_insert(p->t, &p->insert);
	layout_select(p->t, &sql);
	rc = !p->values || !buf_ok(&p->insert) || !buf_ok(&sql)
		     ? err_set(e, ERR_NOMEM, "no memory to send table %s", p->t->name)
		     : db_prepare(f->db, buf_str(&sql), &p->select, e);
	buf_done(&sql);
	return rc;
}

static void pipe_close(struct pipe *p)
{
	sqlite3_finalize(p->select);
	buf_done(&p->insert);
	buf_done(&p->row);
	free(p->values);
}

/* After ADD COLUMN c TEXT DEFAULT TRUE, old rows have an integer, which an INSERT stores as text.
 */
static struct value stored_value(const struct pipe *p, int column)
{
	struct value v = db_column(p->select, column);
	const char *type = v.type == VALUE_INT && (v.i == 0 || v.i == 1) && !p->t->is_virtual
				   ? sqlite3_column_decltype(p->select, column)
				   : NULL;

	if (column_affinity(type) == AFFINITY_TEXT)
		return value_text(slice_str(v.i ? "1" : "0"));
	return v;
}

/* Sends the current row of the SELECT statement. */
static int pipe_row(struct pipe *p, struct err *e)
{
	uint32_t width = (uint32_t)layout_width(p->t);
	int rc;

	buf_clear(&p->row);
	for (uint32_t i = 0; i < width; i++) {
		p->values[i] = stored_value(p, (int)i);
		value_put(&p->row, &p->values[i]);
	}
	if (!buf_ok(&p->row))
		return err_set(e, ERR_LIMIT,
			       "table %s: a row exceeds the request size limit (%u MiB)",
			       p->t->name, SQL_REQUEST_BYTES_MAX >> 20);
	content_add(p->sum, buf_slice(&p->row));
	rc = sender_add(p->f->sender, buf_slice(&p->insert), p->values, width, e);
	if (!rc && p->f->on_progress && p->sum->rows % TELL_ROWS == 0)
		p->f->on_progress(p->f->ctx, p->t, p->sum->rows);
	return rc;
}

static int fill_table(struct fill *f, size_t table, struct err *e)
{
	struct pipe p;
	int rc = pipe_open(&p, f, table, e), more;

	while (!rc && (more = db_step(p.select, e)) != 0)
		rc = more < 0 ? more : pipe_row(&p, e);
	/* The statements' texts must stay valid until all requests are answered. */
	int sent = sender_finish(f->sender, rc ? NULL : e);
	pipe_close(&p);
	return rc ? rc : sent;
}

/* Options such as `rank` are not in the CREATE statement but in a shadow table. */
static int fill_fts5_options(struct fill *f, const struct layout_table *t, struct err *e)
{
	char *select =
		sqlite3_mprintf("SELECT k, v FROM \"%w_config\" WHERE k <> 'version'", t->name);
	char *insert =
		sqlite3_mprintf("INSERT INTO \"%w\"(\"%w\", rank) VALUES(?, ?)", t->name, t->name);
	sqlite3_stmt *stmt = NULL;
	int rc = select && insert ? db_prepare(f->db, select, &stmt, e)
				  : err_set(e, ERR_NOMEM, "no memory to send table %s", t->name);

	while (!rc && (rc = db_step(stmt, e)) == 1) {
		const struct value option[] = {db_column(stmt, 0), db_column(stmt, 1)};
		rc = sender_add(f->sender, slice_str(insert), option, 2, e);
	}
	int sent = sender_finish(f->sender, rc ? NULL : e);
	sqlite3_finalize(stmt);
	sqlite3_free(select);
	sqlite3_free(insert);
	return rc ? rc : sent;
}

static int check_table(sqlite3 *db, const struct layout_table *t, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	struct buf sql;

	buf_init(&sql, SQL_BYTES_MAX);
	layout_select(t, &sql);
	int rc = db_prepare(db, buf_str(&sql), &stmt, e);
	while (!rc && (rc = db_step(stmt, e)) == 1) {
		/* A lower bound: the INSERT is longer than this SELECT. */
		size_t bytes = sql.len;
		for (int i = 0; i < sqlite3_column_count(stmt); i++) {
			struct value v = db_column(stmt, i);
			bytes += v.type >= VALUE_TEXT ? v.s.n : 1;
		}
		rc = bytes <= SQL_REQUEST_BYTES_MAX
			     ? 0
			     : err_set(e, ERR_LIMIT,
				       "table %s: a row of %zu MiB exceeds the request size limit "
				       "(%u MiB); only a new cluster can take it "
				       "(drover-backup(7), 'Disaster recovery')",
				       t->name, bytes >> 20, SQL_REQUEST_BYTES_MAX >> 20);
	}
	sqlite3_finalize(stmt);
	buf_done(&sql);
	return rc;
}

int fill_check(sqlite3 *db, const struct layout *l, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < l->tables_n && !rc; i++)
		rc = l->tables[i].filled ? check_table(db, &l->tables[i], e) : 0;
	return rc;
}

int fill_tables(struct fill *f, struct err *e)
{
	const struct layout *l = f->layout;
	int rc = 0;

	for (size_t i = 0; i < l->tables_n && !rc; i++) {
		const struct layout_table *t = &l->tables[l->order[i]];
		if (t->fts5)
			rc = fill_fts5_options(f, t, e);
		if (!rc && t->filled)
			rc = fill_table(f, l->order[i], e);
	}
	return rc;
}
