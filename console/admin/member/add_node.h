/* `member add`: adds a node on this machine or on a host that is reached over ssh.
 *
 * The node's files are made here, where the certificate authority's key is. Everything that could
 * prevent the node from joining is checked before anything is changed. Then its agent is started,
 * and the cluster is told of the new member only after the agent has answered, so that a node that
 * cannot run does no harm. If anything fails before a leader has heard from the node, everything
 * is undone: the agent, its files, its section in cluster.ini, and the member. The member's id and
 * name are not used again.
 *
 * Threads: the command's.
 */
#ifndef DROVER_CONSOLE_ADMIN_MEMBER_ADD_NODE_H
#define DROVER_CONSOLE_ADMIN_MEMBER_ADD_NODE_H

#include "console/cli/command.h"

struct node_added {
	uint32_t id;
	char name[LINK_NAME_MAX];
	char text[400]; /* for people */
};

/* Uses the command line of `member`. Returns the exit code and prints errors. ret_added is set only
 * on EXIT_DONE, and not by a dry run. */
int add_node(struct cli *cli, struct node_added *ret_added);

#endif
