/* What the files of this directory share: the tables that were found. All strings are in the pool,
 * and are "" rather than NULL unless noted. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_INTROSPECT_INTROSPECT_FOUND_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_INTROSPECT_INTROSPECT_FOUND_H

#include "console/testing/load/drivers/introspect/introspect.h"

#define FOUND_KEY_MAX 64 /* columns of an index, of which a schema file takes SCHEMA_KEY_MAX */

struct found_column {
	const char *name;
	const char *declared;  /* its type in the server's words */
	const char *type;      /* in YAML; NULL: a schema file has nothing like it */
	const char *generator; /* in YAML, if the type needs one; NULL: none */
	bool exact;	       /* creating `type` gives the declared type again */
	bool nullable, is_unsigned, has_default, generated;
	bool counts;  /* AUTO_INCREMENT, a sequence or an identity */
	bool lenient; /* under SQLite's rules it takes any value */
	bool narrow;  /* its character set is not Unicode */
	/* Decided for the schema file: */
	bool omitted, unique, always_null;
	struct found_column *next;
};

enum found_key_kind {
	FOUND_PRIMARY = 'p',
	FOUND_UNIQUE = 'u',
	FOUND_INDEX = 'i',
	FOUND_FOREIGN = 'f'
};

struct found_key {
	enum found_key_kind kind;
	const char *name;
	struct found_column *columns[FOUND_KEY_MAX]; /* NULL: an expression */
	uint32_t n;
	struct found_table *parent;	       /* NULL: none that was found */
	const char *referenced[FOUND_KEY_MAX]; /* "": that of the parent's primary key */
	const char *on_delete, *on_update;
	const char *obstacle;	/* why a schema file cannot have it: "is partial" */
	const char *detail;	/* what a schema file omits of it: "descending order" */
	const char *definition; /* in SQL, if the server tells it */
	bool always_null;	/* decided for the schema file */
	struct found_key *next;
};

struct found_note {
	const char *text;
	struct found_note *next;
};

struct found_table {
	const char *name;
	bool marked;		   /* drover load has created it */
	bool commented;		   /* it has a table comment, which may be SQL_MARK */
	const char *distant_child; /* a table of another database that refers to it; NULL: none */
	struct found_column *columns;
	struct found_key *keys;
	struct found_note *notes;
	bool chosen, visited;
	uint64_t rows_max;	 /* 0: no limit */
	const char *rows_reason; /* for that limit; NULL: there is none */
	struct found_table *next;
};

struct found_database {
	enum sql_dialect dialect;
	struct pool pool;
	bool no_memory; /* an allocation failed, so the description is incomplete */
	struct found_table *tables;
	struct found_note *notes; /* that concern no table */
};

/* The queries of one dialect. Their rows are:
 *
 *   tables   name, comment
 *   columns  table, name, type, flags
 *            (n nullable, d default, c counts, g generated, x narrow, l lenient)
 *   keys     table, name, kind, column, obstacle, detail, definition, parent, referenced column,
 *            on delete, on update; one row for each column of a key, in their order
 *   others   table or "", what else it has, a table of another database that refers to it
 */
struct found_queries {
	const char *tables, *columns, *keys[2], *others[4];
	const char *distant; /* like `others`, but reads all databases; may be NULL */
};
extern const struct found_queries introspect_queries[]; /* by enum sql_dialect */

/* NULL: there is none of that name. */
struct found_table *introspect_table(const struct found_database *d, const char *name);
struct found_column *introspect_column(const struct found_table *t, const char *name);
struct found_key *introspect_primary(const struct found_table *t);

/* Text in the pool; "" without memory. */
const char *introspect_text(struct found_database *d, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
/* Appends to a list of notes. */
void introspect_note(struct found_database *d, struct found_note **notes, const char *text);

/* Sets what follows from c->declared. */
void introspect_type(struct found_database *d, struct found_column *c);
/* Appends a name or value as YAML. */
void introspect_put_word(struct buf *b, const char *word);
/* Decides what the schema file says of the chosen tables, and notes what it does not. */
void introspect_adapt(struct found_database *d);

#endif
