#include "agent/stream/own_filters.h"

#include "agent/store/snapshot/keep.h"
#include "agent/stream/filter.h"
#include "common/proto/user_shard.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool own_filters_exist(const struct agent_conf *conf)
{
	return agent_conf_is_replica(conf) && (strcmp(conf->replica_namespaces, "*") != 0 ||
					       strcmp(conf->replica_tables, "*") != 0);
}

bool own_filters_pass(const struct agent_conf *conf, struct slice namespace)
{
	struct stream_names names;

	if (!agent_conf_is_replica(conf) ||
	    stream_names_parse(&names, conf->replica_namespaces, NULL) < 0)
		return true;
	return stream_names_have(&names,
				 namespace.n ? user_shard_parent(namespace) : slice_str("main"));
}

static bool keeps(void *ctx, struct slice table)
{
	return filter_has_table(ctx, table);
}

int own_filters_keep(const struct agent_conf *conf, const char *vfs, struct store *s, struct err *e)
{
	struct stream_names *tables;
	int rc = 0;

	if (!agent_conf_is_replica(conf))
		return 0;
	tables = malloc(sizeof *tables);
	if (!tables)
		return err_set(e, ERR_NOMEM, "no memory for the filters");
	rc = stream_names_parse(tables, conf->replica_tables, e);
	if (rc == 0 && tables->n > 0)
		rc = store_keep_tables(s, vfs, keeps, tables, e);
	free(tables);
	return rc;
}

static int write_filters(const struct own_filters_home *h, const char *path, const char *text,
			 struct err *e)
{
	const struct disk *d = h->disk;
	struct disk_file *f;
	int rc = d->unlink(d->ctx, path, e);

	if (rc == 0 || rc == ERR_NOT_FOUND)
		rc = d->open(d->ctx, path, DISK_CREATE, &f, e);
	if (rc < 0)
		return rc;
	rc = disk_pwrite(d, f, text, strlen(text), 0, e);
	if (rc == 0)
		rc = d->sync(f, e);
	d->close(f);
	return rc == 0 ? d->sync_dir(d->ctx, h->conf->data, e) : rc;
}

#define PATH_BYTES (CONF_PATH_MAX + 32)
#define TEXT_BYTES (2 * CONF_LIST_MAX + 64)

static void describe_file(const struct agent_conf *conf, char *ret_path, char *ret_text)
{
	snprintf(ret_path, PATH_BYTES, "%s/filters", conf->data);
	snprintf(ret_text, TEXT_BYTES, "namespaces = %s\ntables = %s\n", conf->replica_namespaces,
		 conf->replica_tables);
}

int own_filters_check(const struct own_filters_home *h, struct err *e)
{
	char path[PATH_BYTES], now[TEXT_BYTES];
	struct wal_group_state ws;

	if (!agent_conf_is_replica(h->conf))
		return 0;
	for (uint32_t g = 0; g < h->groups_n; g++) {
		wal_group(h->wal, g, &ws);
		if (ws.last_index > 0)
			return own_filters_compare(h, e);
	}
	/* An existing file may be incomplete after a power failure. */
	describe_file(h->conf, path, now);
	return write_filters(h, path, now, e);
}

int own_filters_compare(const struct own_filters_home *h, struct err *e)
{
	char path[PATH_BYTES], now[TEXT_BYTES], then[TEXT_BYTES] = "";
	const struct disk *d = h->disk;
	struct disk_file *f;
	size_t got = 0;

	describe_file(h->conf, path, now);
	int rc = d->open(d->ctx, path, DISK_READ, &f, e);
	if (rc == ERR_NOT_FOUND)
		return err_set(e, ERR_CONFIG,
			       "%s is missing: the data is incomplete or not from a replica; "
			       "remove the data directory %s, except for offline/, and restart to "
			       "fetch everything again",
			       path, h->conf->data);
	if (rc < 0)
		return rc;
	rc = d->pread(f, then, sizeof then - 1, 0, &got, e);
	d->close(f);
	if (rc < 0 || strcmp(now, then) == 0)
		return rc;
	char *second = strchr(then, '\n'); /* joins the file's two lines */
	if (second)
		*second++ = 0;
	if (second)
		second[strcspn(second, "\n")] = 0;
	return err_set(e, ERR_CONFIG,
		       "the filters in [replica] have changed: the data in %s was fetched with %s "
		       "and %s; restore these settings, or remove that directory and restart to "
		       "fetch everything again",
		       h->conf->data, then, second ? second : "no other filter");
}
