#include "console/data/repository/download.h"

#include "common/durable.h"
#include "common/json.h"
#include "console/data/backup/finish.h"
#include "console/data/backup/meta.h"
#include "console/data/repository/access.h"
#include "console/data/repository/own.h"
#include "console/data/repository/request.h"
#include "console/text/progress.h"
#include "console/data/feed/namespaces.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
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
		.options = namespaces_options(namespace),
	};
	char to[PATH_MAX];

	snprintf(stamp.cluster_id, sizeof stamp.cluster_id, "%s",
		 json_field_text(result, "cluster_id"));
	snprintf(stamp.namespace, sizeof stamp.namespace, "%s", json_field_text(namespace, "name"));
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
	/* This file contains the repository's key and credentials. */
	unlink(json_field_text(result, "meta"));
	for (size_t i = 0; i < json_array_size(namespaces) && !rc; i++)
		rc = finish_namespace(dir, result, json_array_get(namespaces, i), e);
	return rc;
}

static void describe(const json_t *result, bool quiet)
{
	char time[CLOCK_TEXT_BYTES];

	clock_format_us(json_field_count(result, "time_us"), time);
	if (!quiet)
		fprintf(stderr, "downloaded cluster %s as of %s\n",
			json_field_text(result, "cluster_id"), time);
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

static json_t *make_request(const struct download_options *o)
{
	return json_pack("{s:s,s:s,s:I,s:I,s:I,s:b,s:I,s:I,s:b,s:s?,s:b}", "op", "extract", "dir",
			 o->dir, "until_us", (json_int_t)o->until.time_us, "seq",
			 (json_int_t)o->until.seq, "tx", (json_int_t)o->until.tx, "before",
			 o->until.before, "incarnation", (json_int_t)o->incarnation, "namespace_id",
			 (json_int_t)o->namespace_id, "by_timestamp", o->by_timestamp, "only",
			 o->only, "allow_missing", o->allow_missing);
}

static int check_result(const struct cli *cli, const struct download_options *o,
			const json_t *result, struct err *e)
{
	const char *owner = json_field_text(result, "cluster_id");

	/* A droverd of release 0.3.0 ignores the position, and reports no "losses". */
	if (o->until.seq && !json_object_get(result, "losses"))
		return err_set(e, ERR_UNSUPPORTED,
			       "the local droverd is too old to restore to a position; upgrade it");
	if (!o->url && strcmp(owner, cli->conf->id) != 0)
		return err_set(e, ERR_REFUSED,
			       "the repository belongs to cluster %s, but this is %s", owner,
			       cli->conf->id);
	return 0;
}

/* What has been shipped already may be enough, so a failing backup is only a warning. */
static int ship(struct cli *cli, const struct until *until, struct progress *progress,
		struct err *e)
{
	progress_step(progress, "waiting for the backup to catch up");
	int rc = own_repository_ship(cli, until->time_us, e);
	progress_end(progress);
	if (rc != ERR_TIMEOUT)
		return rc ? err_wrap(e, "cannot use the cluster's own repository") : 0;
	fprintf(stderr, "drover %s: warning: %s\n", cli->command->name, e->text);
	return 0;
}

int download_run(struct cli *cli, const struct download_options *o, struct err *e)
{
	struct progress progress;
	json_t *result = NULL;

	progress_init(&progress);
	bool ships = !o->url || (until_given(&o->until) && access_is_own(cli, o->url));
	if (ships && ship(cli, &o->until, &progress, e))
		return e->code;
	progress_step(&progress, "downloading into %s", o->dir);
	int rc = repository_request(cli, o->url, make_request(o), &result, e);
	if (!rc)
		rc = check_result(cli, o, result, e);
	if (!rc)
		rc = finish_directory(o->dir, result, e);
	progress_end(&progress);
	if (!rc)
		describe(result, o->quiet);
	if (!rc && o->losses)
		json_object_update(o->losses, json_object_get(result, "losses"));
	json_decref(result);
	return rc;
}
