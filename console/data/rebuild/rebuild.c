#include "console/data/rebuild/rebuild.h"

#include "common/clock.h"
#include "common/durable.h"
#include "common/file.h"
#include "console/cli/cli.h"
#include "console/cluster/admin_lock.h"
#include "console/cluster/deploy.h"
#include "console/cluster/lifecycle.h"
#include "console/data/rebuild/founder.h"
#include "console/data/rebuild/install.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>
#include <xxhash.h>

#define START_MS 120000
#define FEATURES_MS 30000
#define ID_SIZE 17

struct rebuild_nodes {
	struct node_set all, founders, remote;
	bool installable; /* all founders are local or reached over ssh */
	bool startable;
};

static void sort_nodes(const struct cluster_conf *conf, struct rebuild_nodes *ret)
{
	*ret = (struct rebuild_nodes){.installable = true, .startable = true};
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		const struct conf_node *node = &conf->nodes[i];
		ret->all.nodes[ret->all.n++] = node;
		ret->startable &= node->control != CONF_CONTROL_NONE;
		if (node->control == CONF_CONTROL_SSH)
			ret->remote.nodes[ret->remote.n++] = node;
		if (node->role == CONF_REPLICA)
			continue;
		ret->founders.nodes[ret->founders.n++] = node;
		ret->installable &= node->control != CONF_CONTROL_CONTAINER;
	}
}

/* Whether the node's directory beside cluster.ini is still as `drover init` left it. */
static bool is_untouched(const struct cluster_conf *conf, const struct conf_node *node)
{
	char path[PATH_MAX];

	snprintf(path, sizeof path, "%s/node%u/data/founding", conf->dir, node->id);
	return access(path, F_OK) == 0;
}

/* Sets r->is_new. A host that cannot be asked is an error only if the cluster seems to be new. */
static int check_new(struct rebuild *r, const struct rebuild_nodes *n, bool unfinished,
		     struct err *e)
{
	int failure = 0;

	for (uint32_t i = 0; i < n->founders.n; i++) {
		struct founder f = {.node = n->founders.nodes[i]};
		struct err why = {0};
		bool untouched = is_untouched(r->cli->conf, f.node);
		int rc = f.node->control != CONF_CONTROL_CONTAINER ? founder_step(&f, "check", &why)
			 : untouched				   ? 0
								   : ERR_EXISTS;
		if (!rc || (rc == ERR_NOT_FOUND && f.node->control == CONF_CONTROL_SSH &&
			    (untouched || unfinished)))
			continue;
		if (rc == ERR_EXISTS || !(untouched || unfinished))
			return 0;
		failure = err_set(e, rc, "%s: %s", f.node->name, why.text);
	}
	r->is_new = !failure;
	return failure;
}

/* --- the file that marks an unfinished restore --- */

static void identify(const struct databases *d, char ret_id[ID_SIZE])
{
	uint64_t hash = 0;

	/* The files' digests are not used, because each download of the same data has a different
	 * time in its stamp. */
	for (size_t i = 0; i < d->n; i++) {
		const struct rebuild_database *f = &d->at[i];
		const uint64_t numbers[] = {f->stamp.incarnation, f->stamp.seq, f->rows, f->bytes};
		hash = XXH64(numbers, sizeof numbers, hash);
		hash = XXH64(f->stamp.namespace, strlen(f->stamp.namespace), hash);
	}
	snprintf(ret_id, ID_SIZE, "%016" PRIx64, hash);
}

static const char *marker_path(const struct rebuild *r, char ret_path[PATH_MAX])
{
	snprintf(ret_path, PATH_MAX, "%s/" CLI_RESTORE_FILE, r->cli->conf->dir);
	return ret_path;
}

static bool read_marker(const struct rebuild *r, char ret_id[ID_SIZE])
{
	char path[PATH_MAX];

	return file_read_text(marker_path(r, path), ret_id, ID_SIZE) >= 0;
}

static int write_marker(const struct rebuild *r, const char *id, struct err *e)
{
	char path[PATH_MAX];

	return durable_save(marker_path(r, path), slice_str(id), 0644, true, e);
}

/* --- the steps --- */

static int deploy(struct cli *cli, const struct node_set *remote, struct err *e)
{
	struct boot boot;

	for (uint32_t i = 0; i < remote->n; i++) {
		if (deploy_node(cli->conf, remote->nodes[i], &(struct deploy_options){0}, &boot, e))
			return err_wrap(e, "%s", remote->nodes[i]->name);
		if (boot.by == BOOT_NOBODY)
			fprintf(stderr, "%s will not start at boot: %s\n", remote->nodes[i]->name,
				boot.why);
	}
	return 0;
}

static bool has_all_features(const struct cluster_view *view)
{
	for (uint32_t i = 0; i < view->n; i++) {
		const json_t *f = json_object_get(view->nodes[i].status, "features");
		if (!json_equal(json_object_get(f, "level"), json_object_get(f, "understands")))
			return false;
	}
	return true;
}

/* Users, settings and files need features that a new cluster enables once all its nodes have met.
 * If an older node prevents that, the request that needs them says so. */
static int await_ready(struct cli *cli, struct err *e)
{
	for (uint64_t until_ms = clock_mono_ms() + FEATURES_MS;; cli_sleep_ms(50)) {
		struct cluster_view view = {0};
		int rc = life_wait_healthy(cli, START_MS, &view, e);
		bool over = rc || has_all_features(&view) || clock_mono_ms() > until_ms;
		if (!rc || rc == ERR_TIMEOUT)
			cluster_view_done(&view);
		if (over)
			return rc;
	}
}

static int start(struct cli *cli, const struct node_set *all, struct err *e)
{
	struct outcomes o;
	int rc = life_start(cli, all, START_MS, &o, e);

	for (uint32_t i = 0; !rc && i < o.n; i++) {
		if (o.items[i].code)
			fprintf(stderr, "%s: %s\n", o.items[i].node->name, o.items[i].text);
	}
	if (rc || outcomes_code(&o))
		return rc ? rc : err_set(e, ERR_IO, "not all nodes have started");
	return await_ready(cli, e);
}

static int prepare(struct rebuild *r, const struct rebuild_nodes *n, struct err *e)
{
	char id[ID_SIZE];
	int rc = write_marker(r, "", e);

	if (!rc)
		rc = deploy(r->cli, &n->remote, e);
	/* Also without databases: this replaces what an earlier attempt has left. */
	if (!rc && n->installable)
		rc = install_prepare(&n->founders, &r->installed, r->scratch, e);
	identify(&r->installed, id);
	return rc ? rc : write_marker(r, id, e);
}

static int build(struct rebuild *r, const struct rebuild_nodes *n, struct err *e)
{
	const struct cluster_conf *conf = r->cli->conf;
	int rc, lock = open(conf->dir, O_RDONLY | O_CLOEXEC);

	if (lock < 0)
		return err_sys(e, ERR_IO, errno, "cannot open %s", conf->dir);
	if (flock(lock, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK)
		rc = err_set(e, ERR_REFUSED, "another restore into this cluster is running");
	else
		rc = admin_lock_take(conf, &n->remote, e);
	if (!rc && r->is_new)
		rc = prepare(r, n, e);
	if (!rc && n->installable)
		rc = install_commit(&n->founders, e);
	if (!rc)
		rc = start(r->cli, &n->all, e);
	admin_lock_release();
	close(lock);
	return rc;
}

int rebuild_look(struct rebuild *r, struct err *e)
{
	char prepared[ID_SIZE];
	struct rebuild_nodes n;

	sort_nodes(r->cli->conf, &n);
	if (!n.startable)
		return 0;
	int rc = check_new(r, &n, read_marker(r, prepared), e);
	r->resumes = !rc && !r->is_new && prepared[0];
	return rc;
}

int rebuild_offer(struct rebuild *r, const char *path, struct err *e)
{
	struct rebuild_nodes n;

	if (cli_interrupted())
		return err_set(e, ERR_CLOSED, "interrupted");
	sort_nodes(r->cli->conf, &n);
	return n.installable ? databases_add(&r->installed, path, !r->scratch, e) : 0;
}

int rebuild_run(struct rebuild *r, struct err *e)
{
	char prepared[ID_SIZE], id[ID_SIZE];
	struct rebuild_nodes n;

	sort_nodes(r->cli->conf, &n);
	read_marker(r, prepared);
	identify(&r->installed, id);
	if (!r->is_new && strcmp(id, prepared) != 0)
		databases_done(&r->installed);
	if (r->cli->dry_run)
		return 0;
	if (!r->is_new && r->installed.n)
		fputs("drover restore: resuming; the databases that were installed are kept\n",
		      stderr);
	int rc = build(r, &n, e);
	/* What was installed may now be overwritten from another backup. */
	return rc || r->installed.n ? rc : write_marker(r, "none", e);
}

int rebuild_end(struct rebuild *r, int code)
{
	char path[PATH_MAX];
	struct err e = {0};

	databases_done(&r->installed);
	if (r->cli->dry_run || access(marker_path(r, path), F_OK) < 0)
		return code;
	if (code != EXIT_DONE) {
		fputs("drover restore: the cluster is not completely restored; repeat the "
		      "command\n",
		      stderr);
		return code;
	}
	int rc = unlink(path) ? err_sys(&e, ERR_IO, errno, "cannot remove %s", path)
			      : durable_name(path, &e);
	return rc ? cli_fail(r->cli, &e) : code;
}
