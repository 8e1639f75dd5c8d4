/* Fetches the raw events of a server's binary log, as a replica does.
 *
 * libmariadb buffers what it reads, so its socket cannot be polled. A thread reads ahead instead,
 * by a few MiB or one large event. A server that sends nothing for 30 s, not even a heartbeat, is
 * ERR_CLOSED. ERR_REFUSED: the server no longer has the position. ERR_CORRUPT: a file of MariaDB
 * ends within an event, as it can after a crash.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_BINLOG_FETCH_H
#define DROVER_CONSOLE_DATA_MIGRATE_BINLOG_FETCH_H

#include "console/data/migrate/binlog/event.h"

struct binlog_fetch;

/* The first two events name and describe the file. The protocol cannot begin beyond 4 GiB, so for
 * such a position the whole file follows. */
int binlog_fetch_open(const struct side *server, struct source_position from,
		      struct binlog_fetch **ret_fetch, struct err *e);
void binlog_fetch_close(struct binlog_fetch *f);

/* The event is valid until the next call. p == NULL: none came by that time of clock_mono_ms(). */
int binlog_fetch_next(struct binlog_fetch *f, uint64_t until_ms, struct slice *ret_event,
		      struct err *e);

/* Sets at->stamp to the time at which the file was created. */
int binlog_fetch_stamp(const struct side *server, struct source_position *at, struct err *e);

#endif
