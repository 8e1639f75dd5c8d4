#include "console/cluster/status_proxies.h"

#include "common/json.h"
#include "common/proto/health.h"
#include "common/tls/cert.h"
#include "console/text/output.h"

#define SILENT_MS (3 * HEALTH_REPORT_MS)

static int compare_field(const json_t *a, const json_t *b, const char *key)
{
	return strcmp(json_field_text(a, key), json_field_text(b, key));
}

static int compare_places(const json_t *a, const json_t *b)
{
	int order = compare_field(a, b, "name");

	if (!order)
		order = compare_field(a, b, "host");
	return order ? order : compare_field(a, b, "listen");
}

/* A node that was frozen receives old reports late, so the proxy's own clock orders them. */
static void merge(json_t *list, json_t *report)
{
	size_t i = 0;

	for (const json_t *at; (at = json_array_get(list, i)) && compare_places(at, report) <= 0;
	     i++) {
		if (compare_places(at, report) || compare_field(at, report, "instance"))
			continue;
		if (json_field_flag(report, "stopped") ||
		    json_field_int(report, "uptime_ms") > json_field_int(at, "uptime_ms"))
			json_array_set(list, i, report);
		return;
	}
	json_array_insert(list, i, report);
}

/* Whether another process in the same place has started later. */
static bool is_replaced(const json_t *list, const json_t *report)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *other = json_array_get(list, i);
		if (compare_places(other, report) == 0 &&
		    json_field_count(other, "age_ms") + json_field_count(other, "uptime_ms") <
			    json_field_count(report, "age_ms") +
				    json_field_count(report, "uptime_ms"))
			return true;
	}
	return false;
}

json_t *status_proxies_json(const struct cluster_view *view)
{
	json_t *all = json_array(), *shown = json_array();

	for (uint32_t n = 0; n < view->n; n++) {
		const json_t *reports = json_object_get(view->nodes[n].status, "proxies");
		for (size_t i = 0; i < json_array_size(reports); i++)
			merge(all, json_array_get(reports, i));
	}
	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *r = json_array_get(all, i);
		bool silent = json_field_int(r, "age_ms") > SILENT_MS;
		if (json_field_flag(r, "stopped") ||
		    (silent && (json_field_flag(r, "draining") || is_replaced(all, r))))
			continue;
		json_t *row = json_deep_copy(r);
		json_object_del(row, "stopped");
		json_object_set_new(row, "state",
				    json_string(silent				 ? "silent"
						: json_field_flag(r, "draining") ? "draining"
										 : "up"));
		json_array_append_new(shown, row);
	}
	json_decref(all);
	return shown;
}

void status_proxies_print(const struct cluster_view *view, FILE *f, bool color, const char *eol)
{
	static const struct column columns[] = {
		{"name", "PROXY", ALIGN_LEFT},	     {"state", "STATE", ALIGN_LEFT},
		{"host", "HOST", ALIGN_LEFT},	     {"version", "VERSION", ALIGN_LEFT},
		{"clients", "CLIENTS", ALIGN_RIGHT}, {"listen", "ADDRESS", ALIGN_LEFT},
	};
	json_t *list = status_proxies_json(view);
	struct output_table *t =
		json_array_size(list) ? table_new(columns, sizeof columns / sizeof *columns) : NULL;

	for (size_t i = 0; t && i < json_array_size(list); i++) {
		const json_t *r = json_array_get(list, i);
		const char *state = json_field_text(r, "state");
		table_cell(t, TINT_PLAIN, "%s", json_field_text(r, "name"));
		table_cell(t, strcmp(state, "up") == 0 ? TINT_GOOD : TINT_WARN, "%s", state);
		table_cell(t, TINT_PLAIN, "%s", json_field_text(r, "host"));
		table_cell(t, TINT_PLAIN, "%s", json_field_text(r, "version"));
		if (json_field_int(r, "age_ms") > SILENT_MS)
			table_cell(t, TINT_DIM, "-");
		else
			table_cell(t, TINT_PLAIN, "%lld", (long long)json_field_int(r, "clients"));
		table_cell(t, TINT_PLAIN, "%s", json_field_text(r, "listen"));
	}
	if (t)
		table_print(t, f, OUTPUT_TABLE, color, eol);
	table_free(t);
	json_decref(list);
}

/* Begins a warning if a certificate of this report expires soon. */
static bool begin_expiry(FILE *f, const char *on, const json_t *r, const char *key,
			 const char *what)
{
	const struct cert_info cert = {.until_s = json_field_count(r, key)};
	long long days = cert_days_left(&cert);

	if (!cert.until_s || days >= CERT_WARN_DAYS || json_field_flag(r, "draining"))
		return false;
	fprintf(f, "%sthe %s of proxy %s ", on, what, json_field_text(r, "name"));
	if (days < 0)
		fputs("has expired", f);
	else
		fprintf(f, "expires in %lld days", days);
	return true;
}

void status_proxies_warn(const struct cluster_view *view, FILE *f, bool color, const char *eol)
{
	const char *on = tint_on(color, TINT_WARN), *off = tint_off(color, TINT_WARN);
	json_t *list = status_proxies_json(view);
	char age[32];

	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *r = json_array_get(list, i);
		const char *name = json_field_text(r, "name");
		output_uptime((double)json_field_int(r, "age_ms") / 1000, age, sizeof age);
		if (json_field_int(r, "age_ms") > SILENT_MS)
			fprintf(f,
				"%sproxy %s has not reported for %s: check its process and log on "
				"%s%s%s",
				on, name, age, json_field_text(r, "host"), off, eol);
		if (begin_expiry(f, on, r, "certificate_until_s", "certificate"))
			fprintf(f, ": drover cert renew %s%s%s", name, off, eol);
		if (begin_expiry(f, on, r, "mysql_until_s", "MySQL certificate"))
			fprintf(f, ": replace the files of its --tls-cert and --tls-key%s%s", off,
				eol);
	}
	json_decref(list);
}
