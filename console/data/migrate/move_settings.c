/* --settings: stores the source's global variables that sessions inherit in the cluster. */
#include "console/data/migrate/move_state.h"

#include "common/json.h"
#include "console/data/migrate/dictionary_text.h"

/* A value that the cluster rejects goes to *refusal, so that the others are still taken. */
static int take(struct move *v, const char *name, const char *value, struct err *refusal,
		struct err *e)
{
	int rc = remote_run(&v->target, e, "SET PERSIST %s = %Q", name, value);

	if (rc && remote_may_retry(e))
		return rc;
	if (rc) {
		*refusal = *e;
		err_wrap(refusal, "%s = '%s'", name, value);
		move_warn(v, "%s", refusal->text);
		return 0;
	}
	move_report(v, "setting",
		    json_pack("{s:s,s:o}", "variable", name, "value", json_text(slice_str(value))),
		    "The cluster's %s is now '%s'.", name, value);
	return 0;
}

/* For SYSTEM, a server reports only an abbreviation such as CEST, which does not say when daylight
 * saving applies. */
static int take_zone(struct move *v, const char *zone, const char *of_system, struct err *refusal,
		     struct err *e)
{
	if (strcmp(zone, "SYSTEM") != 0)
		return take(v, "time_zone", zone, refusal, e);
	if (strcmp(of_system, "UTC") == 0)
		return take(v, "time_zone", "+00:00", refusal, e);
	err_set(refusal, ERR_REFUSED,
		"time_zone is that of the server's machine, and %s does not identify it; the "
		"cluster needs a name such as 'Europe/Berlin'",
		of_system);
	move_warn(v, "%s", refusal->text);
	return 0;
}

int move_take_settings(struct move *v, struct err *e)
{
	struct remote_rows r;
	struct err refusal = {0};

	if (remote_query(&v->source, &r, e,
			 "SELECT @@global.sql_mode, @@global.%s, @@global.collation_server, "
			 "@@global.time_zone, @@system_time_zone",
			 v->m.source->flavor == FLAVOR_MYSQL ? "transaction_isolation"
							     : "tx_isolation"))
		return e->code;
	/* The collation also sets character_set_server. */
	bool failed = take(v, "sql_mode", remote_text(&r, 0, 0), &refusal, e) ||
		      take(v, "transaction_isolation", remote_text(&r, 0, 1), &refusal, e) ||
		      take(v, "collation_server",
			   dictionary_collation(v->m.target, remote_text(&r, 0, 2)), &refusal, e) ||
		      take_zone(v, remote_text(&r, 0, 3), remote_text(&r, 0, 4), &refusal, e);
	remote_rows_done(&r);
	if (failed)
		return e->code;
	v->has_settings = true;
	if (!refusal.code)
		return 0;
	return err_set(e, ERR_REFUSED,
		       "not all settings were taken over; set the others with 'drover config set "
		       "mysql.NAME=VALUE', and repeat the command without --settings");
}
