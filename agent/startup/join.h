/* droverd --join: a new node becomes a member of a running cluster.
 *
 * It makes its own key, connects to a member with a join token, asks the leader of group 0 to add
 * it, and writes the answer as its agent.ini. From then on it is an ordinary node whose first
 * configuration does not include itself; it waits until the log brings one that does (raft_init in
 * raft.h). The file `joining` in its data directory records that it has never voted or acknowledged
 * an entry (consensus/rejoin.h).
 *
 * With TLS the node needs a certificate, signed by a member that has the authority's key. Whether
 * there is such a member is checked before anything is changed. If there is none, the error
 * explains how to get a token that includes the certificate: the node's keys are made here and
 * never leave the directory.
 *
 * A node whose SQLite library is too old for the cluster (members/sqlite_versions.h) does not ask
 * to be added.
 *
 * If a step fails after the node was added, it is removed again. If the answer was lost, joining
 * again with the same directory and token gets the same answer.
 *
 * Threads: call it before any others are started.
 */
#ifndef DROVER_AGENT_STARTUP_JOIN_H
#define DROVER_AGENT_STARTUP_JOIN_H

#include "common/config/conf.h"

#define JOIN_TOKEN_ENV "DROVER_JOIN_TOKEN"

struct join_options {
	const char *address;	/* a member's address for clients */
	const char *token_file; /* "-": standard input; NULL: JOIN_TOKEN_ENV */
	const char *dir;
	const char *name; /* NULL: the cluster chooses */
	const char *peer; /* NULL: a free port on 127.0.0.1 */
	const char *rpc;
	enum conf_role role;
	bool insecure;
};

/* ret_path: the agent.ini written. ERR_EXISTS: there is one already. ERR_REFUSED, ERR_AUTH: the
 * cluster refused, with its reason. After a failure only the key is left behind. */
int join_cluster(const struct join_options *o, char *ret_path, size_t size, struct err *e);

#endif
