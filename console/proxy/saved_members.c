#include "console/proxy/saved_members.h"

#include "common/durable.h"
#include "common/file.h"
#include "common/json.h"

#include <errno.h>
#include <limits.h>
#include <sodium.h>

#define FILE_BYTES_MAX (1u << 20)

int saved_members_read(const char *path, const char *cluster_id, struct health_members *ret_members,
		       struct err *e)
{
	struct buf b;
	int rc = 0;

	buf_init(&b, FILE_BYTES_MAX);
	int error = file_read(path, &b);
	json_t *root = json_loads(buf_str(&b), 0, NULL);
	const char *id = json_field_text(root, "cluster_id");
	if (error)
		rc = err_sys(e, error == ENOENT ? ERR_NOT_FOUND : ERR_IO, error, "%s", path);
	else if (!buf_ok(&b) || (buf_str(&b)[0] && !strstr(buf_str(&b), "\"members")))
		rc = err_set(e, ERR_REFUSED,
			     "%s exists and is not a list of members; remove it, or name another "
			     "file with --members",
			     path);
	else if (id[0] && strcmp(id, cluster_id) != 0)
		rc = err_set(e, ERR_REFUSED,
			     "%s belongs to the cluster '%s'; name another file with --members",
			     path, id);
	else if (!id[0] || !health_members_take(root, ret_members))
		rc = err_set(e, ERR_CORRUPT, "%s is damaged", path);
	json_decref(root);
	buf_done(&b);
	return rc;
}

int saved_members_write(const char *path, const char *cluster_id, const struct health_members *m,
			struct err *e)
{
	char temporary[PATH_MAX];
	int rc = 0;

	snprintf(temporary, sizeof temporary, "%s.%08x", path, randombytes_random());
	FILE *f = fopen(temporary, "wxe");
	if (!f)
		return err_sys(e, ERR_IO, errno, "%s", path);
	json_t *root = health_members_json(m);
	if (json_object_set_new(root, "cluster_id", json_string(cluster_id)) ||
	    json_dumpf(root, f, JSON_INDENT(2)))
		rc = err_sys(e, ERR_IO, errno, "%s", path);
	json_decref(root);
	return durable_replace(f, rc, temporary, path, e);
}
