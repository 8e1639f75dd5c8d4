/* Removes a node that has not become a member, because adding it failed or because `member add`
 * was interrupted. While a node is being added, a file in the directory where its files are made
 * says so; a later command finds it there.
 *
 * Threads: the command's.
 */
#ifndef DROVER_CONSOLE_CLUSTER_HALF_ADDED_H
#define DROVER_CONSOLE_CLUSTER_HALF_ADDED_H

#include "console/cli/command.h"

#include <jansson.h>

struct half_added {
	struct conf_node node;	   /* as cluster.ini is to have it */
	char files[CONF_PATH_MAX]; /* the directory on this machine where its files are made */
	bool was_there;		   /* the directory existed before, perhaps with other files */
	/* The steps that were begun, and have to be undone: `made` its files on this machine,
	 * `sent` them to its host, `noted` it in cluster.ini, `announced` it to the cluster as a
	 * member. */
	bool made, sent, noted, announced;
};

/* Makes the directory with the file that records the unfinished addition. */
int half_added_begin(const struct half_added *h, struct err *e);
/* Call it when the node is a member: nothing has to be undone any more. */
void half_added_end(const struct half_added *h);
/* Removes the agent, its files, its section in cluster.ini, and the member. Prints what cannot be
 * undone now, and how to do so later. */
void half_added_take_back(struct cli *cli, struct half_added *h);

/* Returns the i-th node whose addition was interrupted; false: there are no more. */
bool half_added_next(const struct cluster_conf *conf, unsigned i, struct half_added *ret_half);
/* Undoes the addition of the node with this name, in the loaded configuration too. list: the
 * members (members_list). Returns false if there is no such node. */
bool half_added_clear(struct cli *cli, const json_t *list, const char *name);

#endif
