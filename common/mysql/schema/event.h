/* The definition of a scheduled event, and the times at which it occurs.
 *
 * It is stored like a routine (definition.h), as the view `EVENT name` with one string for each of
 * EVENT_FIELDS. That alone does not let it run: see agent/mysql/event/scheduler.h.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_MYSQL_SCHEMA_EVENT_H
#define DROVER_COMMON_MYSQL_SCHEMA_EVENT_H

#include "common/mysql/interval.h"
#include "common/mysql/schema/definition.h"
#include "common/mysql/zone.h"

#define EVENT_ID_BYTES 17 /* these two: hexadecimal, with a NUL */
#define EVENT_VERSION_BYTES 33
#define EVENT_TIME_MAX_S 32536771199 /* in the year 3001, as in MySQL */

/* The order is the stored one. Times are seconds since 1970, or 0 for none. */
#define EVENT_FIELDS(TEXT, NUMBER)                                             \
	TEXT(body)                                                             \
	TEXT(sql_mode)                                                         \
	TEXT(time_zone)                                                        \
	TEXT(comment)                                                          \
	TEXT(id)    /* random, and kept by ALTER EVENT */                      \
	TEXT(nonce) /* random, so that no two versions are equal */            \
	TEXT(every) /* such as 2 or 1:30; empty if it occurs once */           \
	TEXT(unit)                                                             \
	NUMBER(starts_s) /* STARTS, or AT for a one-time event */              \
	NUMBER(ends_s)                                                         \
	NUMBER(enabled_s) /* last enabled or rescheduled; no runs before it */ \
	NUMBER(altered_s)                                                      \
	NUMBER(status)                                                         \
	NUMBER(preserve)

enum event_status { EVENT_ENABLED, EVENT_DISABLED, EVENT_REPLICA_DISABLED }; /* stored */

struct event {
	struct slice name;
	struct attributes attributes; /* always with a definer */
#define EVENT_TEXT(name) struct slice name;
#define EVENT_NUMBER(name) int64_t name;
	EVENT_FIELDS(EVENT_TEXT, EVENT_NUMBER)
};

#define EVENT_VIEWS_SQL \
	"SELECT name, sql FROM sqlite_schema WHERE type = 'view' AND name GLOB 'EVENT *'"

/* Takes a row of that query, or `view` and `sql` of a definition, and copies all into `memory`.
 * false: it is no event, or malformed. */
bool event_read(struct slice view, struct slice sql, struct ast_memory *memory, struct event *ret);
/* A cryptographic hash of its name, definer and fields. */
void event_version(const struct event *e, char ret_version[EVENT_VERSION_BYTES]);
/* Append the quoted name of its view, and a compound statement that runs it. */
void event_print_view(struct slice name, struct buf *b);
void event_print_block(const struct event *e, struct buf *b);

/* Its last occurrence up to that time; 0: there is none. `zone` is its time_zone. Intervals of more
 * than an hour follow the local clock when summer time begins or ends. */
int64_t event_latest(const struct event *e, const struct zone *zone, int64_t until_s);
/* Convert between seconds since 1970 and local time. For event_utc(), a NULL zone is UTC. */
struct moment event_local(const struct zone *zone, int64_t time_s);
int64_t event_utc(const struct zone *zone, const struct moment *local);

#endif
