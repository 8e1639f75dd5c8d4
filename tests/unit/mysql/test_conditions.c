/* The Prometheus rules and the manual agree with the table of conditions. */
#include "agent/base/conditions.h"

#include "common/file.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#define RULE "- alert: Drover"
#define PART_SIZE 2000

/* Rules that read the measurement behind a condition, instead of drover_problems. */
static const char *const measurements[CONDITIONS] = {
	[PROBLEM_BACKUP] = "drover_backup_lag_seconds{",
	[PROBLEM_UNVERIFIED] = "drover_backup_verified_age_seconds{",
	[PROBLEM_DIVERGED] = "drover_comparison_diverged_nodes{",
	[PROBLEM_DAMAGED] = "drover_databases_damaged{",
	[PROBLEM_SUSPECT] = "drover_comparison_diverged_nodes{",
	[PROBLEM_DISK_LOW] = "drover_disk_free_bytes{",
	[PROBLEM_CERTIFICATE] = "drover_certificate_expiry_timestamp_seconds{",
	[PROBLEM_VERSION] = "drover_build_info{",
	[CONDITION_NODE_DOWN] = " up{",
	[CONDITION_REPLICA_DOWN] = " up{",
	[CONDITION_QUORUM_LOST] = "drover_raft_is_leader{",
};

/* Further rules for a condition, and those that only Prometheus has. */
static const char other_rules[] =
	"MemberSilent|Behind|DiskSlow|BackupOff|BackupDamaged|"
	"ComparisonOverdue|Elections|Paused|RequestsFail|SlowStatements|BackupBaseOld|"
	"ProxyDown|ProxyCertificateEnds";

static char text[1 << 16];

/* Copies what is between two texts; nothing if they are missing. */
static const char *between(const char *in, const char *before, const char *after, char *ret_part)
{
	const char *from = strstr(in, before);
	const char *to = from ? strstr(from += strlen(before), after) : NULL;

	slice_copy(to ? slice_of(from, (size_t)(to - from)) : slice_str(""), ret_part, PART_SIZE);
	return ret_part;
}

static bool is_among(const char *name, const char *alternatives)
{
	char all[PART_SIZE + 2], one[PART_SIZE + 2];

	snprintf(all, sizeof all, "|%s|", alternatives);
	snprintf(one, sizeof one, "|%s|", name);
	return strstr(all, one);
}

static bool selects(const char *rule, unsigned kind)
{
	const struct condition_row *row = &condition_rows[kind];
	char part[PART_SIZE];

	if (measurements[kind])
		return strstr(rule, measurements[kind]);
	return is_among(row->name, between(rule, "kind=\"", "\"", part)) ||
	       is_among(row->name, between(rule, "kind=~\"", "\"", part)) ||
	       (is_among(problem_grade_name(row->grade), between(rule, "grade=\"", "\"", part)) &&
		!is_among(row->name, between(rule, "kind!~\"", "\"", part)));
}

static void every_condition_has_a_rule_of_its_severity(void **state)
{
	char head[100], rule[PART_SIZE], part[PART_SIZE];

	(void)state;
	assert_in_range(file_read_text("ini/watch/alerts.yml", text, sizeof text), 1,
			sizeof text - 2);
	for (unsigned kind = 0; kind < CONDITIONS; kind++) {
		const struct condition_row *row = &condition_rows[kind];
		assert_int_equal(conditions_find(row->name), kind);
		snprintf(head, sizeof head, RULE "%s\n", row->rule);
		if (!selects(between(text, head, "annotations:", rule), kind))
			fail_msg("Drover%s does not fire for %s", row->rule, row->name);
		assert_string_equal(between(rule, "severity: ", "}", part), row->severity);
	}
}

static void every_rule_is_accounted_for(void **state)
{
	char name[PART_SIZE];

	(void)state;
	assert_in_range(file_read_text("ini/watch/alerts.yml", text, sizeof text), 1,
			sizeof text - 2);
	for (const char *at = text; (at = strstr(at, RULE)); at++) {
		bool known = is_among(between(at, RULE, "\n", name), other_rules);
		for (unsigned kind = 0; kind < CONDITIONS; kind++)
			known |= strcmp(name, condition_rows[kind].rule) == 0;
		if (!known)
			fail_msg("Drover%s has no condition in agent/base/conditions.c", name);
	}
}

static void the_manual_has_each_severity_and_wait(void **state)
{
	char head[100], name[100], line[PART_SIZE];

	(void)state;
	assert_true(file_read_text("docs/operations/alerts.md", text, sizeof text) > 0);
	for (const struct condition_row *r = condition_rows; r < condition_rows + CONDITIONS; r++) {
		snprintf(head, sizeof head, "| %s | %u |", r->severity, r->wait_s);
		snprintf(name, sizeof name, "`%s`", r->name);
		if (r->wait_s && !strstr(between(text, head, "\n", line), name))
			fail_msg("the row %s lacks %s", head, name);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_condition_has_a_rule_of_its_severity),
		cmocka_unit_test(every_rule_is_accounted_for),
		cmocka_unit_test(the_manual_has_each_severity_and_wait),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
