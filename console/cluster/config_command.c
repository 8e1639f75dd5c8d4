/* drover config list, get, set and unset */
#include "console/cli/cli.h"
#include "console/cluster/settings.h"

#include <ctype.h>
#include <string.h>

#define ASK_MS 2000

/* The nodes on which the cluster's value is not in effect, by reason. */
static const struct {
	const char *field, *set, *note;
} exceptions[] = {
	{"restart", "restart", "needs a restart of"},
	{"overridden", "overrides", "overridden by agent.ini on"},
	{"ignored", "ignored", "conflicts with agent.ini and is ignored on"},
	{"unconfirmed", NULL, "not yet confirmed by"},
};
#define EXCEPTIONS_N (sizeof exceptions / sizeof exceptions[0])

static bool is_exception(const struct cluster_node *n, const struct conf_setting *s,
			 const char *set, const char *value)
{
	const json_t *stored = settings_of(n, "stored");

	if (set)
		return json_object_get(settings_of(n, set), s->name);
	return !stored || strcmp(conf_setting_value(s, stored, NULL), value) != 0;
}

static json_t *describe(const struct cluster_view *view, const struct conf_setting *s,
			const json_t *stored)
{
	const struct cluster_node *n, *end = view->nodes + view->n;
	const char *value = conf_setting_value(s, stored, NULL);
	json_t *running = json_object();

	for (n = view->nodes; n < end; n++) {
		const json_t *values =
			settings_of(n, conf_setting_variable(s->name) ? "stored" : "running");
		if (values)
			json_object_set_new(running, n->conf->name,
					    json_string(conf_setting_value(s, values, NULL)));
	}
	json_t *item =
		json_pack("{s:s,s:s,s:s,s:s,s:s,s:s,s:s,s:o}", "name", s->name, "value", value,
			  "source", json_object_get(stored, s->name) ? "cluster" : "default",
			  "applies", s->live ? "live" : "restart", "default", s->row->fallback,
			  "allowed", s->row->allowed, "help", s->row->help, "running", running);
	for (size_t i = 0; i < EXCEPTIONS_N; i++) {
		json_t *names = json_array();
		for (n = view->nodes; n < end; n++) {
			if (is_exception(n, s, exceptions[i].set, value))
				json_array_append_new(names, json_string(n->conf->name));
		}
		json_object_set_new(item, exceptions[i].field, names);
	}
	return item;
}

/* A variable's default depends on other settings and on the node, so it is left empty. */
static json_t *describe_variable(const struct cluster_view *view, const char *name,
				 const json_t *stored)
{
	static const struct conf_key row = {
		.fallback = "", .allowed = "", .help = "a global variable of MySQL"};
	struct conf_setting s = {.row = &row, .live = true};

	snprintf(s.name, sizeof s.name, "%s", name);
	return describe(view, &s, stored);
}

static const char *notes_of(const json_t *item, struct buf *b)
{
	buf_clear(b);
	for (size_t i = 0; i < EXCEPTIONS_N; i++) {
		const json_t *names = json_object_get(item, exceptions[i].field);
		for (size_t k = 0; k < json_array_size(names); k++) {
			if (k == 0)
				buf_printf(b, "%s%s", b->len ? "; " : "", exceptions[i].note);
			buf_printf(b, "%s %s", k ? "," : "",
				   json_string_value(json_array_get(names, k)));
		}
	}
	return b->len ? buf_str(b) : "";
}

static void print_items(const struct cli *cli, const json_t *items, bool value_only)
{
	static const struct column columns[] = {
		{"name", "SETTING", ALIGN_LEFT},  {"value", "VALUE", ALIGN_RIGHT},
		{"source", "SOURCE", ALIGN_LEFT}, {"applies", "APPLIES", ALIGN_LEFT},
		{"notes", "NOTES", ALIGN_LEFT},
	};
	const size_t n = sizeof columns / sizeof columns[0];
	struct output_table *t = table_new(columns, n);
	struct buf notes;

	buf_init(&notes, EXCEPTIONS_N * CONF_NODES_MAX * 2 * LINK_NAME_MAX);
	for (size_t i = 0; i < json_array_size(items); i++) {
		const json_t *item = json_array_get(items, i);
		for (size_t k = 0; k < n - 1; k++)
			table_cell(t, TINT_PLAIN, "%s", json_field_text(item, columns[k].key));
		table_cell(t, TINT_WARN, "%s", notes_of(item, &notes));
	}
	if (value_only)
		puts(json_field_text(json_array_get(items, 0), "value"));
	else
		table_print(t, stdout, cli->output, cli->color, "\n");
	if (value_only && notes.len)
		fprintf(stderr, "%s\n", buf_str(&notes));
	buf_done(&notes);
	table_free(t);
}

/* Prints the settings named by the keys of `only`; NULL: all. */
static int show(struct cli *cli, const json_t *only, bool value_only, struct err *e)
{
	struct cluster_view *view = cluster_look(cli, ASK_MS, e);

	if (!view)
		return e->code;
	const json_t *stored = settings_stored(view, e);
	if (!stored) {
		cluster_view_free(view);
		return e->code;
	}
	json_t *items = json_array();
	for (struct conf_setting s = {0}; conf_setting_next(&s);) {
		if (!only || json_object_get(only, s.name))
			json_array_append_new(items, describe(view, &s, stored));
	}
	json_t *listed = json_deep_copy(only ? only : stored);
	for (void *at = json_object_iter(listed); at; at = json_object_iter_next(listed, at)) {
		if (conf_setting_variable(json_object_iter_key(at)))
			json_array_append_new(
				items, describe_variable(view, json_object_iter_key(at), stored));
	}
	json_decref(listed);
	/* An empty line would be a valid sql_mode. */
	const json_t *first = json_array_get(items, 0);
	const char *variable = conf_setting_variable(json_field_text(first, "name"));
	int rc = 0;
	if (value_only && variable && !json_object_get(stored, json_field_text(first, "name")))
		rc = err_set(
			e, ERR_NOT_FOUND,
			"the cluster stores no value for %s; SELECT @@global.%s shows a node's",
			variable, variable);
	else if (cli->output == OUTPUT_JSON)
		output_json(stdout, json_pack("{s:O}", "settings", items));
	else
		print_items(cli, items, value_only);
	json_decref(items);
	cluster_view_free(view);
	return rc;
}

/* Reads "SETTING...", or with values "SETTING=VALUE", "SETTING VALUE" and "SETTING = VALUE". */
static int read_arguments(const struct cli *cli, bool with_values, json_t *changes, struct err *e)
{
	for (int i = 0; i < cli->argc; i++) {
		const char *word = cli->argv[i], *value = NULL;
		size_t n = strcspn(word, with_values ? "=" : "");
		char name[SETTING_TEXT_MAX];
		struct conf_setting s = {0};
		snprintf(name, sizeof name, "%.*s", (int)n, word);
		for (size_t k = 0; name[k]; k++)
			s.name[k] = (char)tolower((unsigned char)name[k]);
		if (!conf_setting_variable(s.name) && conf_setting_find(name, &s, e))
			return e->code;
		if (word[n]) {
			value = word + n + 1;
		} else if (with_values) {
			i += i + 1 < cli->argc && strcmp(cli->argv[i + 1], "=") == 0;
			if (++i == cli->argc)
				return err_set(e, ERR_INVALID, "%s needs a value: %s", s.name,
					       s.row ? s.row->allowed
						     : "as for SET PERSIST, without quotes");
			value = cli->argv[i];
		}
		if (json_object_get(changes, s.name))
			return err_set(e, ERR_INVALID, "%s is given twice", s.name);
		if (json_object_set_new(changes, s.name,
					value ? json_string_nocheck(value) : json_null()))
			return err_set(e, ERR_NOMEM, "no memory for the settings");
	}
	return 0;
}

static int run(struct cli *cli)
{
	bool reads = cli->command->traits & COMMAND_READS;
	json_t *named = cli->argc ? json_object() : NULL;
	struct err e = {0};
	int rc = read_arguments(cli, strcmp(cli->command->name, "config set") == 0, named, &e);

	if (rc == 0 && !reads)
		rc = settings_store(cli, named, &e);
	if (rc == 0)
		rc = show(cli, named, reads && named && cli->output == OUTPUT_TABLE, &e);
	json_decref(named);
	return rc ? cli_fail(cli, &e) : EXIT_DONE;
}

static const struct command list = {
	.name = "config list",
	.arguments = "",
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "list the cluster-wide settings, and the nodes on which they are not in effect",
	.run = run,
};

static const struct command get = {
	.name = "config get",
	.arguments = "SETTING",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "print the cluster's value of a setting",
	.run = run,
};

static const struct command set = {
	.name = "config set",
	.arguments = "SETTING=VALUE...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "change settings on all present and future nodes",
	.details = "The values are validated together, and all or none are stored. The output "
		   "names the nodes that override a value or need a restart ('drover restart "
		   "--rolling all').",
	.run = run,
};

static const struct command unset = {
	.name = "config unset",
	.arguments = "SETTING...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "return settings to their defaults",
	.run = run,
};

static const struct command *const parts[] = {&list, &get, &set, &unset, NULL};

const struct command command_config = {
	.name = "config",
	.arguments = "list|get|set|unset",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_READS,
	.help = "show or change the settings of all nodes",
	.details = "A setting is a key of agent.ini with its section, as in 'drover config set "
		   "limits.statement_ms=60000'. A node's agent.ini overrides the cluster's value. "
		   "mysql.NAME is a global variable of MySQL, as SET PERSIST stores it. See "
		   "drover-configuration(7).",
	.parts = parts,
};
