#include "console/admin/regain/survey.h"

#include "common/clock.h"
#include "common/config/conf_proxy.h"
#include "common/config/ini_edit.h"
#include "common/proto/member.h"
#include "common/proto/regain_plan.h"
#include "common/rpc.h"
#include "console/cli/cli.h"
#include "console/cluster/control/quote.h"
#include "console/cluster/control/ssh.h"
#include "console/cluster/control/ssh_host.h"

#include <stdlib.h>
#include <string.h>

#define SSH_MS 30000
#define ASK_MS 5000
#define AWAIT_MS 90000
#define LOOK_MS 200
#define OUTPUT_BYTES_MAX (4u << 20)
#define NEEDS_SUDO 4

/* --- the agents --- */

static bool trust_nobody(void *ctx, struct link_identity *claimed, enum link_purpose purpose)
{
	(void)ctx, (void)claimed, (void)purpose;
	return false;
}

json_t *survey_ask(struct found_dir *f, unsigned method)
{
	struct hub_options o = {
		.cluster_id = f->at.network,
		.self = {.kind = LINK_NODE, .node_id = f->at.id, .role = LINK_ROLE_NODE},
		.authority = f->tls ? f->ca : NULL,
		.certificate = f->tls ? f->cert : NULL,
		.trust = trust_nobody};
	struct buf request, response;
	struct hub *hub = NULL;
	struct rpc_conn *conn;
	json_t *json = NULL;

	memcpy(o.self.name, f->at.name, sizeof o.self.name);
	memcpy(o.self.key, f->at.key, sizeof o.self.key);
	memcpy(o.secret, f->secret, sizeof o.secret);
	buf_init(&request, MEMBER_REQUEST_BYTES_MAX);
	buf_init(&response, OUTPUT_BYTES_MAX);
	if (method == RPC_MEMBER)
		member_request_encode(&request, &(struct member_request){.op = MEMBER_LIST});
	if (hub_new(&hub, &o, &f->why) == 0 &&
	    rpc_conn_new(&conn, hub, f->at.rpc, &o.self, NULL, NULL, &f->why) == 0) {
		if (rpc_wait(conn, method, buf_slice(&request), ASK_MS, &response, &f->why) == 0)
			json = json_loads(buf_str(&response), 0, NULL);
		rpc_conn_free(conn);
	}
	hub_free(hub);
	explicit_bzero(o.secret, sizeof o.secret);
	buf_done(&request);
	buf_done(&response);
	return json;
}

int survey_await(struct found_dir *f, unsigned method,
		 bool (*holds)(const json_t *response, const void *ctx), const void *ctx,
		 const char *what, struct err *e)
{
	for (uint64_t until_ms = clock_mono_ms() + AWAIT_MS;; cli_sleep_ms(LOOK_MS)) {
		json_t *response = survey_ask(f, method);
		const char *why = response ? "see its log" : f->why.text;
		bool done = response && holds(response, ctx);
		json_decref(response);
		if (done)
			return 0;
		if (cli_interrupted() || clock_mono_ms() >= until_ms)
			return err_set(e, ERR_TIMEOUT, "%s has not %s: %s", f->at.name, what, why);
	}
}

static int examine_agent(struct found_dir *f, struct err *e)
{
	char line[64];
	int rc = ssh_ask(&f->at,
			 "state_of \"${pid:-0}\"; find_program >/dev/null\n"
			 "echo $state $([ -e droverd ] && echo deployed) "
			 "$(grep -qsF " REGAIN_FILE " \"$program\" || echo outdated)\n",
			 line, sizeof line, e);

	if (rc)
		return rc;
	f->deployed = strstr(line, "deployed");
	f->outdated = strstr(line, "outdated");
	json_t *status = survey_ask(f, RPC_STATUS);
	/* Retry: after an interrupted `regain`, the agent may not have loaded its new key yet. */
	for (int i = 0; i < 3 && !status && strstr(line, "running"); i++) {
		cli_sleep_ms(1000);
		status = survey_ask(f, RPC_STATUS);
	}
	if (status) {
		f->outdated = !json_object_get(json_object_get(status, "certificate"), "regain");
		f->list = survey_ask(f, RPC_MEMBER);
	}
	json_decref(status);
	return 0;
}

/* --- a directory's files --- */

static int parse_agent(struct found_dir *f, FILE *ini, struct err *e)
{
	const struct agent_conf *a = &f->agent;
	int rc = agent_conf_read(ini, SURVEY_DIR "/agent.ini", &f->agent, e);

	if (rc)
		return rc;
	if (strcmp(a->secret, SURVEY_DIR "/node.key") || strcmp(a->tls.ca, SURVEY_DIR "/ca.crt") ||
	    strcmp(a->tls.cert, SURVEY_DIR "/node.crt"))
		return err_set(
			e, ERR_REFUSED,
			"agent.ini must use node.key, node.crt and ca.crt in its own directory");
	f->at.id = a->id;
	memcpy(f->at.name, a->name, sizeof f->at.name);
	memcpy(f->at.network, a->cluster_id, sizeof f->at.network);
	snprintf(f->at.rpc, sizeof f->at.rpc, "%s", agent_conf_rpc(a));
	f->tls = f->cert[0] && a->tls.use != CONF_TLS_NO;
	return 0;
}

static int parse_proxy(struct found_dir *f, FILE *ini, struct err *e)
{
	struct cluster_conf *c = malloc(sizeof *c);

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory to read cluster.ini");
	int rc = cluster_conf_read(ini, SURVEY_DIR "/cluster.ini", c, e);
	const struct conf_proxy *p = rc ? NULL : conf_proxy_find(c, c->user);
	if (p) {
		memcpy(f->at.name, p->host.name, sizeof f->at.name);
		memcpy(f->at.network, c->id, sizeof f->at.network);
		f->proxy = *p;
		f->proxy.host = f->at;
		f->tls = f->cert[0];
	} else if (rc == 0) {
		rc = err_set(e, ERR_CONFIG, "cluster.ini is not from 'drover proxy install'");
	}
	free(c);
	return rc;
}

static int parse_ini(struct found_dir *f, bool is_node, struct err *e)
{
	struct buf text;

	buf_init(&text, INI_EDIT_BYTES_MAX);
	/* Otherwise the parser would look for the certificate on this machine. */
	if (is_node)
		ini_edit_set(&text, buf_slice(&f->ini), "listen",
			     &(struct ini_setting){"insecure", "yes"}, 1);
	else
		buf_printf(&text, "%s\n", buf_str(&f->ini));
	FILE *ini = buf_ok(&text) ? fmemopen(text.data, text.len, "r") : NULL;
	int rc = !ini	   ? err_set(e, ERR_NOMEM, "no memory for its settings")
		 : is_node ? parse_agent(f, ini, e)
			   : parse_proxy(f, ini, e);
	if (ini)
		fclose(ini);
	buf_done(&text);
	return rc;
}

static int read_directory(struct found_dir *f, struct err *e)
{
	static const char script[] =
		"k=node ini=agent.ini; [ -e $ini ] || k=proxy ini=cluster.ini\n"
		"for f in $k.key $ini; do [ -r $f ] || { echo cannot read $f; exit 1; }; done\n"
		"printf %s%% $k \"$(cat $k.key)\"\n"
		"for f in ca.crt $k.crt; do cat $f 2>/dev/null | tr -d %; printf %%; done\n"
		"cat $ini; exit 0\n";
	const char *parts[4];
	struct buf said;

	buf_init(&said, INI_EDIT_BYTES_MAX);
	int rc = ssh_run(&f->at, script, &said, e);
	char *rest = buf_str(&said)[0] ? (char *)said.data : NULL;
	for (int i = 0; i < 4; i++)
		parts[i] = strsep(&rest, "%");
	if (rc == 0 && !rest)
		rc = err_set(e, ERR_CORRUPT, "its files arrived incomplete; repeat the command");
	bool is_node = rc == 0 && strcmp(parts[0], "node") == 0;
	if (rc == 0)
		rc = key_parse(slice_str(parts[1]), is_node ? "node.key" : "proxy.key", f->secret,
			       f->at.key, e);
	if (rc == 0) {
		snprintf(f->ca, sizeof f->ca, "%s", parts[2]);
		snprintf(f->cert, sizeof f->cert, "%s", parts[3]);
		buf_put_text(&f->ini, rest);
		rc = parse_ini(f, is_node, e);
	}
	if (said.data)
		explicit_bzero(said.data, said.cap);
	buf_done(&said);
	return rc;
}

static void found_free(struct found_dir *f)
{
	explicit_bzero(f->secret, sizeof f->secret);
	buf_done(&f->ini);
	json_decref(f->list);
	free(f);
}

/* --- hosts --- */

/* Returns 1 if it is new, and 0 if it was found under another name of its host. */
static int is_new(const struct host_survey *s, const struct conf_node *at, struct err *e)
{
	for (size_t i = 0; i < s->n; i++) {
		const struct conf_node *other = &s->all[i]->at;
		if (strcmp(other->network, at->network))
			return err_set(
				e, ERR_INVALID,
				"the hosts have the clusters %s and %s; choose one with --cluster",
				other->network, at->network);
		if (strcmp(other->name, at->name))
			continue;
		if (strcmp(other->dir, at->dir) == 0 &&
		    memcmp(other->key, at->key, sizeof at->key) == 0)
			return 0;
		return err_set(
			e, ERR_INVALID,
			"%s is both in %s on %s and in %s on %s; exclude one with --hosts or --dir",
			at->name, other->dir, other->ssh, at->dir, at->ssh);
	}
	return s->n < SURVEY_MAX ? 1 : err_set(e, ERR_LIMIT, "the hosts have too many nodes");
}

/* Returns 1 if the directory belongs to the cluster, else 0 or an error. */
static int add_directory(struct host_survey *s, const struct conf_node *host, struct slice dir,
			 struct err *e)
{
	struct found_dir *f = calloc(1, sizeof *f);

	if (!f)
		return err_set(e, ERR_NOMEM, "no memory for a node");
	f->at = *host;
	snprintf(f->at.dir, sizeof f->at.dir, "%.*s", (int)dir.n, (const char *)dir.p);
	buf_init(&f->ini, INI_EDIT_BYTES_MAX);
	bool readable = read_directory(f, &f->why) == 0;
	if (!readable)
		fprintf(stderr, "%s: skipping %s: %s\n", host->ssh, f->at.dir, f->why.text);
	bool ours = readable && (!s->cluster_id[0] || strcmp(s->cluster_id, f->at.network) == 0);
	int rc = ours ? is_new(s, &f->at, e) : 0;
	if (rc > 0)
		s->all[s->n++] = f;
	else
		found_free(f);
	return rc < 0 ? rc : ours;
}

/* Prints a line for each directory with a node or a proxy, and sets host->sudo if that is needed.
 */
static int list_directories(struct conf_node *host, const char *dirs, struct buf *said,
			    struct err *e)
{
	char dir[CONF_PATH_MAX];
	struct buf script;
	int code = 0;

	buf_init(&script, OUTPUT_BYTES_MAX);
	buf_printf(&script, "for top in");
	while (conf_list_next(&dirs, dir, sizeof dir)) {
		buf_printf(&script, " ");
		quote_word(&script, strncmp(dir, "~/", 2) == 0 ? dir + 2 : dir);
	}
	buf_printf(&script,
		   "; do for d in \"${top%%/}\" \"${top%%/}\"/*; do\n"
		   "if [ -e \"$d/agent.ini\" ] || [ -e \"$d/proxy.key\" ]; then any=1; printf "
		   "'%%s\\n' \"$d\"\n"
		   "elif [ -d \"$d\" ] && [ ! -r \"$d\" ]; then closed=1; fi\n"
		   "done; done; [ \"$any\" ] || [ ! \"$closed\" ] || exit %d\n",
		   NEEDS_SUDO);
	int rc = ssh_host_run(host, buf_slice(&script), SSH_MS, said, -1, &code, e);
	if (rc == 0 && code == NEEDS_SUDO) {
		host->sudo = true;
		rc = ssh_host_run(host, buf_slice(&script), SSH_MS, said, -1, &code, e);
	}
	buf_done(&script);
	return rc;
}

static int survey_host(struct host_survey *s, struct conf_node *host, const char *dirs,
		       struct err *e)
{
	struct err why;
	struct buf said;
	int rc = 0, ours = 0;

	snprintf(host->name, sizeof host->name, "%.63s", host->ssh);
	buf_init(&said, OUTPUT_BYTES_MAX);
	if (list_directories(host, dirs, &said, &why) == 0) {
		err_set(&why, ERR_NOT_FOUND,
			"found no node or proxy of the cluster in %s; see --dir", dirs);
		for (struct slice rest = buf_slice(&said); rc >= 0 && rest.n; ours += rc) {
			struct slice line = ini_edit_line(&rest);
			rc = add_directory(s, host, slice_of(line.p, line.n - 1), e);
		}
	}
	if (rc >= 0 && !ours) {
		fprintf(stderr, "%s: %s\n", host->ssh, why.text);
		s->failed_hosts++;
	}
	buf_done(&said);
	return rc < 0 ? rc : 0;
}

int survey_hosts(struct host_survey *s, const char *hosts, const char *dirs, struct err *e)
{
	struct conf_node host = {.control = CONF_CONTROL_SSH};
	int rc = 0;

	while (rc == 0 && conf_list_next(&hosts, host.ssh, sizeof host.ssh)) {
		host.sudo = false;
		rc = survey_host(s, &host, dirs, e);
	}
	for (size_t i = 0; rc == 0 && i < s->n; i++) {
		memcpy(s->cluster_id, s->all[i]->at.network, sizeof s->cluster_id);
		rc = s->all[i]->at.id ? examine_agent(s->all[i], e) : 0;
	}
	return rc || s->n ? rc
			  : err_set(e, ERR_UNREACHABLE, "no node was found; nothing was changed");
}

void survey_done(struct host_survey *s)
{
	while (s->n > 0)
		found_free(s->all[--s->n]);
}

struct found_dir *survey_node(const struct host_survey *s, uint32_t id)
{
	for (size_t i = 0; i < s->n; i++) {
		if (s->all[i]->at.id == id)
			return s->all[i];
	}
	return NULL;
}
