/* FLUSH TABLES WITH READ LOCK: no table of any database changes until UNLOCK TABLES or the end of
 * the session. Unlike LOCK TABLES, it outlasts START TRANSACTION.
 *
 * The databases are locked one after the other, each by a hidden table like those of LOCK TABLES
 * (locked.h). If one cannot be locked, the others are released and the statement fails. File
 * systems and databases that are created later are not locked, so the session cannot use them;
 * nor can it write, except to temporary tables.
 *
 * It needs the privilege LOCK TABLES in every database, and FEATURE_READ_LOCK.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_READ_LOCK_H
#define DROVER_AGENT_MYSQL_SESSION_READ_LOCK_H

#include "common/buf.h"

struct read_lock {
	struct buf databases; /* their names, each ended by a NUL; empty: there is no lock */
	size_t asked;	      /* the lock was requested for those before this offset */
	uint32_t number;      /* in the name of the hidden tables */
};

struct mysql_session;

void read_lock_init(struct read_lock *l);
void read_lock_done(struct read_lock *l);

/* Takes the lock and answers the client. */
void read_lock_run(struct mysql_session *s);
/* Releases it soon, without waiting. */
void read_lock_leave(struct mysql_session *s);
/* true: the session's own lock forbids run.d, and the client has been sent the error. */
bool read_lock_refuses(struct mysql_session *s);

#endif
