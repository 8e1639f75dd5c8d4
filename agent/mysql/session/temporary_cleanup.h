/* Removes the temporary tables (temporary.h) that no session owns any more.
 *
 * A node checks a database when one of its sessions has dropped tables there or has ended, and all
 * databases periodically for the tables of dead nodes. To show that it is alive, a node whose
 * sessions have temporary tables holds a named lock (advisory.h) with its process in the name: it
 * is renewed as long as the node lives and reaches the leader, and when it is not, the sessions end
 * before others may remove their tables.
 *
 * Bounds: one request at a time; CLEANUP_NAMES_BYTES_MAX of table names per database.
 *
 * Threads: the MySQL server's main thread, without the lock of a loop; any for
 * temporary_cleanup_note() and temporary_cleanup_suspect().
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_TEMPORARY_CLEANUP_H
#define DROVER_AGENT_MYSQL_SESSION_TEMPORARY_CLEANUP_H

#include "agent/mysql/session/advisory.h"

#define CLEANUP_LOOK_MS 2000 /* between routine checks of two databases */
#define CLEANUP_SUSPECT_MS (LOCKS_DEAD_MS + 10000)
#define CLEANUP_AGAIN_MS 500  /* before another attempt */
#define CLEANUP_DROPS_MAX 128 /* in a request */
#define CLEANUP_NAMES_BYTES_MAX (1u << 20)

struct shared;

enum temporary_cleanup_step {
	CLEANUP_IDLE,
	CLEANUP_LISTS, /* reads which tables there are */
	CLEANUP_SEES,  /* whether another process still has its tables */
	CLEANUP_DROPS,
};

struct temporary_cleanup {
	struct shared *shared;
	uint64_t looked_ms, lived_ms;
	uint64_t begin_ms; /* earliest start of the next check */
	size_t next;	   /* position in the list of all databases */

	pthread_mutex_t lock;		 /* guards these three */
	struct buf noted;		 /* databases to look at, each ended by a NUL */
	char suspect[SQL_NAMESPACE_MAX]; /* checked first, for a while after suspect_ms */
	uint64_t suspect_ms;

	enum temporary_cleanup_step step;
	char database[SQL_NAMESPACE_MAX];
	bool in_turn;	  /* a routine check: a stale read is sufficient */
	struct buf names; /* the tables, each ended by a NUL */
	size_t at;
	char process[17]; /* the last one that was looked at */
	bool lives;
	struct buf drops; /* the tables to drop, in the same format */
	bool again;	  /* some cannot be dropped yet */

	struct server_request server_request;
	struct buf answer; /* written before server_request.answered is set */
};

void temporary_cleanup_init(struct temporary_cleanup *all, struct shared *shared);
/* Call at least once a second. */
void temporary_cleanup_turn(struct temporary_cleanup *all, uint64_t now_ms);
/* A session has dropped tables in this database, or has ended. */
void temporary_cleanup_note(struct temporary_cleanup *all, const char *database);
/* A client's lock wait has timed out in this database; the holder may be dead. */
void temporary_cleanup_suspect(struct temporary_cleanup *all, const char *database);
/* Is no check due or in progress? */
bool temporary_cleanup_is_idle(struct temporary_cleanup *all);

#endif
