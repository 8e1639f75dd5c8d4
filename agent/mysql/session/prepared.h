/* Prepared statements. Their text is kept and planned at each execution, since the plan may depend
 * on the session. The store caches SQLite's prepared statements by their text.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_PREPARED_H
#define DROVER_AGENT_MYSQL_SESSION_PREPARED_H

#include "agent/planner/context/param.h"
#include "agent/planner/context/sql_mode.h"
#include "common/proto/sql.h"

#define PREPARED_TOO_MANY_PARAMS "Prepared statement contains too many placeholders"

/* The modes that an execution takes from the time of preparing, since they decide what the text
 * means. The others, such as strict mode, are the session's current ones, as in MySQL. */
#define PREPARED_MODES                                                                      \
	(MODE_REAL_AS_FLOAT | MODE_PIPES_AS_CONCAT | MODE_ANSI_QUOTES | MODE_IGNORE_SPACE | \
	 MODE_ANSI | MODE_ONLY_FULL_GROUP_BY | MODE_NO_UNSIGNED_SUBTRACTION |               \
	 MODE_NO_BACKSLASH_ESCAPES | MODE_HIGH_NOT_PRECEDENCE | MODE_SQLITE)

struct mysql_prepared {
	struct mysql_prepared *next;
	char name[64 * 4 + 1];		  /* from PREPARE; "": binary protocol, found by id */
	char database[SQL_NAMESPACE_MAX]; /* the session's when it was prepared */
	unsigned modes;			  /* likewise its sql_mode */
	uint32_t id, params_n;
	struct param *params;
	size_t long_bytes;
	bool has_long_data;	    /* for its next execution */
	struct wire_cursor *cursor; /* belongs to the wire layer */
	bool has_rows;		    /* the client has not fetched the cursor's end */
	/* For saved.h. `used` and `changed` are cleared each time it saves the session's
	 * statements; the other two flags are its own bookkeeping. */
	bool used, changed;
	bool saved, unfinished;
	size_t text_n;
	char text[];
};

struct mysql_session;

/* The client's commands (session.h). */
void prepared_prepare(struct mysql_session *s, struct slice sql);
struct mysql_prepared *prepared_find(struct mysql_session *s, uint32_t id); /* NULL: unknown */
/* Discards what the last execution has left. Then set p->params, and call prepared_execute(). The
 * values must stay valid until the session is idle. */
void prepared_begin(struct mysql_session *s, struct mysql_prepared *p);
void prepared_execute(struct mysql_session *s, struct mysql_prepared *p, bool cursor);
/* Appends to the value of a parameter. false: the values are larger than a request may be. */
bool prepared_long_data(struct mysql_session *s, struct mysql_prepared *p, uint16_t at,
			struct slice data);
void prepared_reset(struct mysql_session *s, struct mysql_prepared *p);
void prepared_remove(struct mysql_session *s, uint32_t id);

/* The statement in whose text run.at is; NULL: none, or it is that of a routine which it calls. */
const struct mysql_prepared *prepared_current(const struct mysql_session *s);

/* NULL: the session has too many. */
struct mysql_prepared *prepared_add(struct mysql_session *s, uint32_t id, struct slice sql);
/* The steps of preparing. NULL: the session has too many, and the statement has been refused. */
struct mysql_prepared *prepared_keep(struct mysql_session *s, struct slice sql);
void prepared_go_on(struct mysql_session *s);			   /* its tables are known now */
bool prepared_expect(struct mysql_prepared *p, uint32_t params_n); /* false: no memory */
/* Asks for the columns of what run.d may return. */
void prepared_describe(struct mysql_session *s);
void prepared_described(struct mysql_session *s, struct sql_result *rows); /* NULL: no columns */
void prepared_failed(struct mysql_session *s);
void prepared_free_all(struct mysql_session *s);

#endif
