/* What the files of the PostgreSQL source share: one connection, and how statements are made on it.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_POSTGRESQL_POSTGRESQL_STATE_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_POSTGRESQL_POSTGRESQL_STATE_H

#include "console/testing/load/drivers/postgresql/postgresql.h"
#include "console/testing/load/drivers/postgresql/postgresql_link.h"

#define POSTGRESQL_LONG_MS (15 * 60 * 1000) /* for statements that read a whole table */

/* Statements that are prepared on this connection. */
struct prepared {
	const struct data_table *table;
	bool get, put;
};

struct postgresql {
	struct source base;
	struct pg_link link;
	struct connect_options options;
	bool missing;		  /* the database does not exist */
	uint64_t failed_row;	  /* of the last batch, from 1; 0: not known */
	struct buf text, scratch; /* of a row or a statement */
	struct prepared *prepared;
	size_t prepared_n;
};

static inline struct postgresql *postgresql_of(struct source *s)
{
	return (struct postgresql *)s;
}

/* Puts the table's name before the message. */
int postgresql_fail(const struct data_table *t, struct err *e);
/* Begins a statement in p->text, which the caller goes on with. */
struct buf *postgresql_statement(struct postgresql *p, const char *words);
/* "id", "name" … */
void postgresql_put_columns(struct buf *b, const struct data_table *t);

/* Begins a transaction with statements that may take longer than others. postgresql_end ends it
 * with `how`, "COMMIT" or "ROLLBACK", and preserves the SQLSTATE of the last error. */
int postgresql_run_long(struct postgresql *p, const char *statements, void **ret_result,
			struct err *e);
void postgresql_end(struct postgresql *p, const char *how);

/* postgresql_table.c: each does nothing if it has been done. */
int postgresql_create(struct postgresql *p, const struct data_table *t, bool key_later,
		      struct err *e);
int postgresql_make_key(struct postgresql *p, const struct data_table *t, struct err *e);
/* Rows that bring their own values do not advance the sequences of serial and identity columns. */
int postgresql_advance_sequences(struct postgresql *p, const struct data_table *t, struct err *e);

/* postgresql_row.c: get and put of a source. */
int postgresql_get(struct source *s, struct rows *rows, uint64_t row, struct err *e);
int postgresql_put_row(struct source *s, struct rows *rows, uint64_t row, uint32_t version,
		       struct err *e);

#endif
