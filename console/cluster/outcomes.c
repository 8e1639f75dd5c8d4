#include "console/cluster/outcomes.h"

#include "console/text/output.h"

#include <assert.h>
#include <stdarg.h>

void outcome_conclude(struct outcome *o, int code, const char *did, const char *fmt, ...)
{
	va_list ap;

	o->code = code;
	o->did = did;
	va_start(ap, fmt);
	vsnprintf(o->text, sizeof o->text, fmt, ap);
	va_end(ap);
}

void outcomes_begin(struct outcomes *o, const struct node_set *set)
{
	o->n = set->n;
	for (uint32_t i = 0; i < set->n; i++)
		o->items[i] = (struct outcome){.node = set->nodes[i]};
}

int outcomes_code(const struct outcomes *o)
{
	for (uint32_t i = 0; i < o->n; i++) {
		if (o->items[i].code)
			return o->items[i].code;
	}
	return EXIT_DONE;
}

static void print_lines(const struct cli *cli, const struct outcomes *o)
{
	for (uint32_t i = 0; i < o->n; i++) {
		const struct outcome *at = &o->items[i];
		enum tint tint = tint_of_node(at->node->id);
		FILE *f = at->code ? stderr : stdout;
		bool color = cli->color && !at->code;
		fprintf(f, "%s%s%s: %s", tint_on(color, tint), at->node->name,
			tint_off(color, tint), at->text);
		if (at->ms >= 1000)
			fprintf(f, " (%.1f s)", (double)at->ms / 1000);
		fputc('\n', f);
	}
}

static void print_tsv(const struct outcomes *o)
{
	static const struct column columns[] = {
		{"id", "", ALIGN_LEFT},	 {"name", "", ALIGN_LEFT}, {"result", "", ALIGN_LEFT},
		{"pid", "", ALIGN_LEFT}, {"ms", "", ALIGN_LEFT},   {"text", "", ALIGN_LEFT},
	};
	struct output_table *t = table_new(columns, 6);

	for (uint32_t i = 0; t && i < o->n; i++) {
		const struct outcome *at = &o->items[i];
		table_cell(t, TINT_PLAIN, "%u", at->node->id);
		table_cell(t, TINT_PLAIN, "%s", at->node->name);
		table_cell(t, TINT_PLAIN, "%s", at->did);
		/* With a precision of 0, the number 0 prints nothing. */
		table_cell(t, TINT_PLAIN, "%.0d", (int)at->pid);
		table_cell(t, TINT_PLAIN, "%llu", (unsigned long long)at->ms);
		table_cell(t, TINT_PLAIN, "%s", at->text);
	}
	if (t)
		table_print(t, stdout, OUTPUT_TSV, false, "\n");
	table_free(t);
}

static struct outcomes *collected;

void outcomes_collect(struct outcomes *all)
{
	collected = all;
}

void outcomes_print(const struct cli *cli, const struct outcomes *o)
{
	json_t *nodes, *proxies;

	if (collected) {
		assert(collected->n + o->n <= sizeof o->items / sizeof o->items[0]);
		for (uint32_t i = 0; i < o->n; i++)
			collected->items[collected->n++] = o->items[i];
		return;
	}
	if (cli->output == OUTPUT_TABLE) {
		print_lines(cli, o);
		return;
	}
	if (cli->output == OUTPUT_TSV) {
		print_tsv(o);
		return;
	}
	nodes = json_array();
	proxies = json_array();
	for (uint32_t i = 0; i < o->n; i++) {
		const struct outcome *at = &o->items[i];
		json_array_append_new(at->node->id ? nodes : proxies,
				      json_pack("{s:i,s:s,s:b,s:s,s:o,s:I,s:s}", "id",
						(int)at->node->id, "name", at->node->name, "ok",
						at->code == 0, "result", at->did, "pid",
						at->pid ? json_integer(at->pid) : json_null(), "ms",
						(json_int_t)at->ms, "text", at->text));
	}
	output_json(stdout, json_pack("{s:b,s:o,s:O*}", "ok", outcomes_code(o) == 0, "nodes", nodes,
				      "proxies", json_array_size(proxies) ? proxies : NULL));
	json_decref(proxies);
}
