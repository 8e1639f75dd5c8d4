/* Keeps the members as this node last knew them in a file beside agent.ini, which survives when the
 * data directory is emptied. */
#include "agent/members/member_list.h"

#include "common/durable.h"
#include "common/file.h"
#include "common/log.h"
#include "common/version.h"

#include <string.h>
#include <unistd.h>

#define TEXT_OF(n) #n
#define NUMBER(n) TEXT_OF(n)
#define MAGIC "drover members " NUMBER(VERSION_MEMBERS) "\n"
#define FILE_BYTES_MAX (1u << 20)

static void path_of(const struct agent_conf *conf, char *ret_path, size_t size)
{
	snprintf(ret_path, size, "%s/members", conf->dir);
}

void member_list_load(struct member_list *r, const struct agent_conf *conf)
{
	char path[CONF_PATH_MAX + 32], cluster[CONF_ID_MAX] = "";
	struct buf b;

	path_of(conf, path, sizeof path);
	/* A cluster that is being founded again has no former members. */
	if (file_exists_in(conf->data, "founding")) {
		unlink(path);
		return;
	}
	FILE *f = fopen(path, "re");
	if (!f)
		return;
	buf_init(&b, FILE_BYTES_MAX);
	file_read_stream(f, &b);
	fclose(f);
	struct rd rd = rd_of(buf_slice(&b));
	struct slice magic = rd_take(&rd, strlen(MAGIC));
	rd_text(&rd, cluster, sizeof cluster);
	if (!slice_eq(magic, slice_str(MAGIC)) || strcmp(cluster, conf->cluster_id) != 0 ||
	    !member_list_take(r, &rd) || !rd_end(&rd))
		log_warn("members",
			 "ignoring unreadable %s: using the members in agent.ini until the cluster "
			 "provides the list",
			 path);
	buf_done(&b);
}

int member_list_save(struct member_list *r, const struct agent_conf *conf, struct err *e)
{
	char path[CONF_PATH_MAX + 32];
	struct buf b;

	path_of(conf, path, sizeof path);
	buf_init(&b, FILE_BYTES_MAX);
	buf_append(&b, MAGIC, strlen(MAGIC));
	wire_str(&b, conf->cluster_id);
	member_list_put(&b, r);
	int rc = buf_ok(&b) ? durable_save(path, buf_slice(&b), 0666, false, e)
			    : err_set(e, ERR_IO, "cannot write %s: out of memory", path);
	buf_done(&b);
	return rc;
}
