#include "console/admin/regain/replacement.h"

#include "common/file.h"
#include "common/rpc.h"
#include "common/tls/cert_renewal.h"
#include "common/tls/former.h"
#include "console/admin/regain/admin_dir.h"
#include "console/cluster/control/quote.h"
#include "console/cluster/control/ssh.h"
#include "console/cluster/deploy.h"
#include "console/cluster/members.h"

#include <sodium.h>
#include <string.h>

#define SCRIPT_BYTES_MAX (400u << 10)
#define RESTART_MS 60000
#define RENEWALS "node.crt" CERT_RENEWALS_SUFFIX

/* --- upgrading --- */

static bool is_ready(const json_t *status, const void *ctx)
{
	(void)ctx;
	return json_is_true(json_object_get(json_object_get(status, "health"), "ready"));
}

int replacement_upgrade(const struct node_replacement *r, struct err *e)
{
	const struct control_restart how = {RESTART_MS, true};
	struct control_started started;
	enum deploy_need need;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < r->n; i++) {
		struct found_dir *f = r->nodes[i];
		if (!f->outdated)
			continue;
		fprintf(stderr, "%s: upgrading\n", f->at.name);
		rc = deploy_next_program(&f->at, false, &need, e);
		if (rc == 0 && control_ssh.restart(&f->at, &how, &started, e))
			rc = err_wrap(e, "%s", f->at.name);
		if (rc == 0 && f->list && !r->rejoins)
			rc = survey_await(f, RPC_STATUS, is_ready, NULL, "caught up", e);
		if (rc == 0 && !f->list)
			f->list = survey_ask(f, RPC_MEMBER);
	}
	return rc;
}

/* --- scripts --- */

/* Begins a script: `offer` writes a file as NAME.next, and `take` renames it into place once all
 * are written. The script runs to its end even if the ssh connection is lost. */
static void begin(struct buf *script)
{
	buf_init(script, SCRIPT_BYTES_MAX);
	buf_put_text(script,
		     "trap '' HUP PIPE; umask 077\n"
		     "offer() { printf %s \"$2\" >$1.next && sync $1.next || exit 1\n"
		     "case $1 in *.crt*) chmod 644 $1.next ;; esac; }\n"
		     "keep() { cp $1 $2.next && sync $2.next && take $2 || exit 1; }\n"
		     "take() { for f; do mv -f $f.next $f || exit 1; done; sync . || exit 1; }\n");
}

static void offer(struct buf *script, const char *name, struct buf *take_text)
{
	buf_printf(script, "offer %s ", name);
	quote_word(script, buf_str(take_text));
	buf_put_text(script, "\n");
	script->failed |= !buf_ok(take_text);
	if (take_text->data)
		explicit_bzero(take_text->data, take_text->cap);
	buf_done(take_text);
}

static void offer_file(struct buf *script, struct admin_path path)
{
	struct buf text;

	buf_init(&text, SCRIPT_BYTES_MAX);
	script->failed |= file_read(path.text, &text) != 0;
	offer(script, strrchr(path.text, '/') + 1, &text);
}

static void put_plan(struct buf *script, const struct regain_plan *plan)
{
	json_t *json = regain_plan_json(plan);
	struct buf text;

	buf_init(&text, SCRIPT_BYTES_MAX);
	json_put(&text, json);
	json_decref(json);
	offer(script, REGAIN_FILE, &text);
	buf_put_text(script, "take " REGAIN_FILE "\n");
}

static int run(const struct found_dir *f, struct buf *take_script, struct err *e)
{
	int rc = buf_ok(take_script)
			 ? ssh_run(&f->at, buf_str(take_script), NULL, e)
			 : err_set(e, ERR_IO, "cannot read the files in node%u", f->at.id);

	if (take_script->data)
		explicit_bzero(take_script->data, take_script->cap);
	buf_done(take_script);
	return rc;
}

/* --- the steps --- */

static int accept_new(const struct cluster_conf *c, struct found_dir *f,
		      const struct regain_plan *plan, struct err *e)
{
	char ca[CERT_CHAIN_MAX] = "";
	struct buf script;

	if (f->tls && cert_load(c->tls.ca, ca, e))
		return e->code;
	begin(&script);
	if (cert_bundle_read(ca).n > 1 && admin_dir_has(c, 0, "keys/" FORMER_MEMBERS)) {
		buf_put_text(&script, "if [ ! -e " FORMER_CERT " ]; then\n");
		offer_file(&script, admin_dir_path(c, 0, "keys/" FORMER_MEMBERS));
		buf_put_text(&script, "take " FORMER_MEMBERS "; keep node.key " FORMER_KEY "\n"
				      "[ ! -e " RENEWALS " ] || keep " RENEWALS
				      " " FORMER_CERT CERT_RENEWALS_SUFFIX "\n"
				      "keep node.crt " FORMER_CERT "; fi\n");
	}
	if (f->tls) {
		offer_file(&script, admin_dir_path(c, f->at.id, "ca.crt"));
		/* Moves the old CA key away, or the node would renew its certificate with it. */
		buf_put_text(&script,
			     "[ ! -e ca.key ] || mv ca.key ca.key.old || exit 1; take ca.crt\n");
	}
	put_plan(&script, plan);
	return run(f, &script, e);
}

static int use_new(const struct cluster_conf *c, struct found_dir *f,
		   const struct regain_plan *plan, struct err *e)
{
	const struct admin_path key = admin_dir_path(c, f->at.id, "node.key"),
				cert = admin_dir_path(c, f->at.id, "node.crt");
	struct buf script;

	(void)plan;
	if (key_load(key.text, f->secret, f->at.key, e) ||
	    (f->tls && (cert_load(cert.text, f->cert, e) || cert_load(c->tls.ca, f->ca, e))))
		return e->code;
	begin(&script);
	offer_file(&script, key);
	if (f->tls) {
		offer_file(&script, cert);
		offer_file(&script, admin_dir_path(c, f->at.id, RENEWALS));
	}
	buf_printf(&script, "take %s node.key\n", f->tls ? RENEWALS " node.crt" : "");
	return run(f, &script, e);
}

static int refuse_old(const struct cluster_conf *c, struct found_dir *f,
		      const struct regain_plan *plan, struct err *e)
{
	struct buf script;

	begin(&script);
	offer_file(&script, admin_dir_path(c, f->at.id, CONTROL_INI_FILE));
	/* `deploy` would otherwise take the change for an edit on the host. */
	buf_put_text(&script, "take agent.ini; sha256sum <agent.ini >droverd.deployed\n");
	put_plan(&script, plan);
	return run(f, &script, e);
}

static bool has_read(const json_t *status, const void *ctx)
{
	const struct regain_plan *plan = ctx;

	return json_field_int(json_object_get(status, "certificate"), "regain") == plan->id;
}

static bool lists_keys(const json_t *list, const void *ctx)
{
	const struct regain_plan *plan = ctx;
	char hex[2 * LINK_KEY_BYTES + 1];

	for (uint32_t i = 0; i < plan->nodes_n; i++) {
		key_to_hex(plan->nodes[i].key, hex);
		if (strcmp(json_field_text(members_find(list, plan->nodes[i].id), "key"), hex))
			return false;
	}
	return json_is_true(json_object_get(list, "kept"));
}

static const struct replacement_step {
	int (*act)(const struct cluster_conf *c, struct found_dir *f,
		   const struct regain_plan *plan, struct err *e);
	enum regain_step reported;
	unsigned method;
	bool (*is_done)(const json_t *response, const void *plan);
	const char *doing, *done;
} steps[] = {
	{accept_new, REGAIN_PREPARE, RPC_STATUS, has_read, "announcing the new keys",
	 "read " REGAIN_FILE},
	{use_new, REGAIN_PREPARE, RPC_STATUS, has_read, "switching to the new keys",
	 "loaded its new key"},
	{refuse_old, REGAIN_COMMIT, RPC_MEMBER, lists_keys, "revoking the old keys",
	 "stored the new keys"},
};

static int take_step(const struct node_replacement *r, const struct replacement_step *s,
		     struct regain_plan *plan, struct err *e)
{
	/* A node that rejoins has no links to lose, and refuses its own old key at once. */
	bool waits = !r->rejoins || s->reported == REGAIN_COMMIT;
	int rc = 0;

	fprintf(stderr, "%s\n", s->doing);
	plan->step = r->rejoins ? REGAIN_REJOIN : s->reported;
	for (size_t i = 0; rc == 0 && i < r->n; i++)
		rc = s->act(r->conf, r->nodes[i], plan, e);
	for (size_t i = 0; rc == 0 && waits && i < r->n; i++) {
		if (r->nodes[i]->list && !r->nodes[i]->agent.replica_ack_only)
			rc = survey_await(r->nodes[i], s->method, s->is_done, plan, s->done, e);
	}
	return rc;
}

static struct found_dir *found_of(const struct node_replacement *r, uint32_t id)
{
	for (size_t i = 0; i < r->n; i++) {
		if (r->nodes[i]->at.id == id)
			return r->nodes[i];
	}
	return NULL;
}

static int make_plan(const struct node_replacement *r, struct regain_plan *plan, struct err *e)
{
	const struct cluster_conf *c = r->conf;
	uint8_t secret[LINK_SECRET_BYTES];
	int rc = key_load(c->user_key, secret, plan->user_key, e);

	explicit_bzero(secret, sizeof secret);
	plan->id = 1 + randombytes_uniform(INT32_MAX);
	memcpy(plan->user, c->user, sizeof plan->user);
	for (const struct conf_node *node = c->nodes; node < c->nodes + c->nodes_n; node++) {
		if (node->removed)
			continue;
		const struct found_dir *f = found_of(r, node->id);
		struct regain_key *k = &plan->nodes[plan->nodes_n++];
		k->id = node->id;
		memcpy(k->key, node->key, sizeof k->key);
		memcpy(k->present, f ? f->at.key : node->key, sizeof k->present);
	}
	return rc;
}

int replacement_run(const struct node_replacement *r, struct err *e)
{
	struct cluster_conf *c = r->conf;
	struct regain_plan plan = {0};
	int rc = make_plan(r, &plan, e);

	for (uint32_t i = 0; rc == 0 && i < c->nodes_n; i++) {
		const struct found_dir *f = found_of(r, c->nodes[i].id);
		rc = f ? admin_dir_add_node(c, &c->nodes[i], f, &plan, e) : 0;
	}
	for (size_t i = 0; rc == 0 && i < sizeof steps / sizeof *steps; i++)
		rc = take_step(r, &steps[i], &plan, e);
	for (size_t i = 0; rc == 0 && i < r->n; i++)
		rc = admin_dir_delete(c, r->nodes[i]->at.id, ADMIN_DIR_UNFINISHED, e);
	return rc;
}
