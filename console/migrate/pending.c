#pragma GCC diagnostic ignored "-Wunused-parameter"
#include "console/migrate/changes.h"
#include "console/migrate/apply.h"
__attribute__((weak)) int apply_open(const struct migration *m, struct log_applier **ret_applier,
				     struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED, "apply_open is not written yet");
}
__attribute__((weak)) void apply_close(struct log_applier *a)
{
}
__attribute__((weak)) int apply_step(struct log_applier *a, const struct positions *until,
				     struct apply_status *ret_status, struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED, "apply_step is not written yet");
}
#include "console/migrate/copy.h"
__attribute__((weak)) int copy_databases(const struct migration *m, struct copy_result *ret_result,
					 struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED, "copy_databases is not written yet");
}
#include "console/migrate/objects.h"
__attribute__((weak)) int objects_read(struct remote *r, const char *database,
				       struct stored_objects *ret_objects, struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED, "objects_read is not written yet");
}
__attribute__((weak)) int objects_read_from(struct remote *r, const char *database,
					    enum stored_kind first,
					    struct stored_objects *ret_objects, struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED, "objects_read_from is not written yet");
}
__attribute__((weak)) void objects_done(struct stored_objects *o)
{
}
__attribute__((weak)) int objects_require_visible(const struct side *side,
						  const struct stored_objects *objects,
						  struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED, "objects_require_visible is not written yet");
}
__attribute__((weak)) const char *objects_kind_name(enum stored_kind kind)
{
	return "";
}
__attribute__((weak)) int objects_read_collation(struct remote *r, const char *database,
						 char ret_name[OBJECTS_COLLATION_SIZE],
						 struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED, "objects_read_collation is not written yet");
}
__attribute__((weak)) const char *objects_collation(const struct side *side, const char *name)
{
	return "";
}
__attribute__((weak)) void objects_put_adapted(const struct side *target, struct slice sql,
					       const char *sql_mode, struct buf *b)
{
}
__attribute__((weak)) int objects_create(struct remote *target, const struct stored_object *o,
					 struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED, "objects_create is not written yet");
}
__attribute__((weak)) int objects_lock(struct remote *target, const char *database, struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED, "objects_lock is not written yet");
}
__attribute__((weak)) int objects_guard(struct remote *target, const char *database, struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED, "objects_guard is not written yet");
}
__attribute__((weak)) int objects_release(struct remote *target, const char *database,
					  struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED, "objects_release is not written yet");
}
__attribute__((weak)) int objects_copy_counters(struct remote *source, struct remote *target,
						const char *database, struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED, "objects_copy_counters is not written yet");
}
#include "console/migrate/compare.h"
__attribute__((weak)) int compare_open(const struct migration *m, struct remote *take_source,
				       const struct positions *at,
				       struct comparison_pair **ret_pair, struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED, "compare_open is not written yet");
}
__attribute__((weak)) void compare_close(struct comparison_pair *p)
{
}
__attribute__((weak)) int compare_run(struct comparison_pair *p, const struct positions *since,
				      struct compared *ret_result, struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED, "compare_run is not written yet");
}
#include "console/migrate/preflight.h"
__attribute__((weak)) int preflight_run(const struct migration *m, enum preflight_scope scope,
					json_t **ret_report, struct err *e)
{
	*ret_report = json_pack("{s:b}", "ok", 1);
	return 0;
}
__attribute__((weak)) void preflight_add_error(json_t *report, const char *subject,
					       const char *message, const char *advice)
{
}
__attribute__((weak)) void preflight_print(const json_t *report, FILE *out)
{
}
#include "console/migrate/accounts.h"
__attribute__((weak)) int accounts_copy(const struct migration *m, json_t **ret_accounts,
					struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED, "accounts_copy is not written yet");
}
static int none(struct remote *r, char id[MIGRATION_IDENTITY_SIZE], struct err *e)
{
	id[0] = 0;
	return 0;
}
__attribute__((weak)) const struct changes_kind binlog_changes = {.identify = none};
__attribute__((weak)) const struct changes_kind feed_changes = {.identify = none};
