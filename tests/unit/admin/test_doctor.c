#include "console/admin/doctor/checks.h"

#include "tests/unit/kits/made_up_cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#define DAY_US (UINT64_C(86400) * 1000000)

static struct fake *fake;
static struct facts facts;

/* JSON with ' for ". */
static json_t *parse(const char *text)
{
	char copy[1024];

	snprintf(copy, sizeof copy, "%s", text);
	for (char *at = copy; (at = strchr(at, '\''));)
		*at = '"';
	json_t *json = json_loads(copy, 0, NULL);
	assert_non_null(json);
	return json;
}

static void report(uint32_t id, const char *fields)
{
	json_t *json = parse(fields);

	assert_int_equal(json_object_update_recursive(fake->view.nodes[id - 1].status, json), 0);
	json_decref(json);
}

static int forget(void **state)
{
	(void)state;
	if (fake)
		fake_free(fake);
	json_decref(facts.users);
	json_decref(facts.namespaces);
	return 0;
}

static void make_ready(uint32_t voters)
{
	forget(NULL);
	fake = fake_new(voters, 1);
	facts = (struct facts){.now_us = 400 * DAY_US, .view = &fake->view, .hosts_n = voters};
	facts.leader = fake->view.nodes[0].status;
	facts.users = parse("[{'name':'admin','host':'%','role':'admin'},{'name':'app','host':'%','"
			    "role':'writer','has_password':1}]");
	facts.namespaces = parse("[{'name':'main','undo':true},{'name':'mail','undo':false}]");
	facts.keys =
		(struct key_copies){.n = 1, .of = {{.title = "the key", .seen_us = facts.now_us}}};
	for (uint32_t i = 0; i < voters; i++) {
		fake->conf.nodes[i].control = CONF_CONTROL_SSH;
		facts.hosts[i] =
			(struct host_facts){&fake->conf.nodes[i], .boot = HOST_BOOT_ENABLED};
		json_object_set_new(fake->view.nodes[i].status, "machine",
				    json_sprintf("m%u", i + 1));
		report(i + 1, "{'members':[], 'problems':[], 'listen':{}, "
			      "'certificate':{'tls':true}, 'sqlite':{}, "
			      "'addresses':{'mysql':'a:1'}, "
			      "'settings':{'running':{'transactions.mysql_compat':'8.4'}}, "
			      "'alerts':{'enabled':true,'heartbeat':true}, "
			      "'backup':{'enabled':true, 'until_us':1, 'verified_us':1, "
			      "'verify_every_ms':1, 'url':'/a b'}}");
	}
}

static void expect(const char *id, enum check_result result, const char *words)
{
	assert_true(checks_find(id) >= 0);
	cluster_judge(&fake->view);
	struct check_outcome o = checks_run((unsigned)checks_find(id), &facts);
	char *text = json_dumps(o.findings, JSON_COMPACT);

	if (o.result != result || !strstr(text, words))
		fail_msg("%s is %s, or lacks '%s': %s", id, checks_result_name(o.result), words,
			 text);
	for (size_t i = 0; i < json_array_size(o.findings); i++)
		assert_string_not_equal(json_field_text(json_array_get(o.findings, i), "remedy"),
					"");
	free(text);
	json_decref(o.findings);
}

static void each_defect_is_found_by_its_check_alone(void **state)
{
	static const struct {
		const char *fields, *id;
		enum check_result result;
		const char *words;
	} cases[] = {
		{"{}", "health", CHECK_OK, "[]"},
		{"{'machine':'m3'}", "placement", CHECK_FAILED, "n1, n3 share a machine"},
		{"{'machine':null}", "placement", CHECK_NOT_CHECKED, "does not know"},
		{"{'members':[{'id':1,'zone':'a'},{'id':2,'zone':'a'}]}", "placement",
		 CHECK_WARNING, "n1, n2 share a zone"},
		{"{'certificate':{'tls':false}}", "tls", CHECK_FAILED, "cert issue"},
		{"{'certificate':{'https_until_s':35000000}}", "tls", CHECK_WARNING, "30 days"},
		{"{'certificate':{'overlap':true}}", "tls", CHECK_WARNING, "cert retire"},
		{"{'listen':{'insecure':true}}", "tls", CHECK_FAILED, "insecure = no"},
		{"{'listen':{'anonymous_loopback':true}}", "accounts", CHECK_FAILED, "password"},
		{"{'problems':[{'kind':'disk_low','grade':'note','remedy':'free'}]}", "disk",
		 CHECK_WARNING, "free"},
		{"{'problems':[{'kind':'backup','grade':'warns','remedy':'mend'}]}", "backup",
		 CHECK_FAILED, "mend"},
		{"{'problems':[{'kind':'future','grade':'note','remedy':'look'}]}", "health",
		 CHECK_WARNING, "look"},
		{"{'version':'9'}", "versions", CHECK_WARNING, "[\"n2\",\"n3\"]"},
		{"{'proxies':[{'name':'web','version':'9'}]}", "versions", CHECK_WARNING, "web"},
		{"{'backup':{'until_us':0}}", "backup", CHECK_FAILED, "backup now"},
		{"{'backup':{'error':'denied'}}", "backup", CHECK_FAILED, "denied"},
		{"{'backup':{'bucket_warning':'grows'},'problems':[{'kind':'backup_bucket','grade':"
		 "'note'}]}",
		 "backup", CHECK_WARNING, "grows"},
		{"{'backup':{'verified_us':0}}", "verification", CHECK_FAILED, "--latest '/a b'"},
		{"{'backup':{'time_us':2800000000000}}", "verification", CHECK_FAILED, "32 days"},
		{"{'backup':{'verify_error':'bad'}}", "verification", CHECK_FAILED, "--base"},
		{"{'backup':{'verify_every_ms':0}}", "verification", CHECK_WARNING, "-every"},
		{"{'alerts':{'enabled':false}}", "alerts", CHECK_FAILED, "alerts enable"},
		{"{'alerts':{'heartbeat':false}}", "alerts", CHECK_WARNING, "--heartbeat"},
		{"{'alerts':{'error':'HTTP 404'}}", "alerts", CHECK_FAILED, "HTTP 404"},
		{"{'settings':{'running':null}}", "mysql", CHECK_WARNING, "upgrade all"},
		{"{'settings':{'running':null},'features':{'level':4}}", "mysql", CHECK_WARNING,
		 "config set"},
		{"{'settings':{'running':{'transactions.mysql_checks':'warn'}}}", "mysql",
		 CHECK_WARNING, "config set mysql_checks=reject"},
		{"{'settings':{'running':{'transactions.mysql_checks':'warn'},"
		 "'overrides':{'transactions.mysql_checks':'warn'}}}",
		 "mysql", CHECK_WARNING, "remove mysql_checks"},
		{"{'settings':{'running':null},'addresses':{'mysql':null}}", "mysql", CHECK_OK, ""},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		make_ready(3);
		report(1, cases[i].fields);
		expect(cases[i].id, cases[i].result, cases[i].words);
		for (unsigned k = 0; k < CHECKS_N; k++)
			if (strcmp(checks_id(k), cases[i].id) != 0)
				expect(checks_id(k), CHECK_OK, "[]");
	}
}

static void the_users_own_files_are_judged(void **state)
{
	(void)state;
	make_ready(3);
	facts.certificate_until_s = 401 * 86400;
	expect("tls", CHECK_WARNING, "30 days");
	facts.keys.of[0].seen_us = 0;
	facts.keys.compared = true;
	expect("keys", CHECK_FAILED, "--keys-copy has no current copy of the key");
}

static void a_database_that_never_chose_old_values_is_named(void **state)
{
	(void)state;
	make_ready(3);
	json_array_append_new(facts.namespaces, parse("{'name':'shop','undo':null}"));
	expect("undo", CHECK_WARNING, "an undo in shop needs the backup");
	json_decref(facts.namespaces);
	facts.namespaces = NULL;
	expect("undo", CHECK_NOT_CHECKED, "no leader lists");
}

static void only_a_loss_of_the_majority_counts(void **state)
{
	(void)state;
	for (uint32_t n = 1; n <= 5; n++) {
		make_ready(n);
		expect("voters", n < 3 ? CHECK_FAILED : n == 4 ? CHECK_WARNING : CHECK_OK, "");
		expect("placement", n < 3 ? CHECK_FAILED : CHECK_OK, "");
	}
	report(2, "{'machine':'m1'}");
	expect("placement", CHECK_OK, "");
	report(3, "{'machine':'m1'}");
	expect("placement", CHECK_FAILED, "n1, n2, n3");
	fake->conf.nodes[1].role = CONF_LEARNER;
	fake->conf.nodes[2].role = CONF_REPLICA;
	expect("placement", CHECK_OK, "");
}

static void missing_facts_never_pass(void **state)
{
	static const char *const needs[][2] = {{"placement", "machine"}, {"tls", "listen"},
					       {"accounts", "listen"},	 {"clocks", "problems"},
					       {"disk", "problems"},	 {"versions", "sqlite"},
					       {"alerts", "alerts"},	 {"mysql", "settings"}};

	(void)state;
	for (size_t i = 0; i < sizeof needs / sizeof needs[0]; i++) {
		make_ready(3);
		json_object_del(fake->view.nodes[2].status, needs[i][1]);
		expect(needs[i][0], CHECK_NOT_CHECKED, "0.1.0 does not report");
		take_down(fake, 3, NODE_DOWN);
		expect(needs[i][0], CHECK_NOT_CHECKED, "no response");
	}
	expect("health", CHECK_FAILED, "drover start n3");
	make_ready(3);
	report(2, "{'uptime_s':0.5}");
	expect("clocks", CHECK_NOT_CHECKED, "starting");
	make_ready(1);
	expect("clocks", CHECK_NOT_CHECKED, "no other clock");
}

static void hosts_and_keys_are_judged(void **state)
{
	(void)state;
	make_ready(3);
	facts.hosts[1].unsynchronized = true;
	expect("clocks", CHECK_WARNING, "set-ntp");
	facts.hosts[1].boot = HOST_BOOT_CRON;
	expect("boot", CHECK_WARNING, "crash");
	facts.hosts[1].boot = HOST_BOOT_NO_CRON;
	expect("boot", CHECK_NOT_CHECKED, "cron process");
	fake->conf.nodes[1].control = CONF_CONTROL_CONTAINER;
	expect("boot", CHECK_NOT_CHECKED, "engine");
	facts.hosts[0].boot = HOST_BOOT_MISSING;
	expect("boot", CHECK_FAILED, "drover deploy n1");
	facts.keys.of[0].seen_us = DAY_US;
	expect("keys", CHECK_WARNING, "a year ago");
	facts.keys.of[0].unknown = "elsewhere";
	expect("keys", CHECK_NOT_CHECKED, "elsewhere");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_defect_is_found_by_its_check_alone),
		cmocka_unit_test(the_users_own_files_are_judged),
		cmocka_unit_test(a_database_that_never_chose_old_values_is_named),
		cmocka_unit_test(only_a_loss_of_the_majority_counts),
		cmocka_unit_test(missing_facts_never_pass),
		cmocka_unit_test(hosts_and_keys_are_judged),
	};

	return cmocka_run_group_tests(tests, NULL, forget);
}
