#include "console/testing/load/deploy/plan_flags.h"

#include "console/testing/load/drivers/source.h"

#include <stdlib.h>
#include <string.h>

/* A positive decimal number and what follows it. */
static bool parse_number(const char *text, double *ret_n, const char **ret_rest)
{
	char *end;
	size_t digits = strspn(text, "0123456789.");

	if (digits == 0 || digits > 18)
		return false;
	*ret_n = strtod(text, &end);
	*ret_rest = end;
	return end == text + digits && *ret_n > 0;
}

bool plan_parse_bytes(const char *text, uint64_t *ret_bytes)
{
	/* The size suffixes of Kubernetes and of Compose. Compose's are powers of 1024. */
	static const struct {
		const char *unit;
		double bytes;
	} units[] = {{"", 1},	     {"b", 1},	     {"Ki", 0x1p10}, {"Mi", 0x1p20}, {"Gi", 0x1p30},
		     {"Ti", 0x1p40}, {"k", 0x1p10},  {"kb", 0x1p10}, {"m", 0x1p20},  {"mb", 0x1p20},
		     {"g", 0x1p30},  {"gb", 0x1p30}, {"M", 1e6},     {"G", 1e9},     {"T", 1e12}};
	const char *rest;
	double n;

	if (!parse_number(text, &n, &rest))
		return false;
	for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
		if (strcmp(rest, units[i].unit) == 0 && n * units[i].bytes < 0x1p62) {
			*ret_bytes = (uint64_t)(n * units[i].bytes);
			return *ret_bytes > 0;
		}
	}
	return false;
}

bool plan_parse_cpu(const char *text, uint32_t *ret_milli)
{
	const char *rest;
	double n;

	if (!parse_number(text, &n, &rest) || (strcmp(rest, "") != 0 && strcmp(rest, "m") != 0))
		return false;
	n = rest[0] ? n : n * 1000;
	*ret_milli = n < 1e9 ? (uint32_t)(n + 0.5) : 0;
	return *ret_milli > 0;
}

static int read_size(const struct cli *cli, const char *name, uint64_t *bytes, struct err *e)
{
	const char *text = cli_text(cli, name);

	if (!text || plan_parse_bytes(text, bytes))
		return 0;
	return err_set(e, ERR_INVALID, "--%s must look like 512Mi or 2Gi, not '%.80s'", name, text);
}

static int read_count(const struct cli *cli, const char *name, int64_t most, uint64_t *n,
		      struct err *e)
{
	if (!cli_given(cli, name))
		return 0;
	int64_t given = cli_number(cli, name);
	if (given < 1 || given > most)
		return err_set(e, ERR_INVALID, "--%s must be 1 to %lld", name, (long long)most);
	*n = (uint64_t)given;
	return 0;
}

static int read_limits(const struct cli *cli, struct plan_options *o, struct err *e)
{
	const char *cpu = cli_text(cli, "cpu-limit");
	int rc = read_size(cli, "memory-limit", &o->memory_bytes, e);

	if (rc == 0)
		rc = read_size(cli, "tmpfs-size", &o->tmpfs_bytes, e);
	if (rc == 0 && cpu && !plan_parse_cpu(cpu, &o->cpu_milli))
		rc = err_set(e, ERR_INVALID, "--cpu-limit must look like 0.5 or 2, not '%.80s'",
			     cpu);
	o->tmpfs = cli_flag(cli, "tmpfs") || cli_given(cli, "tmpfs-size");
	return rc;
}

static int read_counts(const struct cli *cli, struct plan_options *o, struct err *e)
{
	uint64_t workers = o->workers, batch = o->batch;
	int rc = read_count(cli, "workers", PLAN_WORKERS_MAX, &workers, e);

	if (rc == 0)
		rc = read_count(cli, "row-count", (int64_t)ROWS_MAX, &o->rows, e);
	if (rc == 0)
		rc = read_count(cli, "batch-size", SOURCE_BATCH_MAX, &batch, e);
	if (rc == 0 && cli_number(cli, "seed") < 0)
		rc = err_set(e, ERR_INVALID, "--seed must not be negative");
	o->workers = (uint32_t)workers;
	o->batch = (uint32_t)batch;
	o->seed = (uint64_t)cli_number(cli, "seed");
	return rc;
}

int plan_flags_read(const struct cli *cli, struct plan_options *ret_options, struct err *e)
{
	const struct plan_preset *preset = plan_preset_find(cli_text(cli, "preset"));

	if (!cli_text(cli, "source"))
		return err_set(e, ERR_INVALID,
			       "--source is missing: mysql, postgresql, mongodb, neo4j, kafka, "
			       "csv, jsonl or drover");
	if (!cli_text(cli, "schema") && !cli_text(cli, "workload"))
		return err_set(e, ERR_INVALID,
			       "--schema is missing: a file that describes the tables; 'drover "
			       "load preview' shows an example");
	if (!preset)
		return err_set(e, ERR_INVALID,
			       "--preset must be small, medium or large, not '%.80s'",
			       cli_text(cli, "preset"));
	struct plan_options o = {
		.source = cli_text(cli, "source"),
		.schema = cli_text(cli, "schema"),
		.workload = cli_text(cli, "workload"),
		.image = cli_text(cli, "image"),
		.workers = preset->workers,
		.cpu_milli = preset->cpu_milli,
		.memory_bytes = preset->memory_bytes,
		.tmpfs_bytes = preset->tmpfs_bytes,
		.disk_bytes = preset->disk_bytes,
		.rows = preset->rows,
		.batch = preset->batch,
		.duration = cli_duration_ms(cli, "duration") ? cli_text(cli, "duration") : NULL,
		.warm_up = cli_text(cli, "warm-up"),
		.rate = cli_text(cli, "rate"),
		.stages = cli_text(cli, "stages"),
		.find_limit = cli_text(cli, "find-limit"),
		.read_ratio = cli_text(cli, "read-ratio"),
		.hot_keys = cli_text(cli, "hot-keys"),
		.report_interval = "1s",
		.listen = "127.0.0.1:9090",
	};
	int rc = read_limits(cli, &o, e);
	if (rc == 0)
		rc = read_counts(cli, &o, e);
	if (rc == 0)
		*ret_options = o;
	return rc;
}
