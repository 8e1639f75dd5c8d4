/* Writes the administrator's directory for `drover regain`, in the layout of `drover init`.
 *
 * Every new key is stored here before a host hears of it, and is reused by a repeated command. The
 * file ADMIN_DIR_UNFINISHED marks the directory until the cluster has the keys, and nodeN until the
 * node's host has them. keys/former.json exists until the old authority is retired.
 *
 * Threads: one, except admin_dir_path.
 */
#ifndef DROVER_CONSOLE_ADMIN_REGAIN_ADMIN_DIR_H
#define DROVER_CONSOLE_ADMIN_REGAIN_ADMIN_DIR_H

#include "common/proto/regain_plan.h"
#include "console/admin/regain/survey.h"

#define ADMIN_DIR_UNFINISHED "regain-unfinished"

struct admin_path {
	char text[CONF_PATH_MAX];
};
/* A file in nodeN, or with id 0 in the directory itself. */
struct admin_path admin_dir_path(const struct cluster_conf *c, uint32_t id, const char *file);
bool admin_dir_has(const struct cluster_conf *c, uint32_t id, const char *file);

/* Makes the keys, the authority and cluster.ini in c->dir, for c's user and nodes, whose keys it
 * replaces. `model` gives what all nodes share. */
int admin_dir_create(struct cluster_conf *c, const struct found_dir *model, struct err *e);
/* Writes the node's agent.ini with the plan's keys, its certificates, and its host in cluster.ini.
 */
int admin_dir_add_node(struct cluster_conf *c, struct conf_node *node, const struct found_dir *f,
		       const struct regain_plan *plan, struct err *e);
/* Copies a proxy's files and settings, unless cluster.ini has it. */
int admin_dir_add_proxy(const struct cluster_conf *c, const struct found_dir *f, struct err *e);
/* Deletes a file durably; it need not exist. */
int admin_dir_delete(const struct cluster_conf *c, uint32_t id, const char *file, struct err *e);

#endif
