#include "console/testing/load/run/mix_flags.h"

#include "console/cli/cli.h"

static int check_combinations(const struct cli *cli, const struct worker_mix *m, struct err *e)
{
	static const char *const need_duration[] = {"warm-up",	"rate",	  "read-ratio", "hot-keys",
						    "workload", "stages", "find-limit"};
	static const char *const need_schema[] = {"row-count", "batch-size", "replace", "append"};
	static const struct {
		const char *flag, *other, *why;
	} exclusive[] = {
		{"rate", "stages", "which sets the rates"},
		{"rate", "find-limit", "which chooses the rates"},
		{"read-ratio", "workload", "whose file has the weights"},
		{"hot-keys", "workload", "whose file chooses the keys"},
	};

	for (size_t i = 0; i < sizeof need_duration / sizeof need_duration[0]; i++) {
		if (!m->duration_ms && cli_given(cli, need_duration[i]))
			return err_set(e, ERR_INVALID,
				       "--%s applies to the mixed phase and requires --duration",
				       need_duration[i]);
	}
	for (size_t i = 0; i < sizeof need_schema / sizeof need_schema[0]; i++) {
		if (!cli_given(cli, "schema") && cli_given(cli, need_schema[i]))
			return err_set(e, ERR_INVALID,
				       "--%s applies to the filling and requires --schema",
				       need_schema[i]);
	}
	for (size_t i = 0; i < sizeof exclusive / sizeof exclusive[0]; i++) {
		if (cli_given(cli, exclusive[i].flag) && cli_given(cli, exclusive[i].other))
			return err_set(e, ERR_INVALID, "--%s cannot be combined with --%s, %s",
				       exclusive[i].flag, exclusive[i].other, exclusive[i].why);
	}
	return 0;
}

int mix_flags_read(const struct cli *cli, struct worker_mix *ret_mix, struct err *e)
{
	struct worker_mix m = {
		.duration_ms = cli_duration_ms(cli, "duration"),
		.warm_up_ms = cli_duration_ms(cli, "warm-up"),
		.rate = cli_real(cli, "rate"),
		.read_ratio = cli_given(cli, "read-ratio") ? cli_real(cli, "read-ratio") : 0.5,
	};
	int64_t hot = 0;
	int rc = cli_number_within(cli, "hot-keys", 0, 1000000, &hot, e);

	m.hot_keys = (uint32_t)hot;
	if (!rc && m.rate < 0)
		rc = err_set(e, ERR_INVALID,
			     "--rate must be operations per second, or 0 for no limit");
	if (!rc && !(m.read_ratio >= 0 && m.read_ratio <= 1))
		rc = err_set(e, ERR_INVALID, "--read-ratio must be 0 to 1");
	if (!rc)
		rc = check_combinations(cli, &m, e);
	if (!rc)
		rc = stages_plan_read(&m.stages, cli_text(cli, "stages"),
				      cli_text(cli, "find-limit"), e);
	if (!rc)
		*ret_mix = m;
	return rc;
}
