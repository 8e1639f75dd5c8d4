/* Keeps the members as this node last knew them in a file beside agent.ini, which survives when the
 * data folder is emptied. */
#include "agent/members/member_list.h"

#include "common/durable.h"
#include "common/log.h"
#include "common/version.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TEXT_OF(n) #n
#define NUMBER(n) TEXT_OF(n)
#define MAGIC "drover members " NUMBER(VERSION_MEMBERS) "\n"
#define FILE_BYTES_MAX (1u << 20)

static void path_of(const struct agent_conf *conf, const char *end, char *ret_path, size_t size)
{
	snprintf(ret_path, size, "%s/members%s", conf->dir, end);
}

/* A cluster that is being founded again has no former members. */
static bool is_founding(const struct agent_conf *conf)
{
	char path[CONF_PATH_MAX + 32];

	snprintf(path, sizeof path, "%s/founding", conf->data);
	return access(path, F_OK) == 0;
}

void member_list_load(struct member_list *r, const struct agent_conf *conf)
{
	char path[CONF_PATH_MAX + 32], cluster[CONF_ID_MAX] = "";
	struct buf b;

	path_of(conf, "", path, sizeof path);
	if (is_founding(conf)) {
		unlink(path);
		return;
	}
	FILE *f = fopen(path, "re");
	if (!f)
		return;
	buf_init(&b, FILE_BYTES_MAX);
	uint8_t *to = buf_reserve(&b, FILE_BYTES_MAX);
	if (to)
		b.len = fread(to, 1, FILE_BYTES_MAX, f);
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
	char path[CONF_PATH_MAX + 32], temporary[CONF_PATH_MAX + 32];
	struct buf b;
	int rc = 0;

	path_of(conf, "", path, sizeof path);
	path_of(conf, ".new", temporary, sizeof temporary);
	buf_init(&b, FILE_BYTES_MAX);
	buf_append(&b, MAGIC, strlen(MAGIC));
	wire_str(&b, conf->cluster_id);
	member_list_put(&b, r);
	FILE *f = buf_ok(&b) ? fopen(temporary, "we") : NULL;
	if (!f || fwrite(b.data, 1, b.len, f) != b.len)
		rc = err_sys(e, ERR_IO, errno, "cannot write %s", temporary);
	if (f)
		rc = durable_replace(f, rc, temporary, path, e);
	buf_done(&b);
	return rc;
}
