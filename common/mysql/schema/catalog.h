/* The definitions of a database's tables, as this node knows them.
 *
 * They are read with one query on this node's own data, and are valid as long as no newer
 * definition has been applied here or acknowledged to one of this node's clients. Then
 * catalog_update() replaces those of the tables that have changed. A statement that was resolved
 * against older ones than the leader has is refused there and resolved again (SQL_SCHEMA).
 *
 * Threads: the MySQL server's. */
#ifndef DROVER_COMMON_MYSQL_SCHEMA_CATALOG_H
#define DROVER_COMMON_MYSQL_SCHEMA_CATALOG_H

#include "common/mysql/schema/definition.h"
#include "common/mysql/schema/table.h"
#include "common/proto/own_tables.h"
#include "common/proto/sql.h"

struct catalog_table {
	struct my_table table;
	/* It has a stored MySQL definition, so its values have the formats of common/mysql/type.h.
	 * For other tables the definition is derived from SQLite's (catalog_older.h); other views
	 * have none. */
	bool ours;
	struct slice sql; /* SQLite's text */
	/* Of those that are not ours: */
	bool numbers;	    /* the primary key is SQLite's rowid */
	bool keyed;	    /* WITHOUT ROWID */
	bool is_virtual;    /* CREATE VIRTUAL TABLE */
	bool first_release; /* its columns are MY_FIRST_RELEASE */
	const char *lacks;  /* a feature that MySQL's DDL cannot express, or NULL */
};

struct catalog_trigger {
	struct slice name, table, sql;
	int64_t rowid; /* in sqlite_schema */
	bool is_rule;  /* marks_is_rule() */
	struct attributes attributes;
};

/* An index that was made in SQLite's SQL. MySQL's definition of its table does not list it.
 * Of a table without such a definition, these are all indexes that have a statement of their own.
 */
struct catalog_index {
	struct slice name, table, sql;
};

struct catalog {
	struct ast_memory memory;	   /* of everything but the four arrays */
	size_t read_bytes, replaced_bytes; /* SQL that was read into it; of that, no longer used */
	char database[SQL_NAMESPACE_MAX];
	uint64_t namespace;	      /* the database's id when it was asked for; 0: not known */
	uint64_t group, index;	      /* it is current as of this log entry */
	struct catalog_table *tables; /* and views, sorted by name */
	uint32_t tables_n;
	struct catalog_trigger *triggers; /* the oldest first */
	uint32_t triggers_n;
	struct catalog_index *indexes;
	uint32_t indexes_n;
	struct definition *routines; /* sorted as the tables are */
	uint32_t routines_n;
	uint16_t collation;		  /* of tables that are made without one */
	bool has_collation;		  /* the database has stored it */
	bool reads_user, reads_variables; /* a trigger has USER() or the like; or @a */
	/* Some trigger must distinguish a statement's own changes from those that foreign keys
	 * cascade, and all triggers support that (agent/planner/rules/cascade.h). */
	bool tells_cascades;
	unsigned user_shards; /* how many the database has; set by the caller */
	bool partial;	      /* an agent before 0.3.0 truncated the result */
	/* The planning session's temporary tables (context/temporary_tables.h), or NULL. */
	const struct catalog *temporary;
	struct catalog *original;  /* of a copy; else NULL */
	struct catalog *next_copy; /* for the owner of a copy */
	uint32_t copies_n;	   /* each copy holds one reference */
};

/* The query that loads a catalog. It returns a row for each table column and, for tables without a
 * MySQL definition, for each column of a key (catalog_older.c). Only a table's first row has its
 * SQL. A trigger or index has its table's name in place of a column name. A view's columns are not
 * queried, since that fails if its tables are gone; they come from its definition. */
#define CATALOG_CLIENTS " " NOT_OWN_SQL("m.name") " AND m.name NOT LIKE '%" MERGE_OWNER "'"
#define CATALOG_OLDER " WHERE m.type='table' AND NOT " MARKS_HAS_NOTE " AND"
#define CATALOG_COLUMNS 10
#define CATALOG_BEGIN                                                                          \
	"SELECT type,name,sql,a,b,c,d,e,f,g FROM (SELECT m.rowid*(m.type='trigger') o,0 p,"    \
	"x.cid n,0 k,"                                                                         \
	"m.type,m.name,iif(x.cid>0,'',m.sql) sql,"                                             \
	"iif(m.type='trigger',m.tbl_name,x.name) a,mysql_type(x.type)||"                       \
	"iif(column_collation(m.name,x.name)='utf8mb4_bin','',' COLLATE utf8mb4_general_ci') " \
	"b,x.hidden c,x.\"notnull\" d,x.dflt_value e,x.pk f,iif(m.type='trigger',m.rowid,"     \
	"iif(" MARKS_HAS_NOTE ",0,"                                                            \
	"(m.sql LIKE '%AUTOINCREMENT%')+(SELECT 2*wr FROM pragma_table_list(m.name))+4*"       \
	"(m.rootpage=0))) g FROM sqlite_schema m LEFT JOIN pragma_table_xinfo(iif(m.type="     \
	"'table',m.name,'')) x WHERE m.type IN ('table','view','trigger') AND"
#define CATALOG_END ") ORDER BY o,name,p,n,k"
#define CATALOG_SQL_OF(which)                                                                \
	CATALOG_BEGIN which                                                                  \
		" UNION ALL SELECT "                                                         \
		"0,1,-i.seq,x.seqno,'table',m.name,1,x.name,x.\"desc\",i.\"unique\","        \
		"i.origin,i.name,x.seqno,i.partial FROM sqlite_schema m JOIN "               \
		"pragma_index_list(m.name)"                                                  \
		" i JOIN pragma_index_xinfo(i.name) x" CATALOG_OLDER which " AND x.key"      \
		" UNION ALL SELECT "                                                         \
		"0,2,-x.id,x.seq,'table',m.name,2,x.\"from\",x.\"table\",x.\"to\","          \
		"x.on_delete,x.on_update,x.seq,0 FROM sqlite_schema m JOIN "                 \
		"pragma_foreign_key_list(m.name) x" CATALOG_OLDER which                      \
		" UNION ALL SELECT 0,0,0,0,m.type,m.name,m.sql,m.tbl_name,0,0,0,0,0,0 FROM " \
		"sqlite_schema m WHERE m.type='index' AND (instr(m.name,'.')=0 OR "          \
		"m.tbl_name IN (SELECT m.name FROM sqlite_schema m" CATALOG_OLDER which      \
		")) AND" which CATALOG_END
#define CATALOG_SQL CATALOG_SQL_OF(CATALOG_CLIENTS)

/* A database keeps the collation that CREATE or ALTER DATABASE gave it in the view
 * CATALOG_DEFAULTS. Without one, see catalog_set_default(). */
struct catalog_defaults {
	char text[160];
};
/* The statement that makes the view. */
struct catalog_defaults catalog_defaults(uint16_t collation);

/* `answer`: the result of CATALOG_SQL. */
int catalog_new(struct catalog **ret_catalog, const char *database, const struct sql_answer *answer,
		struct err *e);
/* Applies a series of changes, each encoded (common/proto/wire.h) as the number and the names of
 * tables and views, then the number and the bytes of the rows that CATALOG_SQL now has for those
 * and their indexes and triggers. It does not set `index`. After a failure the catalog can only be
 * freed. */
int catalog_update(struct catalog *c, struct slice changes, struct err *e);
/* Is it complete, and not mostly replaced definitions, whose memory only catalog_free() releases?
 */
bool catalog_may_update(const struct catalog *c);
/* Returns a copy that later changes do not affect, which another thread may read. It shares the
 * definitions, which therefore stay until both are freed. NULL: no memory. */
struct catalog *catalog_copy(struct catalog *c);
void catalog_free(struct catalog *c);
/* Sets the collation, unless the database has stored one. It begins as COLLATION_UTF8MB4_BIN. */
void catalog_set_default(struct catalog *c, uint16_t collation);

/* NULL: there is none. Regardless of case. A temporary table has its stored name. */
const struct catalog_table *catalog_table(const struct catalog *c, struct slice name);
/* NULL: there is none. */
const struct catalog_index *catalog_index(const struct catalog *c, struct slice name);
/* `word`: PROCEDURE, FUNCTION. NULL: there is none. */
const struct definition *catalog_routine(const struct catalog *c, enum word word,
					 struct slice name);
/* Where a table of this name is: the catalog itself, or that of the temporary ones. */
const struct catalog *catalog_with(const struct catalog *c, struct slice name);

/* Sorts the tables, after a change by hand. */
void catalog_sort(struct catalog *c);

#endif
