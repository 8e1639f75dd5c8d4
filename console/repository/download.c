#include "console/repository/download.h"

#include "common/durable.h"
#include "common/json.h"
#include "console/backup/finish.h"
#include "console/backup/meta.h"
#include "console/repository/request.h"
#include "console/text/progress.h"

#include <errno.h>
#include <limits.h>
#include <unistd.h>

static int finish_namespace(const char *dir, const json_t *result, const json_t *namespace,
			    struct err *e)
{
	const char *from = json_field_text(namespace, "path");
	struct stamp stamp = {
		.namespace_id = json_field_count(namespace, "id"),
		.group = json_field_count32(namespace, "group"),
		.seq = json_field_count(namespace, "seq"),
		.term = json_field_count(namespace, "term"),
		.incarnation = json_field_count(result, "incarnation"),
	};
	char to[PATH_MAX];

	snprintf(stamp.cluster_id, sizeof stamp.cluster_id, "%s",
		 json_field_text(result, "cluster_id"));
	snprintf(stamp.namespace, sizeof stamp.namespace, "%s", json_field_text(namespace, "name"));
	snprintf(stamp.options, sizeof stamp.options, "%s", json_field_text(namespace, "options"));
	clock_format_us(json_field_count(result, "time_us"), stamp.made_at);
	snprintf(to, sizeof to, "%s/%s.db", dir, stamp.namespace);
	int rc = access(from, F_OK) == 0 ? 0 : durable_mark(from, e);
	if (!rc)
		rc = finish_file(from, &stamp, false, e);
	if (!rc && rename(from, to) < 0)
		rc = err_sys(e, ERR_IO, errno, "cannot create %s", to);
	return rc;
}

static int finish_directory(const char *dir, const json_t *result, struct err *e)
{
	const json_t *namespaces = json_object_get(result, "namespaces");
	char path[PATH_MAX];
	sqlite3 *db = NULL;
	int rc = db_open_write(json_field_text(result, "meta"), &db, e);

	snprintf(path, sizeof path, "%s/" META_FILE, dir);
	if (!rc)
		rc = meta_save(db, namespaces, path, e);
	sqlite3_close(db);
	unlink(json_field_text(result, "meta")); /* it has the key and the credentials */
	for (size_t i = 0; i < json_array_size(namespaces) && !rc; i++)
		rc = finish_namespace(dir, result, json_array_get(namespaces, i), e);
	return rc;
}

static void describe(const json_t *result)
{
	char time[CLOCK_TEXT_BYTES];

	clock_format_us(json_field_count(result, "time_us"), time);
	fprintf(stderr, "downloaded cluster %s as of %s\n", json_field_text(result, "cluster_id"),
		time);
	if (json_is_true(json_object_get(result, "doubtful")))
		fputs("drover restore: warning: a clock ran ahead, so some transactions were "
		      "chosen by the time at which they were shipped, and the last ones before "
		      "that time may be missing; --by-timestamp trusts their timestamps instead\n",
		      stderr);
	if (json_field_text(result, "damage")[0])
		fprintf(stderr,
			"drover restore: warning: %s; an earlier base copy and its log were used "
			"instead, with the same result\n",
			json_field_text(result, "damage"));
}

int download_run(struct cli *cli, const struct download_options *o, struct err *e)
{
	json_t *request =
		json_pack("{s:s,s:s,s:I,s:b,s:s?,s:b}", "op", "extract", "dir", o->dir, "until_us",
			  (json_int_t)o->until_us, "by_timestamp", o->by_timestamp, "only", o->only,
			  "allow_missing", o->allow_missing);
	struct progress progress;
	json_t *result = NULL;

	progress_init(&progress);
	progress_step(&progress, "downloading into %s", o->dir);
	int rc = repository_request(cli, o->url, request, &result, e);
	if (!rc)
		rc = finish_directory(o->dir, result, e);
	progress_end(&progress);
	if (!rc)
		describe(result);
	json_decref(result);
	return rc;
}
