/* A volume's internal state. volume.c opens and closes it, volume_request.c sends operations,
 * volume_session.c keeps the session and the stock of inode numbers. Private to console/fs.
 *
 * References are held by the owner, by each request until the client has answered it, and by
 * functions that wait. So volume_close need not wait for a cluster that does not answer: it takes
 * `done` from the requests under way and fails them itself; the client's answers come later, if at
 * all, and are ignored.
 */
#ifndef DROVER_CONSOLE_FS_VOLUME_STATE_H
#define DROVER_CONSOLE_FS_VOLUME_STATE_H

#include "common/link/timer.h"
#include "console/fs/volume.h"

#include <pthread.h>

#define VOLUME_BEAT_US (FS_SILENCE_MS / 3 * 1000ull)
#define VOLUME_CALLERS_MAX 64		     /* requests sent at the same time */
#define VOLUME_WAITING_MAX 4096		     /* requests that wait for one of them to end */
#define VOLUME_WAITING_BYTES_MAX (64u << 20) /* above either of them: ERR_BUSY */
#define VOLUME_REPLACED "file system %s was replaced by another one; mount it again"

struct volume_request {
	struct volume_request *prev, *next;
	struct volume *volume;
	struct caller *caller; /* once it is sent */
	volume_done *done;     /* NULL: volume_close has ended it */
	void *ctx;
	bool writes;
	bool unsent; /* could not be started; volume_drop_unsent frees it */
	unsigned flags;
	uint64_t session; /* that its operations name; 0: none */
	size_t n;
	struct buf statement;
};

struct volume_requests {
	struct volume_request *first, *last;
};

/* A request that one thread makes for all threads that need its result. */
struct volume_shared_call {
	bool running;
	uint64_t ended; /* number of completed calls; `why` is the last one's error, code 0: none */
	struct err why;
};

struct volume {
	atomic_uint refs;
	struct client *client;
	char name[SQL_NAMESPACE_MAX];
	char *mount_point;
	uint32_t timeout_ms;
	uint64_t number;
	uint32_t copies;
	atomic_uint_fast64_t chunk_number; /* of the newest chunk, over all sessions */
	struct hub_timers timers;	   /* content.c uses them too */
	struct hub_timer beat, unsent;

	pthread_mutex_t lock;
	pthread_cond_t changed;
	bool closing;
	unsigned calling; /* `done` functions that run */
	struct caller *idle[VOLUME_CALLERS_MAX];
	size_t idle_n, callers_n;
	struct volume_requests sent, waiting;
	size_t waiting_n, waiting_bytes;
	uint64_t group, index; /* the newest state seen, for session reads */
	uint64_t wrote_us;     /* when the last write was answered */

	uint64_t session;      /* 0: none */
	bool doubted;	       /* an operation got ESTALE: ask whether the session still exists */
	uint64_t confirmed_ms; /* clock_boot_ms() when its last successful heartbeat was sent */
	struct err read_only;  /* why the user got a reader's session; code 0: it can write */
	bool replaced;	       /* the namespace now holds another file system */
	struct volume_shared_call joining;
	uint64_t ino, ino_end;	   /* unused inode numbers */
	uint64_t ahead, ahead_end; /* the next range of them, reserved in advance */
	/* the session for which more inode numbers are being requested */
	uint64_t numbering_for;
	struct volume_shared_call numbering;
};

/* volume.c */
void volume_unref(struct volume *v);

/* volume_request.c */
/* Operations that the caller has encoded; `session`: which they name, 0: none. */
struct volume_encoded {
	struct slice ops;
	size_t n;
	bool writes;
	uint64_t session;
};
int volume_start_encoded(struct volume *v, const struct volume_encoded *ops, unsigned flags,
			 volume_done *done, void *ctx, struct err *e);
/* Timer callback: frees `unsent` requests, and passes their callers to waiting requests. */
void volume_drop_unsent(void *ctx);
/* Fails everything that is waiting or under way, and what comes later. */
void volume_stop(struct volume *v);

/* volume_session.c */
void volume_beat(void *ctx); /* the timer's */
/* Ends the session; waits at most wait_ms for the response. */
void volume_leave(struct volume *v, uint32_t wait_ms);

#endif
