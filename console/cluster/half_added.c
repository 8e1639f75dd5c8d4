#include "console/cluster/half_added.h"

#include "common/durable.h"
#include "common/node_dir.h"
#include "console/cluster/control/cleanup.h"
#include "console/cluster/cluster_edit.h"
#include "console/cluster/far_host.h"
#include "console/cluster/members.h"
#include "console/cluster/control/container.h"
#include "console/cli/cli.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define MARK_FILE "adding"

static bool is_far(const struct half_added *h)
{
	return h->node.control == CONF_CONTROL_SSH;
}

/* --- the file that records it --- */

static void mark_path(const struct half_added *h, char *ret_path, size_t size)
{
	snprintf(ret_path, size, "%s/" MARK_FILE, h->files);
}

int half_added_begin(const struct half_added *h, struct err *e)
{
	char path[CONF_PATH_MAX + 32];
	int rc = node_dir_make(h->files, e);

	if (rc)
		return rc;
	mark_path(h, path, sizeof path);
	json_t *o = json_pack("{s:i,s:i,s:s,s:s,s:s,s:b,s:b}", "process", (int)getpid(), "id",
			      (int)h->node.id, "name", h->node.name, "ssh", h->node.ssh, "dir",
			      h->node.dir, "was_there", h->was_there, "sudo", h->node.sudo);
	FILE *f = o ? fopen(path, "we") : NULL;
	if (!f || json_dumpf(o, f, JSON_INDENT(1)))
		rc = err_sys(e, ERR_IO, errno, "%s", path);
	if (f)
		rc = durable_close(f, rc, path, e);
	json_decref(o);
	return rc;
}

void half_added_end(const struct half_added *h)
{
	char path[CONF_PATH_MAX + 32];

	mark_path(h, path, sizeof path);
	unlink(path);
}

/* Returns false if there is no file, or if the drover that wrote it is still running. */
static bool read_mark(const char *path, struct half_added *ret_half)
{
	json_t *o = json_load_file(path, 0, NULL);
	pid_t process = (pid_t)json_field_int(o, "process");
	struct half_added h = {.made = true, .noted = true};

	h.node.id = (uint32_t)json_field_int(o, "id");
	snprintf(h.node.name, sizeof h.node.name, "%s", json_field_text(o, "name"));
	snprintf(h.node.ssh, sizeof h.node.ssh, "%s", json_field_text(o, "ssh"));
	snprintf(h.node.dir, sizeof h.node.dir, "%s", json_field_text(o, "dir"));
	snprintf(h.files, sizeof h.files, "%.*s", (int)(strrchr(path, '/') - path), path);
	h.node.control = h.node.ssh[0] ? CONF_CONTROL_SSH : CONF_CONTROL_LOCAL;
	h.node.sudo = json_is_true(json_object_get(o, "sudo"));
	h.sent = is_far(&h);
	h.was_there = json_is_true(json_object_get(o, "was_there"));
	bool left = h.node.id && process > 0 && kill(process, 0) && errno == ESRCH;
	json_decref(o);
	if (left)
		*ret_half = h;
	return left;
}

bool half_added_next(const struct cluster_conf *conf, unsigned i, struct half_added *ret_half)
{
	char path[2 * CONF_PATH_MAX];
	bool found = false;
	struct dirent *at;
	DIR *d = opendir(conf->dir);

	while (d && !found && (at = readdir(d))) {
		if (strncmp(at->d_name, "node", 4) != 0)
			continue;
		snprintf(path, sizeof path, "%s/%s/" MARK_FILE, conf->dir, at->d_name);
		found = read_mark(path, ret_half) && i-- == 0;
	}
	if (found && !is_far(ret_half) && conf->nodes[0].control == CONF_CONTROL_CONTAINER) {
		ret_half->node.control = CONF_CONTROL_CONTAINER;
		memcpy(ret_half->node.network, conf->id, sizeof ret_half->node.network);
	}
	if (d)
		closedir(d);
	return found;
}

/* --- undoing it --- */

static int leave_cluster(struct cli *cli, struct half_added *h, struct err *e)
{
	struct member_request r = {.op = MEMBER_REMOVE, .id = h->node.id};
	json_t *answer = NULL;
	int rc = members_change(cli, &r, &answer, e);

	json_decref(answer);
	/* The cluster was never told of the node. */
	if (rc == ERR_NOT_FOUND)
		h->announced = false;
	return h->announced ? rc : 0;
}

static void stop_here(const struct conf_node *node)
{
	const struct control_ops *ops = control_of(node);
	struct control_look look;
	pid_t pid;

	if (node->control == CONF_CONTROL_CONTAINER)
		container_remove(node, NULL);
	ops->look(node, &look);
	if (look.pid && ops->signal(node, SIGKILL, &pid, NULL) == 0)
		control_wait_gone(node, pid, 10000);
}

/* If the directory existed before, its other files stay. */
static void remove_files(const struct half_added *h)
{
	static const char *const names[] = {
		"data",	       "agent.ini",   "node.crt", "node.crt.renewals", "ca.crt",
		"droverd.log", "droverd.pid", "members",  MARK_FILE,	       LOG_RECORDS_FILE};
	char path[CONF_PATH_MAX + 32];

	for (size_t i = 0; h->was_there && i < sizeof names / sizeof names[0]; i++) {
		snprintf(path, sizeof path, "%s/%s", h->files, names[i]);
		if (access(path, F_OK) == 0)
			cleanup_remove(path);
	}
	if (!h->was_there)
		cleanup_remove(h->files);
}

void half_added_take_back(struct cli *cli, struct half_added *h)
{
	const char *name = h->node.name;
	struct err e = {0};

	cli_go_on();
	if (h->announced && leave_cluster(cli, h, &e)) {
		fprintf(stderr,
			"  it may have joined, and could not be removed: %s\n"
			"  check with 'drover member list'; remove it with 'drover member remove "
			"%s'\n",
			e.text, name);
		return;
	}
	if (h->noted && cluster_edit_remove(cli->conf, h->node.id, NULL, &e))
		fprintf(stderr, "  its section remains in cluster.ini: %s\n", e.text);
	/* The local files stay, so that this can be repeated later. */
	if (h->sent && far_host_clear(&h->node, &e)) {
		fprintf(stderr,
			"  on %s the directory %s remains: %s\n"
			"  clean up with 'drover member remove %s'\n",
			h->node.ssh, h->node.dir, e.text, name);
		return;
	}
	if (h->made && !is_far(h))
		stop_here(&h->node);
	if (h->made)
		remove_files(h);
	if (h->announced)
		fprintf(stderr, "  the addition was rolled back; the name %s cannot be reused\n",
			name);
	else
		fprintf(stderr, "  the cluster was not changed, and the new files were removed\n");
}

/* Removes the node from the configuration. Frees the client first, because its links find nodes by
 * their position there. */
static void forget(struct cli *cli, uint32_t id)
{
	struct cluster_conf *conf = cli->conf;
	uint32_t n = 0;

	cli_disconnect(cli);
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		if (conf->nodes[i].id != id)
			conf->nodes[n++] = conf->nodes[i];
	}
	conf->nodes_n = n;
}

bool half_added_clear(struct cli *cli, const json_t *list, const char *name)
{
	struct half_added h;

	for (unsigned i = 0; half_added_next(cli->conf, i, &h); i++) {
		const json_t *member = members_find(list, h.node.id);
		if (strcasecmp(h.node.name, name) != 0)
			continue;
		/* The cluster completes the addition by itself. */
		if (member && strcmp(json_field_text(member, "role"), "removed") != 0) {
			half_added_end(&h);
			return false;
		}
		fprintf(stderr, "%s: adding it was interrupted before it joined:\n", h.node.name);
		half_added_take_back(cli, &h);
		forget(cli, h.node.id);
		return true;
	}
	return false;
}
