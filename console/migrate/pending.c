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
#include "console/migrate/objects.h"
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
