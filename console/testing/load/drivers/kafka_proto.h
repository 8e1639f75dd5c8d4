/* Rows as Protocol Buffers, which is how Kafka's messages carry them, and the .proto text that
 * other programs need to read them.
 *
 * Fields are numbered as the table's columns, from 1. They are `optional`, so that a null is a
 * field that is not there, and 0 or "" one that is. Only an array's null cannot be told from an
 * empty one. Numbers of all integer types are int64; dates, decimals, uuids, sets and JSON are
 * strings.
 *
 * The wire format: https://protobuf.dev/programming-guides/encoding/
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_KAFKA_PROTO_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_KAFKA_PROTO_H

#include "console/testing/load/drivers/parsed_row.h"

/* The text of config/proto/TABLE.proto. */
void kafka_proto(const struct data_table *t, struct buf *b);

void kafka_proto_put(struct buf *b, const struct data_table *t, const struct cell *cells);
/* *row is all null before. Unknown fields are skipped. ERR_INVALID: this is no such message. */
int kafka_proto_get(struct parsed_row *row, struct slice message, struct err *e);

#endif
