/* Copies a node's files to its host, for `deploy` and `upgrade`: the agent's program, agent.ini,
 * the secret key, certificates, and the file that makes it a founding member. Each file arrives
 * whole or not at all, and a file that is already there is not copied again. Certificates
 * are never replaced by older ones (far_certificates.h). An agent.ini that was edited on the host
 * is saved there first, with a warning on stderr.
 *
 * Threads: any; different nodes at the same time.
 */
#ifndef DROVER_CONSOLE_CLUSTER_DEPLOY_H
#define DROVER_CONSOLE_CLUSTER_DEPLOY_H

#include "console/cluster/boot.h"

/* A script that deletes PROGRAM.next and fails unless it runs on the host: it may be for another
 * processor, lack libraries, or be another program. The pattern matches glibc's message. */
#define DEPLOY_TRY_PROGRAM(program)                                                      \
	"said=$(./" program ".next --version 2>&1); code=$?\n"                           \
	"case $said in *'error while loading shared libraries'*)\n"                      \
	"said=\"$said; the " program " from 'make dist' needs only glibc\" ;;\n"         \
	"esac\n"                                                                         \
	"case $code$said in '0" program " '*) ;;\n"                                      \
	"*) rm -f " program ".next\n"                                                    \
	"echo \"the new " program " does not run: exit code $code, $said\"; exit 1 ;;\n" \
	"esac\n"

struct deploy_notes {
	char changes[64]; /* what was missing there: "program, settings, keys, unit" */
};

struct deploy_options {
	bool insecure; /* agent.ini gets the setting `insecure` */
	bool no_systemd;
	bool founded;		    /* the cluster exists already, so no node may found it */
	bool dry_run;		    /* only compare */
	struct deploy_notes *notes; /* may be NULL */
};

/* Copies the nodeN directory beside cluster.ini, and writes the addresses of cluster.ini into its
 * agent.ini. *ret_boot: what starts the agent at boot. ERR_REFUSED: the directory there belongs to
 * another node. ERR_CONFIG: the agent there would not accept agent.ini. */
int deploy_node(const struct cluster_conf *conf, const struct conf_node *node,
		const struct deploy_options *o, struct boot *ret_boot, struct err *e);

enum deploy_need {
	DEPLOY_NOTHING, /* the node runs this program already */
	DEPLOY_RESTART, /* this program is installed there, but does not run yet */
	DEPLOY_PROGRAM,
};

/* Copies only the agent's program, as droverd.next, which life_restart then installs. Checks on the
 * host that the program runs and accepts the agent.ini. Copies nothing if the program is there
 * already. */
int deploy_next_program(const struct conf_node *node, bool dry_run, enum deploy_need *ret_need,
			struct err *e);
/* Deletes droverd.next, if it is not to be installed after all. */
int deploy_drop_next(const struct conf_node *node, struct err *e);

#endif
