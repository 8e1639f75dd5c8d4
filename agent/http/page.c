#include "agent/http/page.h"

#include "agent/http/login.h"

#include "agent/request/local_node.h"
#include "agent/request/report/health.h"

#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <sodium.h>
#include <string.h>

static const char style[] =
	":root{color-scheme:light dark;--soft:#667085;--line:#d8dde6;--back:#f4f6f9;"
	"--good:#12805c;--warn:#b25e09;--bad:#c6303e}"
	"@media(prefers-color-scheme:dark){:root{--soft:#98a2b3;--line:#333b49;--back:#1c212b;"
	"--good:#3ecf8e;--warn:#f0a04b;--bad:#ff6b78}body{background:#12151c}}"
	"body{font:16px/1.5 system-ui,sans-serif;margin:0}"
	"main{max-width:46rem;margin:auto;padding:1.5rem 1rem}"
	"h1{font-size:1.6rem;margin:0}h2{font-size:1rem;margin:2rem 0 .5rem}"
	"p{margin:.3rem 0 1rem}small,th,.off td{color:var(--soft)}"
	"table{width:100%;border-collapse:collapse;font-variant-numeric:tabular-nums}"
	"th{font-size:.8rem;font-weight:500}"
	"td,th{padding:.5rem .4rem;border-bottom:1px solid var(--line);text-align:right}"
	"td:first-child,th:first-child,td:nth-child(2),th:nth-child(2){text-align:left}"
	"i{display:inline-block;width:.6rem;height:.6rem;border-radius:50%;margin-right:.5rem;"
	"background:var(--good)}i.warn{background:var(--warn)}"
	"i.bad{background:var(--bad)}i.none{background:var(--line)}"
	"svg{display:block;width:100%;height:3rem;margin-top:1rem}"
	"polyline{fill:none;stroke:var(--good);stroke-width:1.5;vector-effect:non-scaling-stroke}"
	"pre{background:var(--back);padding:.7rem;border-radius:.4rem;margin:.4rem 0;"
	"font-size:.85rem;white-space:pre-wrap;overflow-wrap:anywhere}"
	"li{margin:.3rem 0}ul{padding-left:1.2rem}"
	"#gone{display:none;color:var(--bad)}.gone~#gone{display:block}.gone{opacity:.5}";

static const char script[] =
	"const by=id=>document.getElementById(id),live=by('live'),rates=[];"
	"function draw(){"
	"if(!by('rate'))return;"
	"rates.push(+by('rate').value);"
	"if(rates.length>90)rates.shift();"
	"const most=Math.max(1,...rates);"
	"by('graph').hidden=rates.length<2;"
	"by('line').setAttribute('points',"
	"rates.map((r,i)=>90-rates.length+i+','+(29-28*r/most)).join(' '))}"
	"async function look(){"
	"if(!document.hidden)try{"
	"const r=await fetch(location.origin+location.pathname,"
	"{headers:{Accept:'text/html'},signal:AbortSignal.timeout(5000)});"
	"const now=new DOMParser().parseFromString(await r.text(),'text/html');"
	"live.replaceChildren(...now.getElementById('live').childNodes);"
	"live.className='';"
	"draw()"
	"}catch{live.className='gone'}"
	"setTimeout(look,2000)}"
	"draw();"
	"setTimeout(look,2000)";

/* --- the policy --- */

static char policy[400];

static void make_policy(void)
{
	uint8_t hash[crypto_hash_sha256_BYTES];
	char its_style[64], its_script[64];

	crypto_hash_sha256(hash, (const uint8_t *)style, strlen(style));
	sodium_bin2base64(its_style, sizeof its_style, hash, sizeof hash,
			  sodium_base64_VARIANT_ORIGINAL);
	crypto_hash_sha256(hash, (const uint8_t *)script, strlen(script));
	sodium_bin2base64(its_script, sizeof its_script, hash, sizeof hash,
			  sodium_base64_VARIANT_ORIGINAL);
	snprintf(policy, sizeof policy,
		 "default-src 'none'; style-src 'sha256-%s'; script-src 'sha256-%s'; connect-src "
		 "'self'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors "
		 "'none'",
		 its_style, its_script);
}

/* --- texts --- */

static void put_text(struct buf *b, const char *text)
{
	for (; *text; text++) {
		if (strchr("&<>\"'", *text))
			buf_printf(b, "&#%d;", *text);
		else
			buf_append(b, text, 1);
	}
}

static void put_rate(struct buf *b, double rate)
{
	buf_printf(b, rate > 0 && rate < 10 ? "<td>%.1f" : "<td>%.0f", rate);
}

/* Prefers the Host header, which is known to work for the visitor. The listening address may be
 * 0.0.0.0. */
static const char *address(const struct exchange *x)
{
	const char *host = exchange_header(x, "Host");
	size_t n = 0;

	while (host && (isalnum((unsigned char)host[n]) || (host[n] && strchr(".:-[]", host[n]))))
		n++;
	return n && !host[n] ? host : x->server->conf->http;
}

static const char *scheme(const struct exchange *x)
{
	return x->server->tls ? "https" : "http";
}

/* --- the part that changes --- */

static void put_health(struct buf *b, const struct health *h, const char *mark, const char *text)
{
	size_t i;
	json_t *problem;

	buf_printf(b, "<p><i class=%s></i>%s</p>", mark, text);
	if (json_array_size(h->problems))
		buf_printf(b, "<ul>");
	json_array_foreach(h->problems, i, problem)
	{
		const char *detail = json_string_value(json_object_get(problem, "detail"));
		const char *remedy = json_string_value(json_object_get(problem, "remedy"));
		buf_printf(b, "<li>");
		put_text(b, detail ? detail : "");
		buf_printf(b, "<br><small>");
		put_text(b, remedy ? remedy : "");
		buf_printf(b, "</small>");
	}
	if (json_array_size(h->problems))
		buf_printf(b, "</ul>");
}

static void put_role(struct buf *b, const struct local_health *h, uint32_t i)
{
	uint32_t leads = 0, id = h->nodes[i].id;

	/* Group 0 belongs to the cluster itself. */
	for (uint32_t g = 1; g < h->groups; g++)
		leads += h->leaders[g] == id;
	if (leads && h->groups > 2)
		buf_printf(b, "<td>leads %u of %u", leads, h->groups - 1);
	else
		buf_printf(b, "<td>%s",
			   leads		 ? "<b>leader</b>"
			   : h->nodes[i].replica ? "replica"
						 : "follower");
}

static void put_name(struct exchange *x, const char *name, const char *http)
{
	struct buf *b = &x->answer;
	/* A node that listens on all addresses has none to link to. */
	bool linked = http[0] && http[0] != '[' && strncmp(http, "0.0.0.0", 7) != 0;

	if (linked) {
		buf_printf(b, "<a href=\"%s://", scheme(x));
		put_text(b, http);
		buf_printf(b, "/\">");
	}
	put_text(b, name);
	buf_printf(b, linked ? "</a>" : "");
}

/* Returns the node's reads and writes per second. */
static double put_node(struct exchange *x, const struct local_health *h, uint32_t i)
{
	struct buf *b = &x->answer;
	uint32_t id = h->nodes[i].id;
	bool up = h->nodes[i].up, missing = !up && !h->nodes[i].replica;
	struct neighbour m = {0};
	bool reported = up && local_member(x->server->service, id, &m);

	buf_printf(b, "<tr%s><td><i class=%s></i>", up ? "" : " class=off",
		   missing				      ? "bad"
		   : !up				      ? "none"
		   : health_of_member(x->server->service, id) ? "good"
							      : "warn");
	put_name(x, h->nodes[i].name, m.http);
	if (missing)
		buf_printf(b, "<td>down");
	else
		put_role(b, h, i);
	if (!reported) {
		buf_printf(b, "<td>–<td>–<td>–");
		return 0;
	}
	buf_printf(b, "<td>%" PRIu64, m.lag_entries);
	if (m.lag_entries)
		buf_printf(b, " <small>%.0f ms</small>", m.lag_ms);
	put_rate(b, m.writes_per_s);
	put_rate(b, m.reads_per_s);
	return m.writes_per_s + m.reads_per_s;
}

static void put_cluster(struct exchange *x, const struct health *own)
{
	struct buf *b = &x->answer;
	struct local_health h;
	char missing[80], verdict[160];
	double rate = 0;

	local_health(x->server->service, &h);
	bool works = h.groups_led == h.groups;
	if (h.missing_n)
		snprintf(missing, sizeof missing, "%u of %u nodes %s down", h.missing_n, h.nodes_n,
			 h.missing_n > 1 ? "are" : "is");
	else
		snprintf(missing, sizeof missing, "all nodes are up");
	snprintf(verdict, sizeof verdict, "%s: %s.",
		 !works		    ? "No leader is known, so writes are unavailable"
		 : h.missing_n	    ? "Degraded, but available"
		 : own->is_degraded ? "Available, with problems"
				    : "Healthy",
		 missing);
	buf_printf(b, "<h1>");
	put_text(b, x->server->conf->cluster_id);
	buf_printf(b, "</h1>");
	put_health(b, own,
		   !works			     ? "bad"
		   : h.missing_n || own->is_degraded ? "warn"
						     : "good",
		   verdict);
	buf_printf(b, "<table><tr><th>Node<th>Role<th>Lag<th>Writes/s<th>Reads/s");
	for (uint32_t i = 0; i < h.nodes_n; i++)
		rate += put_node(x, &h, i);
	buf_printf(b, "</table><data id=rate value=%.1f></data>", rate);
}

/* --- the rest --- */

/* Writes a curl command that sends a statement as this visitor. */
static void put_curl(struct exchange *x, const char *user)
{
	struct buf *b = &x->answer;

	buf_printf(b, "<pre>curl ");
	if (user) {
		buf_printf(b, "-u ");
		put_text(b, user);
		buf_printf(b, " ");
	}
	buf_printf(b, "%s://", scheme(x));
	put_text(b, address(x));
	buf_printf(b, "/v1/api/sql -d '{\"sql\":\"SELECT 1\"}'</pre>");
}

static void put_mysql(struct exchange *x, const char *user)
{
	const char *mysql = x->server->conf->mysql, *port = strrchr(mysql, ':');
	bool everywhere = mysql[0] == '[' || strncmp(mysql, "0.0.0.0", 7) == 0;
	const char *host = everywhere ? address(x) : mysql;
	size_t host_n = host[0] == '[' ? strcspn(host, "]") + 1 : strcspn(host, ":");
	struct buf *b = &x->answer;

	if (!port)
		return;
	buf_printf(b, "<pre>mariadb -h %.*s -P %s -u ", (int)host_n, host, port + 1);
	put_text(b, user ? user : "root");
	buf_printf(b, "%s main</pre>", user ? " -p" : "");
}

static void put_next(struct exchange *x)
{
	struct buf *b = &x->answer;
	bool named = exchange_header(x, "Authorization") != NULL;

	buf_printf(b, "<h2>SQL</h2>");
	put_curl(x, named ? x->user.name : NULL);
	put_mysql(x, named ? x->user.name : NULL);
	buf_printf(b, "<pre>drover sql</pre><h2>See also</h2><ul><li><a href=metrics>Metrics</a> "
		      "for Prometheus: <code>man drover-monitoring</code><li><a "
		      "href=v1/api/cluster/health>Health</a> as JSON, the change feed and more "
		      "over HTTP: <code>man drover-http</code><li>MySQL clients: <code>man "
		      "drover-mysql</code><li>Everything else: <code>man drover</code></ul>");
}

static void put_login(struct exchange *x)
{
	buf_printf(&x->answer,
		   "<p><a href=\"?login=yes\">Log in</a> to see the cluster. <code>drover user add "
		   "NAME --password</code> creates a user.</p><h2>SQL</h2>");
	put_curl(x, "NAME");
}

bool http_is_page(const struct exchange *x, const char *path)
{
	const char *accept = exchange_header(x, "Accept");

	return strcmp(path, "/") == 0 && accept && strstr(accept, "text/html");
}

void http_page(struct exchange *x)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	bool known = x->user.name[0] != 0;
	struct buf *b = &x->answer;
	struct health own;

	/* http_authorise() calls this step again once the user is known. */
	if (!known && (exchange_header(x, "Authorization") || http_is_anonymous(x))) {
		http_authorise(x);
		return;
	}
	pthread_once(&once, make_policy);
	health_look(x->server->service, &own);
	buf_printf(b, "<!doctype html><html lang=en><meta charset=utf-8>"
		      "<meta name=viewport content=\"width=device-width\">"
		      "<link rel=icon href=\"data:,\"><title>");
	put_text(b, known ? x->server->conf->cluster_id : "drover");
	buf_printf(b, "</title><style>%s</style><main><div id=live>", style);
	if (known)
		put_cluster(x, &own);
	else
		put_health(b, &own, health_ready(&own) ? "good" : "bad",
			   own.offline	   ? "This replica is cut off, and queues writes."
			   : !own.led	   ? "This node is waiting for a leader."
			   : !own.able	   ? "This node is unavailable."
			   : own.read_only ? "This node is read-only."
					   : "This node is healthy.");
	buf_printf(b, "</div><p id=gone>This node is not responding.</p>");
	if (known)
		buf_printf(
			b,
			"<div id=graph hidden><svg viewBox=\"0 0 89 30\" preserveAspectRatio=none "
			"aria-hidden=true><polyline id=line /></svg><small>Reads and writes since "
			"this page was opened, up to three minutes</small></div>");
	if (known)
		put_next(x);
	else
		put_login(x);
	buf_printf(b, "</main><script>%s</script></html>\n", script);
	json_decref(own.problems);
	x->policy = policy;
	/* The challenge makes browsers ask for name and password. */
	x->challenge = !known &&
		       MHD_lookup_connection_value(x->connection, MHD_GET_ARGUMENT_KIND, "login");
	exchange_answer(x, x->challenge ? 401 : 200, "text/html; charset=utf-8");
}
