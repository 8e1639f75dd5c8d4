/* Controls agents on other hosts: runs small shell scripts over ssh (ssh_host.h) that do there what
 * local.c does here. They need a POSIX shell, /proc, setsid, and GNU's or busybox's tail. */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_SSH_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_SSH_H

#include "common/buf.h"
#include "console/cluster/control/control.h"

extern const struct control_ops control_ssh;

/* Begins a script that runs in the node's directory as the login, with the functions of owner.sh.
 * The caller frees the buffer. */
void ssh_script_begin(struct buf *b, const struct conf_node *node);

/* Runs shell commands in the node's directory, as the service account if it owns that; $agent is
 * the program that cluster.ini names. ret_said may be NULL. Exit status 3 becomes ERR_NOT_FOUND and
 * any other failure ERR_IO, with the output as the text. */
int ssh_run(const struct conf_node *node, const char *text, struct buf *ret_said, struct err *e);

/* The same as the login, for commands that may need root. */
int ssh_run_as_login(const struct conf_node *node, const char *text, struct buf *ret_said,
		     struct err *e);

/* As the login, for an answer of one line; the commands may use the functions of agent.sh. ret_line
 * may be NULL if size is 0. */
int ssh_ask(const struct conf_node *node, const char *text, char *ret_line, size_t size,
	    struct err *e);

/* Makes the node's directory, accessible only by its owner, unless it exists, and the service
 * account (directory.sh), with the uid that it has on the cluster's other hosts. Warns on stderr if
 * the uids differ. */
int ssh_make_dir(const struct cluster_conf *conf, const struct conf_node *node, struct err *e);

/* Whether the file in the node's directory already has the content and mode that ssh_put would give
 * it. */
int ssh_holds(const struct conf_node *node, int fd, const char *name, unsigned mode, bool *ret_same,
	      struct err *e);

/* Writes the content of fd, unverified, to a private file of the agent's account. The name is
 * absolute or relative to the node's directory. */
int ssh_upload(const struct conf_node *node, int fd, const char *name, struct err *e);
/* Copies the content of fd to a file in the node's directory, with this mode (0600, 0700). The copy
 * is compared by its SHA-256 and appears completely or not at all. `then`: a script that runs
 * afterwards, as by ssh_run; "": none. */
int ssh_put(const struct conf_node *node, int fd, const char *name, unsigned mode, const char *then,
	    struct err *e);
/* The same in one step, for a text of at most 64 KiB. Copies nothing if the file is the same
 * already; *ret_changed says whether it differed. dry_run: only compares. */
int ssh_put_text(const struct conf_node *node, int fd, const char *name, unsigned mode,
		 bool dry_run, bool *ret_changed, struct err *e);

#endif
