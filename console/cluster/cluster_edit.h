/* Adds, comments out and changes node sections of a cluster.ini. Everything else in the file stays
 * as it is, comments included. The file is replaced as a whole (rename), so that it is never half
 * written. */
#ifndef DROVER_CONSOLE_CLUSTER_CLUSTER_EDIT_H
#define DROVER_CONSOLE_CLUSTER_CLUSTER_EDIT_H

#include "common/config/conf.h"

/* Appends a [node N] section with all values that differ from the defaults. ERR_EXISTS: there is
 * one. */
int cluster_edit_add(const struct cluster_conf *c, const struct conf_node *node, struct err *e);
/* Changes `key` in section [kind word] of a cluster.ini or an agent.ini. Returns 0 also if there is
 * no such section. */
int cluster_edit_key(const char *path, const char *kind, const char *word, const uint8_t *key,
		     struct err *e);
/* Adds the key to a [node N] section of cluster.ini that has none. */
int cluster_edit_learn(const struct cluster_conf *c, const struct conf_node *node, struct err *e);
/* Makes the [peer N] sections of an agent.ini list the cluster's nodes, all as founders. This is
 * for an agent without data: the cluster's nodes may have changed since its agent.ini was made. */
int cluster_edit_founders(const struct cluster_conf *c, const char *agent_ini, struct err *e);
/* Comments out the section [node N] and adds a line above it that says why. If `why` is NULL, the
 * section is deleted instead. Returns 0 also if there is no such section. */
int cluster_edit_remove(const struct cluster_conf *c, uint32_t id, const char *why, struct err *e);

/* Adds or updates the section [proxy NAME]. */
int cluster_edit_proxy(const struct cluster_conf *c, const struct conf_proxy *p, struct err *e);
/* Returns 0 also if there is no such section. */
int cluster_edit_remove_proxy(const struct cluster_conf *c, const char *name, struct err *e);

#endif
