/* A table's columns, and the form in which its rows travel between the sides.
 *
 * A row is an array of slices, one for each column in the table's order, with p == NULL for NULL.
 * A query with relation_put_checked(), the binary log and the change feed all give this form.
 *
 * Threads: a relation is not changed after it has been read.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_RELATION_H
#define DROVER_CONSOLE_DATA_MIGRATE_RELATION_H

#include "console/data/migrate/remote.h"

enum field_form {
	FORM_NUMBER, /* integers, YEAR, BIT and DECIMAL, in digits */
	FORM_REAL,   /* digits that strtod() reads exactly; a FLOAT is widened to a double first */
	FORM_TIME,   /* as MySQL shows it; a TIMESTAMP in UTC */
	FORM_TEXT,   /* UTF-8; also ENUM, SET, and MariaDB's UUID and INET types */
	FORM_JSON,   /* UTF-8 */
	FORM_BYTES,  /* binary strings, a BINARY with its padding; geometries in MySQL's format */
};

struct relation_column {
	const char *name;
	const char *type, *full_type;	 /* "int", "int(10) unsigned" */
	const char *charset, *collation; /* "": it is no text */
	enum field_form form;
	bool nullable;
	bool generated;	    /* it is never written, and a log may give NULL for it */
	enum flavor target; /* for which values are written */
};

#define RELATION_KEY_MAX 32

struct relation {
	char database[REMOTE_NAME_SIZE], name[REMOTE_NAME_SIZE];
	struct relation_column *columns;
	size_t columns_n;
	/* The columns of the primary key, or else of a unique key, that cannot be NULL and are not
	 * generated. key_n is 0 if there is no such key. */
	size_t key[RELATION_KEY_MAX], key_n;
	struct remote_rows strings; /* private */
};

/* Lists a database's tables in the order of their names' bytes. Sizes are estimates. */
enum { LISTED_NAME, LISTED_ENGINE, LISTED_ROWS, LISTED_DATA_BYTES, LISTED_INDEX_BYTES };
int relation_list(struct remote *r, const char *database, struct remote_rows *ret_tables,
		  struct err *e);

/* ERR_NOT_FOUND: there is no such table. ERR_UNSUPPORTED: a column has an unknown type. */
int relation_read(struct remote *r, const char *database, const char *table,
		  struct relation **ret_relation, struct err *e);
void relation_free(struct relation *t);
/* For values that go to another side than the one from which the relation was read. */
void relation_set_target(struct relation *t, enum flavor target);

/* The d of a DOUBLE(m,d), or -1. Only d decimals are significant, because the two sides may store
 * the same digits as different doubles. */
int relation_fixed_scale(const struct relation_column *c);

/* These append SQL for a session that has selected the table's database. */

/* Appends a SELECT item that returns the column in its field_form. For a string that FORM_TEXT
 * cannot express, the item returns RELATION_LOSSY and then the stored bytes. That applies to text
 * that a round trip through Unicode changes, and to the error value of an ENUM with a member ''. */
#define RELATION_LOSSY "\xff"
void relation_put_checked(const struct relation_column *c, enum flavor flavor, struct buf *b);
/* INSERT INTO `t`(…) VALUES */
void relation_put_insert(const struct relation *t, struct buf *b);
/* (1,'a'), for that statement */
void relation_put_row(const struct relation *t, const struct slice *row, struct buf *b);
/* A literal that stores exactly this value. */
void relation_put_value(const struct relation_column *c, struct slice value, struct buf *b);
/* A condition that finds the row by its key, or without one all rows that are identical to it. */
void relation_put_match(const struct relation *t, const struct slice *row, struct buf *b);
/* Whether only REMOTE_LAX_MODE can store the row, as with the error value of an ENUM. */
bool relation_needs_lax_mode(const struct relation *t, const struct slice *row);

#endif
