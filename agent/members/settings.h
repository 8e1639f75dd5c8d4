/* Applies the cluster-wide settings (common/config/conf_setting.h) to this node's configuration.
 *
 * They are rows of group 0, but are needed before its data is open, and a node may have missed a
 * change. So a node starts with the newest copy it can find: its own in the data directory, or one
 * in another member's status. A copy is {"incarnation","index","stored"}, with group 0's applied
 * index. Rows that are older than the copy in use are skipped while the node catches up.
 *
 * Stored settings never prevent a start. A damaged copy is skipped, and values that conflict with
 * agent.ini are ignored and reported.
 *
 * Threads: the main thread until settings_start, then any.
 */
#ifndef DROVER_AGENT_MEMBERS_SETTINGS_H
#define DROVER_AGENT_MEMBERS_SETTINGS_H

#include "common/config/conf_setting.h"

#define SETTINGS_ROWS "FROM secrets WHERE name >= 'setting:' AND name < 'setting;'"
/* The stored values as compact JSON with sorted keys. */
#define SETTINGS_SELECT                                                   \
	"SELECT json_group_object(substr(name, 9), CAST(value AS TEXT)) " \
	"FROM (SELECT name, value " SETTINGS_ROWS " ORDER BY name)"
/* For each of MySQL's variables, how often it was set. A node that has changed its own value with
 * SET GLOBAL learns from this that the cluster's was set again, even to the same value. */
#define SETTINGS_VERSIONS_SELECT                                                \
	"SELECT json_group_object(substr(name, 10), value) FROM secrets WHERE " \
	"name >= 'variable:' AND name < 'variable;'"

struct settings;

/* Reads the node's own copy. conf is as agent.ini has it; both last until the process ends. */
int settings_new(struct settings **ret_settings, struct agent_conf *conf, struct err *e);
/* Adopts another member's copy if it is newer. Accepts NULL. */
void settings_offer(struct settings *s, const json_t *copy);
/* Applies all settings to conf. From then on, only the live ones change. Writes no file. */
void settings_start(struct settings *s);

/* Applies and saves the committed results of the two queries. Group 0's thread only. */
void settings_commit(struct settings *s, struct slice stored, struct slice versions,
		     uint64_t incarnation, uint64_t index);
/* Takes the overrides from an agent.ini that was read again. */
void settings_reload(struct settings *s, const struct agent_conf *file);

/* MySQL's variables as {NAME: {"value","version"}}, where either may be missing. The caller frees
 * it. NULL: no memory. */
json_t *settings_variables(struct settings *s);
/* Rises when that may have changed, and is never 0. One atomic read. */
uint64_t settings_changes(const struct settings *s);

/* The copy in use, with the sets "overrides" (from agent.ini), "running" (without defaults),
 * "restart" (waiting for one) and "ignored". The caller frees it. */
json_t *settings_status(struct settings *s);

#endif
