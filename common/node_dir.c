#include "common/node_dir.h"

#include "common/durable.h"
#include "common/file.h"
#include "common/owner.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_ROOM (CONF_PATH_MAX + 32)

int node_dir_make(const char *dir, struct err *e)
{
	if (mkdir(dir, 0700) == 0)
		return durable_name(dir, e);
	if (errno == EEXIST)
		return 0;
	return err_sys(e, ERR_IO, errno, "cannot create the directory %s", dir);
}

int node_dir_check(const char *dir, struct err *e)
{
	char path[PATH_ROOM];

	snprintf(path, sizeof path, "%s/agent.ini", dir);
	if (access(path, F_OK) == 0)
		return err_set(
			e, ERR_EXISTS,
			"%s already exists: the node has been added; run it with 'droverd -c %s'",
			path, path);
	snprintf(path, sizeof path, "%s/data", dir);
	if (file_has_entries(path) > 0)
		return err_set(
			e, ERR_EXISTS,
			"%s is not empty: a new node must start without data; move the files away",
			path);
	return 0;
}

int node_dir_key(const char *dir, uint8_t ret_key[LINK_KEY_BYTES], struct err *e)
{
	uint8_t secret[LINK_SECRET_BYTES];
	char path[PATH_ROOM];
	int rc;

	snprintf(path, sizeof path, "%s/node.key", dir);
	if (access(path, F_OK) == 0) {
		rc = key_load(path, secret, ret_key, e);
	} else {
		rc = key_generate(secret, ret_key, e);
		if (rc == 0)
			rc = key_save(path, secret, e);
	}
	explicit_bzero(secret, sizeof secret);
	return rc;
}

void node_dir_listener(const char *model, const char *model_rpc, const char *rpc,
		       char ret_address[CONF_ADDRESS_MAX])
{
	unsigned from = conf_address_port(model), to = conf_address_port(rpc);
	unsigned port = from + to - conf_address_port(model_rpc);

	if (!from || !to || port == 0 || port > UINT16_MAX) {
		strcpy(ret_address, "off");
		return;
	}
	bool same_host = !conf_address_is_loopback(rpc) &&
			 (conf_address_is_loopback(model) || conf_address_is_any(model));
	const char *host = same_host ? model : rpc;
	snprintf(ret_address, CONF_ADDRESS_MAX, "%.*s:%u", (int)(strrchr(host, ':') - host), host,
		 port);
}

static int mark_joining(const char *dir, struct err *e)
{
	char path[PATH_ROOM];
	int rc;

	snprintf(path, sizeof path, "%s/data", dir);
	rc = node_dir_make(path, e);
	if (rc)
		return rc;
	snprintf(path, sizeof path, "%s/data/joining", dir);
	return durable_mark(path, e);
}

int node_dir_finish(const char *dir, const struct agent_conf *c, char *ret_path, size_t size,
		    struct err *e)
{
	char temporary[PATH_ROOM];
	int rc = mark_joining(dir, e);

	if (rc)
		return rc;
	snprintf(ret_path, size, "%s/agent.ini", dir);
	snprintf(temporary, sizeof temporary, "%s/agent.ini.new", dir);
	FILE *f = fopen(temporary, "we");
	if (!f)
		return err_sys(e, ERR_IO, errno, "%s", temporary);
	owner_as_dir(fileno(f), ret_path);
	return durable_replace(f, agent_conf_write(f, c, e), temporary, ret_path, e);
}
