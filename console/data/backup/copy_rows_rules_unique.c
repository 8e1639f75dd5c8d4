/* Each key is a table whose UNIQUE constraint has MySQL's collations, and which records the owner
 * of each value. A row is inserted into a view, whose trigger fills all these tables or none. */
#include "console/data/backup/copy_rows_rules.h"

#include "common/mysql/collation.h"

#include <stdlib.h>

#define SQL_BYTES_MAX (1u << 20)

struct unique_values {
	const struct copy_rows_table *t;
	sqlite3 *db;
	sqlite3_stmt *insert; /* the row's values, then whether it is in the namespace already */
};

static int compare(void *collation, int a_n, const void *a, int b_n, const void *b)
{
	return letters_compare_by(collation_order(collation), slice_of(a, (size_t)a_n),
				  slice_of(b, (size_t)b_n));
}

/* NULL: the column does not ignore accents and case, or its index has that collation. */
static const struct my_collation *folding(const struct my_column *c)
{
	const struct my_collation *collation = collation_of(c->type.collation);

	return my_type_text(c->type) && c->type.legacy && collation && collation->folds ? collation
											: NULL;
}

/* Whether this is a unique key that ignores accents and case, which the copy must enforce. Not if
 * it has a new column without a default: that is NULL in restored rows, so they cannot collide. */
static bool needs_check(const struct copy_rows_table *t, const struct my_key *key)
{
	bool folds = false;

	for (const struct my_part *p = key->parts; p < key->parts + key->parts_n; p++) {
		if (p->column == UINT32_MAX)
			return false;
		const struct my_column *c = &t->rules->now.columns[p->column];
		bool known = copy_rows_rules_find(&t->columns, c->name) < t->columns.n;
		if (!known && !c->value.p)
			return false;
		folds |= known && folding(c);
	}
	return folds && my_key_is_unique(key);
}

/* Identifies a row by its key, as copy_rows_look does. NULL if the table has none. */
static void put_owner(const struct copy_rows_table *t, struct buf *b)
{
	buf_printf(b, t->keys_n ? "''" : "NULL");
	for (size_t i = 0; i < t->keys_n; i++) {
		const struct my_table *now = &t->rules->now;
		uint32_t column = my_table_column(now, slice_str(t->columns.at[t->keys[i]]));
		bool folds = column != UINT32_MAX && folding(&now->columns[column]);
		buf_printf(b, "||%s(quote(new.c%zu))||','", folds ? "lower" : "", t->keys[i]);
	}
}

/* Appends a key's table, and the statement that fills it. Leaves out new columns, which at worst
 * holds back too many rows. */
static void put_key(struct unique_values *u, uint32_t number, struct buf *schema, struct buf *body)
{
	const struct my_key *key = &u->t->rules->now.keys[number];
	struct buf names;

	buf_init(&names, SQL_BYTES_MAX);
	buf_printf(schema, "CREATE TABLE k%u(owner", number);
	buf_printf(body, "INSERT INTO k%u VALUES(", number);
	put_owner(u->t, body);
	for (const struct my_part *p = key->parts; p < key->parts + key->parts_n; p++) {
		const struct my_column *c = &u->t->rules->now.columns[p->column];
		const struct my_collation *collation = folding(c);
		size_t at = copy_rows_rules_find(&u->t->columns, c->name);
		if (at == u->t->columns.n)
			continue;
		if (collation)
			sqlite3_create_collation(u->db, collation->name, SQLITE_UTF8,
						 (void *)collation, compare);
		buf_printf(&names, "%sc%zu", names.len ? "," : "", at);
		buf_printf(schema, ",c%zu COLLATE %s", at, collation ? collation->name : "BINARY");
		buf_printf(body, p->length ? ",substr(new.c%zu,1,%u)" : ",new.c%zu", at, p->length);
	}
	buf_printf(schema, ",UNIQUE(%s));", buf_str(&names));
	buf_printf(body, ") ON CONFLICT DO UPDATE SET owner = RAISE(ABORT, 'taken') WHERE NOT "
			 "new.live AND (owner = excluded.owner) IS NOT TRUE;");
	schema->failed |= names.failed;
	buf_done(&names);
}

static int create_tables(struct unique_values *u, struct err *e)
{
	const struct my_table *now = &u->t->rules->now;
	struct buf schema, body, insert;

	buf_init(&schema, SQL_BYTES_MAX);
	buf_init(&body, SQL_BYTES_MAX);
	buf_init(&insert, SQL_BYTES_MAX);
	for (uint32_t i = 0; i < now->keys_n; i++) {
		if (needs_check(u->t, &now->keys[i]))
			put_key(u, i, &schema, &body);
	}
	buf_printf(&schema, "CREATE VIEW v AS SELECT ");
	buf_printf(&insert, "INSERT INTO v VALUES(");
	for (size_t i = 0; i < u->t->columns.n; i++) {
		buf_printf(&schema, "NULL AS c%zu,", i);
		buf_printf(&insert, "?,");
	}
	buf_printf(&schema,
		   "NULL AS live; CREATE TRIGGER t INSTEAD OF INSERT ON v BEGIN %s END; BEGIN",
		   buf_str(&body));
	buf_printf(&insert, "?)");
	int rc = buf_ok(&schema) && buf_ok(&body) && buf_ok(&insert)
			 ? db_exec(u->db, buf_str(&schema), e)
			 : err_set(e, ERR_NOMEM, "no memory to compare table %s", u->t->name);
	if (!rc)
		rc = db_prepare(u->db, buf_str(&insert), &u->insert, e);
	buf_done(&insert);
	buf_done(&body);
	buf_done(&schema);
	return rc;
}

static int insert_row(struct unique_values *u, struct slice row, bool live, struct err *e)
{
	struct rd rd = rd_of(row);
	int rc = 0, n = (int)u->t->columns.n;

	for (int i = 1; i <= n && !rc; i++) {
		struct value v = value_get(&rd);
		rc = db_bind(u->insert, i, &v, e);
	}
	if (rc)
		return rc;
	sqlite3_bind_int(u->insert, n + 1, live);
	int step = sqlite3_step(u->insert) & 0xff;
	rc = step == SQLITE_DONE ? 1 : step == SQLITE_CONSTRAINT ? 0 : db_error(u->db, e);
	sqlite3_reset(u->insert);
	return rc;
}

static int add_live_row(void *ctx, struct slice row, struct err *e)
{
	int rc = insert_row(ctx, row, true, e);

	return rc < 0 ? rc : 0;
}

int unique_values_new(struct unique_values **ret_values, const struct copy_rows *m,
		      const struct copy_rows_table *t, struct err *e)
{
	bool needed = false;

	for (uint32_t i = 0; t->rules && i < t->rules->now.keys_n; i++)
		needed |= needs_check(t, &t->rules->now.keys[i]);
	struct unique_values *u = needed ? calloc(1, sizeof *u) : NULL;
	if (!u) {
		*ret_values = NULL;
		return needed ? err_set(e, ERR_NOMEM, "no memory to compare table %s", t->name) : 0;
	}
	u->t = t;
	int rc = sqlite3_open("", &u->db) == SQLITE_OK ? create_tables(u, e) : db_error(u->db, e);
	if (!rc)
		rc = copy_rows_each_live(m, t, add_live_row, u, e);
	if (rc)
		unique_values_free(u);
	else
		*ret_values = u;
	return rc;
}

void unique_values_free(struct unique_values *u)
{
	if (!u)
		return;
	sqlite3_finalize(u->insert);
	sqlite3_close(u->db);
	free(u);
}

int unique_values_claim(struct unique_values *u, struct slice row, struct err *e)
{
	return u ? insert_row(u, row, false, e) : 1;
}
