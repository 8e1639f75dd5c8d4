/* Time zones: "+05:30", "UTC" and the names of the system's zoneinfo, such as "Europe/Berlin".
 *
 * A zone is read from its file at each call of zone_find; callers keep it. Files without a footer
 * for later years keep their last offset. Threads: any. */
#ifndef DROVER_COMMON_MYSQL_ZONE_H
#define DROVER_COMMON_MYSQL_ZONE_H

#include "common/buf.h"

#define ZONE_NAME_MAX 64

struct zone;

/* NULL: there is none of that name, or no memory. */
struct zone *zone_find(struct slice name);
void zone_free(struct zone *z);
/* Visits the names in the system's index of zones, tzdata.zi; none if it is missing. Names whose
 * files are not installed are left out, such as those of Debian 13's tzdata-legacy. */
void zone_list(void (*visit)(void *ctx, const char *name), void *ctx);
/* false for offsets, UTC and SYSTEM, which mean the same on every host. */
bool zone_needs_file(struct slice name);

/* Appends the zone's rules from 1970 on as integers separated by commas. The text is stored in log
 * entries and change feeds, so its format must not change:
 *   - the offset before the first transition, and the standard and summer offsets after the last;
 *   - month, week, weekday and second at which summer time then begins, and the same for its end;
 *     all 0 if there is none;
 *   - for each transition, the seconds since the previous one (or since 1970), and the offset. */
void zone_write(const struct zone *z, struct buf *out);
/* NULL: the text is malformed, or there is no memory. */
struct zone *zone_read(struct slice rules);

/* Seconds east of UTC at that second since 1970. */
int32_t zone_offset(const struct zone *z, int64_t utc);
/* The second since 1970 when clocks there show `local`; the first one if they show it twice. */
int64_t zone_to_utc(const struct zone *z, int64_t local);
/* The same, but a time that the clocks skip is the moment of the switch, as in MySQL. */
int64_t zone_skip_gap(const struct zone *z, int64_t local);

#endif
