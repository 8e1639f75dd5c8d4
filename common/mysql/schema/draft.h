/* A table while CREATE or ALTER TABLE makes it. Private to this directory.
 *
 * Columns keep their places in `t` until draft_finish, so that keys can refer to them by number;
 * `order` lists the remaining ones, in their order. The first error stays in rc and *e; all later
 * calls do nothing. */
#ifndef DROVER_COMMON_MYSQL_SCHEMA_DRAFT_H
#define DROVER_COMMON_MYSQL_SCHEMA_DRAFT_H

#include "common/mysql/schema/table.h"

#define TABLE_COLUMNS_MAX 4096
#define TABLE_KEYS_MAX 64 /* also of foreign keys, which each need one */
#define TABLE_CHECKS_MAX 4096
#define KEY_PARTS_MAX 32
#define NAME_CHARS_MAX 64
#define NO_COLUMN UINT32_MAX

/* For "%.*s" */
#define SLICE(s) (int)((s).n > 192 ? 192 : (s).n), (const char *)(s).p

struct table_draft {
	struct my_table t;
	struct slice sql;
	struct ast_memory *memory;
	struct err *e;
	int rc;
	uint32_t *order;
	uint32_t order_n, order_room;
	/* compat: where MySQL and MariaDB differ, MySQL's rules apply. stored: an existing
	 * definition is being read, so no implicit attributes are added to it. */
	bool compat, stored;
	bool charset_given;	    /* for the table, by this statement */
	const struct my_table *old; /* NULL: there is none */
	uint32_t old_n;		    /* the first columns of t are the old ones */
	/* While expressions are reparsed: the old table, whose column names they use. */
	const struct my_table *renamed;
	uint32_t columns_room, keys_room, foreigns_room, checks_room;
};

#define draft_refuse(d, number, state, ...) \
	((d)->rc ? (d)->rc : ((d)->rc = my_refuse((d)->e, number, state, __VA_ARGS__)))

/* --- draft.c --- */
void *draft_memory(struct table_draft *d,
		   size_t size_bytes); /* NULL: none, which is in rc; zeroed */
/* The column with that name among those that the table has now; UINT32_MAX: none. */
uint32_t draft_column(const struct table_draft *d, struct slice name);
struct slice draft_renamed(const struct table_draft *d, struct slice name);
void draft_check_name(struct table_draft *d, struct slice name);
void draft_check_column_name(struct table_draft *d, struct slice name);
void draft_check_key_name(struct table_draft *d, struct slice name);
/* Starts from a copy of an existing table, which is not modified. */
void draft_copy(struct table_draft *d, const struct my_table *old);
struct slice draft_keep(struct table_draft *d, struct slice text); /* a copy */
/* Each returns a zeroed new element, or NULL. */
struct my_column *draft_add_column(struct table_draft *d, uint32_t at);
struct my_key *draft_add_key(struct table_draft *d);
struct my_foreign *draft_add_foreign(struct table_draft *d);
struct my_check *draft_add_check(struct table_draft *d);
/* The text of a node, from the statement. */
struct slice draft_text(const struct table_draft *d, const struct ast *x);
/* Numbers the columns as they stand in `order`, names the keys, sets the flags. *ret_from: where
 * the columns were in the old table; may be NULL. */
int draft_finish(struct table_draft *d, struct my_table *ret_table, uint32_t **ret_from);

/* --- draft_expression.c --- */
/* Prints an expression; `clause` and `of` are for the errors. `enclosed`: in parentheses. */
struct slice draft_expression(struct table_draft *d, const struct ast *x, const char *clause,
			      struct slice of, bool enclosed);
/* Prints it in MySQL's form. false: no MySQL table can have it. */
bool draft_show_expression(const struct ast *x, unsigned form, struct buf *b);
/* Refuses names of columns that the table does not have. */
void draft_check_columns(struct table_draft *d, const struct ast *x, const char *clause);

/* --- draft_column.c --- */
/* Reads a COLUMN_DEF without the keys that it asks for. */
void draft_read_column(struct table_draft *d, const struct ast *def, struct my_column *ret);
/* Rejects invalid combinations of column attributes. */
void draft_check_column(struct table_draft *d, const struct my_column *c);

/* --- draft_value.c --- */
/* Puts the value of DEFAULT into the column, as the column would show it. */
void draft_read_default(struct table_draft *d, const struct ast *x, struct my_column *c);
/* CURRENT_TIMESTAMP, as a default or ON UPDATE. */
void draft_read_now(struct table_draft *d, const struct ast *x, struct my_column *c,
		    bool on_update);

/* --- draft_key.c --- */
/* Gives a part the length that its column's type allows or needs. */
void draft_fit_part(struct table_draft *d, struct my_key *key, struct my_part *part);
void draft_read_key(struct table_draft *d, const struct ast *key);
/* Whether this CHECK stays with its column. A column keeps at most one check, normally one without
 * a name. Its others become checks of the table. */
bool draft_is_own_check(const struct table_draft *d, const struct ast *def,
			const struct ast *option);
/* PRIMARY KEY, UNIQUE, REFERENCES and the like in a column definition. */
void draft_read_column_keys(struct table_draft *d, const struct ast *def);
void draft_read_foreign(struct table_draft *d, const struct ast *foreign);
void draft_read_check(struct table_draft *d, const struct ast *check);

/* --- draft_option.c --- */
void draft_read_option(struct table_draft *d, const struct ast *option);

/* --- draft_partition.c --- */
/* Keeps PARTITION BY for dumps, if MySQL would take it with the table's columns and keys. */
void draft_read_partitions(struct table_draft *d, const struct ast *by);
/* Updates the kept PARTITION BY clause for an ALTER TABLE. An action that rearranges partitions
 * removes the clause. */
void draft_alter_partitions(struct table_draft *d, const struct ast *alter);

#endif
