#include "common/file.h"
#include "console/cluster/cluster_edit.h"
#include "console/cluster/lifecycle.h"
#include "console/cluster/logs/log_removed.h"
#include "console/cluster/make_cluster.h"
#include "console/cluster/control/container.h"
#include "console/cluster/control/container_run.h"
#include "console/cluster/logs/log_older.h"
#include "console/cli/cli.h"
#include "console/proxy/install/installed.h"
#include "console/text/text.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

static char failed_path[CONF_PATH_MAX];
static int failed_errno;

static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *where)
{
	(void)st;
	(void)where;
	if ((kind == FTW_DP ? rmdir(path) : unlink(path)) == 0 || errno == ENOENT)
		return 0;
	failed_errno = errno;
	snprintf(failed_path, sizeof failed_path, "%s", path);
	return 1;
}

/* Removes the directory with its content. Links are removed, not followed, and other file systems
 * are left alone. */
static int remove_dir(const char *path, struct err *e)
{
	struct stat st;

	if (lstat(path, &st))
		return errno == ENOENT ? 0 : err_sys(e, ERR_IO, errno, "%s", path);
	if (!S_ISDIR(st.st_mode))
		return err_set(e, ERR_REFUSED, "%s is not a directory; it was not removed", path);
	if (nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT) != 0)
		return err_sys(e, ERR_IO, failed_errno, "%s", failed_path);
	return 0;
}

static int remove_file(const struct conf_node *node, const char *name, struct err *e)
{
	char path[CONF_PATH_MAX + 32];

	control_path(node, name, path, sizeof path);
	if (unlink(path) && errno != ENOENT)
		return err_sys(e, ERR_IO, errno, "%s", path);
	return 0;
}

/* Refuses if a process holds the data directory's lock, although none was found. */
static int check_lock(const char *data, struct err *e)
{
	char path[CONF_PATH_MAX + 8];
	struct flock whole = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

	snprintf(path, sizeof path, "%s/lock", data);
	int fd = open(path, O_RDWR | O_CLOEXEC);
	if (fd < 0)
		return errno == ENOENT ? 0 : err_sys(e, ERR_IO, errno, "%s", path);
	bool held = flock(fd, LOCK_EX | LOCK_NB) != 0 || fcntl(fd, F_OFD_SETLK, &whole) != 0;
	close(fd);
	if (held)
		return err_set(e, ERR_REFUSED,
			       "an unknown process has locked %s; it was not removed", path);
	return 0;
}

/* `data` in agent.ini can be any path. This allows removal only if an agent has used the directory,
 * and never if it contains the node's own directory. */
static int check_data(const struct conf_node *node, const char *data, struct err *e)
{
	size_t n = strlen(data);
	struct stat st;

	if (strncmp(node->dir, data, n) == 0 &&
	    (node->dir[n] == '/' || node->dir[n] == 0 || n <= 1))
		return err_set(e, ERR_REFUSED,
			       "%s contains more than the data of %s; it was not removed", data,
			       node->name);
	if (lstat(data, &st))
		return errno == ENOENT ? 0 : err_sys(e, ERR_IO, errno, "%s", data);
	if (file_exists_in(data, "lock") || file_exists_in(data, "founding") ||
	    file_has_entries(data) == 0)
		return 0;
	return err_set(
		e, ERR_REFUSED,
		"%s has no file 'lock' and does not look like a data directory; it was not removed",
		data);
}

static int data_dir(const struct conf_node *node, char *ret_path, struct err *e)
{
	char ini[CONF_PATH_MAX + 32];
	struct agent_conf *conf = malloc(sizeof *conf);

	if (!conf)
		return err_set(e, ERR_NOMEM, "out of memory reading agent.ini");
	control_path(node, CONTROL_INI_FILE, ini, sizeof ini);
	int rc = agent_conf_load(ini, conf, e);
	if (rc == 0)
		memcpy(ret_path, conf->data, CONF_PATH_MAX);
	free(conf);
	return rc;
}

static int clean_node(const struct conf_node *node, const char *data, struct err *e)
{
	static const char *const files[] = {CONTROL_LOG_FILE, LOG_RECORDS_FILE,
					    LOG_RECORDS_FILE ".1", CONTROL_PID_FILE};
	struct control_look look;

	control_of(node)->look(node, &look);
	if (look.state != CONTROL_DOWN)
		return err_set(e, ERR_REFUSED, "%s is still running, pid %d", node->name,
			       (int)look.pid);
	int rc = node->control == CONF_CONTROL_CONTAINER ? container_remove(node, e) : 0;
	if (rc == 0)
		rc = check_lock(data, e);
	if (rc == 0)
		rc = remove_dir(data, e);
	for (size_t i = 0; rc == 0 && i < sizeof files / sizeof *files; i++)
		rc = remove_file(node, files[i], e);
	if (rc == 0)
		log_older_remove(node);
	return rc;
}

static void warn_of_queues(const struct conf_node *node, const char *data)
{
	char dir[CONF_PATH_MAX + 16];

	snprintf(dir, sizeof dir, "%s/offline", data);
	if (file_has_entries(dir) > 0)
		fprintf(stderr,
			"warning: this discards the offline writes that %s has queued in %s\n",
			node->name, dir);
}

/* Checks every directory before anything is stopped or removed. */
static int plan(const struct cluster_conf *conf, char (*ret_data)[CONF_PATH_MAX], struct err *e)
{
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		const struct conf_node *node = &conf->nodes[i];
		if (!conf_is_here(node))
			return err_set(e, ERR_REFUSED,
				       "%s is on another host; its data can only be removed there",
				       node->name);
		int rc = data_dir(node, ret_data[i], e);
		if (rc == 0)
			rc = check_data(node, ret_data[i], e);
		if (rc)
			return rc;
		warn_of_queues(node, ret_data[i]);
	}
	return 0;
}

static int clean_all(struct cli *cli, char (*data)[CONF_PATH_MAX], struct err *e)
{
	const struct cluster_conf *conf = cli->conf;
	struct node_set all = {0};
	struct outcomes o;

	for (uint32_t i = 0; i < conf->nodes_n; i++)
		all.nodes[all.n++] = &conf->nodes[i];
	/* SIGKILL is enough, because the agents' data is removed next. */
	life_signal(&all, SIGKILL, &o);
	for (uint32_t i = 0; i < o.n; i++) {
		if (o.items[i].code)
			return err_set(e, ERR_IO, "%s: %.300s", o.items[i].node->name,
				       o.items[i].text);
	}
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		int rc = clean_node(&conf->nodes[i], data[i], e);
		if (rc)
			return rc;
	}
	if (installed_remove_containers(conf, e))
		return e->code;
	if (conf->nodes[0].control == CONF_CONTROL_CONTAINER)
		container_remove_network(&conf->nodes[0]);
	/* No node has data now, so all current nodes may found the cluster again, including those
	 * that were added later, and without those that were removed. */
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		char ini[CONF_PATH_MAX + 32];
		control_path(&conf->nodes[i], CONTROL_INI_FILE, ini, sizeof ini);
		int rc = cluster_edit_founders(conf, ini, e);
		if (rc == 0)
			rc = make_founding(data[i], e);
		/* Compose may start the container next, and changes no owners. */
		if (rc == 0 && conf->nodes[i].control == CONF_CONTROL_CONTAINER)
			rc = container_give_dir(&conf->nodes[i], &(struct stat){0}, e);
		if (rc)
			return rc;
	}
	char path[CONF_PATH_MAX + 32];
	snprintf(path, sizeof path, "%s/" CLI_RESTORE_FILE, conf->dir);
	if (unlink(path) && errno != ENOENT)
		return err_sys(e, ERR_IO, errno, "%s", path);
	snprintf(path, sizeof path, "%s/" LOG_REMOVED_DIR, conf->dir);
	return remove_dir(path, e);
}

static int run_clean(struct cli *cli)
{
	const struct cluster_conf *conf = cli->conf;
	char(*data)[CONF_PATH_MAX] = calloc(conf->nodes_n, sizeof *data);
	struct err e = {0};
	int code = EXIT_DONE;

	if (!data)
		return EXIT_FAILED;
	if (plan(conf, data, &e)) {
		code = cli_fail(cli, &e);
	} else if (cli->dry_run) {
		for (uint32_t i = 0; i < conf->nodes_n; i++)
			printf("would stop %s and remove %s\n", conf->nodes[i].name, data[i]);
		code = EXIT_NO_QUORUM;
	} else if (!cli_confirm(cli,
				"This stops the %u node%s of %s and permanently removes all data "
				"(%s ...) and logs.",
				conf->nodes_n, text_plural(conf->nodes_n), conf->id, data[0])) {
		code = EXIT_REFUSED;
	} else if (clean_all(cli, data, &e)) {
		code = cli_fail(cli, &e);
	} else {
		fprintf(stderr,
			"Removed the data of %s; configuration and keys remain in %s for 'drover "
			"up'.\n",
			conf->id, conf->dir);
	}
	free(data);
	return code;
}

const struct command command_clean = {
	.name = "clean",
	.arguments_max = 0,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_DESTRUCTIVE,
	.help = "stop all nodes and remove their data",
	.details = "Removes every node's data directory, log and pid file. Keeps cluster.ini, "
		   "agent.ini and the keys, so that 'drover up' starts with an empty database.",
	.run = run_clean,
};
