/* Injected faults, and the call that sets them on a node (drover-formats(7), "RPC", method 10):
 * the interface between the console and the agent's filter (agent/net/faults.h).
 *
 * A fault is a lease: it ends by itself after for_ms, even if nobody is left to end it. Those that
 * damage files are the exception: each request does that once, and leaves nothing to renew or end.
 *
 * The table fault_forms defines the kinds, their names and their parameters.
 *
 * Decoding allocates nothing. Threads: any.
 */
#ifndef DROVER_COMMON_PROTO_FAULT_H
#define DROVER_COMMON_PROTO_FAULT_H

#include "common/err.h"
#include "common/proto/wire.h"

/* Link faults come first, in the order in which they are applied to a message. */
enum fault_kind {
	FAULT_CUT = 1, /* no message passes */
	/* For messages from this node to a peer: */
	FAULT_FLAP,	 /* a cut that comes and goes */
	FAULT_LOSS,	 /* some messages are lost */
	FAULT_RATE,	 /* limited bandwidth */
	FAULT_DELAY,	 /* longer latency; the order is kept */
	FAULT_STALL,	 /* messages are held and then released all at once, repeatedly */
	FAULT_REORDER,	 /* some messages are overtaken by later ones */
	FAULT_DUPLICATE, /* some messages arrive twice */
	FAULT_REPLAY,	 /* copies of some messages arrive again much later */
	/* For the node itself: */
	FAULT_DISK_FULL,     /* the log's disk is full */
	FAULT_DISK_SLOW,     /* each write takes longer */
	FAULT_FSYNC_ERROR,   /* the next sync fails, which ends the agent */
	FAULT_FSYNC_STALL,   /* each sync takes longer */
	FAULT_CLOCK,	     /* the wall clock is wrong */
	FAULT_DRIFT,	     /* the wall clock is increasingly wrong */
	FAULT_DISK_HANG,     /* reads, writes and syncs do not return */
	FAULT_LOSE_WRITE,    /* some writes are reported as done, but never reach the disk */
	FAULT_FLIP_BYTE,     /* a byte is changed in some stored pages */
	FAULT_ZERO_PAGE,     /* some stored pages are filled with zeros */
	FAULT_MISPLACE_PAGE, /* some stored pages are overwritten with others of their file */
	FAULT_KINDS
};

enum fault_unit {
	FAULT_NO_UNIT,
	FAULT_MS,
	FAULT_SHARE, /* thousandths */
	FAULT_BYTES_S,
	FAULT_PPM,
	FAULT_COUNT, /* pages or writes */
};

struct fault_form {
	const char *name; /* "delay" */
	enum fault_unit unit;
	int64_t least, most; /* of the amount */
	bool is_node;	     /* concerns the node itself, not a link */
	bool holds;	     /* delays or copies messages */
	bool damages;	     /* changes stored bytes, which the node's agent.ini must allow */
	bool is_once;	     /* takes effect when it is set, and is no lease */
};
extern const struct fault_form fault_forms[FAULT_KINDS]; /* by kind; 0 is none */

/* Direction, seen from the node that has the fault; combined they form a set. */
enum fault_way {
	FAULT_IN = 1,  /* from the peer to this node */
	FAULT_OUT = 2, /* from this node to the peer */
	FAULT_BOTH = FAULT_IN | FAULT_OUT,
};

/* Messages by purpose; bits 1 << type form a set. */
enum fault_type {
	FAULT_APPEND, /* entries */
	FAULT_HEARTBEAT,
	FAULT_ACK,
	FAULT_VOTE, /* and the answers */
	FAULT_READ,
	FAULT_TRANSFER,
	FAULT_SNAPSHOT,
	FAULT_TERMS, /* requests for a peer's current Raft terms, and the responses */
	FAULT_PING,
	FAULT_STREAM, /* to read replicas and from them */
	FAULT_TYPES
};
extern const char *const fault_type_names[FAULT_TYPES];

/* Conditions in group 1 for the fault to be active; in a set, all must hold. */
enum fault_when {
	FAULT_WHEN_LEADS = 1,	/* this node */
	FAULT_WHEN_FOLLOWS = 2, /* it does not lead */
	FAULT_WHEN_PEER_LEADS = 4,
	FAULT_WHEN_PEER_FOLLOWS = 8,
	FAULT_WHEN_ALL = 15,
};

#define FAULT_LEASE_MS 60000u	    /* default */
#define FAULT_LEASE_MAX_MS 3600000u /* maximum */
/* For one call, and for all faults of a node together: a cut both ways with 64 peers. */
#define FAULTS_MAX 128
#define FAULT_COUNT_MAX 1000

struct fault {
	enum fault_kind kind;
	uint32_t peer; /* node id; 0 for a fault of the node itself */
	unsigned ways; /* set of enum fault_way; 0 for a fault of the node itself */
	uint64_t for_ms;
	/* Not for a cut: */
	unsigned types;	 /* only these messages; 0: all */
	unsigned when;	 /* set of enum fault_when; 0: always */
	int64_t amount;	 /* in the form's unit */
	uint64_t spread; /* DELAY: random variation in ms, up or down */
	uint64_t seed;	 /* for its random numbers */
	bool in_log;	 /* for a form that is_once: in the Raft log instead of the databases */
};

enum fault_op {
	FAULT_SET = 1,	 /* sets `faults`; with `replace`, they replace all existing cuts */
	FAULT_CLEAR = 2, /* removes those with `peers`; if none is named, all, including those of
			    the node itself */
	FAULT_LIST = 3,
};

/* Each is answered with the faults that are then set: JSON, like `faults` in RPC_STATUS. */
struct fault_request {
	enum fault_op op;
	bool replace;
	uint32_t faults_n;
	struct fault faults[FAULTS_MAX];
	uint32_t peers_n;
	uint32_t peers[FAULTS_MAX];
};

void fault_request_encode(struct buf *b, const struct fault_request *r);
/* Checks limits and formats, but not peers. ERR_PROTOCOL; ERR_INVALID with what is allowed. */
int fault_request_decode(struct fault_request *ret_request, struct slice body, struct err *e);

/* Whether the fault's kind is known and its values are allowed. ERR_INVALID with what is
 * allowed. */
int fault_check(const struct fault *f, struct err *e);

/* "both", "in", "out" */
const char *fault_ways_name(unsigned ways);
/* Writes "delay 100±20ms of append, vote while it leads"; returns what snprintf does. */
int fault_describe(const struct fault *f, char *ret_text, size_t size);

#endif
