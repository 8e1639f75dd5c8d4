/* Chooses the name, id, addresses, directory and role of a new node from the command line of
 * `member add`, and checks everything that could prevent it from being added. Changes nothing.
 *
 * Threads: the command's.
 */
#ifndef DROVER_CONSOLE_ADMIN_MEMBER_NEW_NODE_H
#define DROVER_CONSOLE_ADMIN_MEMBER_NEW_NODE_H

#include "console/cluster/far_host.h"
#include "console/cluster/make_cluster.h"
#include "console/cli/command.h"

#include <jansson.h>

struct new_node {
	struct cli *cli;
	const json_t *list;	/* the members before the change (members_list) */
	struct conf_node node;	/* as cluster.ini is to have it; without its key */
	struct conf_node files; /* the same, with the local directory where its files are made */
	struct make_listeners listeners;
	struct far_host host; /* with --ssh */
	bool was_there;	      /* `files` has a directory that existed before */
};

/* ERR_REFUSED, ERR_INVALID, ERR_EXISTS (its directory holds a node), and those of far_host_look. */
int new_node_choose(struct cli *cli, const json_t *list, struct new_node *ret_new, struct err *e);

#endif
