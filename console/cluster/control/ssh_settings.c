#include "console/cluster/control/ssh_settings.h"

#include "common/buf.h"
#include "common/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define ANSWER_BYTES_MAX 65536
#define ASK_MS 10000

extern char **environ;

void ssh_place_of(const struct conf_node *node, struct ssh_place *ret_place)
{
	char text[CONF_TEXT_MAX];

	*ret_place = (struct ssh_place){.host = "", .sudo = node->sudo};
	snprintf(text, sizeof text, "%s", node->ssh[0] ? node->ssh : node->rpc);
	char *host = strrchr(text, '@');
	if (host) {
		*host++ = 0;
		snprintf(ret_place->user, sizeof ret_place->user, "%.63s", text);
	} else {
		host = text;
	}
	char *port = strrchr(host, ':');
	if (host[0] == '[') {
		char *end = strchr(host, ']');
		port = end && end[1] == ':' ? end + 1 : NULL;
		host++;
		if (end)
			*end = 0;
	} else if (port && strchr(host, ':') != port) {
		port = NULL; /* an IPv6 address without brackets */
	}
	if (port) {
		*port = 0;
		/* The port of the rpc address is not that of ssh. */
		if (node->ssh[0])
			snprintf(ret_place->port, sizeof ret_place->port, "%.7s", port + 1);
	}
	snprintf(ret_place->host, sizeof ret_place->host, "%s", host);
}

size_t ssh_words(const struct ssh_place *place, const char **ret_argv)
{
	size_t n = 0;

	ret_argv[n++] = "ssh";
	if (place->port[0]) {
		ret_argv[n++] = "-p";
		ret_argv[n++] = place->port;
	}
	if (place->user[0]) {
		ret_argv[n++] = "-l";
		ret_argv[n++] = place->user;
	}
	return n;
}

int ssh_spawn(const char *const *argv, const posix_spawn_file_actions_t *actions, pid_t *ret_pid)
{
	posix_spawnattr_t attr;
	sigset_t none;

	sigemptyset(&none);
	posix_spawnattr_init(&attr);
	posix_spawnattr_setsigmask(&attr, &none);
	posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK);
	int rc = posix_spawnp(ret_pid, argv[0], actions, &attr, (char *const *)(uintptr_t)argv,
			      environ);
	posix_spawnattr_destroy(&attr);
	return rc;
}

static void add_file(char (*files)[CONF_PATH_MAX], unsigned *n, const char *path, const char *home)
{
	if (*n == SSH_FILES_MAX || strcmp(path, "none") == 0)
		return;
	if (strncmp(path, "~/", 2) == 0)
		snprintf(files[(*n)++], CONF_PATH_MAX, "%s/%s", home, path + 2);
	else
		snprintf(files[(*n)++], CONF_PATH_MAX, "%s", path);
}

static void take_setting(struct ssh_settings *s, const char *key, char *value, const char *home)
{
	char *rest;

	if (strcmp(key, "hostname") == 0)
		snprintf(s->host, sizeof s->host, "%s", value);
	else if (strcmp(key, "hostkeyalias") == 0)
		snprintf(s->known_as, sizeof s->known_as, "%s", value);
	else if (strcmp(key, "user") == 0)
		snprintf(s->user, sizeof s->user, "%s", value);
	else if (strcmp(key, "port") == 0)
		s->port = (unsigned)strtoul(value, NULL, 10);
	else if (strcmp(key, "identityagent") == 0 && strcmp(value, "SSH_AUTH_SOCK") != 0)
		snprintf(s->agent, sizeof s->agent, "%s", value);
	else if (strcmp(key, "identitiesonly") == 0)
		s->identities_only = strcmp(value, "yes") == 0;
	else if (strcmp(key, "proxyjump") == 0 || strcmp(key, "proxycommand") == 0)
		s->through_other |= strcmp(value, "none") != 0;
	else if (strcmp(key, "identityfile") == 0)
		add_file(s->keys, &s->keys_n, value, home);
	else if (strcmp(key, "revokedhostkeys") == 0)
		s->revokes = strcmp(value, "none") != 0;
	else if (strcmp(key, "userknownhostsfile") == 0 || strcmp(key, "globalknownhostsfile") == 0)
		for (char *path = strtok_r(value, " ", &rest); path;
		     path = strtok_r(NULL, " ", &rest)) {
			unsigned before = s->known_n;
			add_file(s->known, &s->known_n, path, home);
			if (key[0] == 'u' && !s->known_mine[0] && s->known_n > before)
				memcpy(s->known_mine, s->known[before], sizeof s->known_mine);
		}
}

int ssh_settings_parse(char *text, const char *home, struct ssh_settings *ret_settings,
		       struct err *e)
{
	struct ssh_settings *s = calloc(1, sizeof *s);
	char *rest;
	int rc = 0;

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for the settings of ssh");
	s->port = 22;
	for (char *line = strtok_r(text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
		char *value = strchr(line, ' ');
		if (!value)
			continue;
		*value++ = 0;
		take_setting(s, line, value, home);
	}
	s->known_port = s->known_as[0] ? 22 : s->port;
	if (!s->known_as[0])
		memcpy(s->known_as, s->host, sizeof s->known_as);
	if (!s->known_mine[0])
		snprintf(s->known_mine, sizeof s->known_mine, "~/.ssh/known_hosts");
	if (!s->host[0] || !s->port || s->port > 65535)
		rc = err_set(e, ERR_PROTOCOL, "'ssh -G' reports no host and port");
	else
		*ret_settings = *s;
	free(s);
	return rc;
}

/* Collects the output. Error messages go to stderr. */
static int ask(const char *const *argv, struct buf *ret_text, struct err *e)
{
	posix_spawn_file_actions_t actions;
	int ends[2], status;
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC))
		return err_sys(e, ERR_IO, errno, "cannot create a pipe to ssh");
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
	int rc = ssh_spawn(argv, &actions, &pid);
	posix_spawn_file_actions_destroy(&actions);
	close(ends[1]);
	struct pollfd p = {.fd = ends[0], .events = POLLIN};
	uint64_t deadline_ms = clock_mono_ms() + ASK_MS;
	while (rc == 0) {
		uint8_t *at = buf_reserve(ret_text, 4096);
		uint64_t now_ms = clock_mono_ms();
		/* "Match exec" in the configuration may run any program, so there is a deadline. */
		if (now_ms >= deadline_ms)
			kill(pid, SIGTERM);
		else if (poll(&p, 1, (int)(deadline_ms - now_ms)) <= 0)
			continue;
		ssize_t n = at && now_ms < deadline_ms ? read(ends[0], at, 4096) : 0;
		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			break;
		ret_text->len += (size_t)n;
	}
	close(ends[0]);
	if (rc)
		return err_sys(e, rc == ENOENT ? ERR_NOT_FOUND : ERR_IO, rc,
			       "cannot run ssh to read your ssh configuration");
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	if (!WIFEXITED(status) || WEXITSTATUS(status) || !buf_ok(ret_text))
		return err_set(e, ERR_CONFIG, "'ssh -G' failed; check ~/.ssh/config");
	return 0;
}

int ssh_settings_ask(const struct ssh_place *place, struct ssh_settings *ret_settings,
		     struct err *e)
{
	const char *argv[SSH_WORDS_MAX + 4], *home = getenv("HOME");
	size_t n = ssh_words(place, argv);
	struct buf text;

	argv[n++] = "-TG"; /* -T avoids messages about terminals */
	argv[n++] = "--";
	argv[n++] = place->host;
	argv[n] = NULL;
	buf_init(&text, ANSWER_BYTES_MAX);
	int rc = ask(argv, &text, e);
	if (rc == 0)
		rc = ssh_settings_parse((char *)(uintptr_t)buf_str(&text), home ? home : "",
					ret_settings, e);
	buf_done(&text);
	return rc;
}
