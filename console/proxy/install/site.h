/* Where an installed proxy runs: on a host over ssh, in a container, or wherever its owner puts its
 * bundle (bundle.h). Every step can be repeated after a failure.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_PROXY_INSTALL_SITE_H
#define DROVER_CONSOLE_PROXY_INSTALL_SITE_H

#include "console/cluster/boot.h"

struct site_job {
	const struct cluster_conf *conf;
	const struct conf_proxy *proxy;
	bool restart; /* stop and start it, although clients are refused meanwhile */
	bool no_systemd;
	bool dry_run; /* for `upgrade` */
	/* Set by the caller if the bundle or the settings have changed, and by a step that changes
	 * anything, or would. */
	bool changed;
	char note[BOOT_TEXT_MAX]; /* from `install`, to continue a sentence: ", systemd runs it" */
};

typedef int site_step(struct site_job *job, struct err *e);

struct site {
	/* Makes the proxy run with its bundle, and checks that it serves. */
	site_step *install;
	/* The same with only a new program: this one, or the proxy's image. */
	site_step *upgrade;
	/* Passes on the bundle's key and certificates, which a running proxy loads by itself. */
	site_step *put_keys;
	site_step *remove;
};

extern const struct site site_ssh, site_container;

/* NULL: drover does not control this proxy. */
static inline const struct site *site_of(const struct conf_proxy *p)
{
	if (p->host.control == CONF_CONTROL_NONE)
		return NULL;
	return p->host.control == CONF_CONTROL_SSH ? &site_ssh : &site_container;
}

/* ERR_REFUSED: the proxy's directory on its host holds a key other than the bundle's. */
int site_ssh_check_key(const struct cluster_conf *c, const struct conf_proxy *p, struct err *e);
/* The proxy's host with the directory that its container mounts, for control/container.h. */
struct conf_node site_container_node(const struct cluster_conf *c, const struct conf_proxy *p);

#endif
