/* A table's definition as MySQL has it: made from CREATE TABLE, changed by ALTER TABLE, printed as
 * SHOW CREATE TABLE does.
 *
 * The printed text is also the stored form: it is a comment in SQLite's own definition of the table
 * (my_table_note), so that it is created, renamed and dropped with the table, backups open in
 * sqlite3, and older nodes need not know of it. Tables without such a comment are not ours: they
 * were made in SQLite's SQL, or before there were comments. Tables have one of two formats. Format
 * 1 is that of release 0.2.0, here called legacy: collations are approximated, decimals of 16 to 20
 * digits are rounded, and SQLite evaluates the table's expressions. A table keeps its format until
 * ALTER TABLE … FORCE converts it.
 *
 * Expressions (defaults, generated columns, checks) are MySQL's text, normalized, so that it means
 * the same in every sql_mode: `a` + 1, concat('a','b').
 *
 * Everything lives in the memory that it was made in; slices may also point into the statement.
 * Errors are MySQL's: see common/mysql/condition.h. Pure. */
#ifndef DROVER_COMMON_MYSQL_SCHEMA_TABLE_H
#define DROVER_COMMON_MYSQL_SCHEMA_TABLE_H

#include "common/mysql/schema/attributes.h"
#include "common/mysql/schema/type_read.h"

enum my_column_flag {
	MY_NOT_NULL = 1 << 0,
	MY_AUTO_INCREMENT = 1 << 1,
	MY_HAS_DEFAULT = 1 << 2,    /* `value`; NULL is a default, too: value.p is NULL then */
	MY_DEFAULT_IS_SQL = 1 << 3, /* … an expression, not a plain value: CURRENT_TIMESTAMP */
	MY_NOW_ON_UPDATE = 1 << 4,
	MY_STORED = 1 << 5,  /* generated, */
	MY_VIRTUAL = 1 << 6, /* from `generated` */
	MY_INVISIBLE = 1 << 7,
	/* Found out from the keys by my_table_finish. */
	MY_IN_PRIMARY = 1 << 8,
	MY_ALONE_UNIQUE = 1 << 9, /* the only column of a unique key */
	MY_FIRST_IN_KEY = 1 << 10,
	/* Its values follow SQLite's rules: they may be of any type and length, whatever `type`
	 * says. Only in tables without a definition of MySQL's. */
	MY_FREE = 1 << 11,
	/* With MY_FREE: release 0.1.0 created the table for a MySQL client, so the declared type is
	 * MySQL's, and a DECIMAL is shown rounded to its scale. */
	MY_FIRST_RELEASE = 1 << 12,
	/* ALTER TABLE … FORCE gives it the declared type, which must not change any value. */
	MY_ADOPTED = 1 << 13,
	MY_OWN_COLLATION = 1 << 14, /* it names a character set or collation */
};

struct my_column {
	struct slice name;
	struct my_type type;
	uint32_t flags;
	/* As the column would show it, a BIT in decimal digits; or MySQL's expression, in
	 * parentheses, or current_timestamp(3). */
	struct slice value;
	struct slice enclosed;	/* a literal or now() that was written in parentheses, with them */
	enum word mariadb_type; /* UUID, INET4 or INET6, for which `type` is a string; or 0 */
	struct slice generated;
	struct slice check; /* of the column itself */
	struct slice comment;
	/* If p is set, SQLite's definition after the name, which replaces all of the above
	 * (common/mysql/schema/catalog_added.h). */
	struct slice sqlite;
};

/* Can it hold values that its type does not describe? */
static inline bool my_column_is_loose(const struct my_column *c)
{
	return (c->flags & (MY_FREE | MY_FIRST_RELEASE)) == MY_FREE;
}

enum my_key_kind { MY_PRIMARY, MY_UNIQUE, MY_KEY, MY_FULLTEXT, MY_SPATIAL };

struct my_part {
	uint32_t column;	 /* its position in the table; UINT32_MAX: an expression */
	uint32_t length;	 /* characters of the column that count; 0: all */
	struct slice expression; /* MySQL's text */
	bool desc;
};

struct my_key {
	enum my_key_kind kind;
	struct slice name; /* of a primary key: PRIMARY */
	struct my_part *parts;
	uint32_t parts_n;
	struct slice comment;
	bool hash, btree; /* as USING says */
	bool invisible;
	bool for_foreign; /* my_table_finish drops it if another key serves the foreign one */
};

static inline bool my_key_is_unique(const struct my_key *key)
{
	return key->kind == MY_PRIMARY || key->kind == MY_UNIQUE;
}

enum my_action { MY_RESTRICT, MY_NO_ACTION, MY_CASCADE, MY_SET_NULL, MY_SET_DEFAULT };

struct my_foreign {
	struct slice name;
	uint32_t *columns;
	uint32_t columns_n;
	struct slice database, table;	     /* database.p NULL: the table's own */
	struct slice *to;		     /* columns_n names */
	enum my_action on_delete, on_update; /* MY_RESTRICT also if none is specified */
	bool says_restrict[2];		     /* for each of the two: it was specified */
	bool to_primary; /* of a SQLite table: it names no columns, and the catalog fills in `to` */
};

struct my_check {
	struct slice name, expression;
	bool ignored;	     /* NOT ENFORCED */
	struct slice column; /* it was written in this column and names no other; or empty */
	bool shares_name;    /* for MY_FORM_DUMP: another table has a check of this name */
};

struct my_table {
	struct slice name;
	struct my_column *columns;
	uint32_t columns_n;
	struct my_key *keys; /* the primary one first, then unique ones, as MySQL lists them */
	uint32_t keys_n;
	struct my_foreign *foreigns;
	uint32_t foreigns_n;
	struct my_check *checks;
	uint32_t checks_n;
	/* Stored rows may lack the columns from this one on, and then show SQLite's default for
	 * them. 0: ADD COLUMN has added none without copying. */
	uint32_t added_from;
	uint16_t collation;
	uint64_t auto_increment; /* as given; 0: nothing */
	struct slice engine;	 /* empty: InnoDB */
	struct slice comment;
	struct slice options; /* others, as SHOW CREATE TABLE prints them: "ROW_FORMAT=DYNAMIC" */
	struct slice engine_options; /* likewise, those that only MySQL or only MariaDB has */
	struct slice partitions;     /* "PARTITION BY …", which has no effect */
	bool partitions_by_columns;  /* RANGE COLUMNS or LIST COLUMNS */
	bool lists_partitions;	     /* it ends with their list */
	bool legacy; /* format 1, or no definition of ours; set it with my_table_set_legacy */
	/* It has generated columns or checks, and they were translated with the corrections of
	 * results that release 0.3.0 got wrong (emit_is_revised()). */
	bool revised;
	bool corrected;		      /* likewise for release 0.4.0 (emit_may_correct()) */
	bool is_view;		      /* then it has a name and columns only */
	struct attributes attributes; /* of a view */
};

/* From CREATE_TABLE, without LIKE and SELECT. `sql`: the statement's text, which the tree's offsets
 * refer to. `collation`: of the database. */
int my_table_create(const struct ast *create, struct slice sql, uint16_t collation,
		    struct ast_memory *memory, struct my_table *ret_table, struct err *e);
/* The same with SELECT, whose columns are in *selected. They follow the others, and where the
 * statement defines one of them itself, that definition applies. */
int my_table_create_filled(const struct ast *create, struct slice sql, uint16_t collation,
			   const struct my_table *selected, struct ast_memory *memory,
			   struct my_table *ret_table, struct err *e);
/* The AST_COLUMN_DEF of that name in a CREATE TABLE, or NULL. */
const struct ast *my_table_declaration(const struct ast *create, struct slice name);
/* The default collation that CREATE_DATABASE or ALTER_DATABASE gives tables; 0: none. */
int my_database_collation(const struct ast *define, uint16_t *ret_collation, struct err *e);
/* The table as ALTER_TABLE, CREATE_INDEX or DROP_INDEX leaves it; `old` stays as it is. *ret_from
 * has for each new column its place in the old table, or UINT32_MAX. A renaming of the table is in
 * ret_table->name. */
int my_table_alter(const struct my_table *old, const struct ast *alter, struct slice sql,
		   struct ast_memory *memory, struct my_table *ret_table, uint32_t **ret_from,
		   struct err *e);
/* For a table built by hand: names its keys as MySQL does, and sets the columns' flags. */
int my_table_finish(struct my_table *t, struct ast_memory *memory, struct err *e);

/* UINT32_MAX: there is none. Names of columns and keys match regardless of case. */
uint32_t my_table_column(const struct my_table *t, struct slice name);
const struct my_key *my_table_key(const struct my_table *t, struct slice name);
/* Is this a valid column name? */
bool my_name_is_valid(struct slice name);
/* The key by which InnoDB would sort the rows: the primary key, or else the first unique key of
 * whole NOT NULL columns. NULL: there is none. */
const struct my_key *my_table_clustered(const struct my_table *t);
/* The column that numbers the rows: UINT32_MAX if there is none. */
uint32_t my_table_numbered(const struct my_table *t);
/* What the CHECK of a column itself is called, where constraints are listed or dropped: t_chk_c. */
#define MY_CHECK_NAME_MAX 520
void my_check_name(const struct my_table *t, const struct my_column *c, char *ret_name);

/* How a definition is printed. Without any of these, as in MariaDB. */
enum my_form {
	MY_FORM_MYSQL = 1, /* as in MySQL 8.4 */
	MY_FORM_DUMP = 2,  /* so that MySQL, MariaDB and drover all read it, and lose the least */
	/* Not combined with the others. Includes hidden columns and all that the other forms
	 * need. */
	MY_FORM_STORED = 4,
};

/* "int unsigned" in MySQL's form, or else "int(10) unsigned". */
void my_type_show(struct my_type t, bool mysql, struct buf *b);
/* An expression of a definition: "(`a` > 0)" with MY_FORM_MYSQL, or else as it is. */
void my_expression_show(struct slice text, unsigned form, struct buf *b);
/* MySQL's COLUMN_DEFAULT, for a column whose default is not NULL; and its DEFAULT_GENERATED. */
void my_default_show(const struct my_column *c, struct buf *b);
bool my_default_is_generated(const struct my_column *c);
/* A collation's name. In a dump, MySQL gets the nearest one if it lacks that. */
void my_collation_show(const struct my_collation *c, unsigned form, struct buf *b);
bool my_name_needs_quotes(struct slice name);

/* A column's default value as SHOW CREATE TABLE prints it after DEFAULT. */
void my_default_print(const struct my_column *c, struct buf *b);
/* Is it shown as 0xFF, because its bytes may not be UTF-8? */
bool my_default_is_hex(const struct my_column *c);
/* "CONSTRAINT `f` FOREIGN KEY (`a`) REFERENCES `p` (`id`)" */
void my_foreign_print(const struct my_table *t, const struct my_foreign *f, struct buf *b);
/* "CREATE TABLE `t` (…) ENGINE=InnoDB …" */
void my_table_print(const struct my_table *t, unsigned form, struct buf *b);

/* Calls the checks without a name t_chk_1, t_chk_2 and so on, as MySQL does. */
int my_table_number_checks(struct my_table *t, struct ast_memory *memory, struct err *e);

/* The comment for SQLite's definition, to follow its first parenthesis. It begins with "my1 ", its
 * format version, and nothing in it ends a comment. */
void my_table_note(const struct my_table *t, struct buf *b);
/* Finds it in SQLite's text of a table and reads it. Returns 1; 0: there is none that can be read,
 * so the table is not ours; ERR_NOMEM. `name`: the table's current name. Columns that SQLite's
 * ALTER TABLE has renamed, added or dropped since are detected from `names`, those that the table
 * has now; NULL: not known. */
int my_table_of_note(struct slice sqlite, struct slice name, const struct slice *names, size_t n,
		     struct ast_memory *memory, struct my_table *ret_table, struct err *e);

/* Renames the table, its foreign keys and checks whose names begin with the table's, and
 * self-references. */
int table_rename(struct my_table *t, struct slice name, struct ast_memory *memory, struct err *e);

void my_table_set_legacy(struct my_table *t, bool legacy);
/* Gives all columns COLLATION_TAILORED, where there are such weights, or none. */
void my_table_set_tailored(struct my_table *t, bool tailored);
/* Sets my_type.corrected for DECIMAL columns that are stored as reals: each value is the nearest
 * double. Before feature level 5 SQLite parsed the literal, and the last bit could differ. */
void my_table_set_exact(struct my_table *t, bool exact);
/* Whether some column is my_type_may_be_misread() and has my_type.corrected equal to `exact`. */
bool my_table_has_decimals(const struct my_table *t, bool exact);

/* Removes a column, and the keys that have it. */
void my_table_forget_column(struct my_table *t, uint32_t column);

/* The generated column behind a key on an expression. MySQL clients see only the expression. */
#define MY_HIDDEN_PREFIX "!hidden!"
bool my_column_is_hidden(const struct my_column *c);

#endif
