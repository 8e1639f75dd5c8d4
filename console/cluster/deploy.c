#include "console/cluster/deploy.h"

#include "common/buf.h"
#include "console/cluster/far_certificates.h"
#include "common/config/ini_edit.h"
#include "console/cluster/control/quote.h"
#include "console/cluster/control/preflight.h"
#include "console/cluster/control/ssh.h"
#include "console/cluster/control/local.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define PATH_ROOM (CONF_PATH_MAX + 32)

/* Adds the word for a kind of file that was missing. */
static void note(const struct deploy_options *o, const char *what)
{
	char *changes = o->notes ? o->notes->changes : NULL;
	size_t n = changes ? strlen(changes) : 0;

	if (changes && !strstr(changes, what))
		snprintf(changes + n, sizeof o->notes->changes - n, "%s%s", n ? ", " : "", what);
}

/* Copies the file unless it is there already. */
static int put_file(const struct conf_node *node, int fd, const char *name, unsigned mode,
		    const struct deploy_options *o, const char *what, struct err *e)
{
	bool changed;
	int rc = ssh_put_text(node, fd, name, mode, o->dry_run, &changed, e);

	if (rc == 0 && changed)
		note(o, what);
	return rc;
}

static int open_file(const char *path, int *ret_fd, struct err *e)
{
	*ret_fd = open(path, O_RDONLY | O_CLOEXEC);
	return *ret_fd >= 0
		       ? 0
		       : err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno, "%s", path);
}

static int put_path(const struct conf_node *node, const char *path, const char *name, unsigned mode,
		    const struct deploy_options *o, struct err *e)
{
	int fd, rc = open_file(path, &fd, e);

	if (rc)
		return rc;
	rc = put_file(node, fd, name, mode, o, "keys", e);
	close(fd);
	return rc;
}

#define TRY_PROGRAM DEPLOY_TRY_PROGRAM("droverd")

static const char take_program[] = TRY_PROGRAM "mv -f droverd.next droverd\n";

static const char check_next[] = "why=$(check_agent ./droverd.next) && exit\n"
				 "rm -f droverd.next\n"
				 "echo \"the new droverd would not start: $why\"; exit 1\n";

static int open_program(const struct conf_node *node, int *ret_fd, bool *ret_same, struct err *e)
{
	char path[PATH_MAX];

	if (node->agent[0])
		return err_set(e, ERR_REFUSED,
			       "%s runs %s, which its host provides (agent = in cluster.ini)",
			       node->name, node->agent);
	int rc = control_agent_program(path, sizeof path, e);
	if (rc == 0)
		rc = open_file(path, ret_fd, e);
	if (rc)
		return rc;
	rc = ssh_holds(node, *ret_fd, "droverd", 0700, ret_same, e);
	if (rc) {
		close(*ret_fd);
		*ret_fd = -1;
	}
	return rc;
}

static int put_program(const struct conf_node *node, const struct deploy_options *o, struct err *e)
{
	bool same;
	int fd, rc = open_program(node, &fd, &same, e);

	if (rc)
		return rc;
	if (!same)
		note(o, "program");
	if (!same && !o->dry_run)
		rc = ssh_put(node, fd, "droverd.next", 0700, take_program, e);
	close(fd);
	return rc;
}

int deploy_drop_next(const struct conf_node *node, struct err *e)
{
	return ssh_run(node, "rm -f droverd.next\n", NULL, e);
}

int deploy_next_program(const struct conf_node *node, bool dry_run, enum deploy_need *ret_need,
			struct err *e)
{
	char unread[64] = "";
	bool same = false;
	int fd = -1, rc = open_program(node, &fd, &same, e);

	if (rc == 0 && !same && !dry_run)
		rc = ssh_put(node, fd, "droverd.next", 0700, TRY_PROGRAM, e);
	if (rc == 0 && !same && !dry_run)
		rc = ssh_ask(node, check_next, NULL, 0, e);
	/* Removes a droverd.next that an interrupted upgrade has left. */
	if (rc == 0 && same && !dry_run)
		rc = deploy_drop_next(node, e);
	if (rc == 0 && same)
		rc = ssh_ask(node, "unread droverd\n", unread, sizeof unread, e);
	if (rc == 0 && unread[0] && !dry_run)
		rc = preflight_restart(node, e);
	if (fd >= 0)
		close(fd);
	*ret_need = !same ? DEPLOY_PROGRAM : unread[0] ? DEPLOY_RESTART : DEPLOY_NOTHING;
	if (rc)
		err_wrap(e, "%s was not changed", node->name);
	return rc;
}

/* Takes the nodes' current addresses from cluster.ini. The agent's own listening address changes
 * only if it was the same as its old address there. */
static void take_addresses(struct agent_conf *a, const struct cluster_conf *conf)
{
	for (uint32_t i = 0; i < a->peers_n; i++) {
		struct conf_node *peer = &a->peers[i];
		for (uint32_t j = 0; j < conf->nodes_n; j++) {
			const struct conf_node *now = &conf->nodes[j];
			if (now->id != peer->id)
				continue;
			if (peer->id == a->id && strcmp(a->peer, peer->peer) == 0)
				memcpy(a->peer, now->peer, sizeof a->peer);
			if (peer->id == a->id && strcmp(a->rpc, peer->rpc) == 0)
				memcpy(a->rpc, now->rpc, sizeof a->rpc);
			memcpy(peer->peer, now->peer, sizeof peer->peer);
			memcpy(peer->rpc, now->rpc, sizeof peer->rpc);
		}
	}
}

/* Checks the file as the agent will read it, so that errors are reported here. */
static int write_ini(const struct agent_conf *a, const char *path, int *ret_fd, struct err *e)
{
	struct agent_conf *check = malloc(sizeof *check);
	int fd = memfd_create("agent.ini", MFD_CLOEXEC);
	FILE *f = fd < 0 || !check ? NULL : fdopen(dup(fd), "w+");
	int rc =
		f ? agent_conf_write(f, a, e) : err_sys(e, ERR_IO, errno, "cannot write agent.ini");

	if (rc == 0) {
		rewind(f);
		rc = agent_conf_read(f, path, check, e);
	}
	if (f)
		fclose(f);
	free(check);
	if (rc && fd >= 0)
		close(fd);
	*ret_fd = fd;
	return rc;
}

/* Gives the listener the host of `to` if it has that of `from`. */
static bool move_listener(char *listener, const char *from, const char *to)
{
	size_t host_n = (size_t)(strrchr(from, ':') - from) + 1;

	if (strncmp(listener, from, host_n) != 0 || strncmp(to, from, host_n) == 0)
		return false;
	snprintf(listener, CONF_ADDRESS_MAX, "%.*s:%u", (int)(strrchr(to, ':') - to), to,
		 conf_address_port(listener));
	return true;
}

/* HTTP and MySQL follow the client address to a new host. They leave loopback only with TLS and at
 * the first deployment, because an existing node may have been kept there on purpose. */
static int move_listeners(const struct conf_node *node, const char *path, struct agent_conf *a,
			  const struct deploy_options *o, struct err *e)
{
	char founding[PATH_ROOM], section[32];
	const struct ini_setting moved[] = {
		{"rpc", node->rpc}, {"http", a->http}, {"mysql", a->mysql}};

	snprintf(founding, sizeof founding, "%s/founding", a->data);
	bool may_open = conf_tls_on(&a->tls) && !conf_address_is_loopback(node->rpc) &&
			access(founding, F_OK) == 0;
	if (strcmp(a->rpc, agent_conf_self(a)->rpc) != 0 ||
	    (conf_address_is_loopback(a->rpc) && !may_open))
		return 0;
	bool any = move_listener(a->http, a->rpc, node->rpc);
	any |= move_listener(a->mysql, a->rpc, node->rpc);
	if (!any || o->dry_run)
		return 0;
	snprintf(section, sizeof section, "peer %u", a->id);
	int rc = ini_edit_file(path, "listen", moved, 3, e);
	return rc ? rc : ini_edit_file(path, section, moved, 1, e);
}

/* droverd.deployed holds the checksum of the agent.ini that was deployed last. */
#define EXIT_IF_UNEDITED                                \
	"umask 077; sum=$(sha256sum 2>&1 <agent.ini)\n" \
	"[ \"$sum\" != \"$(cat droverd.deployed 2>/dev/null)\" ] || exit 0\n"

static const char record_ini[] = EXIT_IF_UNEDITED "echo \"$sum\" >droverd.deployed\n";

/* Prints the name of the copy. A file that the account cannot read can still be renamed. */
static const char save_ini[] =
	"[ -e agent.ini ] || exit 0\n" EXIT_IF_UNEDITED
	"copy=agent.ini.$(date -u +%Y%m%dT%H%M%SZ)\n"
	"[ $dry = 1 ] || cp agent.ini $copy 2>/dev/null || mv agent.ini $copy || exit 1\n"
	"echo $copy\n";

/* Saves the host's agent.ini, and says so, if replacing it with fd would discard an edit. */
static int save_edits(const struct conf_node *node, int fd, const char *path, bool dry_run,
		      struct err *e)
{
	char script[sizeof save_ini + 16];
	struct buf said;
	bool same;
	int rc = ssh_holds(node, fd, CONTROL_INI_FILE, 0600, &same, e);

	if (rc || same)
		return rc;
	snprintf(script, sizeof script, "dry=%d\n%s", dry_run, save_ini);
	buf_init(&said, 4096);
	rc = ssh_run(node, script, &said, e);
	const char *copy = strstr(buf_str(&said), CONTROL_INI_FILE ".");
	if (rc == 0 && copy)
		fprintf(stderr,
			"%s: agent.ini was edited on its host, or deployed by an earlier release; "
			"it "
			"%s saved there as %s/%.*s and replaced. To keep an edit, make it in %s "
			"and deploy again\n",
			node->name, dry_run ? "would be" : "is", node->dir,
			(int)strcspn(copy, "\n"), copy, path);
	buf_done(&said);
	return rc;
}

static int put_ini(const struct cluster_conf *conf, const struct conf_node *node, const char *path,
		   struct agent_conf *a, const struct deploy_options *o, struct err *e)
{
	int fd;

	take_addresses(a, conf);
	if (o->insecure && !a->insecure && !o->dry_run) {
		int rc = ini_edit_file(path, "listen", &(struct ini_setting){"insecure", "yes"}, 1,
				       e);
		if (rc)
			return rc;
	}
	a->insecure |= o->insecure;
	/* It is unknown here who else has an account on that host. */
	a->anonymous_loopback = false;
	snprintf(a->secret, sizeof a->secret, "%.1000s/node.key", a->dir);
	snprintf(a->tls.ca, sizeof a->tls.ca, "%.1000s/ca.crt", a->dir);
	snprintf(a->tls.cert, sizeof a->tls.cert, "%.1000s/node.crt", a->dir);
	/* The authority's key stays on this machine. */
	snprintf(a->tls.ca_key, sizeof a->tls.ca_key, "%.1000s/ca.key", a->dir);
	int rc = write_ini(a, path, &fd, e);
	if (rc)
		return rc;
	rc = save_edits(node, fd, path, o->dry_run, e);
	if (rc == 0)
		rc = put_file(node, fd, CONTROL_INI_FILE, 0600, o, "settings", e);
	if (rc == 0 && !o->dry_run)
		rc = ssh_run(node, record_ini, NULL, e);
	close(fd);
	return rc;
}

/* Returns the data directory as the host names it: relative to the node's directory, or absolute.
 */
static const char *data_there(const struct agent_conf *a)
{
	size_t n = strlen(a->dir);

	return strncmp(a->data, a->dir, n) == 0 && a->data[n] == '/' ? a->data + n + 1 : a->data;
}

/* A founding member may vote once with an empty data directory, but a member that has lost its data
 * must not. The file that permits it is therefore moved, not copied. */
static int move_founding(const struct conf_node *node, const struct agent_conf *a,
			 const struct deploy_options *o, struct err *e)
{
	char founding[PATH_ROOM];
	struct buf script;

	snprintf(founding, sizeof founding, "%s/founding", a->data);
	if (access(founding, F_OK))
		return 0;
	/* An interrupted deploy has left the file. The cluster exists, so a node without data has
	 * lost it, and must not act as a founding member. */
	if (o->founded)
		return unlink(founding) ? err_sys(e, ERR_IO, errno, "%s", founding) : 0;
	buf_init(&script, 8192);
	buf_printf(&script, "data=");
	quote_word(&script, data_there(a));
	buf_printf(&script, "\n[ -e \"$data\" ] || { umask 077; mkdir -p \"$data\" && "
			    ": >\"$data/founding\"; }\n");
	int rc = ssh_run(node, buf_str(&script), NULL, e);
	buf_done(&script);
	if (rc == 0 && unlink(founding))
		return err_sys(e, ERR_IO, errno, "%s", founding);
	return rc;
}

static int set_boot(const struct cluster_conf *conf, const struct conf_node *node,
		    const struct agent_conf *a, const struct deploy_options *o,
		    struct boot *ret_boot, struct err *e)
{
	const char *data = data_there(a);
	int rc = boot_set(conf, node, data[0] == '/' ? data : "", o->no_systemd, o->dry_run,
			  ret_boot, e);

	if (rc == 0 && ret_boot->is_new)
		note(o, ret_boot->by == BOOT_CRON ? "crontab" : "unit");
	return rc;
}

/* Prevents that another node's key is overwritten, or its data is taken for this node's. */
static int check_dir(const struct conf_node *node, const char *key_path, struct err *e)
{
	char text[200] = "";
	struct buf said;

	FILE *f = fopen(key_path, "re");
	if (!f)
		return err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno, "%s", key_path);
	text[fread(text, 1, sizeof text - 1, f)] = 0;
	fclose(f);
	buf_init(&said, 4096);
	int rc = ssh_run(node, "[ ! -e node.key ] || cat node.key\n", &said, e);
	if (rc == 0 && said.len && strcmp(buf_str(&said), text) != 0)
		rc = err_set(e, ERR_REFUSED,
			     "%s: directory %s on its host contains another node's key; choose "
			     "another 'dir' in cluster.ini",
			     node->name, node->dir);
	if (said.data)
		explicit_bzero(said.data, said.cap);
	explicit_bzero(text, sizeof text);
	buf_done(&said);
	return rc;
}

static int put_certificates(const struct cluster_conf *conf, const struct conf_node *node,
			    const struct agent_conf *a, const struct deploy_options *o,
			    struct err *e)
{
	const struct far_update u = {.purpose = FAR_DEPLOY, .dry_run = o->dry_run};
	bool changed = false;
	int rc = conf_tls_on(&a->tls) ? far_certificates_update(conf, node, &u, &changed, e) : 0;

	if (changed)
		note(o, "keys");
	return rc;
}

/* *ret_there false: the directory does not exist, and a dry run does not make it. */
static int make_directory(const struct cluster_conf *conf, const struct conf_node *node,
			  const struct deploy_options *o, bool *ret_there, struct err *e)
{
	int rc = o->dry_run ? ssh_run(node, "", NULL, e) : ssh_make_dir(conf, node, e);

	*ret_there = rc == 0;
	if (!o->dry_run || rc != ERR_NOT_FOUND)
		return rc;
	note(o, "everything (the directory does not exist yet)");
	return 0;
}

int deploy_node(const struct cluster_conf *conf, const struct conf_node *node,
		const struct deploy_options *o, struct boot *ret_boot, struct err *e)
{
	struct agent_conf *a = malloc(sizeof *a);
	char ini[PATH_ROOM], key[CONF_PATH_MAX];
	bool there = false;

	*ret_boot = (struct boot){0};
	if (!a)
		return err_set(e, ERR_NOMEM, "no memory to read agent.ini");
	snprintf(ini, sizeof ini, "%.1000s/node%u/%s", conf->dir, node->id, CONTROL_INI_FILE);
	int rc = agent_conf_load(ini, a, e);
	if (rc == 0) {
		memcpy(key, a->secret, sizeof key);
		rc = make_directory(conf, node, o, &there, e);
	}
	if (rc || !there)
		goto out;
	rc = check_dir(node, key, e);
	if (rc == 0)
		rc = move_listeners(node, ini, a, o, e);
	if (rc == 0 && !node->agent[0])
		rc = put_program(node, o, e);
	if (rc == 0)
		rc = put_path(node, key, "node.key", 0600, o, e);
	if (rc == 0)
		rc = put_certificates(conf, node, a, o, e);
	if (rc == 0 && !o->dry_run)
		rc = move_founding(node, a, o, e);
	/* agent.ini is copied last and atomically: with it, the node counts as deployed. */
	if (rc == 0)
		rc = put_ini(conf, node, ini, a, o, e);
	if (rc == 0)
		rc = set_boot(conf, node, a, o, ret_boot, e);
out:
	free(a);
	return rc;
}
