#include "agent/startup/check.h"

#include "agent/http/server.h"
#include "agent/mysql/wire/server.h"
#include "agent/node/node.h"
#include "common/file.h"
#include "common/listen.h"

#include <errno.h>
#include <fts.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LISTENERS 4
#define RUNTIME_DIRECTORIES "/run/droverd/" /* of droverd@.service */
#define FILES_DEPTH 2 /* the log and the databases, but not the chunks, which may be millions */

/* The directory must be writable, or its parent if a start would create it. */
static int check_directory(const char *dir, struct err *e)
{
	char path[CONF_PATH_MAX + 4];

	snprintf(path, sizeof path, "%s/", dir);
	if (access(path, R_OK | W_OK | X_OK) == 0 ||
	    (errno == ENOENT && access(dirname(path), W_OK | X_OK) == 0))
		return 0;
	return err_sys(e, ERR_IO, errno, "cannot write to the directory %s", dir);
}

/* A running agent may remove files meanwhile. */
static int check_files(const char *data, struct err *e)
{
	char *const roots[] = {(char *)(uintptr_t)data, NULL};
	FTS *walk = fts_open(roots, FTS_LOGICAL, NULL);
	int rc = walk ? 0 : err_sys(e, ERR_IO, errno, "cannot read the directory %s", data);

	while (rc == 0) {
		errno = 0;
		FTSENT *at = fts_read(walk);
		if (!at) {
			rc = errno ? err_sys(e, ERR_IO, errno, "cannot read the directory %s", data)
				   : 0;
			break;
		}
		bool foreign = strcmp(at->fts_name, "lost+found") == 0;
		int mode = R_OK | W_OK | (at->fts_info == FTS_D ? X_OK : 0);
		if (foreign || at->fts_level == FILES_DEPTH)
			fts_set(walk, at, FTS_SKIP);
		if (!foreign && access(at->fts_path, mode) != 0 && errno != ENOENT)
			rc = err_sys(e, ERR_IO, errno, "cannot read and write %s", at->fts_path);
	}
	if (walk)
		fts_close(walk);
	return rc;
}

/* 0: there is no pid file. */
static int agent_pid(const struct agent_conf *conf)
{
	char path[CONF_PATH_MAX + 16], text[16];

	snprintf(path, sizeof path, "%s/droverd.pid", conf->dir);
	file_read_text(path, text, sizeof text);
	return atoi(text);
}

static bool overlap(const char *a, const char *b)
{
	return conf_address_port(a) == conf_address_port(b) &&
	       (strcmp(a, b) == 0 || (conf_address_is_any(a) && b[0] != '[') ||
		(conf_address_is_any(b) && a[0] != '['));
}

/* The sockets stay open, so that they conflict with each other as they would in a start. */
static int check_listeners(const struct agent_conf *conf, bool isolated, struct err *e)
{
	static const char *const keys[LISTENERS] = {"peer", "rpc", "mysql", "http"};
	const char *const addresses[LISTENERS] = {conf->peer, conf->rpc, conf->mysql, conf->http};
	int pid = agent_pid(conf), fd;

	for (int i = 0; i < LISTENERS; i++) {
		const char *address = addresses[i];
		unsigned port = conf_address_port(address);
		char any_port[CONF_ADDRESS_MAX];
		if (!conf_address_is_on(address))
			continue;
		for (int k = 0; k < i; k++) {
			if (overlap(address, addresses[k]))
				return err_set(e, ERR_CONFIG, "%s: %s and %s both use port %u",
					       conf->path, keys[k], keys[i], port);
		}
		int rc = isolated ? 0 : listen_tcp(keys[i], address, &fd, e);
		if (rc == 0)
			continue;
		struct listen_socket found;
		if (!pid || !listen_find(port, pid, &found))
			return rc;
		/* The running agent holds the port. Bind to port 0 to check at least the host. */
		snprintf(any_port, sizeof any_port, "%.*s:0",
			 (int)(strrchr(address, ':') - address), address);
		if (listen_tcp(keys[i], any_port, &fd, NULL))
			return rc;
	}
	return 0;
}

/* systemd creates a unit's runtime directory only when it starts the unit. */
static int check_socket(const struct agent_conf *conf, struct err *e)
{
	char path[CONF_PATH_MAX];
	int rc = listen_unix_check("mysql_socket", conf->mysql_socket, agent_pid(conf), e);

	memcpy(path, conf->mysql_socket, sizeof path);
	const char *dir = dirname(path);
	if (rc || access(dir, W_OK | X_OK) == 0 ||
	    (errno == ENOENT &&
	     strncmp(dir, RUNTIME_DIRECTORIES, strlen(RUNTIME_DIRECTORIES)) == 0))
		return rc;
	return err_sys(e, ERR_IO, errno, "cannot create mysql_socket in the directory %s", dir);
}

int check_start(const struct agent_conf *conf, struct err *e)
{
	bool isolated = getenv("DROVER_CHECK_ISOLATED");

	if (!isolated && (check_directory(conf->dir, e) || check_directory(conf->data, e) ||
			  check_files(conf->data, e)))
		return e->code;
	int rc = node_check(conf, e);
	if (rc == 0 && conf_address_is_on(conf->mysql))
		rc = mysql_server_check(conf, e);
	if (rc == 0 && conf->mysql_socket[0] && !isolated)
		rc = check_socket(conf, e);
	if (rc == 0 && conf_address_is_on(conf->http))
		rc = http_server_check(conf, e);
	return rc ? rc : check_listeners(conf, isolated, e);
}
