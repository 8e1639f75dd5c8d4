/* What a proxy counts, for its metrics and `drover status`.
 *
 * Threads: the event loop writes them, and any thread may read them.
 */
#ifndef DROVER_CONSOLE_PROXY_COUNTERS_H
#define DROVER_CONSOLE_PROXY_COUNTERS_H

#include <stdatomic.h>
#include <stdint.h>

/* Why a lost transaction was not replayed. */
enum replay_failure {
	REPLAY_POSSIBLE,
	REPLAY_DIFFERENT,    /* a response or a generated id was not the same */
	REPLAY_UNREPEATABLE, /* it had an effect outside itself, or a consistent snapshot */
	REPLAY_TOO_LARGE,
	REPLAY_TURNED_OFF,
	REPLAY_EXPIRED,
	REPLAY_INTERRUPTED, /* nodes kept failing, or none took over in time */
	REPLAY_FAILURES_END,
};

/* For metrics and the log. */
static inline const char *replay_failure_name(enum replay_failure failure)
{
	static const char *const names[REPLAY_FAILURES_END] = {
		[REPLAY_DIFFERENT] = "different", [REPLAY_UNREPEATABLE] = "unrepeatable",
		[REPLAY_TOO_LARGE] = "too_large", [REPLAY_TURNED_OFF] = "turned_off",
		[REPLAY_EXPIRED] = "expired",	  [REPLAY_INTERRUPTED] = "interrupted",
	};

	return names[failure];
}

struct proxy_counters {
	atomic_bool draining;
	_Atomic uint64_t clients; /* connected now */
	_Atomic uint64_t waiting; /* of these, the ones that have no node now */

	_Atomic uint64_t accepted, refused; /* connections */
	_Atomic uint64_t inherited;	    /* connections, from a replaced process */
	_Atomic uint64_t commands;
	_Atomic uint64_t moves;	    /* of an idle session to a better node */
	_Atomic uint64_t failovers; /* of a session whose node has failed */
	_Atomic uint64_t repeated;  /* commands that were sent again after a failover */
	_Atomic uint64_t failed;    /* commands that the proxy itself ended with 1105 or 1290 */
	_Atomic uint64_t lost;	    /* connections closed because their session could not move */
	_Atomic uint64_t replays;   /* of transactions, which have succeeded */
	_Atomic uint64_t replay_failures[REPLAY_FAILURES_END];
};

#endif
