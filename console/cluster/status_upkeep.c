#include "console/cluster/status_upkeep.h"

#include "common/clock.h"
#include "common/json.h"
#include "common/sqlite/need.h"
#include "common/tls/cert.h"
#include "console/text/output.h"

static int64_t figure(const struct cluster_node *node, const char *object, const char *key)
{
	return json_field_int(json_object_get(node->status, object), key);
}

/* The node with the lowest value other than 0; NULL: there is none. */
static const struct cluster_node *lowest(const struct cluster_view *view, const char *object,
					 const char *key)
{
	const struct cluster_node *found = NULL;

	for (const struct cluster_node *node = view->nodes; node < view->nodes + view->n; node++)
		if (figure(node, object, key) &&
		    (!found || figure(node, object, key) < figure(found, object, key)))
			found = node;
	return found;
}

static void print_comparison(const struct cluster_view *view, FILE *f, const char *eol)
{
	json_t *last = NULL, *finding;
	const char *name;
	char when[32];

	for (uint32_t i = 0; i < view->n; i++)
		if (figure(&view->nodes[i], "comparison", "at_us") > json_field_int(last, "at_us"))
			last = json_object_get(view->nodes[i].status, "comparison");
	if (!last)
		return;
	json_t *diverged = json_object_get(last, "diverged");
	const json_t *missing = json_object_get(last, "missing");
	clock_format(json_field_count(last, "at_us"), when);
	fprintf(f, "data compared at %.19sZ: %s", when,
		json_object_size(diverged) ? "DIFFERS on"
		: json_array_size(missing) ? "incomplete"
					   : "the same on all nodes");
	json_object_foreach(diverged, name, finding)
	{
		fprintf(f, " %s", name);
	}
	for (size_t i = 0; (name = json_string_value(json_array_get(missing, i))); i++)
		fprintf(f, "%s %s", i ? "" : "; not compared:", name);
	fputs(eol, f);
}

json_t *status_upkeep_user_certificate(const struct cluster_conf *conf)
{
	char pem[CERT_CHAIN_MAX];
	struct cert_info info;

	if (!conf_tls_on(&conf->tls) || cert_load(conf->tls.cert, pem, NULL) ||
	    cert_read(pem, &info, NULL))
		return json_null();
	return json_pack("{s:I,s:I}", "days_left", (json_int_t)cert_days_left(&info), "until_s",
			 (json_int_t)info.until_s);
}

static void print_certificates(const struct cluster_view *view, FILE *f, const char *eol)
{
	static const char *const kinds[][2] = {{"until_s", "nodes"},
					       {"authority_until_s", "CA"},
					       {"https_until_s", "HTTPS"},
					       {"mysql_until_s", "MySQL"}};
	const char *heading = "days left on certificates:";
	json_t *own = status_upkeep_user_certificate(view->conf);
	unsigned n = 0;

	for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
		const struct cluster_node *node = lowest(view, "certificate", kinds[i][0]);
		if (!node)
			continue;
		struct cert_info info = {
			.until_s = (uint64_t)figure(node, "certificate", kinds[i][0])};
		fprintf(f, "%s %s %lld", n++ ? "," : heading, kinds[i][1],
			(long long)cert_days_left(&info));
	}
	if (json_is_object(own))
		fprintf(f, "%s user %s %lld", n++ ? "," : heading, view->conf->user,
			(long long)json_field_int(own, "days_left"));
	if (n)
		fputs(eol, f);
	json_decref(own);
}

/* A node's SQLite version, or what the others remember if it is down. 0: not known. */
static uint32_t sqlite_of(const struct cluster_view *view, const struct cluster_node *node)
{
	uint32_t version = sqlite_library_of_json(json_object_get(node->status, "sqlite")).version;

	for (uint32_t i = 0; i < view->n && !version && !node->status; i++) {
		const json_t *members = json_object_get(
			json_object_get(view->nodes[i].status, "sqlite"), "members");
		version = sqlite_library_of_json(json_find(members, "id", node->conf->id)).version;
	}
	return version;
}

static bool versions_differ(const struct cluster_view *view, uint32_t *ret_oldest)
{
	uint32_t oldest = 0, newest = 0;

	for (uint32_t i = 0; i < view->n; i++) {
		uint32_t version = sqlite_of(view, &view->nodes[i]);
		oldest = version && (!oldest || version < oldest) ? version : oldest;
		newest = version > newest ? version : newest;
	}
	*ret_oldest = oldest;
	return oldest != newest;
}

static void print_sqlite(const struct cluster_view *view, FILE *f, const char *eol)
{
	uint32_t oldest;

	if (!versions_differ(view, &oldest))
		return;
	fputs("SQLite versions differ:", f);
	for (uint32_t i = 0; i < view->n; i++) {
		uint32_t version = sqlite_of(view, &view->nodes[i]);
		fprintf(f, "%s %s %s", i ? "," : "", view->nodes[i].conf->name,
			version ? sqlite_version_text(version).text : "unknown");
	}
	fprintf(f, "; schemas are limited to what all of them support%s", eol);
}

static json_t *version_json(uint32_t version)
{
	return version ? json_string(sqlite_version_text(version).text) : json_null();
}

json_t *status_upkeep_sqlite(const struct cluster_view *view)
{
	json_t *versions = json_object();
	uint32_t oldest;
	bool differ = versions_differ(view, &oldest);

	for (uint32_t i = 0; i < view->n; i++)
		json_object_set_new(versions, view->nodes[i].conf->name,
				    version_json(sqlite_of(view, &view->nodes[i])));
	return json_pack("{s:b,s:o,s:o}", "differ", differ, "oldest", version_json(oldest),
			 "versions", versions);
}

bool status_upkeep_overlaps(const struct cluster_view *view)
{
	for (uint32_t i = 0; i < view->n; i++) {
		const json_t *certificate = json_object_get(view->nodes[i].status, "certificate");
		if (json_is_true(json_object_get(certificate, "overlap")))
			return true;
	}
	return false;
}

void status_upkeep_print(const struct cluster_view *view, FILE *f, const char *eol)
{
	const struct cluster_node *filling = lowest(view, "disk", "full_in_s");

	print_comparison(view, f, eol);
	print_certificates(view, f, eol);
	if (status_upkeep_overlaps(view))
		fprintf(f,
			"the old CA is still in use; once all clients have the new ca.crt, run "
			"'drover cert retire'%s",
			eol);
	print_sqlite(view, f, eol);
	if (filling)
		fprintf(f, "at the current rate, the disk of %s is full in %.1f days%s",
			filling->conf->name, (double)figure(filling, "disk", "full_in_s") / 86400,
			eol);
}
