/* The frames of WAL streaming (drover-formats(7), "Streams"), on links of purpose LINK_STREAM: a
 * replica connects to its source, which sends entries.
 *
 *   replica -> source  SUBSCRIBE, GRANT, SNAPSHOT_ASK
 *   source -> replica  BATCH (empty: a heartbeat), GONE, REFUSED, SNAPSHOT_TELL
 *
 * A subscription is for one group; a new one on the same link replaces the old one. Every answer
 * contains the epoch of its subscription, so that late answers to an old one can be recognised.
 * Credit is counted in bytes since the subscription began and sent as a total, so that a lost grant
 * does no harm.
 *
 * A batch's body is a sequence of items:
 *   u8 1 ENTRY  varint term, u8 kind, varint wall time of its commit in us (0: not known), bytes
 *   u8 2 SKIP   varint term, varint count: so many entries without content (filtered out)
 * Their indexes are consecutive, starting at `first`. The body as a whole may be compressed (zstd).
 *
 * Encoders append to a buf (sticky failure); decoders return ERR_PROTOCOL. Slices point into the
 * frame.
 */
#ifndef DROVER_AGENT_STREAM_WIRE_H
#define DROVER_AGENT_STREAM_WIRE_H

#include "agent/wal/wal.h"
#include "common/proto/incarnation.h"
#include "common/version.h"
#include "common/proto/wire.h"

enum stream_frame {
	STREAM_SUBSCRIBE = 1,
	STREAM_BATCH = 2,
	STREAM_GRANT = 3,
	STREAM_GONE = 4,
	STREAM_REFUSED = 5,
	STREAM_SNAPSHOT_ASK = 6,  /* body: see common/proto/snapshot_wire.h */
	STREAM_SNAPSHOT_TELL = 7, /* the same */
};

#define STREAM_VERSION VERSION_STREAM
#define STREAM_NAMES_MAX 64
#define STREAM_NAME_MAX 128
#define STREAM_ENTRIES_MAX 4096		 /* in one batch, without skipped ones */
#define STREAM_HOPS_MAX 16		 /* a longer chain of replicas must be a loop */
#define STREAM_SKIP_MAX 16384		 /* entries in one batch, with skipped ones */
#define STREAM_BATCH_RAW_MAX (20u << 20) /* one entry of the largest size, and some more */
#define STREAM_ENTRY_COST 64u		 /* credit that an entry takes besides its payload */
#define STREAM_CREDIT_MAX (32u << 20)	 /* most credit that a subscription can have unused */

/* A list of names; n 0: all names. */
struct stream_names {
	uint32_t n;
	char name[STREAM_NAMES_MAX][STREAM_NAME_MAX];
};

struct stream_filter {
	struct stream_names namespaces, tables;
};

struct stream_subscribe {
	uint32_t group;
	uint64_t epoch;
	uint64_t from;	 /* index of the first entry wanted */
	uint64_t credit; /* bytes */
	bool compress;
	unsigned understands; /* feature level of the replica's program (common/version.h) */
	struct stream_filter filter;
	/* Of the replica's data. Sent only if it has one, which implies that no source in its
	 * cluster is too old to read this field. */
	struct incarnation incarnation;
};

struct stream_grant {
	uint32_t group;
	uint64_t epoch;
	uint64_t applied; /* the replica's data contain everything up to here */
	uint64_t credit;  /* total bytes since the subscription began */
};

struct stream_batch {
	uint32_t group;
	uint64_t epoch;
	uint64_t first; /* index of the first item; in an empty batch: of the next entry to come */
	uint64_t count; /* entries, with skipped ones */
	uint64_t prev_term; /* of entry first - 1; 0: not known */
	uint64_t committed; /* the source's commit index */
	uint64_t term;
	uint32_t leader;   /* 0: not known */
	uint32_t hops;	   /* links between the source and a member; 0: the source is one */
	uint64_t wall_us;  /* the source's clock at the time of sending */
	uint32_t raw_size; /* of the items */
	bool compressed;
	struct slice body; /* the items, possibly compressed; decoded by stream_items() */
};

struct stream_gone {
	uint32_t group;
	uint64_t epoch;
	uint64_t first_index; /* the first entry that the source still has */
	uint64_t committed;
};

struct stream_refused {
	uint32_t group;
	uint64_t epoch;
	int code; /* ERR_* */
	char text[ERR_TEXT_MAX];
};

void stream_put_subscribe(struct buf *b, const struct stream_subscribe *s);
void stream_put_grant(struct buf *b, const struct stream_grant *g);
/* Writes everything except the body, which follows it. */
void stream_put_batch_head(struct buf *b, const struct stream_batch *h);
void stream_put_gone(struct buf *b, const struct stream_gone *g);
void stream_put_refused(struct buf *b, const struct stream_refused *r);

int stream_get_subscribe(struct stream_subscribe *ret, struct slice body, struct err *e);
int stream_get_grant(struct stream_grant *ret, struct slice body, struct err *e);
int stream_get_batch(struct stream_batch *ret, struct slice body, struct err *e);
int stream_get_gone(struct stream_gone *ret, struct slice body, struct err *e);
int stream_get_refused(struct stream_refused *ret, struct slice body, struct err *e);

void stream_put_entry(struct buf *items, uint64_t term, uint8_t kind, uint64_t commit_us,
		      struct slice payload);
void stream_put_skip(struct buf *items, uint64_t term, uint64_t count);

/* A batch's items as entries to stage; skipped entries become empty ones of kind DATA. */
struct stream_items {
	struct wal_entry *entries;
	size_t n;
	uint64_t newest_commit_us; /* of the last entry with a time; 0: none has one */
};
/* ERR_PROTOCOL, ERR_NOMEM. After success the caller must call stream_items_done(). */
int stream_items(struct stream_items *ret, const struct stream_batch *b, struct err *e);
void stream_items_done(struct stream_items *i);

/* The credit that a batch takes, which is its memory at the replica. */
uint64_t stream_cost(uint64_t raw_size, uint64_t count);

/* Parses "a,b" or "*" of agent.ini. ERR_CONFIG: too many names, or one is too long. */
int stream_names_parse(struct stream_names *ret, const char *list, struct err *e);
/* Ignores ASCII case, as SQL does; an empty list has every name. */
bool stream_names_have(const struct stream_names *l, struct slice name);
/* Does the list have all names of the other list? */
bool stream_names_cover(const struct stream_names *l, const struct stream_names *others);

#endif
