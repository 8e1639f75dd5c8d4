/* Decodes a file of tests/data/binlog, or any other bytes, without a server. */
#ifndef DROVER_TESTS_UNIT_KITS_BINLOG_KIT_H
#define DROVER_TESTS_UNIT_KITS_BINLOG_KIT_H

#include "common/err.h"

/* `rows` gets the new rows of the database shop, as a client prints them. `kinds` gets a letter for
 * each change: Insert, Update, Delete, Schema, Accounts, savePoint, Rollback, and "." for a commit
 * after these. */
int binlog_replay(struct slice file, struct buf *rows, struct buf *kinds, struct err *e);

/* The size of the event at that offset, as far as the file has it. */
size_t binlog_event_bytes(struct slice file, size_t at);

#endif
