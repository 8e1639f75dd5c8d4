/* The transfer of snapshots. The same bodies are used to voters and learners (peer frames
 * PEER_SNAPSHOT_ASK and _TELL), to replicas (stream frames) and to programs that make a backup
 * (RPC_SNAPSHOT_OPEN and _READ): drover-formats(7), "Snapshots".
 *
 * The receiver pulls. It opens the snapshot, which returns a manifest, then reads each file from
 * offset 0 on in chunks of its own choice, as many in parallel as it likes. The source keeps no
 * state about the transfer. So a lost chunk is simply requested again, and after a crash of either
 * side the transfer continues where it was, as long as the copy with this id is kept. If it is not
 * (GONE), the receiver starts again with OPEN.
 *
 * Each body begins with a byte for its kind; OPEN and READ are requests, the rest are answers. A
 * body that is too short or too long, or has a number out of range, is ERR_PROTOCOL. Slices point
 * into the body.
 *
 * Threads: no state.
 */
#ifndef DROVER_COMMON_PROTO_SNAPSHOT_WIRE_H
#define DROVER_COMMON_PROTO_SNAPSHOT_WIRE_H

#include "common/buf.h"
#include "common/err.h"

#define SNAPSHOT_ID_SIZE 17		    /* 16 hex digits and a NUL */
#define SNAPSHOT_CHUNK_BYTES_MAX (1u << 20) /* raw; a source may send less than requested */
#define SNAPSHOT_MANIFEST_BYTES_MAX (32u << 20)

enum snapshot_body {
	SNAPSHOT_OPEN = 1,
	SNAPSHOT_READ = 2,
	SNAPSHOT_MANIFEST = 3, /* the copy is ready */
	SNAPSHOT_PENDING = 4,  /* it is being made: ask again later */
	SNAPSHOT_CHUNK = 5,
	SNAPSHOT_GONE = 6,   /* READ: there is no copy with this id (any more): open again */
	SNAPSHOT_FAILED = 7, /* not available here; the text says why */
};

struct snapshot_open {
	uint32_t group;
	uint64_t min_index; /* the copy must have this index or a later one */
	uint64_t ns;	    /* not 0: the copy must contain this namespace */
	/* Not "": the copy with this id has arrived damaged repeatedly; its source is damaged. */
	char bad[SNAPSHOT_ID_SIZE];
};

struct snapshot_read {
	uint32_t group;
	char id[SNAPSHOT_ID_SIZE]; /* the manifest's */
	uint64_t file;		   /* position in the manifest, from 0 */
	uint64_t offset;
	uint64_t max_bytes;
};

struct snapshot_request {
	enum snapshot_body kind; /* OPEN or READ */
	struct snapshot_open open;
	struct snapshot_read read;
};

struct snapshot_chunk {
	uint32_t group;
	char id[SNAPSHOT_ID_SIZE];
	uint64_t file;
	uint64_t offset;
	uint64_t raw_bytes;  /* 0: end of the file */
	uint64_t sum;	     /* XXH3-64 of the raw bytes */
	struct slice packed; /* zstd */
};

struct snapshot_answer {
	enum snapshot_body kind;
	uint32_t group;
	struct slice manifest;	     /* MANIFEST: as store/snapshot/manifest.h encodes it: JSON */
	struct snapshot_chunk chunk; /* CHUNK */
	char id[SNAPSHOT_ID_SIZE];   /* GONE */
	char text[256];		     /* FAILED */
	int code;		     /* FAILED: ERR_* */
};

void snapshot_open_put(struct buf *b, const struct snapshot_open *o);
void snapshot_read_put(struct buf *b, const struct snapshot_read *r);
int snapshot_request_get(struct snapshot_request *ret_request, struct slice body, struct err *e);

void snapshot_manifest_put(struct buf *b, uint32_t group, struct slice manifest);
void snapshot_pending_put(struct buf *b, uint32_t group);
void snapshot_gone_put(struct buf *b, uint32_t group, const char *id);
void snapshot_failed_put(struct buf *b, uint32_t group, const struct err *why);
/* Compresses `raw` and computes its checksum; chunk's raw_bytes, sum and packed are ignored.
 * ERR_NOMEM; ERR_LIMIT: more than SNAPSHOT_CHUNK_BYTES_MAX. */
int snapshot_chunk_put(struct buf *b, const struct snapshot_chunk *chunk, struct slice raw,
		       struct err *e);
int snapshot_answer_get(struct snapshot_answer *ret_answer, struct slice body, struct err *e);
/* Decompresses a chunk and appends it to *to (at most SNAPSHOT_CHUNK_BYTES_MAX). ERR_CORRUPT:
 * length or checksum are wrong; ERR_NOMEM. */
int snapshot_chunk_unpack(const struct snapshot_chunk *chunk, struct buf *to, struct err *e);

#endif
