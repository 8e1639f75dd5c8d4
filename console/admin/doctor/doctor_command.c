#include "console/admin/doctor/checks.h"
#include "console/cli/cli.h"
#include "console/text/text.h"

#define NAMES_BYTES_MAX ((CONF_NODES_MAX + CONF_PROXIES_MAX) * (LINK_NAME_MAX + 2))

static const struct flag flags[] = {
	{"keys-copy", 0, FLAG_TEXT, "PATH", NULL,
	 "compare this copy of the keys with those in use, and remember the result"},
	{"skip", 0, FLAG_TEXT, "CHECK,...", NULL, "leave out these checks"},
	{0},
};

static const struct {
	const char *label;
	enum tint tint;
} styles[] = {
	[CHECK_OK] = {"ok", TINT_GOOD},		  [CHECK_SKIPPED] = {"skipped", TINT_DIM},
	[CHECK_WARNING] = {"warning", TINT_WARN}, [CHECK_NOT_CHECKED] = {"not checked", TINT_WARN},
	[CHECK_FAILED] = {"FAILED", TINT_BAD},
};

static int mark_skipped(const struct cli *cli, struct check_outcome *outcomes, struct err *e)
{
	char id[64], known[256];
	struct text t = text_in(known, sizeof known);
	size_t at = 0;

	for (unsigned i = 0; i < CHECKS_N; i++)
		text_put(&t, "%s%s", i ? ", " : "", checks_id(i));
	for (const char *list; (list = cli_next(cli, "skip", &at));) {
		while (conf_list_next(&list, id, sizeof id)) {
			int index = checks_find(id);
			if (index < 0)
				return err_set(e, ERR_INVALID, "there is no check '%s'; use %s", id,
					       known);
			outcomes[index] = (struct check_outcome){CHECK_SKIPPED, "-", NULL};
		}
	}
	return 0;
}

static int examine(struct cli *cli, struct check_outcome *outcomes, struct err *e)
{
	struct facts *f = NULL;
	size_t at = 0;
	int rc = facts_gather(cli, &f, e);

	for (const char *place; !rc && (place = cli_next(cli, "keys-copy", &at));)
		rc = key_copies_compare(cli->conf, place, &f->keys, e);
	for (unsigned i = 0; i < CHECKS_N && !rc; i++)
		if (outcomes[i].result != CHECK_SKIPPED)
			outcomes[i] = checks_run(i, f);
	facts_free(f);
	return rc;
}

static void put_finding(struct output_table *t, const json_t *finding)
{
	const json_t *nodes = json_object_get(finding, "nodes");
	char names[NAMES_BYTES_MAX];
	struct text list = text_in(names, sizeof names);

	for (size_t i = 0; i < json_array_size(nodes); i++)
		text_put(&list, "%s%s ", json_string_value(json_array_get(nodes, i)),
			 i + 1 < json_array_size(nodes) ? "," : ":");
	table_cell(t, TINT_PLAIN, "%s%s", names, json_field_text(finding, "detail"));
}

static void continue_check(struct output_table *t)
{
	table_cell(t, TINT_PLAIN, "%s", "");
	table_cell(t, TINT_PLAIN, "%s", "");
}

static void put_for_people(struct output_table *t, const char *id, const struct check_outcome *o)
{
	table_cell(t, TINT_PLAIN, "%s", id);
	table_cell(t, styles[o->result].tint, "%s", styles[o->result].label);
	if (!json_array_size(o->findings))
		table_cell(t, TINT_DIM, "%s", o->requirement);
	for (size_t i = 0; i < json_array_size(o->findings); i++) {
		const json_t *finding = json_array_get(o->findings, i);
		const char *command = json_field_text(finding, "command");
		if (i)
			continue_check(t);
		put_finding(t, finding);
		continue_check(t);
		table_cell(t, TINT_PLAIN, "  %s%s%s", json_field_text(finding, "remedy"),
			   command[0] ? ": " : "", command);
	}
}

/* A line for each finding, or one for a check that has none. */
static void put_tsv(struct output_table *t, const char *id, const struct check_outcome *o)
{
	for (size_t i = 0; i == 0 || i < json_array_size(o->findings); i++) {
		const json_t *finding = json_array_get(o->findings, i);
		table_cell(t, TINT_PLAIN, "%s", id);
		table_cell(t, TINT_PLAIN, "%s",
			   finding ? json_field_text(finding, "result")
				   : checks_result_name(o->result));
		put_finding(t, finding);
		table_cell(t, TINT_PLAIN, "%s", json_field_text(finding, "remedy"));
		table_cell(t, TINT_PLAIN, "%s", json_field_text(finding, "command"));
	}
}

static void print_table(const struct cli *cli, const struct check_outcome *outcomes)
{
	static const struct column columns[] = {
		{"id", "CHECK", ALIGN_LEFT},	  {"result", "RESULT", ALIGN_LEFT},
		{"detail", "DETAIL", ALIGN_LEFT}, {"remedy", "", ALIGN_LEFT},
		{"command", "", ALIGN_LEFT},
	};
	bool tsv = cli->output == OUTPUT_TSV;
	struct output_table *t = table_new(columns, tsv ? 5 : 3);

	if (!t)
		return;
	for (unsigned i = 0; i < CHECKS_N; i++)
		(tsv ? put_tsv : put_for_people)(t, checks_id(i), &outcomes[i]);
	table_print(t, stdout, cli->output, cli->color, "\n");
	table_free(t);
}

static void print_verdict(const struct cli *cli, const unsigned *counts)
{
	if (cli->config && counts[CHECK_OK] + counts[CHECK_SKIPPED] < CHECKS_N)
		printf("\nGive the commands above -c %s too.", cli->config);
	printf("\n%s for production: %u ok",
	       counts[CHECK_FAILED]	   ? "NOT READY"
	       : counts[CHECK_NOT_CHECKED] ? "not known to be ready"
					   : "ready",
	       counts[CHECK_OK]);
	for (int r = CHECK_FAILED; r > CHECK_OK; r--)
		if (counts[r])
			printf(", %u %s%s", counts[r], styles[r].label,
			       r == CHECK_WARNING && counts[r] > 1 ? "s" : "");
	putchar('\n');
}

static void print_json(const struct cli *cli, const struct check_outcome *outcomes, bool ready)
{
	json_t *list = json_array();

	for (unsigned i = 0; i < CHECKS_N; i++) {
		const struct check_outcome *o = &outcomes[i];
		json_array_append_new(
			list, json_pack("{s:s,s:s,s:o}", "id", checks_id(i), "result",
					checks_result_name(o->result), "findings",
					o->findings ? json_incref(o->findings) : json_array()));
	}
	output_json(stdout, json_pack("{s:s,s:b,s:o}", "cluster_id", cli->conf->id, "ready", ready,
				      "checks", list));
}

static int run_doctor(struct cli *cli)
{
	struct check_outcome outcomes[CHECKS_N] = {0};
	unsigned counts[CHECK_FAILED + 1] = {0};
	struct err e = {0};

	if (mark_skipped(cli, outcomes, &e) || examine(cli, outcomes, &e))
		return cli_fail(cli, &e);
	for (unsigned i = 0; i < CHECKS_N; i++)
		counts[outcomes[i].result]++;
	bool ready = !counts[CHECK_FAILED] && !counts[CHECK_NOT_CHECKED];
	if (cli->output == OUTPUT_JSON)
		print_json(cli, outcomes, ready);
	else
		print_table(cli, outcomes);
	if (cli->output == OUTPUT_TABLE)
		print_verdict(cli, counts);
	for (unsigned i = 0; i < CHECKS_N; i++)
		json_decref(outcomes[i].findings);
	return cli_interrupted() ? EXIT_INTERRUPTED : ready ? EXIT_DONE : EXIT_DEGRADED;
}

const struct command command_doctor = {
	.name = "doctor",
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "check whether the installation is ready for production",
	.details = "Checks the voters and where they run, TLS, accounts, clocks, disks, versions, "
		   "start at boot, the backup, copies of the keys, alerts and MySQL's defaults, "
		   "and gives a remedy for each finding. Exit codes: 0 ready, perhaps with "
		   "warnings; 3 a check failed or could not be made. See drover-readiness(7).",
	.flags = flags,
	.run = run_doctor,
};
