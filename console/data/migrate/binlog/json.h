/* Appends MySQL's binary JSON as the text that MySQL prints. false: it is malformed. Pure. */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_BINLOG_JSON_H
#define DROVER_CONSOLE_DATA_MIGRATE_BINLOG_JSON_H

#include "common/buf.h"

bool binlog_put_json(struct slice binary, struct buf *b);
/* Appends the document `before` after applying `changes`, the partial update that is logged with
 * binlog_row_value_options = PARTIAL_JSON. */
bool binlog_put_changed_json(struct slice before, struct slice changes, struct buf *b);

#endif
