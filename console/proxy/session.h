/* A client's session in the proxy: relays one command at a time, and moves between nodes.
 *
 * INVARIANT: the items and the journal together describe the session. The items are its state, as
 * opaque values from the node, at the end of the last response (RELAY_DONE), and the journal has
 * every packet that the client has sent since. So another node can continue: it gets the items, and
 * then the journal. What becomes of a repeated command is that node's decision
 * (agent/mysql/session/failover.h).
 *
 * A response is held back until it is complete or has SESSION_HOLD_BYTES, so that another node can
 * give it instead. The client's connection is closed if its node is lost after that, or while the
 * session is pinned, which means that it has state that no item describes.
 *
 * A transaction that is lost with its node or its leader is replayed (replay.h) before the journal
 * is sent. Sessions that have just changed their node let all replays go first, for at most
 * SESSION_YIELD_MS, since one that was waiting for a lock would otherwise take it from its holder.
 *
 * The proxy itself ends a command that has waited too long for a node: with 1290 if it cannot
 * have had an effect, else with 1105. A command whose node has failed SESSION_TRIES_MAX times gets
 * 1105 too, since it may be the cause; and so does LOAD DATA, whose file is not kept.
 *
 * Threads: the event loop.
 */
#ifndef DROVER_CONSOLE_PROXY_SESSION_H
#define DROVER_CONSOLE_PROXY_SESSION_H

#include "console/proxy/passthrough.h"
#include "console/proxy/replay.h"

#define SESSION_HOLD_BYTES (256u << 10)
#define SESSION_TRIES_MAX 4
#define SESSION_YIELD_MS 250

/* What all sessions share. */
struct proxy {
	struct proxy_nodes nodes;
	struct proxy_positions positions;
	struct replays replays;
	struct proxy_counters *counters;
	struct buf scratch;
	uint8_t usual_group; /* of recent sessions: a guess until a client names a database */
	bool hurries;	     /* a drain closes sessions after their next command */
};

/* What the client is waiting for. All zero while it is not. */
struct proxy_command {
	bool pending;
	uint8_t code;	    /* enum packet_command; 0: the greeting, or a step of a login */
	size_t at;	    /* in the journal */
	unsigned tries;	    /* nodes that it has been sent to */
	uint64_t since_ms;  /* when it began, or last lost a node that had it */
	bool reads;	    /* it is a SELECT, and no node has announced a write for it */
	bool aborted;	    /* the last node has reported that its transaction is lost */
	bool has_file;	    /* LOAD DATA */
	bool receives_file; /* the client has not sent all of it yet */
	/* It cannot be repeated, so it fails with 1105 once another node has taken over the
	 * session and fenced the old node. */
	bool doomed;
	bool half_delivered; /* the client has a part of the response */
};

struct proxy_session {
	struct proxy_session *next, *previous, *next_due; /* for serve.c */
	bool due;

	struct proxy *proxy;
	struct proxy_client client;
	uint32_t id;
	char host[RELAY_HOST_MAX];

	struct backend *backend;    /* NULL: it has no node */
	bool attached;		    /* that node has taken the session */
	uint64_t moved_ms;	    /* when it last left a node by choice */
	uint64_t yields_until_ms;   /* until then, other sessions' replays go first */
	uint64_t positions_version; /* of the log positions that the node has been sent */
	struct passthrough passthrough;

	bool greeted;
	uint8_t flags, group; /* of the last RELAY_DONE */
	struct state_items items;
	struct proxy_replay replay;
	struct buf journal;
	size_t journal_sent; /* bytes of the journal sent to the current node */
	/* Login steps (RELAY_MORE) for the journal: those sent to the client, and those received
	 * from the current node. */
	unsigned login_steps, steps_seen;
	/* The proxy has given up the last command, whose outcome is unknown. The next node is told
	 * so with RELAY_ABANDONED. */
	bool abandoned;
	struct proxy_command command;
	/* The part of the response that has not been passed to the client yet. */
	struct buf held;
};

/* *s must be all zero, but for `id` and `host`. */
void proxy_session_init(struct proxy_session *s, struct proxy *proxy, int take_fd);
void proxy_session_done(struct proxy_session *s);
/* Does a bounded amount of work. true: there may be more. At the end, client.closing is set. */
bool proxy_session_step(struct proxy_session *s);
/* Call it after nodes_update(), and then step: applies time limits, and leaves a bad node. */
void proxy_session_check(struct proxy_session *s);
/* Must it be stepped soon, although there is no event? */
bool proxy_session_is_held_up(const struct proxy_session *s);
/* Is it between two commands, without a transaction or anything that pins it? */
bool proxy_session_is_at_rest(const struct proxy_session *s);

#endif
