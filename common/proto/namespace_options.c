#include "common/proto/namespace_options.h"

#include "common/sql_token.h"

#include <ctype.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>

#define KEEP_LOG "KEEP_LOG_AFTER"

static const struct option {
	const char *name;
	const char *words[4]; /* the keyword for each value; all NULL: a numeric option */
} options[NAMESPACE_OPTIONS] = {
	[OPTION_USER_SHARDS] = {"USER_SHARDS", {NULL}},
	[OPTION_FEED_ROWS] = {"FEED_ROWS", {"CHANGED", "FULL"}},
	[OPTION_CONFLICTS] = {"CONFLICTS", {"STRICT", "MERGE"}},
	[OPTION_ACCESS] = {"ACCESS", {"READ_WRITE", "READ_ONLY", "LOADING"}},
	[OPTION_UNDO] = {"UNDO", {"DEFAULT", "ON", "OFF"}},
};

static int parse_number(const struct option *o, struct token t, uint8_t *ret_value, struct err *e)
{
	unsigned n = 0;
	size_t i = 0;

	while (i < t.text.n && isdigit(t.text.p[i]) && n <= USER_SHARDS_MAX)
		n = n * 10 + (unsigned)(t.text.p[i++] - '0');
	if (i < t.text.n || n < 1 || n > USER_SHARDS_MAX)
		return err_set(e, ERR_INVALID, "%s must be a number from 1 to %d", o->name,
			       USER_SHARDS_MAX);
	*ret_value = (uint8_t)n;
	return 0;
}

static int parse_word(const struct option *o, struct token t, uint8_t *ret_value, struct err *e)
{
	for (uint8_t i = 0; o->words[i]; i++) {
		if (token_is_name(t, true, slice_str(o->words[i]))) {
			*ret_value = i;
			return 0;
		}
	}
	if (o->words[2])
		return err_set(e, ERR_INVALID, "%s must be '%s', '%s' or '%s'", o->name,
			       o->words[0], o->words[1], o->words[2]);
	return err_set(e, ERR_INVALID, "%s must be '%s' or '%s'", o->name, o->words[0],
		       o->words[1]);
}

static int parse_keep_log(struct slice sql, size_t *at, struct namespace_options *all,
			  struct err *e)
{
	struct slice digits =
		token_is_char(token_next(sql, at), '=') ? token_next(sql, at).text : slice_str("");
	size_t i = 0;

	while (i < digits.n && i < 18 && isdigit(digits.p[i]))
		all->keep_log_after = all->keep_log_after * 10 + (unsigned)(digits.p[i++] - '0');
	if (i == 0 || i < digits.n || all->given & GIVEN_KEEP_LOG)
		return err_set(e, ERR_INVALID, KEEP_LOG " takes one log position, or 0");
	all->given |= GIVEN_KEEP_LOG;
	return 0;
}

static int parse_one(struct slice sql, size_t *at, struct namespace_options *all, struct err *e)
{
	struct token name = token_next(sql, at);
	unsigned i = 0;

	if (token_is_word(name, KEEP_LOG))
		return parse_keep_log(sql, at, all, e);
	while (i < NAMESPACE_OPTIONS && !token_is_word(name, options[i].name))
		i++;
	if (i == NAMESPACE_OPTIONS)
		return err_set(
			e, ERR_INVALID,
			"expected USER_SHARDS, FEED_ROWS, CONFLICTS, ACCESS or UNDO, not '%.*s'",
			(int)(name.text.n < 60 ? name.text.n : 60),
			name.text.n ? (const char *)name.text.p : "");
	const struct option *o = &options[i];
	if (all->given & 1u << i)
		return err_set(e, ERR_INVALID, "%s is given twice", o->name);
	if (!token_is_char(token_next(sql, at), '='))
		return err_set(e, ERR_INVALID, "expected = after %s", o->name);
	all->given |= (uint8_t)(1u << i);
	return (o->words[0] ? parse_word : parse_number)(o, token_next(sql, at), &all->of[i], e);
}

int namespace_options_parse(struct slice sql, size_t *at, struct namespace_options *ret_options,
			    struct err *e)
{
	struct namespace_options all = {0};
	struct token t;

	if (!token_is_char(token_next(sql, at), '('))
		return err_set(e, ERR_INVALID,
			       "expected options in parentheses, as in WITH (FEED_ROWS = 'FULL')");
	do {
		int rc = parse_one(sql, at, &all, e);
		if (rc < 0)
			return rc;
		t = token_next(sql, at);
	} while (token_is_char(t, ','));
	if (!token_is_char(t, ')'))
		return err_set(e, ERR_INVALID, "expected a comma or ) after an option");
	*ret_options = all;
	return 0;
}

void namespace_options_encode(const struct namespace_options *o, struct buf *b)
{
	const char *comma = "";

	buf_put_text(b, "{");
	for (unsigned i = 0; i < NAMESPACE_OPTIONS; i++) {
		if (o->given & 1u << i) {
			buf_printf(b, "%s\"%s\":%u", comma, options[i].name, o->of[i]);
			comma = ",";
		}
	}
	if (o->given & GIVEN_KEEP_LOG)
		buf_printf(b, "%s\"" KEEP_LOG "\":%" PRIu64, comma, o->keep_log_after);
	buf_put_text(b, "}");
}

struct namespace_options namespace_options_decode(struct slice json)
{
	json_t *row = json.n ? json_loadb((const char *)json.p, json.n, 0, NULL) : NULL;
	struct namespace_options o = {0};

	for (unsigned i = 0; row && i < NAMESPACE_OPTIONS; i++) {
		const json_t *value = json_object_get(row, options[i].name);
		o.given |= (uint8_t)((value != NULL) << i);
		o.of[i] = (uint8_t)json_integer_value(value);
	}
	o.opened_s = json_integer_value(json_object_get(row, "opened"));
	o.keep_log_after = (uint64_t)json_integer_value(json_object_get(row, KEEP_LOG));
	json_decref(row);
	return o;
}

static void add_to_list(char *list, size_t size, struct slice item)
{
	size_t n = strlen(list);

	if ((size_t)snprintf(list + n, size - n, "%s%.*s", n ? ", " : "", (int)item.n,
			     (const char *)item.p) >= size - n)
		strcpy(list + size - sizeof "...", "...");
}

struct namespace_options_text namespace_options_text(const struct namespace_options *o)
{
	struct namespace_options_text all;
	char item[64];

	strcpy(all.text, o->unknown);
	for (unsigned i = 0; i < NAMESPACE_OPTIONS; i++) {
		if (o->of[i] == 0 && !(i == OPTION_CONFLICTS && o->given & 1u << i))
			continue;
		if (options[i].words[0])
			snprintf(item, sizeof item, "%s = '%s'", options[i].name,
				 namespace_options_word(o, i));
		else
			snprintf(item, sizeof item, "%s = %u", options[i].name, o->of[i]);
		add_to_list(all.text, sizeof all.text, slice_str(item));
	}
	return all;
}

struct namespace_options namespace_options_read(const char *text)
{
	struct slice list = slice_str(text);
	struct namespace_options all = {0};
	struct err e;

	for (size_t at = 0; (at = token_skip_space(list, at)) < list.n; token_next(list, &at)) {
		struct slice item = token_take_item(list, &at);
		struct namespace_options with_item = all;
		size_t end = 0;
		if (parse_one(item, &end, &with_item, &e) == 0 &&
		    token_peek(item, end).kind == TOKEN_END)
			all = with_item;
		else
			add_to_list(all.unknown, sizeof all.unknown, item);
	}
	return all;
}

const char *namespace_options_word(const struct namespace_options *o, enum namespace_option option)
{
	const char *const *word = options[option].words;

	for (unsigned i = 0; i < o->of[option] && word[1]; i++)
		word++;
	return *word;
}
