#include "console/proxy/saved_members.h"

#include "common/durable.h"
#include "common/file.h"
#include "common/json.h"

#include <errno.h>
#include <limits.h>
#include <sodium.h>

#define FILE_BYTES_MAX (1u << 20)

enum content { CONTENT_MEMBERS, CONTENT_DAMAGED, CONTENT_OTHER };

static enum content classify(const char *text, const json_t *root, const json_error_t *error)
{
	if (root)
		return json_is_string(json_object_get(root, "cluster_id")) &&
				       json_is_array(json_object_get(root, "members"))
			       ? CONTENT_MEMBERS
			       : CONTENT_OTHER;
	/* Our own file, if damaged, is empty or zeroed after a crash, or still begins with '{'. */
	bool began = !text[0] || text[0] == '{';
	return began && json_error_code(error) != json_error_end_of_input_expected ? CONTENT_DAMAGED
										   : CONTENT_OTHER;
}

/* What cannot be parsed may yet be somebody else's file. */
static int keep_damaged(const char *path, struct slice content, struct err *e)
{
	char copy[PATH_MAX];

	snprintf(copy, sizeof copy, "%s.damaged", path);
	if (content.n && durable_save(copy, content, 0600, false, NULL) == 0)
		return err_set(e, ERR_CORRUPT, "%s is damaged; %s is a copy", path, copy);
	return err_set(e, ERR_CORRUPT, "%s is damaged", path);
}

int saved_members_read(const char *path, const char *cluster_id, struct health_members *ret_members,
		       struct err *e)
{
	json_error_t syntax;
	struct buf b;
	int rc = 0;

	buf_init(&b, FILE_BYTES_MAX);
	int error = file_read(path, &b);
	json_t *root = json_loads(buf_str(&b), 0, &syntax);
	enum content content = buf_ok(&b) ? classify(buf_str(&b), root, &syntax) : CONTENT_OTHER;
	const char *id = json_field_text(root, "cluster_id");
	if (error)
		rc = err_sys(e, error == ENOENT ? ERR_NOT_FOUND : ERR_IO, error, "%s", path);
	else if (content == CONTENT_OTHER)
		rc = err_set(e, ERR_REFUSED,
			     "%s exists and is not a list of members; remove it, or name another "
			     "file with --members",
			     path);
	else if (content == CONTENT_MEMBERS && strcmp(id, cluster_id) != 0)
		rc = err_set(e, ERR_REFUSED,
			     "%s belongs to the cluster '%s'; name another file with --members",
			     path, id);
	else if (content == CONTENT_DAMAGED || !health_members_take(root, ret_members))
		rc = keep_damaged(path, buf_slice(&b), e);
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
