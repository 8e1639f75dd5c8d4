#include "console/cluster/far_keys.h"

#include "common/tls/cert_renewal.h"
#include "console/cluster/control/ssh.h"
#include "console/cluster/far_certificates.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#define CERT_FILES "node.crt" CERT_RENEWALS_SUFFIX " node.crt"

int far_keys_offer(const struct cluster_conf *conf, const struct conf_node *node,
		   const char *key_path, struct err *e)
{
	static const char prepare[] =
		"[ -e node.key ] || { echo \"there is no node.key in $PWD\"; exit 1; }\n"
		"for f in " CERT_FILES "; do rm -f $f.next || exit 1; done\n";
	int fd = open(key_path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return err_sys(e, ERR_IO, errno, "%s", key_path);
	int rc = ssh_run(node, prepare, NULL, e);
	if (rc == 0)
		rc = ssh_put(node, fd, "node.key.next", 0600, "", e);
	close(fd);
	if (rc == 0 && conf_tls_on(&conf->tls))
		rc = far_certificates_offer(conf, node, key_path, e);
	return rc;
}

int far_keys_install(const struct conf_node *node, struct err *e)
{
	/* The script runs to completion even if the ssh connection is lost. */
	static const char script[] =
		"trap '' HUP PIPE; sync ./node.*.next || exit 1\n"
		"for f in " CERT_FILES "; do [ ! -e $f.next ] || mv -f $f.next $f || exit 1; done\n"
		"mv -f node.key.next node.key && sync .\n";

	return ssh_run(node, script, NULL, e);
}

/* With the checksum in droverd.deployed, `deploy` does not take this for an edit on the host. */
#define RECORD_KEY                                                                          \
	"umask 077; before=$(sha256sum <agent.ini) || exit 1\n"                             \
	"sed '/^\\[peer %u\\]/,/^\\[/s/^key *=.*/key = %s/' agent.ini >agent.ini.next &&\n" \
	"sync agent.ini.next && mv -f agent.ini.next agent.ini || exit 1\n"                 \
	"[ \"$before\" != \"$(cat droverd.deployed 2>/dev/null)\" ] ||\n"                   \
	"sha256sum <agent.ini >droverd.deployed\n"

int far_keys_record(const struct cluster_conf *conf, const struct conf_node *node, struct err *e)
{
	char hex[2 * LINK_KEY_BYTES + 1], script[sizeof RECORD_KEY + sizeof hex + 16];
	int rc = 0;

	key_to_hex(node->key, hex);
	snprintf(script, sizeof script, RECORD_KEY, node->id, hex);
	for (const struct conf_node *n = conf->nodes; n < conf->nodes + conf->nodes_n; n++) {
		struct err why = {0};
		if (n->control != CONF_CONTROL_SSH || n->removed ||
		    ssh_run(n, script, NULL, &why) == 0 || rc)
			continue;
		rc = err_set(e, why.code,
			     "the key was changed, but agent.ini of %s still has the old one; run "
			     "'drover deploy all': %s",
			     n->name, why.text);
	}
	return rc;
}
