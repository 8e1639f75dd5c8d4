/* Where leaders and copies of chunks should be: this node's copy of the members' priorities and
 * zones, and of the groups' pins.
 *
 * They are rows of group 0's table `secrets`, named "placement:" and then "priority:ID", "zone:ID",
 * "pin:GROUP" or "changes", a counter that every change raises. Rows of removed members remain, and
 * have no effect. The copy never goes back to an older state, which a rewound store would show.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_MEMBERS_PREFERENCES_H
#define DROVER_AGENT_MEMBERS_PREFERENCES_H

#include "common/proto/member.h"

/* One value: all rows as a JSON object. */
#define PREFERENCES_SELECT                                                \
	"SELECT json_group_object(substr(name, 11), value) FROM secrets " \
	"WHERE name >= 'placement:' AND name < 'placement;'"

struct preferences;

struct preference {
	unsigned priority;
	char zone[MEMBER_ZONE_MAX]; /* "": none */
};

/* NULL: no memory. It exists until the process ends. */
struct preferences *preferences_new(void);
/* Takes the committed result of PREFERENCES_SELECT at an index of group 0. */
void preferences_set(struct preferences *p, struct slice json, uint64_t index);

/* The defaults for a node without rows. */
struct preference preferences_of(struct preferences *p, uint32_t id);
/* The node to which the group is pinned; 0: none. */
uint32_t preferences_pin(struct preferences *p, uint32_t group);
uint64_t preferences_changes(struct preferences *p);

#endif
