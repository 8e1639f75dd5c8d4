/* The files that record whose data a directory holds.
 *
 *   DATA/incarnation                            the data directory's label
 *   DATA/{log,group-*,chunks}/.incarnation      copies, which reveal a part that was swapped
 *   expected-incarnation, beside agent.ini      a copy that stays when the directory is swapped
 *
 * A label is one line: id, origin and generation of the incarnation (zeros while there is none),
 * token, 1 for a founder or 0, node id, cluster name. The token is a random number that a node
 * draws when it founds or joins a cluster. It identifies data that were written before the cluster
 * had an id.
 *
 * Data without a label are accepted, since releases before 0.3.0 wrote none, and so is an emptied
 * directory. Data whose label equals expected-incarnation are always accepted; an administrator
 * copies the file to move data deliberately.
 *
 * Threads: no state.
 */
#ifndef DROVER_AGENT_MEMBERS_IDENTITY_FILES_H
#define DROVER_AGENT_MEMBERS_IDENTITY_FILES_H

#include "common/config/conf.h"
#include "common/proto/incarnation.h"

#define IDENTITY_FILE "incarnation"
#define IDENTITY_EXPECTED_FILE "expected-incarnation"

struct identity_label {
	struct incarnation incarnation;
	uint64_t token;
	bool founder; /* these data began with the file `founding`, and have no incarnation yet */
	uint32_t node;
	char cluster[CONF_ID_MAX];
};

/* Checks that the data directory, with its parts and snapshots, belongs to this node, and returns
 * the label that it should have; the token is 0 if a new one is needed. Only reads. ERR_REFUSED:
 * the text says whose data they are and what to do. ERR_CORRUPT, ERR_IO: the label is unreadable.
 */
int identity_files_check(const struct agent_conf *conf, struct identity_label *ret_label,
			 struct err *e);

/* Writes the files that differ from the label. The order keeps the data acceptable after a crash at
 * any point: a new token goes into expected-incarnation first, a new incarnation last. */
int identity_files_write(const struct agent_conf *conf, const struct identity_label *label,
			 struct err *e);

#endif
