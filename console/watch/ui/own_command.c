#include "console/watch/ui/own_command.h"

#include "console/watch/ui/action.h"
#include "console/watch/ui/job_list.h"

#include <assert.h>
#include <string.h>

#define COMMANDS_MAX 64

static void run_quit(struct ui *ui, const struct typed_line *t)
{
	(void)t;
	action_quit(ui);
}

static void run_jobs(struct ui *ui, const struct typed_line *t)
{
	(void)t;
	ui_open(ui, &view_job_list, NULL);
}

static void run_view(struct ui *ui, const struct typed_line *t)
{
	if (!ui_show(ui, t->words[1]))
		ui_say(ui, STYLE_BAD, "unknown view '%s'", t->words[1]);
}

static void run_theme(struct ui *ui, const struct typed_line *t)
{
	if (!style_use(t->words[1]))
		ui_say(ui, STYLE_BAD, "unknown theme '%s'; the themes are %s", t->words[1],
		       style_themes);
}

static const struct own_command {
	struct command row;
	void (*run)(struct ui *ui, const struct typed_line *t);
} own_commands[] = {
	{{.name = "view",
	  .arguments = CONF_VIEWS,
	  .arguments_min = 1,
	  .arguments_max = 1,
	  .help = "show another view"},
	 run_view},
	{{.name = "theme",
	  .arguments = "dark|light|contrast|mono",
	  .arguments_min = 1,
	  .arguments_max = 1,
	  .help = "change the colours"},
	 run_theme},
	{{.name = "jobs", .help = "list running and recent commands"}, run_jobs},
	{{.name = "quit", .help = "quit the console"}, run_quit},
	{{.name = "q", .help = "quit the console"}, run_quit},
};
#define OWN_COMMANDS (sizeof own_commands / sizeof own_commands[0])

const struct command *const *own_command_all(void)
{
	static const struct command *all[COMMANDS_MAX];
	size_t n = 0;

	if (all[0])
		return all;
	for (size_t i = 0; commands[i]; i++) {
		if (!(commands[i]->traits & COMMAND_INTERNAL))
			all[n++] = commands[i];
	}
	assert(n + OWN_COMMANDS < COMMANDS_MAX);
	for (size_t i = 0; i < OWN_COMMANDS; i++)
		all[n++] = &own_commands[i].row;
	return all;
}

const struct command *own_command_of(const char *line, struct typed_line *ret_typed)
{
	const struct command *const *all = own_command_all();

	if (!typed_split(line, ret_typed) || ret_typed->n == 0)
		return NULL;
	for (; *all; all++) {
		if (strcmp((*all)->name, ret_typed->words[0]) == 0)
			return *all;
	}
	return NULL;
}

bool own_command_run(struct ui *ui, const struct command *c, const struct typed_line *t)
{
	for (size_t i = 0; i < OWN_COMMANDS; i++) {
		if (&own_commands[i].row != c)
			continue;
		own_commands[i].run(ui, t);
		return true;
	}
	return false;
}
