/* Appends the text of numbers and times that are in a server's storage format. A malformed one sets
 * r->bad. Pure. */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_BINLOG_SCALAR_H
#define DROVER_CONSOLE_DATA_MIGRATE_BINLOG_SCALAR_H

#include "common/mysql/packet_type.h"
#include "console/data/migrate/binlog/event.h"

/* Column types that only the log has. */
enum {
	TYPE_TIMESTAMP2 = 17,
	TYPE_DATETIME2 = 18,
	TYPE_TIME2 = 19,
	TYPE_COMPRESSED_BLOB = 140,
	TYPE_COMPRESSED_VARCHAR = 141,
};

/* `bytes` is from 1 to 8. */
void binlog_put_integer(struct rd *r, size_t bytes, bool is_unsigned, struct buf *b);
void binlog_put_real(struct rd *r, size_t bytes, struct buf *b);
/* 0: there is no such type. */
size_t binlog_decimal_bytes(unsigned precision, unsigned scale);
void binlog_put_decimal(struct rd *r, unsigned precision, unsigned scale, struct buf *b);
/* `digits` is at most 6. */
void binlog_put_time(struct rd *r, unsigned type, unsigned digits, struct buf *b);
/* A time within a JSON document. */
void binlog_put_packed_time(struct rd *r, unsigned type, struct buf *b);

#endif
