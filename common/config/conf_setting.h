/* Cluster-wide settings: the keys of agent.ini that a cluster can store for all its nodes.
 *
 * A setting is named SECTION.KEY. A set of values is a JSON object of names and strings, such as
 * {"raft.election_ms":"1500"}; NULL is an empty set. A node uses the value in its agent.ini, else
 * the stored one, else the default. Unknown names in a set, from a later version, are skipped.
 *
 * A set also has the stored values of MySQL's global variables, as mysql.NAME. They have no key in
 * agent.ini, and only nodes can check them (agent/request/admin/variable_rows.h).
 *
 * Threads: no state.
 */
#ifndef DROVER_COMMON_CONFIG_CONF_SETTING_H
#define DROVER_COMMON_CONFIG_CONF_SETTING_H

#include "common/config/conf.h"
#include "common/json.h"

#define SETTING_TEXT_MAX 64
#define SETTING_VARIABLE_PREFIX "mysql."
#define SETTING_FILE "settings" /* in the data directory: agent/members/settings.h */

struct conf_setting {
	const struct conf_key *row;
	char name[SETTING_TEXT_MAX];
	bool live; /* a running agent applies it */
};

/* Returns the NAME of mysql.NAME; NULL: it is another setting. */
const char *conf_setting_variable(const char *name);
bool conf_setting_is_shared(const struct conf_key *row);
/* Iterates: for (struct conf_setting s = {0}; conf_setting_next(&s);) */
bool conf_setting_next(struct conf_setting *s);
/* Ignores case, and accepts a key without its section if it is unique. ERR_INVALID says why the
 * name is not a cluster-wide setting. */
int conf_setting_find(const char *name, struct conf_setting *ret_setting, struct err *e);

/* The value in `first`, else in `second`, else the default. */
const char *conf_setting_value(const struct conf_setting *s, const json_t *first,
			       const json_t *second);
/* Writes the field atomically. ERR_INVALID: the value is not allowed. */
int conf_setting_apply(const struct conf_setting *s, const char *value, struct agent_conf *c,
		       struct err *e);
/* Returns the values that the file sets, which the caller frees. */
json_t *conf_setting_overrides(const struct agent_conf *c);

/* Applies `changes` to `values`, in canonical spelling; null removes a value. ERR_INVALID
 * also for values that could lock the administrator out, or would have no effect. Changes of
 * MySQL's variables are skipped. */
int conf_setting_merge(json_t *values, json_t *changes, struct err *e);
/* Checks ranges and the rules between keys for a node with these overrides. */
int conf_setting_check(const json_t *overrides, const json_t *stored, struct err *e);

#endif
