#include "console/fs/commands/fs_rows.h"

#include "common/json.h"
#include "common/utf8.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

void fs_rows_begin(struct fs_rows *r, const struct cli *cli, const struct column *columns,
		   size_t columns_n)
{
	*r = (struct fs_rows){.cli = cli, .columns = columns, .columns_n = columns_n};
	if (cli->output != OUTPUT_JSON)
		r->table = table_new(columns, columns_n);
}

static void put_number(struct buf *b, const char *key, int64_t n)
{
	char text[40];
	time_t at = (time_t)(n / 1000000);
	struct tm tm;

	if (slice_ends(slice_str(key), "bytes")) {
		fs_size_text((uint64_t)n, text, sizeof text);
		buf_printf(b, "%s", text);
	} else if (slice_ends(slice_str(key), "_us") && localtime_r(&at, &tm)) {
		/* Commands read a time without an offset as UTC. */
		strftime(text, sizeof text, tm.tm_gmtoff ? "%F %R%z" : "%F %R", &tm);
		buf_printf(b, "%s", text);
	} else {
		buf_printf(b, "%lld", (long long)n);
	}
}

static void put_hex_bytes(struct buf *b, const char *hex)
{
	unsigned byte;

	for (; sscanf(hex, "%2x", &byte) == 1; hex += 2)
		buf_append(b, &(uint8_t){(uint8_t)byte}, 1);
}

void fs_row_put(struct buf *b, const json_t *row, const char *key, bool tsv)
{
	const json_t *value = json_object_get(row, key);
	char with[40];

	snprintf(with, sizeof with, "%s_hex", key);
	if (json_object_get(row, with))
		put_hex_bytes(b, json_field_text(row, with));
	else if (json_is_string(value))
		buf_printf(b, "%s", json_string_value(value));
	else if (json_is_integer(value) && tsv)
		buf_printf(b, "%lld", (long long)json_integer_value(value));
	else if (json_is_integer(value))
		put_number(b, key, json_integer_value(value));
	else if (json_is_array(value))
		for (size_t i = 0; i < json_array_size(value); i++)
			buf_printf(b, "%s%s", i ? ", " : "",
				   json_string_value(json_array_get(value, i)));
	else if (!tsv)
		buf_printf(b, "-");
}

static enum tint tint_of(const char *key, const json_t *value)
{
	if (!json_is_integer(value) || json_integer_value(value) == 0)
		return TINT_PLAIN;
	if (strcmp(key, "lost") == 0 || strcmp(key, "damaged") == 0)
		return TINT_BAD;
	return strcmp(key, "missing") == 0 ? TINT_WARN : TINT_PLAIN;
}

void fs_rows_add(struct fs_rows *r, json_t *take_row)
{
	struct buf text;

	if (r->cli->output == OUTPUT_JSON) {
		char *line = json_dumps(take_row, JSON_COMPACT);
		printf("%s%s", r->n++ ? ",\n" : "[", line ? line : "null");
		free(line);
		json_decref(take_row);
		return;
	}
	buf_init(&text, 1u << 20);
	for (size_t i = 0; r->table && i < r->columns_n; i++) {
		const char *key = r->columns[i].key;
		buf_clear(&text);
		fs_row_put(&text, take_row, key, r->cli->output == OUTPUT_TSV);
		table_cell(r->table, tint_of(key, json_object_get(take_row, key)), "%s",
			   buf_str(&text));
	}
	buf_done(&text);
	r->n++;
	json_decref(take_row);
}

void fs_rows_end(struct fs_rows *r, bool failed)
{
	if (r->n == 0 && (failed || r->cli->output == OUTPUT_TABLE))
		;
	else if (r->table)
		table_print(r->table, stdout, r->cli->output, r->cli->color, "\n");
	else if (r->cli->output == OUTPUT_JSON)
		printf(r->n ? "]\n" : "[]\n");
	else
		fprintf(stderr, "drover %s: out of memory for the table\n", r->cli->command->name);
	table_free(r->table);
}

void fs_row_name(json_t *row, const char *key, struct slice name)
{
	char with[40];
	struct buf text;

	buf_init(&text, 1u << 20);
	utf8_repair(&text, name);
	json_object_set_new(row, key, json_string(buf_str(&text)));
	if (utf8_sound(name) < name.n) {
		buf_clear(&text);
		buf_put_hex(&text, name);
		snprintf(with, sizeof with, "%s_hex", key);
		json_object_set_new(row, with, json_string(buf_str(&text)));
	}
	buf_done(&text);
}

void fs_size_text(uint64_t bytes, char *ret_text, size_t size)
{
	static const char units[] = "KMGTPE";
	double n = (double)bytes;
	int unit = -1;

	while (n >= 1023.5 && unit < 5) {
		n /= 1024;
		unit++;
	}
	if (unit < 0)
		snprintf(ret_text, size, "%u", (unsigned)bytes);
	else
		snprintf(ret_text, size, n < 9.95 ? "%.1f%c" : "%.0f%c", n, units[unit]);
}
