/* Appends MySQL's binary JSON as the text that MySQL prints. false: it is malformed. Pure. */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_BINLOG_JSON_H
#define DROVER_CONSOLE_DATA_MIGRATE_BINLOG_JSON_H

#include "common/buf.h"

bool binlog_put_json(struct slice binary, struct buf *b);
/* The text `before` with the changes that binlog_row_value_options = PARTIAL_JSON logs. */
bool binlog_put_changed_json(struct slice before, struct slice changes, struct buf *b);

#endif
