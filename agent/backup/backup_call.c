/* RPC_BACKUP. */
#include "agent/backup/backup_state.h"

#include "agent/backup/objects/s3_url.h"
#include "agent/backup/repository/stored_state.h"
#include "agent/request/base/events.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/thread.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define CALLS_MAX 4		    /* concurrent calls that may block */
#define STATUS_BYTES_MAX (2u << 20) /* large, since a target may include certificates */
#define DURATION_MIN_MS 1000

struct backup_rpc {
	struct backup *backup;
	struct rpc_call *rpc;
	json_t *request;
	json_t *previous; /* the settings with which the repository was last written */
	json_t *target;	  /* for the response */
};

static bool op_is(const struct backup_rpc *c, const char *op)
{
	return strcmp(json_field_text(c->request, "op"), op) == 0;
}

static void finish(struct backup_rpc *c, int rc, const struct err *e)
{
	json_t *status = backup_report_json(&c->backup->shipping.report);
	struct buf b;

	if (json_is_null(status))
		status = json_object();
	if (c->previous)
		json_object_set_new(status, "previous", c->previous);
	if (c->target)
		json_object_set_new(status, "target", c->target);
	if (op_is(c, "create"))
		json_object_set_new(status, "schedules", json_true());
	buf_init(&b, STATUS_BYTES_MAX);
	json_put(&b, status);
	rpc_reply(c->rpc, rc, rc ? slice_str(e->text) : buf_slice(&b));
	buf_done(&b);
	json_decref(status);
	json_decref(c->request);
	free(c);
}

/* After a change of key, the default key file holds the retired one. */
static int check_same_key(const struct backup_rpc *c, struct err *e)
{
	const char *key = json_field_text(json_object_get(c->request, "target"), "key");
	json_t *current = NULL;
	int rc = groups_read_target(c->backup->shipping.service, 0, &current, e);

	if (current && strcmp(json_field_text(current, "key"), key) != 0)
		rc = err_set(e, ERR_REFUSED,
			     "the key of the running backup is not in keys/backup.key; give it, or "
			     "a new one, with --key-file");
	json_decref(current);
	return rc;
}

/* Emptying or replacing a node would delete a repository in its data directory. This looks for the
 * files of any node, because several may share a host. */
static int check_location(const json_t *target, struct err *e)
{
	const char *root = objects_directory(json_field_text(target, "url"));
	char existing[PATH_MAX], dir[PATH_MAX], *slash;

	snprintf(existing, sizeof existing, "%s", root ? root : "");
	for (; !realpath(existing, dir); *slash = 0) {
		if (!(slash = strrchr(existing, '/')))
			return 0;
	}
	for (; (slash = strrchr(dir, '/')); *slash = 0) {
		if (file_exists_in(dir, "lock") && file_exists_in(dir, "log") &&
		    file_exists_in(dir, "features"))
			return err_set(e, ERR_REFUSED,
				       "%s is a node's data directory, so a backup in it would be "
				       "lost with the node; choose another directory",
				       dir);
	}
	return 0;
}

static int read_previous(struct backup_rpc *c, struct repository *r, struct err *e)
{
	struct inventory *v = calloc(1, sizeof *v);
	struct state_version version;
	uint64_t verify_every_ms = 0;

	if (!v)
		return err_set(e, ERR_NOMEM, "no memory to read a repository");
	int rc = stored_state_load(r, v, &version, e);
	if (!rc)
		rc = shipper_read_schedule(r, &verify_every_ms, e);
	if (!rc && v->retain_ms)
		c->previous = json_pack(
			"{s:I,s:I,s:I,s:I}", "max_lag_ms", (json_int_t)v->max_lag_ms, "retain_ms",
			(json_int_t)v->retain_ms, "base_every_ms", (json_int_t)v->base_every_ms,
			"verify_every_ms", (json_int_t)verify_every_ms);
	free(v);
	return rc;
}

/* A node of an earlier release may become the one that ships. */
static int check_features(const struct backup_rpc *c, const json_t *target, struct err *e)
{
	struct features *features = c->backup->shipping.service->features;
	const char *url = json_field_text(target, "url");
	struct s3_url parsed;

	if (features_on(features, FEATURE_OPERATIONS))
		return 0;
	if (json_field_count(target, "verify_every_ms"))
		return features_missing(features, FEATURE_OPERATIONS, "scheduled verifications", e);
	if (slice_begins(slice_str(url), "s3://") && !s3_url_parse(&parsed, url, NULL) &&
	    parsed.style_given)
		return features_missing(features, FEATURE_OPERATIONS, "S3 URLs with a style", e);
	return 0;
}

static int try_repository(struct backup_rpc *c, bool create, struct err *e)
{
	struct service *svc = c->backup->shipping.service;
	const struct repository_options o = {.target = json_object_get(c->request, "target"),
					     .create = create,
					     .stop = rpc_call_ended(c->rpc)};
	struct repository *r = NULL;
	int rc = json_is_true(json_object_get(c->request, "same_key")) ? check_same_key(c, e) : 0;

	if (!rc)
		rc = check_features(c, o.target, e);
	if (!rc)
		rc = check_location(o.target, e);
	if (!rc)
		rc = shipper_open_repository(&r, svc, o, e);
	if (!rc && create)
		rc = stored_state_create(r, e);
	if (!rc && create)
		rc = read_previous(c, r, e);
	if (!rc)
		rc = access_check_probe(svc, r, e);
	repository_free(r);
	/* The client would take ERR_UNREACHABLE to mean this node, not the repository. */
	return rc == ERR_UNREACHABLE ? ERR_IO : rc;
}

/* Keeps the current verify_every_ms if the target has none, as from an earlier release's client. */
static void keep_schedule(struct backup_rpc *c, json_t *target)
{
	json_t *status = backup_report_json(&c->backup->shipping.report);

	if (!json_object_get(target, "verify_every_ms"))
		json_object_set_new(target, "verify_every_ms",
				    json_integer(json_field_int(status, "verify_every_ms")));
	json_decref(status);
}

static int enable(struct backup_rpc *c, struct err *e)
{
	static const char *const durations[] = {"max_lag_ms", "retain_ms", "base_every_ms"};
	json_t *target = json_object_get(c->request, "target");

	for (size_t i = 0; i < sizeof durations / sizeof durations[0]; i++) {
		if (json_field_count(target, durations[i]) < DURATION_MIN_MS)
			return err_set(e, ERR_INVALID, "%s must be at least %d", durations[i],
				       DURATION_MIN_MS);
	}
	json_object_set_new(target, "enabled_us", json_integer((json_int_t)clock_wall_us()));
	keep_schedule(c, target);
	int rc = check_features(c, target, e);
	if (!rc)
		rc = groups_write_target(c->backup->shipping.service, target, e);
	if (rc)
		return rc;
	backup_report_target(&c->backup->shipping.report, target);
	events_record(c->backup->shipping.service, rpc_call_peer(c->rpc)->name,
		      "enabled continuous backup to %s", json_field_text(target, "url"));
	return 0;
}

static int record_off(struct backup_rpc *c, const char *reason, struct err *e)
{
	struct service *svc = c->backup->shipping.service;

	if (!features_on(svc->features, FEATURE_OPERATIONS))
		return features_missing(svc->features, FEATURE_OPERATIONS,
					"reminders of a disabled backup", e);
	json_t *row = json_pack("{s:s}", "off", reason);
	int rc = row ? groups_write_secret(svc, BACKUP_OFF_ROW, row, e)
		     : err_set(e, ERR_NOMEM, "no memory for the request");
	if (!rc)
		backup_report_off(&c->backup->shipping.report, reason);
	json_decref(row);
	return rc;
}

static int disable(struct backup_rpc *c, struct err *e)
{
	struct service *svc = c->backup->shipping.service;
	bool permanent = json_is_true(json_object_get(c->request, "permanent"));
	int rc = 0;

	/* Record why the backup is off before removing the target, so a crash cannot lose why. */
	if (features_on(svc->features, FEATURE_OPERATIONS))
		rc = record_off(c, permanent ? "permanent" : "disabled", e);
	if (!rc)
		rc = groups_write_target(svc, NULL, e);
	if (rc)
		return rc;
	backup_report_target(&c->backup->shipping.report, NULL);
	events_record(svc, rpc_call_peer(c->rpc)->name, "disabled continuous backup%s",
		      permanent ? " permanently" : "");
	return 0;
}

static void *serve(void *arg)
{
	struct backup_rpc *c = arg;
	struct features *features = c->backup->shipping.service->features;
	struct err e;
	int rc;

	if (!features_on(features, FEATURE_BACKUP))
		rc = features_missing(features, FEATURE_BACKUP, "continuous backups", &e);
	else if (op_is(c, "create") || op_is(c, "check"))
		rc = try_repository(c, op_is(c, "create"), &e);
	else if (op_is(c, "enable"))
		rc = enable(c, &e);
	else if (op_is(c, "disable"))
		rc = disable(c, &e);
	else if (op_is(c, "target"))
		rc = groups_read_target(c->backup->shipping.service, 0, &c->target, &e);
	else if (op_is(c, "restored"))
		rc = record_off(c, "restored", &e);
	else
		rc = err_set(&e, ERR_PROTOCOL, "unknown backup request");
	c->backup->calls--;
	finish(c, rc, &e);
	return NULL;
}

/* Handles the op "now". A future time, from a previous leader whose clock was ahead, is ignored
 * until this node's clock has reached it. */
static void hurry(struct backup_rpc *c)
{
	struct shipping *s = &c->backup->shipping;
	uint64_t time_us = json_field_count(c->request, "time_us");

	if (time_us > clock_wall_us())
		return;
	s->round_wanted_us = time_us;
	if (json_is_true(json_object_get(c->request, "base")) && time_us > s->base_wanted_us)
		s->base_wanted_us = time_us;
}

void backup_take_call(void *ctx, struct rpc_call *take_call)
{
	struct slice body = rpc_call_body(take_call);
	struct backup_rpc *c = malloc(sizeof *c);
	struct backup *b = ctx;
	struct err e = {0};
	pthread_t thread;

	if (!c) {
		rpc_reply(take_call, ERR_NOMEM, slice_str("no memory for the request"));
		return;
	}
	*c = (struct backup_rpc){.backup = b,
				 .rpc = take_call,
				 .request = json_loadb((const char *)body.p, body.n, 0, NULL)};
	if (op_is(c, "status")) {
		finish(c, 0, &e);
	} else if (rpc_call_peer(take_call)->role != LINK_ROLE_ADMIN) {
		finish(c, err_set(&e, ERR_AUTH, "only admins can control the backup"), &e);
	} else if (op_is(c, "now")) {
		hurry(c);
		finish(c, 0, &e);
	} else if (++b->calls > CALLS_MAX || thread_start(&thread, "backup-call", serve, c) != 0) {
		b->calls--;
		finish(c,
		       err_set(&e, ERR_BUSY,
			       "earlier backup commands are still waiting for their target"),
		       &e);
	} else {
		pthread_detach(thread);
	}
}
