/* The requests with which a node takes over a proxy's session from another node (failover.h).
 *
 * They have no effect but the fences (agent/store/fence.h). So after a failure, any node can try
 * again with the same record.
 *
 * Threads: the one that owns the session.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_TAKEOVER_H
#define DROVER_AGENT_MYSQL_SESSION_TAKEOVER_H

#include "common/proto/sql.h"

struct mysql_session;

/* failure NULL: it has succeeded. Not called if the connection is lost meanwhile. */
typedef void takeover_then(struct mysql_session *s, const struct err *failure);

/* What becomes of a command that the old node may have received. */
enum takeover_command { TAKEOVER_IDLE, TAKEOVER_REPEATED, TAKEOVER_ABANDONED };

struct session_takeover {
	takeover_then *then;
	enum takeover_command command;
	uint64_t old_client;
	struct buf namespaces; /* to be fenced, each ended by a NUL; "": group 0 */
	size_t next;
	bool fences;		/* the pending request is a fence, not the wait to catch up */
	uint64_t last_sequence; /* of the old client's writes */
	bool has_response;	/* the whole response to last_sequence is stored */
	bool forgotten;		/* a namespace may have forgotten a write of the command */
};

/* These two are commands (session.h). The first waits until this node has the latest users and
 * namespaces. Call the second after it, when the session's state and record are restored. */
void takeover_catch_up(struct mysql_session *s, uint32_t timeout_ms, takeover_then *then);
void takeover_begin(struct mysql_session *s, uint64_t old_client, enum takeover_command command,
		    takeover_then *then);
void takeover_answered(struct mysql_session *s, const struct sql_answer *a);
void takeover_done(struct session_takeover *t);

#endif
