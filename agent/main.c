/* droverd: the agent of one node. */
#include "agent/alerts/alerts.h"
#include "agent/backup/backup.h"
#include "agent/base/crash.h"
#include "agent/base/event_log.h"
#include "agent/base/pauses.h"
#include "agent/base/problems.h"
#include "agent/chunks/chunks.h"
#include "agent/http/server.h"
#include "agent/members/settings.h"
#include "agent/mysql/event/scheduler.h"
#include "agent/mysql/wire/server.h"
#include "agent/node/comparison.h"
#include "agent/node/disk_watch.h"
#include "agent/node/node.h"
#include "agent/node/scrub.h"
#include "agent/request/admin/change.h"
#include "agent/request/forward.h"
#include "agent/startup/check.h"
#include "agent/startup/data_repair.h"
#include "agent/startup/descriptors.h"
#include "agent/startup/force.h"
#include "agent/startup/join.h"
#include "agent/startup/lock.h"
#include "agent/startup/other_nodes.h"
#include "agent/startup/probe.h"
#include "agent/startup/replay.h"
#include "agent/startup/seeding.h"
#include "common/durable.h"
#include "common/file.h"
#include "common/log.h"
#include "common/systemd.h"
#include "common/version.h"

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

static const char help[] =
	"usage: droverd -c FILE [--check|--health]\n"
	"       droverd --join HOST:PORT --token FILE|- [--dir DIR] [--name NAME]\n"
	"               [--peer HOST:PORT] [--rpc HOST:PORT] [--learner|--replica] [--insecure]\n"
	"               [--no-start]\n"
	"       droverd recover -c FILE --force-new-cluster [--yes]\n"
	"       droverd replay\n"
	"       droverd seed STEP FILE\n"
	"\n"
	"Runs one node of a drover cluster: stores data, replicates writes and serves clients.\n"
	"Stays in the foreground and logs to stderr; `drover start` runs it in the background.\n"
	"\n"
	"  -c, --config FILE  the node's agent.ini (DROVER_AGENT_CONFIG)\n"
	"      --check        check that the agent would start, and exit\n"
	"      --health       exit with 0 if the running agent can serve requests, else 1\n"
	"  -h, --help         show this help\n"
	"      --version      show the version\n"
	"\n"
	"To join a running cluster, give any member's client address and a token from\n"
	"`drover member token`:\n"
	"      --join HOST:PORT   become a member, write agent.ini and node.key, then run\n"
	"      --token FILE|-     the file with the token, - for standard input\n"
	"                         (DROVER_JOIN_TOKEN: the token itself)\n"
	"      --dir DIR          the node's directory (default: the current one)\n"
	"      --name NAME        the node's name (default: n<id>)\n"
	"      --peer HOST:PORT   its address for other nodes\n"
	"      --rpc HOST:PORT    its address for clients\n"
	"      --learner          join as a learner, which does not vote\n"
	"      --replica          join as a read replica\n"
	"      --insecure         allow non-loopback addresses without TLS\n"
	"      --no-start         exit after joining, so that systemd can run the node\n"
	"\n"
	"After the permanent loss of a majority, on one survivor with its agent stopped:\n"
	"      recover --force-new-cluster  make this node the only member; shows what may be\n"
	"                         lost and asks first; refuses while other nodes are running\n"
	"      --yes              do not ask for confirmation\n"
	"\n"
	"Started by `drover restore` and `drover backup`, not by hand:\n"
	"      replay             apply changes to a copy of a backup, or check a backup\n"
	"      seed               prepare a new node to start with the databases of a backup\n"
	"\n"
	"SIGTERM stops it cleanly: it hands over leadership and keeps acknowledged writes.\n"
	"See droverd(8), drover-membership(7), drover.ini(5).\n";

/* A clean shutdown removes the pid file, so one that is left means a crash or a repair. */
static void tell_start(const struct agent_conf *conf, const char *pid_path)
{
	if (access(pid_path, F_OK) == 0 && !data_repair_is_pending(conf))
		event_log(LOG_WARN, EVENT_OF(START),
			  EVENT_LINE_START
			  "; its last run did not end in order: it was killed or crashed, "
			  "or the host went down",
			  conf->name);
	else
		event_log(LOG_INFO, EVENT_OF(START), EVENT_LINE_START, conf->name);
}

static int write_pid(const struct agent_conf *conf, char *ret_path, size_t size, struct err *e)
{
	char text[16];

	snprintf(ret_path, size, "%s/droverd.pid", conf->dir);
	tell_start(conf, ret_path);
	snprintf(text, sizeof text, "%d\n", (int)getpid());
	return durable_save(ret_path, slice_str(text), 0666, false, e);
}

/* RLIMIT_CORE covers core files; the filter covers dumps that the system pipes to a collector,
 * which the limit does not stop. Debuggers may still attach. */
static void forbid_core_dumps(void)
{
	const struct rlimit none = {0};
	FILE *f = fopen("/proc/self/coredump_filter", "we");

	setrlimit(RLIMIT_CORE, &none);
	if (f) {
		fputs("0", f);
		fclose(f);
	}
}

/* Implements find of auth_users. */
static bool find_login(void *ctx, const char *name, struct auth_user *ret_user)
{
	struct node *node = ctx;
	struct login login;

	if (!users_login(node->service.users, slice_str(name), &login))
		return false;
	*ret_user = (struct auth_user){.role = login.role, .passwords_n = login.passwords_n};
	memcpy(ret_user->passwords, login.hashes, sizeof ret_user->passwords);
	return true;
}

static int start_mysql(struct mysql_server **ret_server, struct node *node,
		       const struct agent_conf *conf, struct err *e)
{
	const struct mysql_options o = {.service = &node->service,
					.conf = conf,
					.users = {.find = find_login, .ctx = node}};

	if (!conf_address_is_on(conf->mysql))
		return 0;
	int rc = mysql_server_new(ret_server, &o, e);
	if (rc == 0)
		log_info("main", "serving MySQL clients on %s (event loops: %u)", conf->mysql,
			 conf->mysql_loops);
	if (rc == 0 && conf->mysql_socket[0])
		log_info("main", "listening for MySQL clients on the socket %s",
			 conf->mysql_socket);
	return rc;
}

static int start_http(struct http_server **ret_server, struct node *node,
		      const struct agent_conf *conf, struct err *e)
{
	if (!conf_address_is_on(conf->http))
		return 0;
	int rc = http_server_new(ret_server, &node->service, conf, e);
	if (rc == 0)
		log_info("main", "serving HTTP on %s", conf->http);
	return rc;
}

/* A container's output is kept by its engine, and lost with the container. A file in the node's
 * directory stays. */
static void copy_log(const struct agent_conf *conf)
{
	const char *name = getenv("DROVER_LOG_FILE");
	char path[2 * CONF_PATH_MAX];

	if (!name || !name[0])
		return;
	snprintf(path, sizeof path, "%s%s%.1000s", name[0] == '/' ? "" : conf->dir,
		 name[0] == '/' ? "" : "/", name);
	int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
	if (fd < 0)
		log_warn("main", "cannot write the log to %s: %s", path, strerror(errno));
	else
		log_copy_to(fd);
}

/* The first steps of a start and of --check. They complete conf, and change no file. */
static int prepare(struct agent_conf *conf, struct settings **ret_settings, struct err *e)
{
	descriptors_raise_limit();
	if (settings_new(ret_settings, conf, e) < 0 ||
	    other_nodes_check_start(conf, *ret_settings, e) < 0)
		return e->code;
	settings_start(*ret_settings);
	return descriptors_share(conf, e);
}

static int check(const char *path, struct agent_conf *conf)
{
	struct settings *settings;
	struct err e;

	signal(SIGPIPE, SIG_IGN);
	log_init(STDERR_FILENO, LOG_WARN);
	int rc = prepare(conf, &settings, &e);
	log_set_level(LOG_WARN);
	if (rc < 0 || check_start(conf, &e) < 0) {
		fprintf(stderr, "droverd: %s\n", e.text);
		return 1;
	}
	printf("%s is valid: node %u (%s) of cluster %s\n", path, conf->id, conf->name,
	       conf->cluster_id);
	/* console/cluster/control/agent.sh reads this line. */
	printf("data directory: %s\n", conf->data);
	if (conf->mysql_socket[0])
		printf("MySQL socket: %s\n", conf->mysql_socket);
	return 0;
}

/* SIGHUP reloads keys, certificates and the live settings in agent.ini. */
static void reload(struct node *node, const char *path)
{
	struct agent_conf *conf = calloc(1, sizeof *conf);
	struct err e = {0};
	int rc = conf ? agent_conf_load(path, conf, &e)
		      : err_set(&e, ERR_NOMEM, "no memory to reload %s", path);

	if (rc == 0) {
		settings_reload(node->env.settings, conf);
		problem_gone(node->service.problems, PROBLEM_AGENT_INI, 0);
	} else {
		log_error("main", "the settings are unchanged: %s", e.text);
		/* The error may quote the file, and problems are public. */
		problem_found(
			node->service.problems, PROBLEM_AGENT_INI, 0, 0,
			"correct the error that its log names, and send the agent SIGHUP",
			"agent.ini could not be reloaded, so the agent would not start again");
	}
	free(conf);
	node_reload(node);
}

/* Many errors advise emptying the data directory, so warn if it holds queued offline writes. */
static void log_failed_start(const struct agent_conf *conf, const struct err *e)
{
	char dir[CONF_PATH_MAX + 16];

	snprintf(dir, sizeof dir, "%s/offline", conf->data);
	log_error("main", "%s%s", e->text,
		  file_has_entries(dir) > 0 ? ". If you empty this node, keep its directory "
					      "offline, which has queued writes"
					    : "");
}

/* Starts the node, after replacing its data if that is damaged. */
static int start_node(struct node **ret_node, const struct agent_conf *conf,
		      struct settings *settings, char **argv, struct err *e)
{
	int rc = data_repair_begin(conf, argv, e);

	if (rc < 0)
		return rc;
	rc = node_start(ret_node, conf, settings, e);
	if (rc < 0 && e->detail.reason == REASON_DAMAGED) {
		const struct err why = *e;
		return data_repair_after_failed_start(&why, e);
	}
	return rc ? rc : data_repair_watch(*ret_node, e);
}

static int serve(struct agent_conf *conf, char **argv)
{
	char pid_path[CONF_PATH_MAX + 32];
	struct http_server *http = NULL;
	struct mysql_server *mysql = NULL;
	struct chunks *chunks = NULL;
	struct digest_comparison *comparison = NULL;
	struct scrub *scrub = NULL;
	struct scheduler *scheduler = NULL;
	struct settings *settings;
	struct node *node;
	struct err e;
	sigset_t set;
	int got = 0;

	/* Before NNG starts its threads, which block only SIGPIPE themselves. */
	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGHUP);
	sigaddset(&set, SIGPIPE);
	pthread_sigmask(SIG_BLOCK, &set, NULL);
	signal(SIGXFSZ, SIG_IGN);
	crash_report_from_now();
	/* A container's first process inherits orphaned processes; have the kernel reap them. */
	if (getpid() == 1)
		signal(SIGCHLD, SIG_IGN);
	pauses_begin();

	log_init(STDERR_FILENO, conf->log_level);
	log_set_priorities(systemd_has_journal());
	copy_log(conf);
	if (!conf->core_dumps)
		forbid_core_dumps();
	log_info("main", "droverd %s, node %u (%s) of cluster %s, pid %d", DROVER_VERSION, conf->id,
		 conf->name, conf->cluster_id, (int)getpid());
	if (!systemd_await_addresses(conf))
		return 0;
	if (prepare(conf, &settings, &e) < 0 || event_log_start(conf->dir, &e) < 0) {
		log_error("main", "%s", e.text);
		return 1;
	}
	bool locked = lock_data(conf, &e) == 0;
	if (locked)
		disk_watch_begin(conf);
	if (!locked || write_pid(conf, pid_path, sizeof pid_path, &e) < 0 ||
	    start_node(&node, conf, settings, argv, &e) < 0 ||
	    backup_start(&node->service, &e) < 0 || chunks_start(&chunks, &node->service, &e) < 0 ||
	    forward_start(&node->service, &e) < 0 || forward_watch(&node->service, &e) < 0 ||
	    alerts_start(&node->service, &e) < 0 ||
	    comparison_start(&comparison, &node->service, &e) < 0 ||
	    scrub_start(&scrub, &node->service, &e) < 0 ||
	    scheduler_start(&scheduler, &node->service, &e) < 0 ||
	    start_mysql(&mysql, node, conf, &e) < 0 || start_http(&http, node, conf, &e) < 0) {
		log_failed_start(conf, &e);
		if (locked)
			unlink(pid_path);
		return 1;
	}
	atomic_store(&node->service.serving, true);
	log_info("main", "serving clients on %s, peers on %s", conf->rpc, conf->peer);
	systemd_notify("READY=1");
	sigdelset(&set, SIGPIPE);
	while (sigwait(&set, &got) == 0 && got == SIGHUP)
		reload(node, conf->path);
	event_log(LOG_INFO, EVENT_OF(STOP), EVENT_LINE_STOP, got == SIGTERM ? "SIGTERM" : "SIGINT");
	alerts_stop(&node->service);
	scheduler_stop(scheduler);
	http_server_stop(http);
	mysql_server_stop(mysql);
	comparison_stop(comparison);
	scrub_stop(scrub);
	change_stop(&node->service);
	forward_stop(&node->service);
	chunks_stop(chunks);
	node_stop(node);
	unlink(pid_path);
	log_info("main", "stopped");
	return 0;
}

static int load(const char *path, struct agent_conf *conf)
{
	struct err e;

	if (agent_conf_load(path, conf, &e) == 0)
		return 0;
	bool missing = access(path, F_OK) < 0 && errno == ENOENT;
	fprintf(stderr, "droverd: %s%s\n", e.text,
		missing ? "; create one with drover init, or with droverd --join for a running "
			  "cluster"
			: "");
	return 1;
}

/* Executes droverd anew with the new agent.ini, so that no state of the joining remains. */
static int join_and_run(const struct join_options *o, bool no_start)
{
	char path[CONF_PATH_MAX + 32];
	struct err e;

	if (join_cluster(o, path, sizeof path, &e) < 0) {
		fprintf(stderr, "droverd: %s\n", e.text);
		return 1;
	}
	if (no_start) {
		fprintf(stderr, "droverd: joined; wrote %s; start the node now\n", path);
		return 0;
	}
	fprintf(stderr, "droverd: joined; wrote %s and starting with it\n", path);
	char self[] = "droverd", flag[] = "-c";
	char *const argv[] = {self, flag, path, NULL};
	unsetenv(JOIN_TOKEN_ENV);
	fflush(NULL);
	execv("/proc/self/exe", argv);
	perror("droverd: cannot start with the new agent.ini");
	return 1;
}

enum {
	OPT_CHECK = 256,
	OPT_HEALTH,
	OPT_FOREGROUND,
	OPT_VERSION,
	OPT_JOIN,
	OPT_TOKEN,
	OPT_DIR,
	OPT_NAME,
	OPT_PEER,
	OPT_RPC,
	OPT_LEARNER,
	OPT_REPLICA,
	OPT_INSECURE,
	OPT_NO_START,
	OPT_FORCE,
	OPT_YES
};

static const struct option options[] = {{"config", required_argument, NULL, 'c'},
					{"check", no_argument, NULL, OPT_CHECK},
					{"health", no_argument, NULL, OPT_HEALTH},
					{"foreground", no_argument, NULL, OPT_FOREGROUND},
					{"help", no_argument, NULL, 'h'},
					{"version", no_argument, NULL, OPT_VERSION},
					{"join", required_argument, NULL, OPT_JOIN},
					{"token", required_argument, NULL, OPT_TOKEN},
					{"dir", required_argument, NULL, OPT_DIR},
					{"name", required_argument, NULL, OPT_NAME},
					{"peer", required_argument, NULL, OPT_PEER},
					{"rpc", required_argument, NULL, OPT_RPC},
					{"learner", no_argument, NULL, OPT_LEARNER},
					{"replica", no_argument, NULL, OPT_REPLICA},
					{"insecure", no_argument, NULL, OPT_INSECURE},
					{"no-start", no_argument, NULL, OPT_NO_START},
					{"force-new-cluster", no_argument, NULL, OPT_FORCE},
					{"yes", no_argument, NULL, OPT_YES},
					{NULL, 0, NULL, 0}};

struct agent_arguments {
	const char *path;
	bool check, health, force, yes, recover, no_start;
	struct join_options join;
};

/* Returns -1 to go on, else the exit code. */
static int parse(int argc, char **argv, struct agent_arguments *a)
{
	struct join_options *j = &a->join;
	int c;

	while ((c = getopt_long(argc, argv, "c:h", options, NULL)) != -1) {
		switch (c) {
		case 'c':
			a->path = optarg;
			break;
		case OPT_CHECK:
			a->check = true;
			break;
		case OPT_HEALTH:
			a->health = true;
			break;
		case OPT_FOREGROUND:
			break; /* droverd never detaches; accepted for clarity in scripts */
		case 'h':
			fputs(help, stdout);
			return 0;
		case OPT_VERSION:
			puts("droverd " DROVER_VERSION);
			return 0;
		case OPT_JOIN:
			j->address = optarg;
			break;
		case OPT_TOKEN:
			j->token_file = optarg;
			break;
		case OPT_DIR:
			j->dir = optarg;
			break;
		case OPT_NAME:
			j->name = optarg;
			break;
		case OPT_PEER:
			j->peer = optarg;
			break;
		case OPT_RPC:
			j->rpc = optarg;
			break;
		case OPT_LEARNER:
			j->role = CONF_LEARNER;
			break;
		case OPT_REPLICA:
			j->role = CONF_REPLICA;
			break;
		case OPT_INSECURE:
			j->insecure = true;
			break;
		case OPT_NO_START:
			a->no_start = true;
			break;
		case OPT_FORCE:
			a->force = true;
			break;
		case OPT_YES:
			a->yes = true;
			break;
		default:
			fputs("droverd: see droverd --help\n", stderr);
			return 2;
		}
	}
	a->recover = optind < argc && strcmp(argv[optind], "recover") == 0;
	if (optind + a->recover < argc || (j->address ? a->recover : a->no_start)) {
		fputs("droverd: unexpected arguments; see droverd --help\n", stderr);
		return 2;
	}
	if (a->recover != a->force) {
		fputs("droverd: usage: droverd recover -c FILE --force-new-cluster; see droverd(8) "
		      "for the risk of data loss\n",
		      stderr);
		return 2;
	}
	if (!a->path && !j->address) {
		fputs("droverd: no agent.ini given (-c FILE); see droverd --help\n", stderr);
		return 2;
	}
	return -1;
}

static int replay(void)
{
	struct stat st;

	if (fstat(STDIN_FILENO, &st) == 0 && S_ISSOCK(st.st_mode))
		return replay_serve(STDIN_FILENO);
	fputs("droverd: replay is started by drover; use drover restore --until or --changes\n",
	      stderr);
	return 2;
}

static int run_main(int argc, char **argv)
{
	struct agent_arguments a = {.path = getenv("DROVER_AGENT_CONFIG"), .join = {.dir = "."}};
	static struct agent_conf conf;
	bool replays = argc == 2 && strcmp(argv[1], "replay") == 0;
	bool seeds = argc == 4 && strcmp(argv[1], "seed") == 0;
	int rc = replays || seeds ? -1 : parse(argc, argv, &a);

	if (rc >= 0)
		return rc;
	if (sodium_init() < 0) {
		fputs("droverd: cannot initialize libsodium\n", stderr);
		return 1;
	}
	umask(077);
	if (replays)
		return replay();
	if (seeds)
		return load(argv[3], &conf) ? 1 : seeding_run(&conf, argv[2]);
	if (a.join.address)
		return join_and_run(&a.join, a.no_start);
	if (load(a.path, &conf))
		return 1;
	if (a.check)
		rc = durable_exit_code("droverd", check(a.path, &conf));
	else if (a.health)
		rc = durable_exit_code("droverd", probe_health(&conf));
	else
		rc = a.recover ? force_new_cluster(&conf, a.yes) : serve(&conf, argv);
	/* NNG's own shutdown can hang after peers have failed under load. */
	fflush(NULL);
	_exit(rc);
}

int main(int argc, char **argv)
{
	return durable_exit_code("droverd", run_main(argc, argv));
}
