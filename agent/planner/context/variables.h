/* The variables of a session: system variables that differ from their default, and the user's
 * @variables.
 *
 * Values are stored as text; numbers are returned as numbers. Decimals and large unsigned numbers
 * of the user's keep all their digits, which variables_own has. Bounds: VARIABLES_MAX variables of
 * both kinds together, VARIABLE_BYTES_MAX per system variable, and VARIABLES_USER_BYTES_MAX for all
 * of the user's.
 *
 * Threads: the session's.
 */
#ifndef DROVER_AGENT_PLANNER_CONTEXT_VARIABLES_H
#define DROVER_AGENT_PLANNER_CONTEXT_VARIABLES_H

#include "agent/planner/context/sql_mode.h"
#include "common/err.h"
#include "common/mysql/collation.h"
#include "common/mysql/type.h"
#include "common/proto/isolation.h"

#define VARIABLES_MAX 128
#define VARIABLE_BYTES_MAX 65536
#define VARIABLES_USER_BYTES_MAX (16 << 20)
#define VARIABLE_NAME_MAX 65
#define MYSQL_COLLATION "utf8mb4_0900_ai_ci" /* the default with mysql_defaults */
#define MYSQL_COLLATION_ID 255
#define LOCK_WAIT_MAX_S (14 * 86400)

struct lock_waits {
	uint32_t row_ms;   /* innodb_lock_wait_timeout */
	uint32_t table_ms; /* lock_wait_timeout */
};

static inline uint32_t lock_wait_ms(uint64_t wait_s)
{
	return (uint32_t)(wait_s < LOCK_WAIT_MAX_S ? wait_s : LOCK_WAIT_MAX_S) * 1000;
}

/* The defaults that come from the node's settings. */
struct node_defaults {
	uint32_t lock_wait_ms;
	bool mysql;  /* mysql_defaults */
	bool compat; /* mysql_compat = 8.4, which implies mysql_defaults */
	bool replica;
	bool event_scheduler;
	bool no_replay; /* the session's proxy cannot replay transactions */
	bool corrected; /* FEATURE_CORRECTIONS */
	bool rejects;	/* `corrected`, and mysql_checks = reject */
};

struct variable {
	char name[VARIABLE_NAME_MAX]; /* lower case; the user's begin with @ */
	enum value_type type;
	struct buf text;
	struct my_type as;	/* a DECIMAL, or a BIGINT UNSIGNED; MY_UNKNOWN: as `type` says */
	struct my_type text_as; /* of a string, for its collation; MY_UNKNOWN: the connection's */
};

struct variables {
	struct variable *items;
	uint32_t n;
	struct variables *global; /* what SET GLOBAL has set; NULL: there is no such thing */
	/* Read-only values: @@warning_count, @@error_count, @@pseudo_thread_id, @@last_insert_id,
	 * @@in_transaction, @@hostname (NULL: not known). */
	uint32_t warnings_n, errors_n, connection;
	uint64_t last_id;
	bool in_transaction;
	const char *hostname;
	const struct node_variables *node; /* defaults.h; NULL: not known */
	struct node_defaults defaults;
	char lock_wait_text[12]; /* its lock_wait_ms in seconds, rounded up */
	struct lock_waits lock_waits;
	bool plan_cache;		 /* drover_plan_cache */
	bool rewrites;			 /* drover_rewrites */
	enum sql_level read_consistency; /* drover_read_consistency */
	bool replicates;		 /* drover_replication_role */
	bool replays;			 /* drover_transaction_replay */
	enum isolation isolation;	 /* transaction_isolation */
	bool snapshot_isolation;	 /* innodb_snapshot_isolation */
	/* What the settings mean for every statement; 0: no limit. */
	uint64_t select_limit; /* sql_select_limit */
	uint32_t timeout_ms;   /* max_execution_time, max_statement_time */
	uint32_t write_ms;     /* only the latter */
	bool limits_select;    /* select_limit applies, even if it is 0 */
	bool safe_updates;     /* sql_safe_updates */
	bool autocommit, foreign_key_checks;
	bool read_only; /* transaction_read_only */
	unsigned modes; /* enum my_mode */
	struct slice modes_text;
	struct slice zone; /* time_zone; empty if it is UTC */
	/* The collation of literals: collation_connection if it was set explicitly, or the default
	 * if it was only implied by a character set. */
	uint16_t collation;
	uint16_t named_collation; /* 0: none was named */
	/* All system variables that were set, with their values: if this is equal, statements have
	 * the same meaning (agent/mysql/session/plans.h). */
	struct buf settings;
	bool changed; /* set when a variable changes; the owner clears it */
};

void variables_init(struct variables *v);
void variables_done(struct variables *v);
/* Initializes a session's variables from the global values. */
void variables_begin(struct variables *v, struct variables *global);
/* Applies to the variables that were not set. Cheap if nothing has changed. */
void variables_follow(struct variables *v, struct node_defaults defaults);
/* Into variables that were just initialized. Fails as variables_set. */
int variables_copy(struct variables *to, const struct variables *from, struct err *e);

/* Copies only `items` and `named_collation`, without checking them. false: no memory. */
bool variables_replace(struct variables *v, const struct variables *values);

/* `name` as written: "@mine", "@@autocommit", "@@session.sql_mode", "autocommit". A user's variable
 * that was never set is NULL, and a decimal with more digits than a real has is a text. false: no
 * such system variable. The value is valid until the next change. */
bool variables_get(const struct variables *v, struct slice name, struct value *ret_value);
/* A system variable as SHOW VARIABLES has it; NULL: there is none. */
const struct setting *variables_shown(const struct variables *v, struct slice name,
				      struct slice *ret_text);
/* Was the system variable given a value? */
bool variables_is_set(const struct variables *v, const char *name);
/* Is it on? For variables that are switches. */
bool variables_on(const struct variables *v, const char *name);
/* ERR_NOT_FOUND: no such system variable; ERR_REFUSED: it cannot be set, or not so; ERR_LIMIT. The
 * texts are MySQL's errors. NULL sets a system variable to its default (settings.h). */
int variables_set(struct variables *v, struct slice name, const struct value *value, struct err *e);
/* Returns a system variable to the node's default, as if it had never been set. */
void variables_unset(struct variables *v, const char *name);
/* Of literals, and of databases that have no stored collation. */
uint16_t variables_default_collation(const struct variables *v);
/* The collation that a character set implies; NULL: there is no such set. */
const struct my_collation *variables_charset(const struct variables *v, struct slice charset);
/* Resets `collation` to the default, since the one set at login is only the driver's choice. */
void variables_disown_collation(struct variables *v);

/* A user's variable without its @; NULL: it was never set. */
const struct variable *variables_own(const struct variables *v, struct slice name);
/* Its value, as variables_get has it. */
struct value variables_user(const struct variables *v, struct slice name);
/* Gives it a value of that type, MY_UNKNOWN if there is none. Fails as variables_set. */
int variables_assign(struct variables *v, struct slice name, const struct value *value,
		     struct my_type type, struct err *e);

/* The i-th system variable, sorted by name; false after the last. */
bool variables_list(const struct variables *v, size_t i, const char **ret_name,
		    struct value *ret_value);

#endif
