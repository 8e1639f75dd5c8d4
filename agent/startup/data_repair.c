#include "agent/startup/data_repair.h"

#include "agent/base/event_log.h"
#include "agent/base/fatal.h"
#include "agent/base/flag_file.h"
#include "agent/base/quarantine.h"
#include "agent/base/unusable.h"
#include "agent/node/node.h"
#include "agent/startup/other_nodes.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/log.h"
#include "common/thread.h"
#include "common/thread_priority.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define FLAG_FILE "unusable"
#define NAME_SIZE 256
#define PATH_SIZE (QUARANTINE_PATH_MAX + NAME_SIZE)
#define ASK_AGAIN_MS 500
#define WATCH_S 1
#define HAND_OVER_MS 3000

/* The process has one node. */
static struct {
	const struct agent_conf *conf;
	char **argv;
	bool has_moved;		   /* this process has begun with step 3 */
	atomic_flag restarting;	   /* one thread does step 1 */
	atomic_bool wants_restart; /* asks the watching thread to do the restart */
} self = {.restarting = ATOMIC_FLAG_INIT};

static void path_of(const struct agent_conf *conf, const char *name, char ret_path[PATH_SIZE])
{
	snprintf(ret_path, PATH_SIZE, "%s/%s", conf->data, name);
}

static bool exists(const struct agent_conf *conf, const char *name)
{
	char path[PATH_SIZE];

	path_of(conf, name, path);
	return access(path, F_OK) == 0 || errno != ENOENT;
}

bool data_repair_is_pending(const struct agent_conf *conf)
{
	return exists(conf, FLAG_FILE);
}

/* --- permission --- */

/* As other_nodes_check_repair. */
static int may_repair(enum repair_check check, struct err *e)
{
	if (!self.conf->auto_repair && other_nodes_check_repair(self.conf, REPAIR_POSSIBLE, e) == 0)
		return err_set(e, ERR_CONFIG, "auto_repair is off");
	return other_nodes_check_repair(self.conf, check, e);
}

static void log_remedy(const struct err *obstacle)
{
	const char *data = self.conf->data;

	if (obstacle->code == ERR_NOT_FOUND)
		log_error("repair",
			  "this node cannot repair itself, because %s. Nothing was changed. Keep a "
			  "copy of %s, and restore a backup with 'drover restore'; see "
			  "drover-backup(7)",
			  obstacle->text, data);
	else
		log_error("repair",
			  "this node has not repaired itself, because %s. Nothing was changed. %s"
			  "when all other voters run with intact data, empty %s, except for "
			  "chunks/ and offline/, and start the node. If a majority is damaged, see "
			  "'A majority is lost for good' in drover-runbooks(7)",
			  obstacle->text,
			  obstacle->code == ERR_BUSY ? "Start it again when that has changed. To "
						       "repair it by hand: "
						     : "To repair it by hand: ",
			  data);
	if (data_repair_is_pending(self.conf))
		log_error("repair",
			  "to start with the same data nevertheless, delete %s/" FLAG_FILE, data);
}

/* Logs an obstacle unless it is the same as `last`. */
static void log_waiting(const struct err *obstacle, struct err *last)
{
	if (strcmp(obstacle->text, last->text) != 0)
		log_warn("repair", "waiting to replace this node's damaged data, because %s",
			 obstacle->text);
	*last = *obstacle;
}

static void stop_signals(sigset_t *ret_set)
{
	sigemptyset(ret_set);
	sigaddset(ret_set, SIGTERM);
	sigaddset(ret_set, SIGINT);
}

static int await_permission(const char *why, struct err *e)
{
	const struct timespec pause = {.tv_nsec = ASK_AGAIN_MS * 1000000};
	uint64_t until_ms = clock_mono_ms() + DATA_REPAIR_WAIT_MS;
	struct err obstacle, last = {0};
	sigset_t stop;

	stop_signals(&stop);
	log_error("repair", "%s", why);
	while (may_repair(REPAIR_NOW, &obstacle) < 0) {
		if (obstacle.code != ERR_BUSY || clock_mono_ms() >= until_ms) {
			log_remedy(&obstacle);
			return err_set(e, ERR_CORRUPT, "%s; not repaired, because %s", why,
				       obstacle.text);
		}
		log_waiting(&obstacle, &last);
		if (sigtimedwait(&stop, NULL, &pause) > 0)
			return err_set(e, ERR_CLOSED, "stopped before the repair: %s", why);
	}
	return 0;
}

/* --- the restart --- */

[[noreturn]] static void execute_anew(void)
{
	char path[PATH_MAX] = "";
	sigset_t blocked;

	/* A signal that arrives meanwhile waits for the new program. */
	stop_signals(&blocked);
	sigaddset(&blocked, SIGHUP);
	pthread_sigmask(SIG_SETMASK, &blocked, NULL);
	/* Try the real path first, which keeps the process's name. It fails after an upgrade. */
	if (readlink("/proc/self/exe", path, sizeof path - 1) > 0)
		execv(path, self.argv);
	execv("/proc/self/exe", self.argv);
	log_error("repair", "cannot restart: %s; start the node again", strerror(errno));
	_exit(1);
}

/* Step 1. Returns only if it fails. */
static int restart(const struct err *why, struct err *e)
{
	while (atomic_flag_test_and_set(&self.restarting))
		sleep(WATCH_S);
	int rc = disk_replace(disk_real(), self.conf->data, FLAG_FILE, ".new", slice_str(why->text),
			      true, e);
	if (rc < 0) {
		atomic_flag_clear(&self.restarting);
		return err_wrap(e, "cannot record that this node's data is damaged");
	}
	log_warn("repair", "restarting to replace this node's data");
	/* The new program would inherit a lowered priority. */
	if (thread_priority_is_low()) {
		atomic_store(&self.wants_restart, true);
		sleep(10 * WATCH_S);
	}
	execute_anew();
}

static void on_fatal_damage(const struct err *why)
{
	struct err e;

	if (may_repair(REPAIR_POSSIBLE, &e) < 0)
		log_remedy(&e);
	else if (restart(why, &e) < 0)
		log_error("repair", "%s", e.text);
}

/* --- moving the data --- */

static int find_part(void *ctx, const char *name, struct err *e)
{
	(void)e;
	if (strncmp(name, "group-", 6) != 0 && strcmp(name, "snapshots") != 0)
		return 0;
	snprintf(ctx, NAME_SIZE, "%s", name);
	return 1;
}

static int move_part(const char *name, const char *dir, struct err *e)
{
	const struct disk *d = disk_real();
	char from[PATH_SIZE], to[PATH_SIZE];

	path_of(self.conf, name, from);
	snprintf(to, sizeof to, "%s/%s", dir, name);
	int rc = d->rename(d->ctx, from, to, e);
	if (rc == 0)
		rc = d->sync_dir(d->ctx, dir, e);
	return rc ? rc : d->sync_dir(d->ctx, self.conf->data, e);
}

static int move_data(const char *why, struct err *e)
{
	const struct agent_conf *conf = self.conf;
	const struct disk *d = disk_real();
	char dir[QUARANTINE_PATH_MAX], name[NAME_SIZE];
	int rc = quarantine_open(conf, d, "node", why, dir, e);

	if (rc == 0 && exists(conf, "log"))
		rc = move_part("log", dir, e);
	while (rc == 0 && (rc = d->list(d->ctx, conf->data, find_part, name, e)) == 1)
		rc = move_part(name, dir, e);
	/* With `founding` or `joining`, an empty log would mean that the node has never voted. */
	if (rc == 0)
		rc = flag_file_remove(conf, d, "founding", e);
	if (rc == 0)
		rc = flag_file_remove(conf, d, "joining", e);
	if (rc == 0)
		rc = flag_file_remove(conf, d, FLAG_FILE, e);
	if (rc < 0)
		return err_wrap(e, "cannot move this node's damaged data aside");
	self.has_moved = true;
	event_log(LOG_WARN, EVENT_ABOUT(NOTICE, "data_moved"),
		  "moved this node's data to %s, and fetches it again from the others: %s", dir,
		  why);
	return quarantine_close(conf, d, dir, e);
}

int data_repair_begin(const struct agent_conf *conf, char **argv, struct err *e)
{
	char path[PATH_SIZE], why[ERR_TEXT_MAX];

	self.conf = conf;
	self.argv = argv;
	agent_fatal_on_damage(on_fatal_damage);
	if (!data_repair_is_pending(conf))
		return 0;
	path_of(conf, FLAG_FILE, path);
	if (file_read_text(path, why, sizeof why) < 0)
		return err_sys(e, ERR_IO, errno, "cannot read %s", path);
	int rc = exists(conf, "log") ? await_permission(why, e) : 0;
	return rc ? rc : move_data(why, e);
}

int data_repair_after_failed_start(const struct err *why, struct err *e)
{
	if (self.has_moved)
		return err_set(e, ERR_CORRUPT,
			       "%s. This node's data has just been replaced, so replace its disk",
			       why->text);
	int rc = await_permission(why->text, e);
	return rc ? rc : restart(why, e);
}

/* --- while the node runs --- */

/* Handles an unusable_request. A node reports its damage before it asks the others about a repair,
 * so of two damaged nodes at least one sees that the other is damaged. */
static void serve_request(struct node *node, const struct err *why, struct err *last)
{
	struct err e;

	if (may_repair(REPAIR_AFTER_HANDOVER, &e) < 0) {
		log_waiting(&e, last);
		return;
	}
	if (atomic_load(&node->stopping))
		return;
	node_retire(node);
	for (uint64_t until_ms = clock_mono_ms() + HAND_OVER_MS;
	     node_leads(node) && clock_mono_ms() < until_ms;)
		usleep(10000);
	restart(why, &e);
	agent_fatal("repair", &e);
}

static void *watch(void *arg)
{
	struct node *node = arg;
	struct err why, last = {0};

	for (; !atomic_load(&self.wants_restart); sleep(WATCH_S)) {
		quarantine_check(self.conf, disk_real(), node->service.problems);
		if (unusable_requested(&why))
			serve_request(node, &why, &last);
	}
	execute_anew();
}

int data_repair_watch(struct node *node, struct err *e)
{
	return thread_spawn(NULL, "data-repair", watch, node, e);
}
