/* Starts a node's agent when its host boots: by systemd if the host has it and the login is root,
 * otherwise by the login's crontab. */
#ifndef DROVER_CONSOLE_CLUSTER_BOOT_H
#define DROVER_CONSOLE_CLUSTER_BOOT_H

#include "common/config/conf.h"

enum boot_by { BOOT_NOBODY, BOOT_SYSTEMD, BOOT_CRON };

struct boot {
	enum boot_by by;
	bool is_new;   /* it was not set up before; a dry run does not set it up either */
	bool as_root;  /* the agent has no service account */
	char why[300]; /* BOOT_NOBODY */
};

/* Takes effect at the next boot; does not start or stop the agent now. Removes an existing systemd
 * unit if the node is not to have one. `data`: a further directory that the unit may write, or "".
 */
int boot_set(const struct cluster_conf *conf, const struct conf_node *node, const char *data,
	     bool no_systemd, bool dry_run, struct boot *ret_boot, struct err *e);
/* The same for any service. `variables` is a script that sets boot.sh's variables, `unit` the text
 * of the systemd unit, and `by` the preferred method; BOOT_NOBODY removes the existing setup. */
int boot_set_service(const struct conf_node *host, const char *variables, const char *unit,
		     enum boot_by by, bool dry_run, struct boot *ret_boot, struct err *e);
/* Continues a sentence about the node: ", systemd runs it". `start`: the command that starts it. */
#define BOOT_TEXT_MAX 500
void boot_describe(const struct boot *boot, const char *start, char *ret_text, size_t size);
/* Stops starting the agent at boot. ERR_NOT_FOUND: the node's directory does not exist. */
int boot_clear(const struct conf_node *node, struct err *e);

#endif
