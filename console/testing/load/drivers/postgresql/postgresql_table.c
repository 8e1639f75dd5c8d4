/* Creates PostgreSQL's tables, and completes them when they are filled.
 *
 * Any number of connections may do the same step at once. Each step is therefore one transaction,
 * which takes a lock and only then looks at what is left to do. */
#include "console/testing/load/drivers/postgresql/postgresql_state.h"

#include "console/testing/load/drivers/postgresql/libpq.h"
#include "console/testing/load/drivers/sql_text.h"

#include <stdlib.h>
#include <string.h>

#define LOCK_TO_CREATE "SELECT pg_advisory_xact_lock(hashtext('drover load'), 0); "

/* The table as a value of type regclass, which is null if it does not exist. */
static void put_relation(struct postgresql *p, const struct data_table *t)
{
	buf_clear(&p->scratch);
	sql_put_name(&p->scratch, SQL_OF_POSTGRESQL, t->name);
	buf_put_text(&p->text, "to_regclass(");
	sql_put_text(&p->text, SQL_OF_POSTGRESQL, buf_str(&p->scratch));
	buf_put_text(&p->text, ")");
}

static void put_table(struct buf *b, const char *before, const struct data_table *t,
		      const char *after)
{
	buf_put_text(b, before);
	sql_put_name(b, SQL_OF_POSTGRESQL, t->name);
	buf_put_text(b, after);
}

/* Runs the statements in p->text, the last of which returns true or false. */
static int ask(struct postgresql *p, bool *ret_true, struct err *e)
{
	void *result;
	int rc = postgresql_run_long(p, buf_str(&p->text), &result, e);

	if (rc)
		return rc;
	*ret_true = libpq.value(result, 0, 0)[0] == 't';
	libpq.clear(result);
	return 0;
}

/* Runs what is in p->text and commits, or rolls back after a failure. */
static int conclude(struct postgresql *p, int rc, struct err *e)
{
	uint32_t before_ms = p->link.timeout_ms;

	p->link.timeout_ms = POSTGRESQL_LONG_MS;
	if (!rc && p->text.len)
		rc = pg_run(&p->link, buf_str(&p->text), NULL, e);
	p->link.timeout_ms = before_ms;
	if (!rc)
		return pg_run(&p->link, "COMMIT", NULL, e);
	postgresql_end(p, "ROLLBACK");
	return rc;
}

/* Foreign keys to tables that are created later are added when those exist. */
static int close_cycles(struct postgresql *p, const struct data_table *t, struct err *e)
{
	struct buf *b = postgresql_statement(p, LOCK_TO_CREATE "SELECT obj_description(");
	bool needed = false;

	put_relation(p, t);
	buf_printf(b,
		   ", 'pg_class') = '" SQL_MARK "' AND %u > (SELECT count(*) FROM pg_constraint "
		   "WHERE contype = 'f' AND conrelid = ",
		   t->foreigns_n);
	put_relation(p, t);
	buf_put_text(b, ")");
	for (uint32_t i = 0; i < t->foreigns_n; i++) {
		buf_put_text(b, " AND ");
		put_relation(p, t->foreigns[i].parent);
		buf_put_text(b, " IS NOT NULL");
	}
	int rc = ask(p, &needed, e);
	buf_clear(b);
	for (uint32_t i = 0; i < t->foreigns_n && needed; i++) {
		if (t->foreigns[i].parent->rank <= t->rank)
			continue;
		put_table(b, "ALTER TABLE ", t, " ADD ");
		sql_put_foreign(b, SQL_OF_POSTGRESQL, t, &t->foreigns[i]);
		buf_put_text(b, ";");
	}
	return conclude(p, rc, e);
}

/* Building the primary key after the fill takes half the time of maintaining it during the fill.
 * The table's comment records that the key is pending, so that this survives a restart and no key
 * is added to somebody else's table. */
int postgresql_create(struct postgresql *p, const struct data_table *t, bool key_later,
		      struct err *e)
{
	struct buf *b = postgresql_statement(p, LOCK_TO_CREATE "SELECT ");
	bool missing = false, in_cycle = false;

	put_relation(p, t);
	buf_put_text(b, " IS NULL");
	int rc = ask(p, &missing, e);
	buf_clear(b);
	if (missing)
		sql_put_create(b, SQL_OF_POSTGRESQL, t, key_later ? SQL_KEY_LATER : 0);
	if (missing && key_later)
		put_table(b, "; COMMENT ON TABLE ", t, " IS '" SQL_KEY_FOLLOWS "'");
	rc = conclude(p, rc, e);
	for (uint32_t i = 0; i < t->foreigns_n; i++)
		in_cycle |= t->foreigns[i].parent->rank > t->rank;
	return rc || !in_cycle ? rc : close_cycles(p, t, e);
}

/* Begins a transaction that has the table's own lock. */
static struct buf *lock_table(struct postgresql *p, const struct data_table *t)
{
	struct buf *b =
		postgresql_statement(p, "SELECT pg_advisory_xact_lock(hashtext('drover load'), ");

	put_relation(p, t);
	buf_put_text(b, "::oid::int); ");
	return b;
}

int postgresql_make_key(struct postgresql *p, const struct data_table *t, struct err *e)
{
	struct buf *b = lock_table(p, t);
	bool follows = false;

	buf_put_text(b, "SELECT obj_description(");
	put_relation(p, t);
	buf_put_text(b, ", 'pg_class') = '" SQL_KEY_FOLLOWS "'");
	int rc = ask(p, &follows, e);
	buf_clear(b);
	if (follows) {
		put_table(b, "ALTER TABLE ", t, " ADD PRIMARY KEY (");
		sql_put_names(b, SQL_OF_POSTGRESQL, t, &t->primary);
		put_table(b, "); COMMENT ON TABLE ", t, " IS '" SQL_MARK "'");
	}
	return conclude(p, rc, e);
}

/* Returns statements that move each sequence of a table up to the greatest value of its column. A
 * sequence is either owned by the column or named in its default. OFFSET 0 keeps
 * pg_get_serial_sequence from seeing dropped columns, at which it fails. The caller appends the
 * table. */
/* clang-format off */
static const char find_sequences[] =
	"SELECT string_agg(format('SELECT setval(%L, m) FROM (SELECT max(%I) m FROM %s) x"
	"  WHERE m >= (SELECT last_value FROM %s);', s, attname, attrelid::regclass, s), '')"
	" FROM pg_attribute LEFT JOIN pg_attrdef d ON (adrelid, adnum) = (attrelid, attnum),"
	"  LATERAL (SELECT coalesce("
	"   pg_get_serial_sequence(attrelid::regclass::text, attname),"
	"   (SELECT min(refobjid::regclass::text) FROM pg_depend"
	"    JOIN pg_sequence ON seqrelid = refobjid"
	"    WHERE classid = 'pg_attrdef'::regclass AND objid = d.oid)) s"
	"   WHERE NOT attisdropped OFFSET 0) q"
	" WHERE s IS NOT NULL AND attnum > 0"
	"  AND atttypid::regtype::text IN ('smallint', 'integer', 'bigint') AND attrelid = ";
/* clang-format on */

int postgresql_advance_sequences(struct postgresql *p, const struct data_table *t, struct err *e)
{
	struct buf *b = lock_table(p, t);
	void *result;

	buf_put_text(b, find_sequences);
	put_relation(p, t);
	int rc = postgresql_run_long(p, buf_str(b), &result, e);
	if (!rc) {
		postgresql_statement(p, libpq.value(result, 0, 0));
		libpq.clear(result);
	}
	return conclude(p, rc, e);
}
