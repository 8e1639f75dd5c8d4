/* A request that the server makes on its own before a client's statement goes on.
 *
 * The statement's plan, database and purpose are set aside, and are back in place when the answer
 * is passed on. The request goes the same way as the session's others, to the leader if necessary.
 * If the connection is lost meanwhile, `then` is not called.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_PREREQUISITE_H
#define DROVER_AGENT_MYSQL_SESSION_PREREQUISITE_H

#include "agent/planner/plan.h"

struct mysql_session;

struct prerequisite_request {
	const char *database;
	struct slice sql;	   /* empty: no statement */
	const struct value *param; /* its only parameter, or NULL */
	bool as_admin;
	bool locks;	/* it creates the hidden table of a lock (locked.h) */
	bool savepoint; /* the statement sets, releases or rolls back to one */
	bool linearizable;
	uint32_t flags;
	enum sql_step step; /* the transaction step to send */
	uint64_t client;    /* client id of a snapshot's transaction; 0: the session's */
	void (*then)(struct mysql_session *s, const struct sql_answer *a);
};

struct prerequisite {
	void (*then)(struct mysql_session *s,
		     const struct sql_answer *a); /* NULL: none is running */
	struct plan d;
	char database[SQL_NAMESPACE_MAX];
	int purpose;
	bool linearizable;
};

void prerequisite_send(struct mysql_session *s, const struct prerequisite_request *r);
void prerequisite_answered(struct mysql_session *s, const struct sql_answer *a);
void prerequisite_done(struct prerequisite *t);

#endif
