#include "console/cluster/status_upkeep.h"

#include "common/clock.h"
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

void status_upkeep_print(const struct cluster_view *view, FILE *f, const char *eol)
{
	const struct cluster_node *filling = lowest(view, "disk", "full_in_s");

	print_comparison(view, f, eol);
	print_certificates(view, f, eol);
	if (filling)
		fprintf(f, "at the current rate, the disk of %s is full in %.1f days%s",
			filling->conf->name, (double)figure(filling, "disk", "full_in_s") / 86400,
			eol);
}
