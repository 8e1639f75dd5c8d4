/* Ranks statements by their total time, and shows their plans. */
#include "common/json.h"
#include "console/watch/observe/observe.h"
#include "console/watch/ui/job.h"
#include "console/watch/ui/page.h"
#include "console/watch/ui/views/listing.h"

#include <stdlib.h>

struct statements {
	struct listing_view listing; /* must be first */
	struct ui *ui;
	uint32_t plan_job;
	char *explained; /* the row whose plan is awaited */
};

static void begin(struct ui *ui, void *state, const void *about)
{
	static const char *const argv[] = {"top", "-ojson", "-n1000", NULL};
	struct statements *s = state;

	(void)about;
	s->ui = ui;
	s->listing.source = (struct listing_source){.argv = argv,
						    .fields = observe_statement_fields,
						    .empty = "No statements have been counted yet.",
						    .every_ms = 3000,
						    .pause_factor = 5};
}

static void forget_plan(struct statements *s)
{
	if (s->plan_job)
		jobs_cancel(s->ui->jobs, s->plan_job);
	s->plan_job = 0;
	free(s->explained);
	s->explained = NULL;
}

static void end(struct ui *ui, void *state)
{
	forget_plan(state);
	listing_end(ui, state);
}

static void show_plan(void *ctx, const struct ui_job *job)
{
	struct statements *s = ctx;
	struct buf text;

	buf_init(&text, PAGE_BYTES_MAX);
	buf_append(&text, job->out.data, job->out.len);
	buf_append(&text, job->errors.data, job->errors.len);
	buf_printf(&text, "\n%s", s->explained ? s->explained : "");
	if (ui_shows(s->ui, &view_statements) && ui_is_free(s->ui))
		ui_open(s->ui, &view_page, &(struct page){.title = "Plan", .text = buf_str(&text)});
	buf_done(&text);
	forget_plan(s);
}

static void fetch_plan(struct ui *ui, void *state)
{
	struct statements *s = state;
	char flag[40];
	const char *const argv[] = {"top", flag, NULL};
	struct err e;

	forget_plan(s);
	s->explained = grid_row(&s->listing.grid);
	snprintf(flag, sizeof flag, "--plan=%lld",
		 (long long)json_field_int(grid_cursor(&s->listing.grid), "id"));
	if (jobs_start_hidden(ui->jobs, argv, show_plan, s, &s->plan_job, &e))
		ui_say(ui, STYLE_BAD, "%s", e.text);
}

static const struct key keys[] = {
	{KEY_RETURN, "Enter", "plan", "show the statement in full, with its query plan", fetch_plan,
	 listing_has_row, 0},
	LISTING_KEYS,
	{0},
};

const struct view view_statements = {
	.name = "statements",
	.title = "Statements",
	.short_title = "Top",
	.state_bytes = sizeof(struct statements),
	.begin = begin,
	.end = end,
	.draw = listing_draw,
	.press = listing_press,
	.click = listing_click,
	.rows = listing_rows,
	.keys = keys,
};
