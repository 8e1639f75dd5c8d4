/* Which SQLite library each member has, and what the cluster's data need of one.
 *
 * Members announce their library on every link (announcement.h). From FEATURE_SQLITE_VERSIONS on,
 * group 0 also records it, so that every node knows it of replicas and of members that are down.
 * The entry that raises the level records all members. Afterwards, each node reports what the
 * record lacks (agent/node/registration.h). A member that has told nothing, as drover 0.3.0 does,
 * may have any supported version.
 *
 * Two rules keep every member able to apply the log:
 *   - A leader refuses a construct that some member lacks (sqlite_versions_admit).
 *   - A construct that was used while all members had it becomes a requirement of the cluster, and
 *     a node that does not meet it neither joins nor starts. A requirement stays when its object is
 *     dropped, because a new node may have to apply the log entry that created it.
 *
 * Upgrading a member's library therefore never creates a requirement that another member fails.
 *
 * Bounds: SQLITE_NEEDS_MAX requirements, one for each version and option; more are ignored.
 * Threads: any.
 */
#ifndef DROVER_AGENT_MEMBERS_SQLITE_VERSIONS_H
#define DROVER_AGENT_MEMBERS_SQLITE_VERSIONS_H

#include "common/proto/member.h"
#include "common/sqlite/need.h"

#define SQLITE_NEEDS_MAX 64

/* Group 0 has one row for each member's library and for each requirement. The value is a
 * member_sqlite_put(). Rows of removed members remain, and have no effect. */
#define SQLITE_VERSIONS_SELECT \
	"SELECT value FROM secrets WHERE name >= 'sqlite:' AND name < 'sqlite;'"

struct member_list;
struct sql_writer;
struct sqlite_versions;
struct value;

/* NULL: no memory. The member list must outlive it. */
struct sqlite_versions *sqlite_versions_new(struct member_list *members, uint32_t self);
void sqlite_versions_free(struct sqlite_versions *v);

/* Takes what a member has just said of itself; version 0 if it said nothing. */
void sqlite_versions_heard(struct sqlite_versions *v, uint32_t id, struct sqlite_library library);
struct sqlite_library sqlite_versions_of(struct sqlite_versions *v, uint32_t id);
/* Takes a committed row of SQLITE_VERSIONS_SELECT; for store_select. */
int sqlite_versions_row(void *versions, const struct value *values, unsigned n);
/* Adds the statement that records a fact to a write of group 0. */
void sqlite_versions_write(struct sql_writer *w, const struct member_sqlite *fact);
/* Finds something that this node knows and group 0 lacks. */
bool sqlite_versions_unrecorded(struct sqlite_versions *v, struct member_sqlite *ret_fact);

/* These two are the store's sqlite_gate. The first returns ERR_UNSUPPORTED as
 * sqlite_need_check_members() does. The second notes that the construct is in use. */
int sqlite_versions_admit(void *versions, const struct sqlite_need *need, struct err *e);
int sqlite_versions_used(void *versions, const struct sqlite_need *need, struct err *e);

/* This node's library (sqlite_library_json) with "members", their libraries with "id" and "name",
 * and "needs": [{"number":3044000,"options":0,"text":"SQLite 3.44 or later","what":"…"}]. */
json_t *sqlite_versions_json(struct sqlite_versions *v);
/* ERR_REFUSED: this process's library does not meet a requirement in that JSON of some member.
 * NULL, from an older agent, has none. */
int sqlite_versions_check_json(const json_t *json, struct err *e);
/* The same for the requirements that this node knows. */
int sqlite_versions_check(struct sqlite_versions *v, struct err *e);

#endif
