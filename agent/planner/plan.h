/* A plan: the SQLite statements that a client's statement becomes, and what the session must know
 * to run them and report the result. plan_next() (planner.h) builds it from MySQL's SQL, and
 * translate_next() from statements outside MySQL's grammar.
 *
 * Bounds: PLAN_STATEMENTS_MAX statements of PLAN_SQL_BYTES_MAX bytes in total.
 */
#ifndef DROVER_AGENT_PLANNER_PLAN_H
#define DROVER_AGENT_PLANNER_PLAN_H

#include "agent/planner/context/variables.h"
#include "common/mysql/parse/lexeme.h"
#include "common/mysql/parse/tree.h"
#include "common/mysql/type.h"
#include "common/proto/permission.h"
#include "common/proto/sql.h"

/* More than a request takes: bytes are written in hexadecimal, and a value may be repeated. The
 * session sends large literals as parameters. */
#define PLAN_SQL_BYTES_MAX (8 * SQL_REQUEST_BYTES_MAX)
#define PLAN_STATEMENTS_MAX 192
#define PLAN_CLASSED_PARAMS_MAX 64

/* The statements that SHOW STATUS counts as Com_begin and so on. */
enum plan_counted {
	COUNTED_BEGIN,
	COUNTED_COMMIT,
	COUNTED_DELETE,
	COUNTED_INSERT,
	COUNTED_ROLLBACK,
	COUNTED_SELECT,
	COUNTED_UPDATE,
	COUNTED_N
};

/* The server's counters, for SHOW STATUS. */
struct plan_status {
	uint64_t uptime_s, questions, slow, received_bytes, sent_bytes, denied, aborted;
	uint64_t opened_tables, plan_hits, plan_misses, commands[COUNTED_N];
	unsigned connections, connections_all, connections_most;
	unsigned running, open_tables;
	/* The figures are too costly for every statement: this sets them, unless it is NULL. */
	void (*count)(struct plan_status *status);
	const void *server;
};

/* What a statement can query about its session. */
struct plan_session {
	const char *database; /* "": none chosen */
	const char *user;     /* "name@host" */
	const char *account;  /* common/proto/account.h; NULL: as `user` */
	const char *cipher;   /* "": not encrypted */
	bool admin;
	uint32_t connection;
	uint64_t last_id;
	int64_t changes;
	int64_t found_rows;	/* negative: not known */
	uint32_t last_rewrites; /* plan.rewrites of its last statement on rows */
	const struct variables *variables;
	struct plan_status status;
	/* Every node has our MySQL functions (FEATURE_MYSQL_FUNCTIONS), or at least this one, which
	 * serves reads outside transactions. Otherwise SQLite's functions are used. */
	bool functions, reads_here;
	bool format_2;		 /* FEATURE_MYSQL_FORMAT_2 */
	bool reports_duplicates; /* FEATURE_DUPLICATE_LOCKS */
	bool applications;	 /* FEATURE_APPLICATIONS */
	bool typed;		 /* FEATURE_TYPED_REQUESTS */
	bool effects;		 /* FEATURE_EFFECTS */
	/* Results of the functions that the session evaluates (calls.h), in statement order.
	 * `describes`: the statement will not run, so they may have any value. */
	const struct value *answers;
	uint32_t answers_n;
	bool describes;
	const struct param *params; /* with which a prepared statement is executed */
	uint32_t params_n;
	const struct results *results;	   /* of stored functions: routine/results.h */
	const struct routine_frame *frame; /* of the routine whose statement it is; NULL: none */
	bool dynamic; /* it comes from PREPARE, and sees no variables of the routine */
	const struct table_set
		*vanished; /* databases that an earlier attempt found missing, or NULL */
			   /* The i-th database's name; NULL after the last. */
	const char *(*databases)(void *ctx, size_t i);
	permission_lookup *privileges;			     /* NULL: everybody has all */
	bool (*has_account)(void *ctx, const char *account); /* NULL: all exist */
	/* As users_list_grants() (agent/members/users.h), for the accounts that the user may see in
	 * this table of the database mysql. */
	struct grant *(*grants)(void *ctx, const char *table, size_t *ret_n);
	/* Appends a database's options, as in CREATE NAMESPACE; NULL: none has any. */
	void (*options)(void *ctx, const char *database, struct buf *b);
	void *ctx;
};

struct permission_checker plan_checker(const struct plan_session *s);
/* The user's privileges on a table, and those that the user lacks on a whole database. */
uint32_t plan_privileges(const struct plan_session *s, const char *database, struct slice table);
uint32_t plan_denied(const struct plan_session *s, const char *database);

enum plan_kind {
	PLAN_READ,    /* only reads */
	PLAN_WRITE,   /* changes rows or definitions */
	PLAN_AUTO,    /* SQLite's own: the execution decides */
	PLAN_NOTHING, /* nothing to execute */
	PLAN_USE,     /* changes to `database` */
	PLAN_SET,     /* the statement's columns are the new values of `names` */
	PLAN_BEGIN,
	PLAN_COMMIT,
	PLAN_ROLLBACK,
	PLAN_SAVEPOINT, /* SAVEPOINT, RELEASE, ROLLBACK TO: in `sql` */
	PLAN_KILL,	/* ends connection `id`, or with `only_query` its statement */
	PLAN_WARNINGS,
	PLAN_PROCESSES,
	PLAN_SESSION,  /* `tree` is for the session */
	PLAN_DATABASE, /* CREATE, DROP or list databases; runs in none */
};

#define PLAN_LENGTH_MAX 16777216 /* for a string of unknown length, as in MariaDB */

/* A result's column as the planner (planner.h) describes it to the client. */
struct plan_column {
	struct slice name;     /* the alias, if it has one */
	struct slice original; /* the table's name for it; empty: an expression */
	struct slice table, original_table, database; /* empty: none */
	struct my_type type;
	uint32_t flags; /* enum my_column_flag */
	uint8_t sent;	/* enum my_base: an integer's type in the protocol; 0: that of `type` */
	bool merged;	/* its query is one that MySQL merges into an outer one */
	bool quotient;	/* of a query in FROM: it has more digits than it shows */
	bool fraction;	/* of a query in FROM: typed.fraction */
	bool has_hex;	/* typed.has_hex */
	bool computed;	/* by a view, subquery or UNION, so it may not fit its type */
	bool coercible; /* a string literal: the other operand decides the collation */
	bool dumped;	/* a dump must be able to tell reals from integers: dump/dump_rows.h */
	/* The table's column that it shows: scope_origin(). Valid only during planning. */
	const struct scope_table *origin_table;
	const struct scope_column *origin;
};

/* What a statement assigns while it runs. */
struct plan_assigned {
	struct slice name; /* of a user's variable */
	bool is_id;	   /* LAST_INSERT_ID(x) */
	bool is_system;	   /* a system variable, which triggers only read */
	struct my_type type;
};

/* Which id is reported to the client after an INSERT. */
enum plan_ids {
	IDS_GUESSED, /* any table: the first id, guessed as the last rowid - new rows + 1 */
	IDS_NONE,
	IDS_NUMBERED, /* the first id that the table has generated */
	IDS_GIVEN,    /* the last row's */
	IDS_PARAM,    /* IDS_NUMBERED if the parameter `id_param` is NULL or 0, else IDS_GIVEN */
};

/* The info string of an OK packet: mysql_info(), and changedRows in npm's clients. */
enum plan_info {
	INFO_NONE,
	INFO_FOUND,   /* an UPDATE: rows found, and changed */
	INFO_GIVEN,   /* an INSERT of `records` rows */
	INFO_TAKEN,   /* … of a query's rows; ALTER TABLE: of those that were copied */
	INFO_TALLIED, /* … of rows that may conflict */
};

/* What a statement does with temporary tables (context/temporary_tables.h). */
enum plan_temporary {
	TEMPORARY_NONE,
	TEMPORARY_USED,
	TEMPORARY_CHANGED, /* it changes rows or definitions of such a table only */
	TEMPORARY_MADE,	   /* CREATE and DROP TEMPORARY, which leave the transaction open */
	TEMPORARY_FILLED,  /* the rows of CREATE TEMPORARY TABLE … SELECT */
	TEMPORARY_LOCKED,  /* LOCK TABLES, which makes hidden tables, too (locked.h) */
};

/* A message that accompanies the result, for SHOW WARNINGS. */
struct plan_note {
	struct plan_note *next;
	unsigned number;
	struct slice text;
	bool warning; /* a value was changed */
};

/* The offset by which an UPDATE temporarily lowers new key values (dml/update_shift.c). */
#define PLAN_DEPTH 4611686018427387904

/* A further database that a query reads: source i + 1 of its request (common/proto/sql.h). */
struct plan_attached {
	char database[SQL_NAMESPACE_MAX];
	uint64_t schema;
};

/* Tables by the hashes of their names, as a catalog spells them. */
#define TABLE_SET_MAX 32
struct table_set {
	bool any; /* it may have every table */
	uint32_t n;
	uint64_t hashes[TABLE_SET_MAX];
};

void table_set_add(struct table_set *set, struct slice name);
bool table_set_has(const struct table_set *set, struct slice name);
bool table_set_meets(const struct table_set *a, const struct table_set *b);

struct plan {
	enum plan_kind kind;
	enum word verb; /* of the client's statement: W_SELECT for any query, W_INSERT, W_DROP, … */
	/* Of all columns, or of `names`; NULL: not known. They live in `memory`, which belongs to
	 * the statement.
	 */
	struct plan_column *columns;
	uint32_t columns_n;
	struct ast_memory memory;
	const struct ast *tree; /* PLAN_SESSION; it points into the text */
	struct plan_note *notes;
	uint32_t notes_omitted; /* further ones, which are only counted */
	/* The planner's error, if SQLite tries the statement anyway (translate/fallback.h). */
	const struct err *refusal;
	const struct err *if_missing; /* of a stand-in: emit_stand_in() */
	bool falls_back; /* it is neither MySQL's SQL nor one of drover's own statements */
	enum plan_ids ids;
	uint32_t id_param;	/* from 0 */
	struct my_type id_type; /* of the column that stores it */
	unsigned numbers_from;	/* the statement, from 1, with the first numbered row; 0: any */
	bool offers_ids;	/* only the store knows which row got the first generated id */
	bool gives_id;		/* it is a write that calls LAST_INSERT_ID(x) */
	/* The target view lacks the id column, so LAST_INSERT_ID() does not change. */
	bool hides_id;
	enum plan_info info;
	uint32_t records;
	/* INSERT IGNORE of `records` rows: the warning for each skipped row; 0: none. */
	unsigned skips;
	/* The statement, from 1, that gives shifted keys their final values (dml/update_shift.c).
	 * Its rows are not counted, since the UPDATE before it has counted them. 0: none. */
	unsigned lifts;
	/* A foreign key that fails is another table's, which refers to this one: error 1451. */
	bool parents;
	bool counts;  /* rows are counted as MySQL does (SQL_COUNT_CHANGED) */
	bool defines; /* each node carries the statements out itself (SQL_DEFINE) */
	/* If it fails at a unique key, it can be planned again to name value and key. */
	bool hides_duplicate;
	/* The offsets of the calls of stored functions that it may not need (routine/results.h). */
	uint32_t *deferred;
	unsigned deferred_n;
	enum plan_temporary temporary;
	/* It names the caller's per-user tables as they are stored (agent/planner/per_user.h). */
	bool per_user;
	/* If p is set: the session's DUMP_ROWS_VARIABLE after success (dump/dump_rows.h). */
	struct slice restores;
	struct slice first_use; /* PLAN_WAITS: the per-user table to create for the caller */
	/* The plan has a value that was valid only during planning, such as LAST_INSERT_ID(), or
	 * does not query or change rows. */
	bool uncacheable;
	/* In `memory` (authorize.h). With `authorized` or `checked`, the store need not check `sql`
	 * again (agent/request/base/local_api.h). */
	struct slice permissions;
	bool authorized, checked;
	/* The parameters assumed to be strings, numbers, operands of exact arithmetic, anything but
	 * blobs that may mean something else (param.h), dates, times, anything but numbers,
	 * anything but strings, doubles, anything but doubles, anything but large numbers,
	 * anything but strings that look like those, and anything but decimals, by plan_param_bit.
	 */
	uint64_t text_params, number_params, sum_params, unambiguous_params, date_params,
		time_params, bytes_params, stringless_params, real_params, realless_params,
		no_large_params, no_lookalike_params, no_decimal_params;
	/* The parameters whose enum param_class it depends on, a bit for each, and these classes.
	 */
	uint64_t classed_params;
	uint8_t param_classes[PLAN_CLASSED_PARAMS_MAX];
	uint32_t rewrites; /* a bit for each enum optimizer_rule that has changed it */
	uint64_t schema;   /* the entry whose definitions it was planned with; 0: none */
	struct buf sql;	   /* the translated statements, one after another */
	uint32_t ends[PLAN_STATEMENTS_MAX];
	unsigned statements_n;
	/* In `memory`; for the first descriptors_n statements. */
	struct sql_descriptor *descriptors;
	unsigned descriptors_n;
	uint16_t params_of[PLAN_STATEMENTS_MAX]; /* how many leading parameters each takes */
	uint32_t params_n;			 /* of the client's statement */
	/* In `memory`, if the parameters are lifted literals (expr/lift.h) or packed rows. */
	const struct value *values;
	struct table_set tables; /* that it reads or writes, apart from triggers and foreign keys */
	struct slice target;	 /* the table that it writes; empty if there may be several */
	bool on_rows;		 /* it queries or changes rows, or explains that */
	bool changes_schema;	 /* such a statement first commits an open transaction */
	struct slice digest;	 /* the normalized statement, if it is known already */
	char database[SQL_NAMESPACE_MAX]; /* to run in, or to use; "": the session's */
	bool needs_database;		  /* it names tables without a database */
	bool commits;	    /* commits the open transaction, even if it changes nothing */
	bool names_tables;  /* it uses data, and so belongs to a transaction */
	bool locks;	    /* SELECT … FOR UPDATE, or */
	bool shares;	    /* … FOR SHARE, LOCK IN SHARE MODE */
	bool locks_nested;  /* such a clause is in a subquery */
	bool reads_written; /* a stored function queries a table that it writes */
	bool chain;	    /* COMMIT AND CHAIN */
	bool release;	    /* COMMIT RELEASE: the connection ends */
	bool read_only;	    /* START TRANSACTION READ ONLY */
	bool consistent;    /* START TRANSACTION WITH CONSISTENT SNAPSHOT */
	struct plan_attached *attached; /* in `memory`; if there are any, `database` is set */
	unsigned attached_n;
	bool only_query;
	bool evaluates; /* PLAN_SET: the row has the values that PREPARE or EXECUTE waits for */
	bool full;	/* SHOW FULL PROCESSLIST */
	bool waits;	/* it sets its own lock wait timeout, `wait_s` */
	uint32_t wait_s;
	uint32_t hinted_ms; /* MAX_EXECUTION_TIME; 0: none */
	/* SET STATEMENT … FOR: these hold instead of the session's. */
	bool has_settings, foreign_key_checks;
	uint32_t timeout_ms, write_ms;
	struct lock_waits lock_waits;
	uint64_t id;
	bool drops;			  /* the database `database` */
	bool moves_leader;		  /* of the session's database */
	const struct event_change *event; /* ddl/event.h, in `memory`; or NULL */
	uint16_t collation; /* of a database that is made: catalog_defaults(); 0: none is given */
	/* SET, SELECT … INTO: the variables' names, each ended by a NUL */
	struct buf names;
	uint32_t names_n;
	/* In `memory`, if SQLite's plan is shown as MySQL's (explanation.h); or NULL. */
	struct explanation *explanation;
	bool finds_rows; /* the last statement's only value is for FOUND_ROWS() */
	/* The statement, from 1, that queries the warnings and ids of the earlier ones; 0: none. */
	unsigned warned;
	/* Any warning would be a trigger's, which MySQL discards. The store cannot tell them apart.
	 */
	bool drops_warnings;
	/* The result's rows are not for the client: each is a changed row, with its rowid as the
	 * second value. */
	bool returns_ids;
	/* The OFFSET of a query, which FOUND_ROWS() includes: a number, or a parameter from 1. */
	int64_t offset_rows;
	uint32_t offset_param;
	bool keeps_found_rows; /* SHOW WARNINGS */
	/* What the statement assigns while it runs: the first of `sql` gives them the session's
	 * values, the last one returns their new ones. */
	struct plan_assigned *assigned;
	uint32_t assigned_n;
};

/* From the 65th on, parameters share their bits. */
static inline uint64_t plan_param_bit(uint64_t number)
{
	return 1ull << number % 64;
}

void plan_init(struct plan *d);
void plan_done(struct plan *d);
void plan_clear(struct plan *d); /* for the next statement */
/* Ends the statement at the end of `sql`, or appends one. It has no parameters and no descriptor.
 * Without space for it, `sql` fails. */
void plan_end_statement(struct plan *d);
void plan_add(struct plan *d, struct slice sql);
struct slice plan_statement(const struct plan *d, unsigned i);
/* The number of an attached database, from 1; 0: it is not attached. */
unsigned plan_source(const struct plan *d, struct slice database);

#endif
