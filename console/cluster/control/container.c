#include "console/cluster/control/container.h"

#include "console/cluster/control/container_run.h"
#include "console/cluster/control/engine.h"
#include "console/cluster/control/local.h"
#include "console/cluster/control/unnamed_file.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define SAID_BYTES_MAX (1u << 20)
#define WORDS_MAX 80
#define STOP_S "3600"
#define INSPECT_TRIES 3

void container_name(const struct conf_node *node, char ret_name[CONTAINER_NAME_MAX])
{
	snprintf(ret_name, CONTAINER_NAME_MAX, "%s-%s", node->network, node->name);
}

/* --- what there is --- */

struct container_info {
	char name[CONTAINER_NAME_MAX];
	char status[16];
	int exit_code;
	unsigned restarts;
	char networks[512]; /* ",NAME=ADDRESS,NAME=ADDRESS,"; no addresses while it is down */
	char image[CONF_TEXT_MAX];     /* its id, not its name */
	char directory[CONF_PATH_MAX]; /* the host directory that is mounted into it */
	bool is_strange;	       /* a container of this name, but of another cluster's node */
};

static const char seen_form[] =
	"{{.Name}} {{.State.Status}} {{.State.ExitCode}} {{.RestartCount}} "
	",{{range $name, $n := .NetworkSettings.Networks}}{{$name}}={{$n.IPAddress}},{{end}} "
	"{{.Image}} "
	"{{range .Mounts}}{{if eq .Destination \"" CONTAINER_DIR "\"}}{{.Source}}{{end}}{{end}}";

static bool read_seen(const char *line, struct container_info *ret_seen)
{
	int at = 0;

	*ret_seen = (struct container_info){0};
	/* docker puts a slash before the name. */
	if (sscanf(line + (line[0] == '/'), "%126s %15s %d %u %511s %197s %n", ret_seen->name,
		   ret_seen->status, &ret_seen->exit_code, &ret_seen->restarts, ret_seen->networks,
		   ret_seen->image, &at) != 6)
		return false;
	snprintf(ret_seen->directory, sizeof ret_seen->directory, "%s",
		 line + (line[0] == '/') + at);
	return true;
}

/* Whether the container mounts another directory, and so belongs to another cluster of the same
 * name. A prefix is allowed, because an engine in a virtual machine adds one to host paths. */
static bool is_strange(const struct conf_node *node, const char *directory)
{
	size_t n = strlen(directory), own_n = strlen(node->dir);
	struct stat own, other;

	if (n == 0 || (n >= own_n && strcmp(directory + n - own_n, node->dir) == 0))
		return false;
	return stat(node->dir, &own) == 0 &&
	       (stat(directory, &other) || own.st_dev != other.st_dev ||
		own.st_ino != other.st_ino);
}

/* Asks about all in one step. It fails if any is missing, but still reports the others. */
static int inspect_all(const struct conf_node *const *nodes, size_t n,
		       struct container_info *ret_seen, struct err *e)
{
	char names[CONF_NODES_MAX][CONTAINER_NAME_MAX];
	const char *args[CONF_NODES_MAX + 6] = {"inspect", "--type", "container", "--format",
						seen_form};
	struct container_info one;
	struct buf said;

	for (size_t i = 0; i < n; i++) {
		container_name(nodes[i], names[i]);
		args[5 + i] = names[i];
		ret_seen[i].name[0] = 0;
	}
	buf_init(&said, SAID_BYTES_MAX);
	int rc = engine_run(args, &said, e);
	for (char *rest = NULL, *line = strtok_r((char *)(uintptr_t)buf_str(&said), "\n", &rest);
	     line; line = strtok_r(NULL, "\n", &rest)) {
		if (!read_seen(line, &one))
			continue;
		for (size_t i = 0; i < n; i++) {
			if (strcmp(names[i], one.name) != 0)
				continue;
			ret_seen[i] = one;
			ret_seen[i].is_strange = is_strange(nodes[i], one.directory);
		}
	}
	buf_done(&said);
	return rc;
}

/* ret_seen[i].name is "" if there is no such container. */
static int see_all(const struct conf_node *const *nodes, size_t n, struct container_info *ret_seen,
		   struct err *e)
{
	char name[CONTAINER_NAME_MAX];
	int rc = 0;

	/* A container that is listed although it was not inspected may have been created just now.
	 */
	for (int try = 0; try < INSPECT_TRIES; try++) {
		bool listed = false;
		rc = inspect_all(nodes, n, ret_seen, e);
		for (size_t i = 0; rc && i < n && !listed; i++) {
			container_name(nodes[i], name);
			int failed =
				ret_seen[i].name[0] ? 0 : engine_has_container(name, &listed, e);
			if (failed)
				return failed;
		}
		if (!listed)
			return 0;
	}
	return rc;
}

static int see(const struct conf_node *node, struct container_info *ret_seen, struct err *e)
{
	return see_all(&node, 1, ret_seen, e);
}

static enum control_state state_of(const struct container_info *s)
{
	if (strcmp(s->status, "running") == 0 || strcmp(s->status, "stopping") == 0)
		return CONTROL_RUNNING;
	return strcmp(s->status, "paused") == 0 ? CONTROL_PAUSED : CONTROL_DOWN;
}

/* `address` NULL: any. */
static bool is_on_network(const struct conf_node *node, const struct container_info *s,
			  const char *address)
{
	char entry[CONF_ID_MAX + INET_ADDRSTRLEN + 4];

	snprintf(entry, sizeof entry, ",%s=%s%s", node->network, address ? address : "",
		 address ? "," : "");
	return strstr(s->networks, entry) != NULL;
}

/* Whether it has its address from cluster.ini, where the other nodes find it even without DNS. */
static bool is_in_place(const struct conf_node *node, const struct container_info *s)
{
	char ip[INET_ADDRSTRLEN];

	return is_on_network(node, s,
			     state_of(s) != CONTROL_DOWN && container_ip(node, ip)[0] ? ip : NULL);
}

static void take_look(const struct conf_node *node, const struct container_info *s,
		      struct control_look *ret_look)
{
	enum control_state state = s->name[0] && !s->is_strange ? state_of(s) : CONTROL_DOWN;

	*ret_look = (struct control_look){.state = state, .pid = state == CONTROL_DOWN ? 0 : 1};
	if (state != CONTROL_DOWN && !is_in_place(node, s))
		ret_look->lacks = CONTROL_LACKS_NETWORK;
}

void container_look_all(const struct conf_node *const *nodes, size_t n,
			struct control_look *ret_looks)
{
	struct container_info *seen = calloc(n ? n : 1, sizeof *seen);
	int rc = seen && n ? see_all(nodes, n, seen, NULL) : ERR_NOMEM;

	for (size_t i = 0; i < n; i++) {
		ret_looks[i] = (struct control_look){.state = CONTROL_UNKNOWN};
		if (rc == 0)
			take_look(nodes[i], &seen[i], &ret_looks[i]);
	}
	free(seen);
}

static void look(const struct conf_node *node, struct control_look *ret_look)
{
	container_look_all(&node, 1, ret_look);
}

static bool lives(const struct conf_node *node, pid_t pid)
{
	struct control_look now;

	(void)pid;
	look(node, &now);
	return now.state != CONTROL_DOWN;
}

/* --- starting --- */

/* Connects the container to the cluster's network, with the node's address. */
static int reconnect(const struct conf_node *node, const struct container_info *s, struct err *e)
{
	char ip[INET_ADDRSTRLEN], mac[CONTAINER_MAC_MAX];
	const char *disconnect[] = {"network", "disconnect", node->network, s->name, NULL};
	const char *args[9] = {"network", "connect"};
	size_t n = 2;
	int rc = is_on_network(node, s, NULL) ? engine_run(disconnect, NULL, e) : 0;

	if (container_ip(node, ip)[0]) {
		args[n++] = "--ip";
		args[n++] = ip;
	}
	/* docker has no such flag here. */
	if (engine_is_podman() && container_mac(node, mac)[0]) {
		args[n++] = "--mac-address";
		args[n++] = mac;
	}
	args[n++] = node->network;
	args[n] = s->name;
	return rc ? rc : engine_run(args, NULL, e);
}

static int start_existing(const struct conf_node *node, const struct container_info *before,
			  struct err *e)
{
	const char *begin[] = {"start", before->name, NULL};
	const char *stop[] = {"stop", before->name, NULL};
	struct container_info now;
	int rc = is_in_place(node, before) ? 0 : reconnect(node, before, e);

	if (rc == 0 && (rc = engine_run(begin, NULL, e)))
		container_explain_start(node, e);
	/* Only a running container shows its address, and with another one the agent may exit.
	 * While the engine restarts it, inspecting may fail. */
	if (rc || (see(node, &now, NULL) == 0 && state_of(&now) != CONTROL_DOWN &&
		   is_in_place(node, &now)))
		return rc;
	rc = engine_run(stop, NULL, e);
	if (rc == 0)
		rc = see(node, &now, e);
	if (rc == 0)
		rc = reconnect(node, &now, e);
	return rc ? rc : engine_run(begin, NULL, e);
}

static int see_own(const struct conf_node *node, struct container_info *s, struct err *e)
{
	int rc = see(node, s, e);

	if (rc == 0 && s->is_strange)
		return err_set(
			e, ERR_EXISTS,
			"container %s already exists and belongs to the cluster in %s; use a "
			"directory with a different name, since containers are named after it",
			s->name, s->directory);
	return rc;
}

int container_is_current(const struct conf_node *node, bool *ret_is, struct err *e)
{
	struct container_info s = {0};
	int rc = see_own(node, &s, e);

	*ret_is = rc == 0 && state_of(&s) == CONTROL_RUNNING && container_has_image(node, s.image);
	return rc;
}

static int start(const struct conf_node *node, struct control_started *ret_started, struct err *e)
{
	struct stat directory;
	struct container_info s = {0};

	*ret_started = (struct control_started){.pid = 1, .log_from = (off_t)time(NULL)};
	int rc = container_give_dir(node, &directory, e);
	if (rc == 0)
		rc = see_own(node, &s, e);
	if (rc == 0 && s.name[0] && !container_has_image(node, s.image)) {
		rc = container_remove(node, e);
		s.name[0] = 0;
	}
	if (rc)
		return rc;
	return s.name[0] ? start_existing(node, &s, e) : container_run(node, &directory, e);
}

/* Implements control_ops.ended. The engine restarts a container that exits, so a restart also
 * counts as an end; the container is then stopped. */
static bool ended(const struct conf_node *node, const struct control_started *started,
		  char *ret_how, size_t size)
{
	char name[CONTAINER_NAME_MAX];
	const char *stop[] = {"stop", name, NULL};
	struct container_info s;

	(void)started;
	if (see(node, &s, NULL) || (state_of(&s) != CONTROL_DOWN && s.restarts == 0))
		return false;
	snprintf(ret_how, size, s.exit_code ? "exit code %d" : "exited", s.exit_code);
	container_name(node, name);
	engine_run(stop, NULL, NULL);
	return true;
}

/* --- the rest --- */

static int send_signal(const struct conf_node *node, int number, pid_t *ret_pid, struct err *e)
{
	char name[CONTAINER_NAME_MAX], word[24];
	const char *args[] = {"kill", "--signal", word, name, NULL};
	struct control_look now;

	container_name(node, name);
	snprintf(word, sizeof word, "%d", number);
	look(node, &now);
	if (now.state == CONTROL_DOWN)
		return err_set(e, ERR_NOT_FOUND, "%s is not running", node->name);
	*ret_pid = now.pid;
	if (number == SIGSTOP && now.state == CONTROL_PAUSED)
		return 0;
	if (number == SIGCONT && now.state == CONTROL_RUNNING)
		return 0;
	/* A paused container takes no signal. */
	if (now.state == CONTROL_PAUSED) {
		const char *unpause[] = {"unpause", name, NULL};
		int rc = engine_run(unpause, NULL, e);
		if (rc || number == SIGCONT)
			return rc;
	}
	/* Uses `stop`, because the engine would restart the container after a plain signal. `stop`
	 * waits for the exit, so it runs in the background: the caller has its own timeout. */
	if (number == SIGTERM) {
		const char *stop[] = {"stop", "-t", STOP_S, name, NULL};
		return engine_begin(stop, e);
	}
	if (number == SIGSTOP) {
		args[0] = "pause";
		args[1] = name;
		args[2] = NULL;
	}
	return engine_run(args, NULL, e);
}

/* The agent's log is in its directory. Output from before it has read its configuration is only in
 * the engine's log, which is used when wanted->from (here a time) is set. */
static int open_log(const struct conf_node *node, const struct control_log *wanted, int *ret_fd,
		    struct err *e)
{
	char name[CONTAINER_NAME_MAX], since[32];
	const char *logs[] = {"logs", "--since", since, name, NULL};

	if (!wanted->from)
		return control_local.open_log(node, wanted, ret_fd, e);
	container_name(node, name);
	snprintf(since, sizeof since, "%" PRId64, (int64_t)wanted->from);
	int fd = unnamed_file(e);
	if (fd < 0)
		return fd;
	int rc = engine_run_to(logs, fd, e);
	if (rc) {
		close(fd);
		return rc;
	}
	lseek(fd, 0, SEEK_SET);
	*ret_fd = fd;
	return 0;
}

static int shell(const struct conf_node *node, char *const *argv, int *ret_code, struct err *e)
{
	char name[CONTAINER_NAME_MAX], variable[LINK_NAME_MAX + 24];
	const char *program, *args[WORDS_MAX + 1] = {0};
	struct control_look now;
	size_t n = 0;
	int rc = engine_choose(&program, e);

	if (rc)
		return rc;
	look(node, &now);
	if (now.state != CONTROL_RUNNING)
		return err_set(e, ERR_NOT_FOUND, "%s is not running; use 'drover %s %s'",
			       node->name, now.state == CONTROL_PAUSED ? "resume" : "start",
			       node->name);
	container_name(node, name);
	snprintf(variable, sizeof variable, "--env=DROVER_NODE=%s", node->name);
	args[n++] = program;
	args[n++] = "exec";
	args[n++] = "--interactive";
	if (isatty(STDIN_FILENO))
		args[n++] = "--tty";
	args[n++] = variable;
	args[n++] = "--workdir=" CONTAINER_DIR;
	args[n++] = name;
	if (!argv[0])
		args[n++] = "/bin/sh";
	for (size_t i = 0; argv[i]; i++) {
		if (n == WORDS_MAX)
			return err_set(e, ERR_LIMIT, "the command is too long");
		args[n++] = argv[i];
	}
	return control_run_here((char *const *)(uintptr_t)args, "/", ret_code, e);
}

int container_link(const struct conf_node *node, enum container_link *ret_link, struct err *e)
{
	struct container_info s;
	int rc = see(node, &s, e);

	if (rc)
		return rc;
	if (!s.name[0] || s.is_strange || is_in_place(node, &s))
		*ret_link = CONTAINER_LINK_OK;
	else if (is_on_network(node, &s, NULL))
		*ret_link = CONTAINER_LINK_MOVED;
	else
		*ret_link = CONTAINER_LINK_DISCONNECTED;
	return 0;
}

int container_connect(const struct conf_node *node, struct err *e)
{
	struct container_info s;
	int rc = see_own(node, &s, e);

	if (rc == 0 && !s.name[0])
		return err_set(e, ERR_NOT_FOUND,
			       "%s has no container; 'drover start %s' creates it", node->name,
			       node->name);
	return rc ? rc : reconnect(node, &s, e);
}

int container_remove(const struct conf_node *node, struct err *e)
{
	char name[CONTAINER_NAME_MAX];
	const char *args[] = {"rm", "--force", "--volumes", name, NULL};
	struct container_info s;
	int rc = see(node, &s, e);

	if (rc || !s.name[0] || s.is_strange)
		return rc;
	container_name(node, name);
	rc = engine_run(args, NULL, e);
	/* Another command may have removed it meanwhile. */
	return rc && see(node, &s, NULL) == 0 && !s.name[0] ? 0 : rc;
}

void container_remove_network(const struct conf_node *node)
{
	const char *args[] = {"network", "rm", node->network, NULL};
	struct container_info s;

	/* Only if the node's container is gone: Docker would remove a network that stopped
	 * containers still need. */
	if (see(node, &s, NULL) == 0 && !s.name[0])
		engine_run(args, NULL, NULL);
}

const struct control_ops control_container = {
	.name = "container",
	.look_every_ms = 200,
	.is_slow = true,
	.look = look,
	.lives = lives,
	.start = start,
	.ended = ended,
	.signal = send_signal,
	.open_log = open_log,
	.shell = shell,
};
