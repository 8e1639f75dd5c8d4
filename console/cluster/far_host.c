#include "console/cluster/far_host.h"

#include "common/buf.h"
#include "console/cluster/boot.h"
#include "console/cluster/control/quote.h"
#include "console/cluster/control/ssh.h"
#include "console/cluster/control/ssh_host.h"

#include <signal.h>
#include <string.h>
#include <sys/utsname.h>

#define LOOK_MS 30000

/* Starts in the home directory, as relative paths do. $dir: the node's directory; $machine:
 * architecture of the program to be installed, empty if the host has its own. Prints a sentence if
 * something prevents the node, otherwise the address, "sudo" if that is needed, one line for each
 * listening socket, and "boot PORT WHO" for each port of an agent that starts at boot. */
static const char look_script[] =
	"at=$dir sudo=\n"
	"while [ ! -e \"$at\" ]; do\n"
	"	case $at in ?*/*) at=${at%/*} ;; /*) at=/ ;; *) at=. ;; esac\n"
	"done\n"
	"[ -w \"$at\" ] || [ $may_sudo = 0 ] || sudo='sudo -n'\n"
	"[ -d \"$at\" ] && $sudo test -w \"$at\" 2>/dev/null || {\n"
	"	echo \"$(id -un) cannot create $dir: $at is not writable\" \\\n"
	"		${sudo:+'(log in as root, allow sudo without a password, or use --dir)'}\n"
	"	exit 4; }\n"
	"for file in agent.ini node.key data; do\n"
	"	$sudo test ! -e \"$dir/$file\" || {\n"
	"		echo \"$dir already contains a node\"; exit 4; }\n"
	"done\n"
	"[ ! \"$machine\" ] || [ \"$machine\" = \"$(uname -m)\" ] || {\n"
	"	echo \"its architecture is $(uname -m), but this droverd is for $machine\"; exit "
	"4; }\n"
	"set -- $SSH_CONNECTION\n"
	"echo \"${3:--} $sudo\"\n"
	"ports() {\n"
	"	$sudo sed -n '/^\\[/h; G\n"
	"s/^[a-z]* *= *[^;#]*:\\([0-9][0-9]*\\).*\\n\\[listen\\].*/\\1/p' \\\n"
	"		\"$1/agent.ini\" 2>/dev/null |\n"
	"		while read -r port; do echo \"boot $port $2\"; done\n"
	"}\n"
	"for unit in /etc/systemd/system/*.wants/droverd@*.service; do\n"
	"	[ -e \"$unit\" ] && unit=${unit##*/} || continue\n"
	"	at=$($sudo systemctl show -p WorkingDirectory --value \"$unit\" 2>/dev/null)\n"
	"	ports \"$at\" \"the unit $unit\"\n"
	"done\n"
	"$sudo crontab -l 2>/dev/null | sed -n 's/^@reboot .* # drover: //p' |\n"
	"	while read -r at; do ports \"$at\" \"the crontab line for $at\"; done\n"
	"cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | grep ' 0A '\n"
	"exit 0\n";

/* Parses lines like "  0: 0100007F:1F90 00000000:0000 0A ...", and "boot PORT WHO". */
static void note_sockets(struct far_host *h, const char *text)
{
	unsigned port;

	for (const char *line = text; line; line = strchr(line, '\n')) {
		line += *line == '\n';
		struct far_claim claim;
		bool claimed = sscanf(line, "boot %u %199[^\n]", &port, claim.by) == 2;
		if ((!claimed && sscanf(line, " %*u: %*[0-9A-F]:%x", &port) != 1) || port > 65535)
			continue;
		h->listens[port / 8] |= (uint8_t)(1u << port % 8);
		claim.port = port;
		if (claimed && h->claims_n < FAR_CLAIMS_MAX)
			h->claims[h->claims_n++] = claim;
	}
}

void far_host_name_dir(const char *cluster_id, struct slice parent, struct conf_node *node)
{
	char name[CONF_ID_MAX + LINK_NAME_MAX];

	snprintf(name, sizeof name, "%s-%s", cluster_id, node->name);
	snprintf(node->dir, sizeof node->dir, "%.*s/%s", (int)parent.n, (const char *)parent.p,
		 name);
}

const struct conf_node *far_host_model(const struct cluster_conf *conf)
{
	if (!conf_tls_on(&conf->tls))
		return NULL;
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		struct conf_node named = conf->nodes[i];
		const char *last = strrchr(conf->nodes[i].dir, '/');
		far_host_name_dir(conf->id, slice_str(""), &named);
		if (named.control == CONF_CONTROL_SSH && last && strcmp(last, named.dir) == 0)
			return &conf->nodes[i];
	}
	return NULL;
}

int far_host_look(struct conf_node *node, bool may_sudo, struct far_host *ret_host, struct err *e)
{
	const char *dir = strncmp(node->dir, "~/", 2) == 0 ? node->dir + 2 : node->dir;
	struct far_host h = {.address = ""};
	struct utsname here;
	struct buf script, said;
	char address[64] = "";
	int code = 0;

	uname(&here);
	buf_init(&script, 16384);
	buf_init(&said, 1u << 20);
	buf_printf(&script, "may_sudo=%d machine=%s dir=", may_sudo,
		   node->agent[0] ? "" : here.machine);
	quote_word(&script, dir);
	buf_printf(&script, "\n%s", look_script);
	int rc = ssh_host_run(node, buf_slice(&script), LOOK_MS, &said, -1, &code, e);
	const char *text = rc == 0 ? buf_str(&said) : "";
	if (rc == 0 && code)
		rc = err_set(e, ERR_REFUSED, "%s: %.*s", node->ssh, (int)strcspn(text, "\n"), text);
	if (rc == 0 && (sscanf(text, "%63s", address) != 1 || strcmp(address, "-") == 0))
		rc = err_set(e, ERR_REFUSED,
			     "cannot determine the address of %s; use --peer and --rpc", node->ssh);
	if (rc == 0) {
		snprintf(h.address, sizeof h.address, strchr(address, ':') ? "[%s]" : "%s",
			 address);
		note_sockets(&h, text);
		node->sudo = strncmp(text + strlen(address), " sudo", 5) == 0;
		*ret_host = h;
	}
	buf_done(&script);
	buf_done(&said);
	return rc;
}

bool far_host_in_use(const void *host, const char *address)
{
	const struct far_host *h = host;
	unsigned port = conf_address_port(address);

	return h->listens[port / 8] & 1u << port % 8;
}

int far_host_check_claims(const struct far_host *h, const struct conf_node *node,
			  const char *address, struct err *e)
{
	for (unsigned i = 0; i < h->claims_n; i++) {
		if (h->claims[i].port == conf_address_port(address))
			return err_set(
				e, ERR_REFUSED,
				"%s: port %u is in use by another node, which %s starts at boot; "
				"choose other ports, or see drover-membership(7), 'Retiring a "
				"cluster'",
				node->ssh, h->claims[i].port, h->claims[i].by);
	}
	return 0;
}

int far_host_begin(const struct cluster_conf *conf, const struct conf_node *node, struct err *e)
{
	int rc = ssh_make_dir(conf, node, e);

	return rc ? rc : ssh_run(node, "umask 077; mkdir -p data && : >data/joining\n", NULL, e);
}

/* Otherwise systemd would start it again. */
static const char stop_unit[] = "[ ! -s droverd.unit ] || stop_unit \"$(cat droverd.unit)\"\n"
				"exit 0\n";

static const char remove_files[] =
	"for file in agent.ini node.key node.crt node.crt.renewals ca.crt members droverd; do\n"
	"	rm -f \"$file\" \"$file.new\"\n"
	"done\n"
	"rm -rf data\n"
	"for kind in log pid unit next old admin restart deployed; do rm -f \"droverd.$kind\"; "
	"done\n"
	"dir=$PWD; cd / && rmdir \"$dir\" 2>/dev/null\n"
	"exit 0\n";

int far_host_clear(const struct conf_node *node, struct err *e)
{
	const struct control_ops *ops = control_of(node);
	struct control_look look;
	char line[8];
	pid_t pid;
	int rc = ssh_ask(node, stop_unit, line, sizeof line, e);

	if (rc == 0)
		rc = boot_clear(node, e);
	if (rc)
		return rc == ERR_NOT_FOUND ? 0 : rc;
	ops->look(node, &look);
	if (look.pid && ops->signal(node, SIGKILL, &pid, e) == 0)
		control_wait_gone(node, pid, 10000);
	return ssh_run_as_login(node, remove_files, NULL, e);
}
