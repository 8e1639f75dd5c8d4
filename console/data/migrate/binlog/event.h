/* The events of a binary log: their headers, checksums, positions and compression.
 *
 * Here and in the other decoders any bytes may be given. What is malformed is ERR_REFUSED. Pure.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_BINLOG_EVENT_H
#define DROVER_CONSOLE_DATA_MIGRATE_BINLOG_EVENT_H

#include "common/proto/wire.h"
#include "console/data/migrate/migration.h"

#define BINLOG_FIRST_OFFSET 4
#define BINLOG_HEADER_BYTES 19
#define BINLOG_BYTES_MAX REMOTE_SQL_BYTES_MAX /* of what is decompressed or decoded at once */
#define BINLOG_KEEP_BYTES (1u << 20)	      /* a larger buffer is freed after use */

enum binlog_type {
	BINLOG_QUERY = 2,
	BINLOG_STOP = 3,
	BINLOG_ROTATE = 4,
	BINLOG_INTVAR = 5,
	BINLOG_APPEND_BLOCK = 9,
	BINLOG_DELETE_FILE = 11,
	BINLOG_RAND = 13,
	BINLOG_USER_VAR = 14,
	BINLOG_FORMAT = 15,
	BINLOG_XID = 16,
	BINLOG_BEGIN_LOAD = 17,
	BINLOG_EXECUTE_LOAD = 18,
	BINLOG_TABLE_MAP = 19,
	BINLOG_ROWS_V1 = 23, /* each kind of row event has three types: insert, update and delete */
	BINLOG_INCIDENT = 26,
	BINLOG_HEARTBEAT = 27,
	BINLOG_ROWS_QUERY = 29,
	BINLOG_ROWS_V2 = 30,
	BINLOG_GTID = 33,
	BINLOG_ANONYMOUS_GTID = 34,
	BINLOG_PREVIOUS_GTIDS = 35,
	BINLOG_VIEW_CHANGE = 37,
	BINLOG_XA_PREPARE = 38,
	BINLOG_PARTIAL_UPDATE = 39,
	BINLOG_PAYLOAD = 40,
	BINLOG_HEARTBEAT_V2 = 41,
	BINLOG_TAGGED_GTID = 42,
	/* MariaDB's own */
	BINLOG_ANNOTATE_ROWS = 160,
	BINLOG_CHECKPOINT = 161,
	BINLOG_MARIADB_GTID = 162,
	BINLOG_GTID_LIST = 163,
	BINLOG_START_ENCRYPTION = 164,
	BINLOG_COMPRESSED_QUERY = 165,
	BINLOG_COMPRESSED_ROWS_V1 = 166,
	BINLOG_COMPRESSED_ROWS_V2 = 169,
};

enum { BINLOG_USES_TEMPORARY = 0x4, BINLOG_ARTIFICIAL = 0x20, BINLOG_IGNORABLE = 0x80 };

struct binlog_event {
	unsigned type, flags;
	uint32_t time_s;
	struct rd body;
};

/* All zero at first. */
struct binlog_events {
	struct slice input; /* one raw event; set it when binlog_events_next() has returned 0 */
	/* Around the last event, or the compressed transaction that it is in. */
	struct source_position before, after;
	bool checksums; /* false until a connection has sent its first format description */
	/* Private: */
	struct ZSTD_DCtx_s *zstd;
	struct slice payload;
	uint64_t payload_left_bytes; /* once decompressed */
	struct buf inner;
};

/* Returns 1, or 0 if it needs input. Heartbeats are left out, and a compressed transaction is
 * replaced by its events. An event is valid until the next call. */
int binlog_events_next(struct binlog_events *s, struct binlog_event *ret_event, struct err *e);
void binlog_events_done(struct binlog_events *s);

/* Replaces the content of `to` with what MariaDB has compressed in an event or a column. */
int binlog_inflate(struct slice packed, struct buf *to, struct err *e);
/* Reads an integer of up to 8 bytes. */
uint64_t binlog_little_endian(struct rd *r, size_t bytes);
uint64_t binlog_big_endian(struct rd *r, size_t bytes);
/* 12 for "binlog.000012", or 0. */
uint64_t binlog_file_number(struct slice name);
int binlog_malformed(const char *what, struct err *e);
int binlog_too_large(struct err *e);

#endif
