#include "console/admin/doctor/checks_parts.h"

#include "common/proto/account.h"
#include "common/tls/cert.h"
#include "console/cluster/control/quote.h"
#include "console/cluster/problems.h"
#include "console/cluster/status_proxies.h"
#include "console/cluster/status_upkeep.h"
#include "console/data/feed/namespaces.h"

#include <string.h>

#define DAY_US (INT64_C(86400) * 1000000)
#define VERIFIED_DAYS 31 /* as in the Prometheus rule DroverBackupUnverified */
#define KEY_COPY_DAYS 365
#define COMMAND_BYTES_MAX 65536
#define RENEW "see 'drover cert list' and 'drover cert renew'"
#define IN_AGENT_INI " in [listen] of agent.ini, then deploy and restart the node"

static void judge_expiry(struct check_outcome *o, const struct facts *f, const char *name,
			 int64_t until_s, const char *remedy)
{
	struct finding expires = {CHECK_WARNING, name, remedy, NULL};

	if (until_s && until_s < (int64_t)(f->now_us / 1000000) + CERT_WARN_DAYS * 86400)
		checks_add(o, expires, "a certificate has less than %d days left", CERT_WARN_DAYS);
}

static int64_t first_expiry_s(const json_t *certificate)
{
	static const char *const keys[] = {"until_s", "authority_until_s", "https_until_s",
					   "mysql_until_s"};
	int64_t first_s = 0;

	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
		int64_t until_s = json_field_int(certificate, keys[i]);
		if (until_s && (!first_s || until_s < first_s))
			first_s = until_s;
	}
	return first_s;
}

void checks_tls(struct check_outcome *o, const struct facts *f)
{
	const struct finding overlap = {CHECK_WARNING, NULL,
					"rotate the keys of users and proxies, give all clients "
					"keys/ca.crt, and then retire it",
					"drover cert retire"};
	json_t *proxies = status_proxies_json(f->view);

	for (const struct cluster_node *n = f->view->nodes; n < f->view->nodes + f->view->n; n++) {
		const json_t *certificate = checks_node_field(o, n, "certificate");
		struct finding plain = {
			CHECK_FAILED, n->conf->name, "turn it on, which interrupts the service",
			"drover stop all --yes && drover cert issue all && drover start all"};
		struct finding insecure = {CHECK_FAILED, n->conf->name,
					   "set insecure = no" IN_AGENT_INI, NULL};
		if (!certificate)
			continue;
		if (n->conf->control == CONF_CONTROL_NONE) {
			plain.remedy =
				"stop all nodes and give them certificates; see drover-security(7)";
			plain.command = NULL;
		} else if (f->view->conf->proxies_n) {
			plain.remedy = "turn it on, which interrupts the service until you have "
				       "repeated 'drover proxy install'";
		}
		if (!json_field_flag(certificate, "tls"))
			checks_add(o, plain, "TLS is off");
		else if (json_field_flag(checks_node_field(o, n, "listen"), "insecure"))
			checks_add(o, insecure, "other machines can log in without encryption");
		/* A node reports that problem only after it has tried to renew the certificate. */
		if (!node_has_problem(n, "certificate"))
			judge_expiry(o, f, n->conf->name, first_expiry_s(certificate), RENEW);
	}
	for (size_t i = 0; i < json_array_size(proxies); i++) {
		const json_t *proxy = json_array_get(proxies, i);
		judge_expiry(o, f, json_field_text(proxy, "name"),
			     json_field_int(proxy, "certificate_until_s"), RENEW);
		judge_expiry(o, f, json_field_text(proxy, "name"),
			     json_field_int(proxy, "mysql_until_s"),
			     "replace the files of the proxy's --tls-cert and --tls-key");
	}
	json_decref(proxies);
	judge_expiry(o, f, f->view->conf->user, f->certificate_until_s, RENEW);
	if (status_upkeep_overlaps(f->view))
		checks_add(o, overlap,
			   "the CA from before 'drover regain' is still in use, so its key can "
			   "impersonate a node to clients");
}

static bool require_admin(struct check_outcome *o, const struct facts *f)
{
	if (!f->users)
		checks_add(
			o,
			(struct finding){CHECK_NOT_CHECKED,
					 .remedy = "run this as an admin, while there is a quorum"},
			"%s", f->users_error.text);
	return f->users != NULL;
}

static void judge_account(struct check_outcome *o, const json_t *user)
{
	const char *name = json_field_text(user, "name"), *host = json_field_text(user, "host");
	/* Accounts from releases before 0.3.0 have an empty host, which matches every client. */
	bool everywhere = !host[strspn(host, "%.")] || strcmp(host, "0.0.0.0/0") == 0;
	char remedy[3 * ACCOUNT_MAX + 200];

	if (!everywhere || !json_field_int(user, "has_password") ||
	    strcmp(json_field_text(user, "role"), "admin") != 0)
		return;
	snprintf(remedy, sizeof remedy,
		 "limit it to your network with 'drover user add %s@NETWORK --role admin "
		 "--password'; the statement DROP USER '%s'@'%s' then removes the old password and "
		 "keeps any key",
		 name, name, host[0] ? host : "%");
	checks_add(o, (struct finding){CHECK_WARNING, .remedy = remedy},
		   "the admin '%s' can log in with a password from any address", name);
}

void checks_accounts(struct check_outcome *o, const struct facts *f)
{
	for (const struct cluster_node *n = f->view->nodes; n < f->view->nodes + f->view->n; n++) {
		struct finding open = {CHECK_FAILED, n->conf->name,
				       "set anonymous_loopback = no" IN_AGENT_INI, NULL};
		if (json_field_flag(checks_node_field(o, n, "listen"), "anonymous_loopback"))
			checks_add(o, open,
				   "people on the node's machine are admins without a password");
	}
	require_admin(o, f);
	for (size_t i = 0; i < json_array_size(f->users); i++)
		judge_account(o, json_array_get(f->users, i));
}

void checks_backup(struct check_outcome *o, const struct facts *f)
{
	const json_t *backup = checks_leader_field(o, f, "backup");
	struct finding late = {CHECK_FAILED, NULL, "wait for it", "drover backup now"};

	/* If the check has failed already, the nodes' own problem reports have more detail. */
	if (!backup || o->result == CHECK_FAILED)
		return;
	if (!json_field_flag(backup, "enabled"))
		checks_add(o,
			   (struct finding){CHECK_FAILED,
					    .remedy = "run 'drover backup enable URL' with a "
						      "bucket or a shared directory"},
			   "there is no continuous backup");
	else if (json_field_text(backup, "error")[0])
		checks_add(o,
			   (struct finding){CHECK_FAILED,
					    .remedy = "restore access to the repository"},
			   "shipping fails: %s", json_field_text(backup, "error"));
	else if (!json_field_int(backup, "until_us"))
		checks_add(o, late, "the leader knows no restorable time yet");
	if (json_field_text(backup, "bucket_warning")[0])
		checks_add(o, (struct finding){CHECK_WARNING, .remedy = "see drover-backup(7)"},
			   "%s", json_field_text(backup, "bucket_warning"));
}

/* Makes `b` a command whose last argument is the repository. */
static const char *with_url(struct buf *b, const char *command, const json_t *backup)
{
	buf_clear(b);
	buf_printf(b, "%s ", command);
	quote_word(b, json_field_text(backup, "url"));
	return buf_str(b);
}

void checks_verification(struct check_outcome *o, const struct facts *f)
{
	const json_t *backup = checks_leader_field(o, f, "backup");
	int64_t verified_us = json_field_int(backup, "verified_us");
	int64_t age_us = json_field_int(backup, "time_us") - verified_us;
	struct buf b;

	if (backup && !json_field_flag(backup, "enabled"))
		checks_add(o,
			   (struct finding){CHECK_NOT_CHECKED, .remedy = "see the check 'backup'"},
			   "there is no backup to verify");
	if (!json_field_flag(backup, "enabled"))
		return;
	buf_init(&b, COMMAND_BYTES_MAX);
	struct finding found = {CHECK_FAILED, NULL,
				"verify it, and give the cluster a moment to notice",
				with_url(&b, "drover backup verify --latest", backup)};
	if (json_field_text(backup, "verify_error")[0]) {
		found.remedy = "take a new base copy and verify that";
		found.command = with_url(
			&b, "drover backup now --base; drover backup verify --latest", backup);
		checks_add(o, found, "the last verification failed: %s",
			   json_field_text(backup, "verify_error"));
	} else if (!verified_us) {
		checks_add(o, found, "the backup has never been verified");
	} else if (age_us > VERIFIED_DAYS * DAY_US) {
		checks_add(o, found, "the backup was last verified %lld days ago",
			   (long long)(age_us / DAY_US));
	}
	if (!json_field_int(backup, "verify_every_ms")) {
		found = (struct finding){
			CHECK_WARNING, NULL, "schedule it",
			with_url(&b, "drover backup enable --verify-every 7d", backup)};
		checks_add(o, found, "the cluster does not verify its backup by itself");
	}
	buf_done(&b);
}

void checks_keys(struct check_outcome *o, const struct facts *f)
{
	const struct finding unknown = {CHECK_NOT_CHECKED,
					.remedy = "make sure yourself that it has a copy"};
	const struct finding none = {CHECK_FAILED,
				     .remedy = "copy it to another disk or machine, and run "
					       "'drover doctor --keys-copy PATH'"};
	const struct finding absent = {
		CHECK_FAILED, .remedy = "copy the current key there; only the path itself, its "
					"files and those in its keys/ are compared"};
	const struct finding old = {
		CHECK_WARNING, .remedy = "compare it again with 'drover doctor --keys-copy PATH'"};

	if (!require_admin(o, f))
		return;
	for (const struct key_copy *k = f->keys.of; k < f->keys.of + f->keys.n; k++) {
		if (k->unknown)
			checks_add(o, unknown, "%s: %s", k->title, k->unknown);
		else if (!k->seen_us && f->keys.compared)
			checks_add(o, absent, "--keys-copy has no current copy of %s", k->title);
		else if (!k->seen_us)
			checks_add(o, none, "no current copy of %s is known", k->title);
		else if (k->seen_us + KEY_COPY_DAYS * DAY_US < f->now_us)
			checks_add(o, old, "%s was last seen in %s over a year ago", k->title,
				   k->place);
	}
}

void checks_undo(struct check_outcome *o, const struct facts *f)
{
	char command[SQL_NAMESPACE_MAX + 64];
	const struct finding unset = {CHECK_WARNING, NULL,
				      "turn it on, or choose 'OFF' if deleted values must not "
				      "reach logs and backups",
				      command};

	if (!f->namespaces)
		checks_add(o,
			   (struct finding){CHECK_NOT_CHECKED, .remedy = "see the check 'health'"},
			   "no leader lists the databases");
	for (size_t i = 0; i < json_array_size(f->namespaces); i++) {
		const json_t *namespace = json_array_get(f->namespaces, i);
		const char *name = json_field_text(namespace, "name");
		bool is_unset = json_is_null(json_object_get(namespace, "undo"));
		if (!is_unset || !namespaces_lacks_old_values(namespace))
			continue;
		snprintf(command, sizeof command,
			 "drover sql -e \"ALTER NAMESPACE \\\"%s\\\" WITH (UNDO = 'ON')\"", name);
		checks_add(o, unset, "an undo in %s needs the backup for the old values", name);
	}
}

void checks_alerts(struct check_outcome *o, const struct facts *f)
{
	const json_t *alerts = checks_leader_field(o, f, "alerts");
	const struct finding off = {CHECK_FAILED,
				    .remedy = "run 'drover alerts enable URL'; if Prometheus "
					      "alerts you, use --skip alerts"};
	const struct finding no_heartbeat = {
		CHECK_WARNING, .remedy = "repeat 'drover alerts enable' with --heartbeat-file"};

	if (alerts && !json_field_flag(alerts, "enabled"))
		checks_add(o, off, "the cluster sends no alerts");
	if (!json_field_flag(alerts, "enabled"))
		return;
	if (!json_field_flag(alerts, "heartbeat"))
		checks_add(o, no_heartbeat,
			   "without a heartbeat, nobody is told if all nodes are gone");
	for (const struct cluster_node *n = f->view->nodes; n < f->view->nodes + f->view->n; n++) {
		struct finding fails = {CHECK_FAILED, n->conf->name,
					"correct the URL or the network, and test it",
					"drover alerts test"};
		if (n->conf->role == CONF_REPLICA || node_has_problem(n, "alerts"))
			continue;
		const char *error = json_field_text(checks_node_field(o, n, "alerts"), "error");
		if (error[0])
			checks_add(o, fails, "delivery fails: %s", error);
	}
}
