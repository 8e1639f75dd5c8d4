/* SQL over the wire: a request and its answer (drover-formats(7), "SQL").
 *
 * A request is atomic: its statements run in order inside one transaction of one namespace.
 * (client, sequence) identifies a write for ever: a request sent again with the same pair is
 * executed only once, and the second one gets the first one's answer. A client has one pending
 * write at a time and raises its sequence by one for each. A program with many concurrent callers
 * uses many client ids.
 *
 * Decoding allocates nothing: slices point into the message. Statements and results are read with a
 * cursor. Encoders have sticky failures, as in buf.h.
 */
#ifndef DROVER_COMMON_PROTO_SQL_H
#define DROVER_COMMON_PROTO_SQL_H

#include "common/err.h"
#include "common/proto/descriptor.h"
#include "common/proto/effects.h"
#include "common/proto/value.h"

#define SQL_NAMESPACE_MAX 64 /* bytes of a namespace's name, NUL included */
#define SQL_PARAMS_MAX 32766 /* of one statement; SQLite's own limit */
#define SQL_REQUEST_BYTES_MAX (16u << 20)
#define SQL_ANSWER_BYTES_MAX (64u << 20)

enum sql_mode {
	SQL_AUTO = 0,  /* the agent finds out whether the request writes */
	SQL_READ = 1,  /* refuse if it would write */
	SQL_WRITE = 2, /* directly to the leader's writer, e.g. for INSERT … RETURNING */
};

enum sql_level {
	SQL_SESSION = 0,      /* at least the state that this client has seen: min_index */
	SQL_STALE = 1,	      /* this node's current data, which may be old */
	SQL_LINEARIZABLE = 2, /* ReadIndex */
};

enum sql_flag {
	SQL_BRIEF = 1,		 /* one DONE result with the sums, instead of one per statement */
	SQL_LOCK = 2,		 /* a step: rows that its queries return are locked until the
				    transaction ends */
	SQL_DESCRIBE = 4,	 /* return only the columns of queries, without running them */
	SQL_NO_FOREIGN_KEYS = 8, /* foreign keys are neither checked nor cascaded: for restoring */
	SQL_DEFINE = 16, /* definitions, which each node carries out itself: for the statements that
			    agent/store/run/define.h lists */
	/* Refuse with ERR_OUTDATED, before anything is done, if there are newer definitions than
	 * those of entry `schema`. Unless SQL_DEFINE is set too, the statements contain no
	 * namespace names. */
	SQL_SCHEMA = 32,
};

/* More flags, for counting changes as MySQL does. An INSERT counts 2 for a row that it updates (ON
 * CONFLICT) or replaces. An unchanged row counts 0, or 1 with SQL_COUNT_FOUND. SQL_FIRST_ID says
 * that the table may generate the ids. That and SQL_COUNT_SAME also select what last_rowid holds
 * (legacy_done.h). */
#define SQL_COUNT_CHANGED 64u
#define SQL_COUNT_FOUND 128u
#define SQL_FIRST_ID 256u
#define SQL_COUNT_SAME 512u
/* A statement that runs for limit_ms ends with ERR_TIMEOUT, as after the agent's own limit. For a
 * write it may be longer than that, up to the setting limits.write_ms. */
#define SQL_LIMITED 1024u
/* It waits wait_ms for locked rows, instead of the agent's lock_wait_ms. */
#define SQL_WAITS 2048u
/* Isolation levels (common/proto/isolation.h), from feature level 3 on. */
#define SQL_SHARE 4096u /* with SQL_LOCK: other readers may lock the rows too */
#define SQL_SNAPSHOT                                                                         \
	8192u /* a step of a read-only snapshot, which any node can hold; with SQL_LOCK, its \
		 transaction holds locks */
#define SQL_NONLOCKING 16384u  /* a step that reads without locks, as its level prescribes */
#define SQL_CONTEXT 32768u     /* `context` is present */
#define SQL_ISOLATION_SHIFT 16 /* two bits: an enum isolation */
/* With SQL_LOCK: it also applies to subqueries in conditions, and to the queries in a write. */
#define SQL_LOCK_NESTED (1u << 18)
/* A step that is addressed to a user shard because of REASON_USER_SHARD. */
#define SQL_REDIRECTED (1u << 19)
/* A large result of a read may come in parts: see sql_answer.stream. The first part is what a
 * response can hold, or with SQL_STREAM_EARLY about a megabyte. Only for a request that has no
 * write after its query. The writer, native transactions and agents before 0.3.0 ignore both flags.
 */
#define SQL_STREAM (1u << 24)
#define SQL_STREAM_EARLY (1u << 25)

/* A replica that is cut off may queue the write: see sql_answer.queued. */
#define SQL_OFFLINE (1u << 26)
/* The read is linearizable only in order to be recent. A replica that would queue a write serves it
 * from what it has. Agents before 0.3.0 ignore both flags. */
#define SQL_FRESH (1u << 27)

/* The replication role: the request ignores the namespace's ACCESS, fires no trigger that a user
 * has created, and reads without a time limit. Only for admins, from feature level 4 on. */
#define SQL_REPLICATES (1u << 31)

/* Only on the wire, where it says that `denied` follows. Agents before 0.3.0 cannot decode it. */
#define SQL_RESTRICTED (1u << 20)
/* The same for `attached`. */
#define SQL_ATTACHED (1u << 21)
/* The same for `lacks` and `table_grants`, from feature level 4 on. */
#define SQL_GRANTS (1u << 23)
#define SQL_USER (1u << 30) /* and for `user` */
/* Only on the wire, for `reads_detail`. Agents up to 0.3.0 ignore it. */
#define SQL_DETAIL (1u << 22)

/* What a request asks for. Every release sends it in the same way, which only sql.c decodes. */
enum request_kind {
	REQUEST_SQL,
	/* One statement, with the kind's text below and the operands as its parameters. */
	REQUEST_FILES, /* common/proto/fs.h */
	REQUEST_MERGE, /* agent/store/merge/merge.h */
	REQUEST_UNDO,  /* common/proto/undo.h */
	/* No statement. Only for nodes, from feature level 4 on. */
	REQUEST_FENCE,	    /* bars `client` from the namespace (agent/store/fence.h) */
	REQUEST_FENCE_META, /* bars it from group 0 */
	REQUEST_CATCH_UP,   /* waits until the node has the latest users and namespaces */
};
#define FS_STATEMENT "FILES ?"
#define MERGE_STATEMENT "MERGE ?"
#define UNDO_STATEMENT "UNDO ?, ?"

static inline bool request_kind_fences(enum request_kind kind)
{
	return kind == REQUEST_FENCE || kind == REQUEST_FENCE_META;
}

/* Added to the last sequence number of a client that has been fenced. */
#define SQL_FENCED (0x7fe7ull << 48)

static inline bool sql_is_fenced(uint64_t sequence)
{
	return sequence >> 48 == SQL_FENCED >> 48;
}

enum sql_step {
	SQL_STEP_NONE = 0,  /* the request is not part of a longer transaction */
	SQL_STEP_FIRST = 1, /* begins a transaction; may contain its first statements */
	SQL_STEP_NEXT = 2,
	SQL_STEP_COMMIT = 3,
	SQL_STEP_ROLLBACK = 4,
};

struct sql_request {
	enum request_kind kind; /* a sender need not set the kinds that have a statement */
	struct slice namespace;
	enum sql_mode mode;
	enum sql_level level;
	uint32_t flags;
	uint32_t timeout_ms; /* 0: the agent's default */
	uint32_t max_rows;   /* see sql_rows_max */
	uint64_t client;     /* 0: none, then a retry may be executed twice */
	uint64_t sequence;   /* from 1 */
	uint64_t min_index;  /* SESSION: the namespace's group must have applied this */
	enum sql_step step;
	uint64_t transaction; /* of a step: the transaction's number, from 1 */
	uint64_t schema;      /* only with SQL_SCHEMA */
	/* With SQL_SCHEMA: the id of the namespace that `schema` refers to, or 0. A later one of
	 * the same name may be in another group. The client's node sets it, and sends it from level
	 * 5 on. */
	uint64_t schema_ns;
	uint32_t limit_ms;    /* only with SQL_LIMITED */
	uint32_t wait_ms;     /* only with SQL_WAITS */
	struct slice context; /* only with SQL_CONTEXT */
	/* Privileges (common/proto/privileges.h) that its statements must do without, besides those
	 * that the sender lacks. */
	uint32_t denied;
	/* What its user may do, as the client's node has found: the privileges that are missing in
	 * the namespace, and the grants on its tables (privileges_on_table). These allow what
	 * `denied` would forbid. All but admins lack PRIVILEGE_AS_ADMIN. A client's own values are
	 * ignored. */
	uint32_t lacks;
	struct slice table_grants;
	struct slice user;     /* the account that the client's node has authenticated */
	struct slice attached; /* further namespaces that it reads: sql_source_put() for each */
	bool reads_detail;     /* the sender can decode sql_answer.detail */
	/* For replaying a transaction, from feature level 5 on. A client's own values are ignored.
	 */
	bool reports_ids; /* a step: fill sql_answer.ids */
	struct slice ids; /* a step: sql_answer.ids of an earlier run, to be generated again */
	uint64_t time_us; /* the statements' current time; 0: not given */
	uint64_t seed;	  /* of their random values; 0: not given */
	uint32_t statements_n;
	struct slice statements; /* encoded; read with sql_statement_next */
};

/* Copies the fields for replaying a transaction. */
void sql_request_copy_replay(struct sql_request *to, const struct sql_request *from);

/* A namespace that a query reads. Source 0 is the request's own. The statements qualify the tables
 * of source i > 0 with SQL_SOURCE_NAME. */
#define SQL_SOURCES_MAX 8
#define SQL_SOURCE_BARE "#%u"
#define SQL_SOURCE_NAME "`" SQL_SOURCE_BARE "`"
struct sql_source {
	struct slice namespace;
	uint64_t schema; /* as with SQL_SCHEMA; 0: not checked */
	uint64_t client; /* with SQL_SNAPSHOT: the client id of its snapshot */
};
void sql_source_put(struct buf *attached, const struct sql_source *source);
/* Returns their number, or 0 if `attached` is malformed. */
unsigned sql_sources_get(const struct sql_request *q,
			 struct sql_source ret_sources[SQL_SOURCES_MAX]);

/* Writing: begin, then each statement with its parameters. Repeating a text costs one byte. */
struct sql_writer {
	struct buf *b;
	struct slice last; /* the previous statement's text; the caller keeps it valid */
	uint32_t n;
};
void sql_request_begin(struct sql_writer *w, struct buf *b, const struct sql_request *head,
		       uint32_t statements_n);
void sql_request_add(struct sql_writer *w, struct slice text, const struct value *params,
		     uint32_t params_n);

/* Replaces *b by a request of one statement without parameters. */
void sql_request_of(struct buf *b, const struct sql_request *head, struct slice text);

/* false: not a valid request. Checks only the head; statements are checked as they are read. */
bool sql_request_decode(struct slice in, struct sql_request *ret_request);

struct sql_statement {
	struct slice text;
	uint32_t params_n;
	struct rd params; /* value_get() params_n times */
	struct sql_descriptor descriptor;
};
/* Adds a statement whose parameters are already encoded, with `text` in place of its own. */
void sql_request_put(struct buf *b, const struct sql_statement *s, struct slice text);
struct sql_cursor {
	struct rd rd;
	struct slice last;
	uint32_t left;
};
void sql_cursor_init(struct sql_cursor *c, const struct sql_request *r);
/* 1: *ret_statement is the next one; 0: no more; -1: malformed. */
int sql_cursor_next(struct sql_cursor *c, struct sql_statement *ret_statement);
/* All zero if the request has none. */
struct sql_statement sql_first_statement(const struct sql_request *r);

/* Where the rest of a result waits. */
struct sql_stream {
	uint32_t node;
	uint64_t id; /* 0: there is no rest */
};

/* An answer: a head, then results. On failure there are no results. */
struct sql_answer {
	int status;	      /* 0 or ERR_* */
	struct slice message; /* of a failure */
	struct err_detail detail;
	uint32_t statement; /* of a failure: the number of the statement, from 0 */
	int32_t offset;	    /* of a failure: byte in that statement's text, -1: not known */
	uint64_t group;
	uint64_t index;	    /* the newest index that this answer has seen or written: the client's
			       next min_index */
	uint32_t leader_id; /* NOT_LEADER: the leader's id, 0: not known */
	struct slice leader_rpc; /* NOT_LEADER: its "host:port", or empty */
	/* Time spent waiting for locks. Agents before 0.3.0 and their clients cannot decode a
	 * response in which it is not 0. */
	uint64_t lock_wait_us;
	bool queued; /* the write is durable only at this replica; only after SQL_OFFLINE */
	/* Only after reports_ids, also for a failure: the AUTO_INCREMENT numbers that the step has
	 * generated. Opaque; empty if there are none. */
	struct slice ids;
	uint32_t results_n;
	struct slice results;
	/* With an id this is a part: its last result goes on in the first result of the next
	 * answer, which must be fetched (RPC_FETCH). An answer without one ends the request; if
	 * that is an error, the earlier rows are not the whole result. */
	struct sql_stream stream;
};
void sql_answer_encode(struct buf *b, const struct sql_answer *a);
/* For a receiver that has not set `reads_detail`. */
void sql_answer_encode_legacy(struct buf *b, const struct sql_answer *a);
bool sql_answer_decode(struct slice in, struct sql_answer *ret_answer);
/* The response in the arguments of an rpc_done. A failed call or a malformed body is its error. */
struct sql_answer sql_answer_of(int status, struct slice body);
/* A response that reports *e, and borrows its text. */
struct sql_answer sql_answer_failed(const struct err *e);
/* Returns the status, and fills *e if that is an error. */
int sql_answer_error(const struct sql_answer *a, struct err *e);

enum sql_result_kind { SQL_DONE = 0, SQL_ROWS = 1 };

struct sql_result {
	enum sql_result_kind kind;
	int64_t changes;    /* DONE */
	int64_t last_rowid; /* DONE */
	uint32_t columns_n; /* ROWS */
	struct rd names;    /* ROWS: for each column rd_bytes() its name, rd_bytes() its type */
	uint64_t rows_n;    /* ROWS */
	bool truncated;	    /* ROWS: cut off at the row limit */
	struct rd values;   /* ROWS: value_get() columns_n * rows_n times */
	bool has_effects;   /* only after TRAIT_EFFECTS, and not if all of them are zero */
	struct sql_effects effects;
	uint64_t examined; /* rows (agent/store/run/measure.h); only after TRAIT_EFFECTS */
};
/* Appends `examined` to the last result, after any effects. */
void sql_result_examined(struct buf *b, uint64_t rows);
/* Equal for equal results, however many rows were examined for them. */
uint64_t sql_results_hash(struct slice results);
void sql_result_done(struct buf *b, int64_t changes, int64_t last_rowid);
/* ROWS: begin writes names and declared types and reserves space for the count; then add the values
 * row by row; end fills in the count. */
struct sql_rows_writer {
	struct buf *b;
	size_t at;
};
void sql_rows_begin(struct sql_rows_writer *w, struct buf *b, uint32_t columns_n);
void sql_rows_column(struct sql_rows_writer *w, const char *name, const char *declared_type);
void sql_rows_end(struct sql_rows_writer *w, uint64_t rows_n, bool truncated);

/* The max_rows of drover's own queries, to which a part of a result is of no use. The limit on the
 * response's size still applies. Agents before 0.3.0 apply their row limit too. */
#define SQL_ALL_ROWS UINT32_MAX
/* Most rows in a result: the agent's `limit`, or a lower max_rows other than 0, or all. */
uint32_t sql_rows_max(const struct sql_request *q, uint32_t limit);

struct sql_result_cursor {
	struct rd rd;
	uint32_t left;
};
void sql_result_cursor_init(struct sql_result_cursor *c, const struct sql_answer *a);
/* Returns 1, 0, -1 like sql_cursor_next. */
int sql_result_next(struct sql_result_cursor *c, struct sql_result *ret_result);
/* false: the response has no result, or for sql_first_rows() its first one is not SQL_ROWS. */
bool sql_first_result(const struct sql_answer *a, struct sql_result *ret_result);
bool sql_first_rows(const struct sql_answer *a, struct sql_result *ret_rows);

/* The timeout for a write with this limit_ms. It may be executed twice before it is replicated. */
static inline uint32_t sql_timeout_for(uint32_t limit_ms, uint32_t timeout_ms)
{
	uint64_t ms = 2ull * limit_ms + timeout_ms;

	return ms < INT32_MAX ? (uint32_t)ms : INT32_MAX;
}

#endif
