/* Time zone rules that travel with a statement, so that its result does not depend on the zone
 * files of the node that executes it.
 *
 * The rules are a comment on the last line of the descriptor's notes, or of a statement in the log
 * or from an older node. The comment consists of the word "zones" and one NAME=RULES (zone_write)
 * for each named zone that the statement passes to my_shift_tz() or my_convert_tz(). From the log,
 * it reaches the change feed and a restore unchanged. Releases before 0.3.0 ignore it.
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_MYSQL_ZONE_NOTES_H
#define DROVER_COMMON_MYSQL_ZONE_NOTES_H

#include "common/mysql/zone.h"

enum zone_use {
	ZONE_NAMED = 1,	   /* a literal names a zone that needs a zone file */
	ZONE_COMPUTED = 2, /* a zone is not a literal, so its rules cannot be carried */
};

/* Returns how the statement uses zones, as a set of enum zone_use. */
unsigned zone_notes_uses(struct slice sql);

/* Appends the statement to *out, with this host's rules for the zones that it names and does not
 * carry yet. A zone that this host lacks is left out. */
void zone_notes_add(struct slice sql, struct buf *out);
/* The same, but appends only `sql`, the notes of a descriptor, with the rules for `statement`. */
void zone_notes_add_for(struct slice statement, struct slice sql, struct buf *out);

/* Returns the rules that the statement carries for a zone; .p is NULL if there are none. */
struct slice zone_notes_find(struct slice sql, struct slice name);

#endif
