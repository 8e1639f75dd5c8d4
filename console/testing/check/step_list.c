#include "console/testing/check/step_list.h"

#include "common/clock.h"
#include "console/cli/cli.h"

#define COLUMNS 110 /* a terminal with fewer columns is narrow */

void step_list_init(struct step_list *l, struct cli *cli)
{
	unsigned columns;

	*l = (struct step_list){.cli = cli, .steps = json_array()};
	l->progress = cli->output == OUTPUT_TABLE ? stdout : stderr;
	columns = output_columns(l->progress);
	l->narrow = columns > 0 && columns < COLUMNS;
}

void step_list_done(struct step_list *l)
{
	json_decref(l->steps);
}

void step_list_begin(struct step_list *l, const char *name)
{
	l->n++;
	l->name = name;
	if (l->narrow)
		fprintf(l->progress, "%3u  %s\n", l->n, name);
	else
		fprintf(l->progress, "%3u  %-*s ", l->n, STEP_NAME_WIDTH, name);
	fflush(l->progress);
	l->begun_us = clock_mono_us();
}

void step_list_end(struct step_list *l, bool ok, const char *detail)
{
	double ms = (double)((clock_mono_us() - l->begun_us) / 10) / 100;
	const char *on = tint_on(l->cli->color, ok ? TINT_GOOD : TINT_BAD);
	const char *off = tint_off(l->cli->color, TINT_GOOD);

	fprintf(l->progress, "%s%s%s%s %8.1f ms  %s\n", l->narrow ? "     " : "", on,
		ok ? "ok    " : "FAILED", off, ms, detail);
	fflush(l->progress);
	json_array_append_new(l->steps,
			      json_pack("{s:i,s:s,s:b,s:f,s:s}", "step", (int)l->n, "name", l->name,
					"ok", ok, "ms", ms, "detail", detail));
	if (l->cli->output == OUTPUT_TSV)
		printf("%u\t%s\t%s\t%.2f\t%s\n", l->n, l->name, ok ? "ok" : "failed", ms, detail);
}

int step_list_fail(const struct step_list *l, const struct err *e)
{
	if (e->code != ERR_CORRUPT)
		return cli_fail(l->cli, e);
	fprintf(stderr, "drover %s: VIOLATED in step %u: %s\n", l->cli->command->name, l->n,
		e->text);
	return EXIT_VIOLATION;
}
