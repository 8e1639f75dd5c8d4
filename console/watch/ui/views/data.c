/* Lists namespaces, tables and indexes with their sizes, and browses a table. */
#include "common/json.h"
#include "console/watch/observe/data.h"
#include "console/watch/ui/views/listing.h"

#define BROWSED_ROWS "1000"

static void begin(struct ui *ui, void *state, const void *about)
{
	static const char *const argv[] = {"data", "-ojson", NULL};

	(void)ui;
	(void)about;
	((struct listing_view *)state)->source =
		(struct listing_source){.argv = argv,
					.fields = data_fields,
					.key = "objects",
					.empty = "There are no namespaces.",
					.every_ms = 10000,
					.pause_factor = 50};
}

static bool is_on_table(const struct ui *ui, const void *state)
{
	(void)ui;
	return json_field_text(grid_cursor(&((const struct listing_view *)state)->grid),
			       "table_name")[0];
}

static void browse(struct ui *ui, void *state)
{
	const json_t *row = grid_cursor(&((struct listing_view *)state)->grid);
	struct buf sql;

	buf_init(&sql, EDIT_BYTES_MAX);
	buf_put_text(&sql, "SELECT * FROM ");
	buf_put_quoted(&sql, '"', slice_str(json_field_text(row, "table_name")));
	buf_put_text(&sql, " LIMIT " BROWSED_ROWS);
	const char *const argv[] = {
		"sql", "-ojson",      "--read-only", "-d", json_field_text(row, "namespace"),
		"-e",  buf_str(&sql), NULL};
	listing_open(ui, buf_str(&sql),
		     &(struct listing_source){.argv = argv, .empty = "The table is empty."});
	buf_done(&sql);
}

static const struct key keys[] = {
	{KEY_RETURN, "Enter", "browse", "show the table's first " BROWSED_ROWS " rows", browse,
	 is_on_table, 0},
	LISTING_KEYS,
	{0},
};

const struct view view_data = {
	.name = "data",
	.title = "Data",
	.state_bytes = sizeof(struct listing_view),
	.begin = begin,
	.draw = listing_draw,
	LISTING_FUNCTIONS,
	.keys = keys,
};
