#include "console/data/migrate/preflight_state.h"

#include "console/cluster/settings.h"
#include "console/text/display.h"

#include <inttypes.h>

#define STATUS_MS 3000
#define SUBJECTS_SHOWN 10
#define MIB(bytes) ((double)(bytes) / (1 << 20))

static const char *const severities[] = {"error", "warning", "note"};

static void add(json_t *report, enum finding_severity severity, const char *subject,
		const char *message, const char *advice)
{
	json_t *all = json_object_get(report, "findings");

	if (severity == FINDING_ERROR)
		json_object_set_new(report, "ok", json_false());
	for (size_t i = json_array_size(all); i-- > 0;) {
		const json_t *earlier = json_array_get(all, i);
		if (strcmp(json_field_text(earlier, "subject"), subject) != 0)
			break;
		if (strcmp(json_field_text(earlier, "message"), message) == 0)
			return;
	}
	json_array_append_new(all, json_pack("{s:s,s:o,s:o,s:o}", "severity", severities[severity],
					     "subject", json_text(slice_str(subject)), "message",
					     json_text(slice_str(message)), "advice",
					     json_text(slice_str(advice))));
}

void preflight_add_error(json_t *report, const char *subject, const char *message,
			 const char *advice)
{
	add(report, FINDING_ERROR, subject, message, advice);
}

void preflight_about(struct preflight *p, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	vsnprintf(p->subject, sizeof p->subject, format, ap);
	va_end(ap);
	progress_tell(p->m->progress, "checking (findings: %zu)",
		      json_array_size(json_object_get(p->report, "findings")));
}

void preflight_add(struct preflight *p, enum finding_severity severity, const char *advice,
		   const char *format, ...)
{
	struct buf message;
	va_list ap;

	buf_init(&message, REMOTE_SQL_BYTES_MAX);
	va_start(ap, format);
	buf_vprintf(&message, format, ap);
	va_end(ap);
	add(p->report, severity, p->subject, buf_str(&message), advice);
	buf_done(&message);
}

bool preflight_is_rejection(const struct err *e)
{
	return !remote_may_retry(e) && e->code != ERR_NOMEM && e->code != ERR_DISK_FULL;
}

int preflight_interrupted(struct err *e)
{
	return cli_interrupted() ? err_set(e, ERR_CLOSED, "interrupted") : 0;
}

int preflight_read_objects(struct preflight *p, const char *database,
			   struct stored_objects *ret_objects, struct err *e)
{
	int rc = dictionary_read(p->source, database, ret_objects, e);

	if (rc == 0 || !preflight_is_rejection(e))
		return rc;
	preflight_about(p, "database %s", database);
	preflight_add(p, FINDING_ERROR, "correct this in the source, and check again",
		      "its definitions were not checked: %s", e->text);
	return 0;
}

bool preflight_about_object(struct preflight *p, const char *database,
			    const struct stored_object *o)
{
	preflight_about(p, "%s %s.%s", dictionary_kind_name(o->kind), database, o->name);
	if (!o->sql)
		preflight_add(p, FINDING_ERROR, "grant the privileges for SHOW CREATE",
			      "the user may not see its definition");
	return o->sql;
}

int preflight_prepare(struct remote *r, const char *sql, const struct stored_object *o,
		      struct err *e)
{
	if (preflight_interrupted(e) ||
	    remote_run(r, e, "SET @statement = CONVERT(_binary%Q USING %N)", sql,
		       o && o->client_charset ? o->client_charset : "utf8mb4"))
		return e->code;
	int rc = o && o->sql_mode ? remote_run(r, e, "SET sql_mode = %Q", o->sql_mode)
				  : remote_run(r, e, "SET sql_mode = DEFAULT");
	if (rc == 0)
		rc = remote_run(r, e, "PREPARE s FROM @statement");
	return remote_run(r, e, "SET sql_mode = %Q", REMOTE_SQL_MODE) ? e->code : rc;
}

/* The source's sizes include unused space, so only a clear shortage is an error. */
static void check_space(struct preflight *p, const struct cluster_node *node)
{
	const json_t *disk = json_object_get(node->status, "disk");
	uint64_t free_bytes = json_field_count(disk, "free_bytes");

	preflight_about(p, "node %s", node->conf->name);
	if (!json_field_count(disk, "total_bytes"))
		preflight_add(p, FINDING_WARNING, "see drover status", "its free space is unknown");
	else if (free_bytes < 2 * p->bytes)
		preflight_add(p, free_bytes < p->bytes / 2 ? FINDING_ERROR : FINDING_WARNING,
			      "enlarge its disk",
			      "it has %.0f MiB free, but the data needs about %.0f MiB, and as "
			      "much again for the log and snapshots",
			      MIB(free_bytes), MIB(p->bytes));
}

/* Without mysql_compat, the cluster would accept sequences and system-versioned tables as ordinary
 * tables, with only a warning. */
static int check_without_compat(struct preflight *p, struct err *e)
{
	struct remote_rows rows;

	preflight_about(p, "%s", p->m->target->name);
	preflight_add(
		p, FINDING_WARNING, "run drover config set mysql_compat=8.4 before the import",
		"without mysql_compat, defaults, metadata and errors differ more from MySQL's");
	for (size_t i = 0; i < p->m->databases_n; i++) {
		if (remote_query(
			    p->source, &rows, e,
			    "SELECT table_name FROM information_schema.tables WHERE table_schema = "
			    "%Q AND table_type IN ('SEQUENCE', 'SYSTEM VERSIONED')",
			    p->m->databases[i]))
			return e->code;
		for (size_t k = 0; k < rows.n; k++) {
			preflight_about(p, "table %s.%s", p->m->databases[i],
					remote_text(&rows, k, 0));
			preflight_add(p, FINDING_ERROR, "replace it with an ordinary table",
				      "drover has no sequences or system versioning");
		}
		remote_rows_done(&rows);
	}
	return 0;
}

static int check_cluster(struct preflight *p, struct err *e)
{
	struct cluster_view *view = cluster_look(p->m->target->cli, STATUS_MS, e);

	if (!view)
		return e->code;
	for (uint32_t i = 0; i < view->n; i++) {
		const json_t *running = settings_of(&view->nodes[i], "running");
		p->compat |=
			strcmp(json_field_text(running, "transactions.mysql_compat"), "8.4") == 0;
		p->defaults |=
			strcmp(json_field_text(running, "transactions.mysql_defaults"), "yes") == 0;
		check_space(p, &view->nodes[i]);
	}
	cluster_view_free(view);
	return p->compat ? 0 : check_without_compat(p, e);
}

static int check(struct preflight *p, struct err *e)
{
	bool exports = migration_exports(p->m);

	p->source = exports ? &p->cluster : &p->server;
	p->target = exports ? &p->server : &p->cluster;
	if (remote_open(p->source, p->m->source, NULL, e) ||
	    remote_open(p->target, p->m->target, NULL, e) || preflight_server(p, e))
		return e->code;
	if (p->scope == PREFLIGHT_FOLLOW)
		return 0;
	if (preflight_tables(p, e) ||
	    (!exports && (check_cluster(p, e) || preflight_trial(p, e))) ||
	    preflight_accounts(p, e))
		return e->code;
	json_object_set_new(p->report, "tables", json_integer((json_int_t)p->tables));
	json_object_set_new(p->report, "rows", json_integer((json_int_t)p->rows));
	json_object_set_new(p->report, "bytes", json_integer((json_int_t)p->bytes));
	return 0;
}

int preflight_run(const struct migration *m, enum preflight_scope scope, json_t **ret_report,
		  struct err *e)
{
	struct preflight p = {
		.m = m, .scope = scope, .report = json_pack("{s:b,s:[]}", "ok", true, "findings")};

	buf_init(&p.account, REMOTE_SQL_BYTES_MAX);
	int rc = p.report ? check(&p, e) : err_set(e, ERR_NOMEM, "no memory for the check");
	if (rc == 0)
		*ret_report = json_incref(p.report);
	json_decref(p.report);
	buf_done(&p.account);
	rights_done(&p.rights);
	remote_rows_done(&p.variables);
	remote_close(&p.server);
	remote_close(&p.cluster);
	return rc;
}

static void print_field(const char *before, const json_t *finding, const char *key, FILE *out)
{
	fputs(before, out);
	display_put(out, slice_str(json_field_text(finding, key)), SIZE_MAX);
}

static void print_group(const json_t *group, FILE *out)
{
	const json_t *first = json_array_get(group, 0);
	size_t n = json_array_size(group);

	print_field("", first, "severity", out);
	for (size_t i = 0; i < n && i < SUBJECTS_SHOWN; i++)
		print_field(i ? ", " : ": ", json_array_get(group, i), "subject", out);
	if (n > SUBJECTS_SHOWN)
		fprintf(out, " and %zu more, which -o json lists", n - SUBJECTS_SHOWN);
	print_field(": ", first, "message", out);
	print_field("\n  ", first, "advice", out);
	fputc('\n', out);
}

/* Findings with the same message are printed together. Returns their number. */
static size_t print_severity(const json_t *report, enum finding_severity severity, FILE *out)
{
	json_t *groups = json_object(), *item;
	const char *message;
	size_t i, n = 0;

	json_array_foreach(json_object_get(report, "findings"), i, item)
	{
		if (strcmp(json_field_text(item, "severity"), severities[severity]) != 0)
			continue;
		message = json_field_text(item, "message");
		if (!json_object_get(groups, message))
			json_object_set_new(groups, message, json_array());
		json_array_append(json_object_get(groups, message), item);
		n++;
	}
	json_object_foreach(groups, message, item)
	{
		print_group(item, out);
	}
	json_decref(groups);
	return n;
}

void preflight_print(const json_t *report, FILE *out)
{
	size_t errors = print_severity(report, FINDING_ERROR, out);
	size_t warnings = print_severity(report, FINDING_WARNING, out);

	print_severity(report, FINDING_NOTE, out);
	if (json_object_get(report, "tables"))
		fprintf(out,
			"Checked about %.1f MiB (tables: %" PRIu64
			", errors: %zu, warnings: %zu).\n",
			MIB(json_field_count(report, "bytes")), json_field_count(report, "tables"),
			errors, warnings);
}
