#include "console/testing/load/deploy/yaml_out.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

static int take(void *ctx, unsigned char *text, size_t n)
{
	struct buf *b = ctx;

	buf_append(b, text, n);
	return buf_ok(b);
}

static void emit(struct yaml_out *y, yaml_event_t *event, int made)
{
	/* The emitter frees the event, also if it fails. */
	y->failed |= !made || !yaml_emitter_emit(&y->emitter, event);
}

void yaml_out_begin(struct yaml_out *y, struct buf *b)
{
	yaml_event_t event;

	memset(y, 0, sizeof *y);
	if (!yaml_emitter_initialize(&y->emitter)) {
		y->failed = true;
		return;
	}
	yaml_emitter_set_output(&y->emitter, take, b);
	yaml_emitter_set_width(&y->emitter, -1);
	yaml_emitter_set_unicode(&y->emitter, 1);
	emit(y, &event, yaml_stream_start_event_initialize(&event, YAML_UTF8_ENCODING));
	if (!y->failed)
		emit(y, &event, yaml_document_start_event_initialize(&event, NULL, NULL, NULL, 1));
}

int yaml_out_done(struct yaml_out *y, struct err *e)
{
	yaml_event_t event;

	assert(y->failed || y->depth == 0);
	if (!y->failed)
		emit(y, &event, yaml_document_end_event_initialize(&event, 1));
	if (!y->failed)
		emit(y, &event, yaml_stream_end_event_initialize(&event));
	yaml_error_type_t why = y->emitter.error;
	yaml_emitter_delete(&y->emitter);
	if (!y->failed)
		return 0;
	if (why == YAML_WRITER_ERROR)
		return err_set(e, ERR_LIMIT, "the file would be too large");
	return err_set(e, ERR_INVALID, "a string is not UTF-8, or there is no memory for it");
}

/* --- texts --- */

/* Numbers, and words that some readers take for something else. */
static bool looks_special(const char *s, size_t n)
{
	static const char *const words[] = {"true", "false", "yes", "no", "on",
					    "off",  "null",  "y",   "n"};

	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		if (strlen(words[i]) == n && strncasecmp(words[i], s, n) == 0)
			return true;
	}
	return false;
}

static bool is_plain(const char *s, size_t n)
{
	size_t dashes = n > 2 && s[0] == '-' && s[1] == '-' ? 2 : 0;

	if (n == 0 || looks_special(s, n))
		return false;
	if (!isalpha((unsigned char)s[dashes]) && !(s[0] == '/' && n > 1))
		return false;
	for (size_t i = 0; i < n; i++) {
		if (!isascii(s[i]) || (!isalnum((unsigned char)s[i]) && !strchr("/._:@=+-", s[i])))
			return false;
	}
	return s[n - 1] != ':';
}

static void put_scalar(struct yaml_out *y, const char *s, size_t n, bool plain,
		       yaml_scalar_style_t style)
{
	yaml_event_t event;

	if (y->failed)
		return;
	/* The cast takes away a const that libyaml forgot; it copies the text. */
	emit(y, &event,
	     yaml_scalar_event_initialize(&event, NULL, NULL,
					  (yaml_char_t *)(uintptr_t)(n ? s : ""), (int)n, plain, 1,
					  plain ? YAML_PLAIN_SCALAR_STYLE : style));
}

static void put_text(struct yaml_out *y, const char *text)
{
	size_t n = strlen(text);

	put_scalar(y, text, n, is_plain(text, n), YAML_DOUBLE_QUOTED_SCALAR_STYLE);
}

static void put_key(struct yaml_out *y, const char *key)
{
	assert((y->depth > 0 && y->inside[y->depth - 1] == '{') == (key != NULL));
	if (key)
		put_text(y, key);
}

void yaml_out_text(struct yaml_out *y, const char *key, const char *text)
{
	put_key(y, key);
	if (!y->dollars || !strchr(text, '$')) {
		put_text(y, text);
		return;
	}
	struct buf twice;
	buf_init(&twice, 2 * strlen(text) + 1);
	for (; *text; text++)
		buf_append(&twice, *text == '$' ? "$$" : text, *text == '$' ? 2 : 1);
	y->failed |= !buf_ok(&twice);
	put_text(y, buf_str(&twice));
	buf_done(&twice);
}

void yaml_out_long_text(struct yaml_out *y, const char *key, struct slice text)
{
	put_key(y, key);
	put_scalar(y, (const char *)text.p, text.n, false, YAML_LITERAL_SCALAR_STYLE);
}

void yaml_out_number(struct yaml_out *y, const char *key, uint64_t n)
{
	char text[24];

	put_key(y, key);
	put_scalar(y, text, (size_t)snprintf(text, sizeof text, "%llu", (unsigned long long)n),
		   true, YAML_ANY_SCALAR_STYLE);
}

void yaml_out_bool(struct yaml_out *y, const char *key, bool value)
{
	put_key(y, key);
	put_scalar(y, value ? "true" : "false", value ? 4 : 5, true, YAML_ANY_SCALAR_STYLE);
}

/* --- maps and lists --- */

static void push(struct yaml_out *y, char kind)
{
	assert(y->depth < YAML_OUT_DEPTH_MAX);
	y->inside[y->depth++] = kind;
}

static void begin_map(struct yaml_out *y, const char *key, yaml_mapping_style_t style)
{
	yaml_event_t event;

	put_key(y, key);
	push(y, '{');
	if (!y->failed)
		emit(y, &event, yaml_mapping_start_event_initialize(&event, NULL, NULL, 1, style));
}

static void begin_list(struct yaml_out *y, const char *key, yaml_sequence_style_t style)
{
	yaml_event_t event;

	put_key(y, key);
	push(y, '[');
	if (!y->failed)
		emit(y, &event, yaml_sequence_start_event_initialize(&event, NULL, NULL, 1, style));
}

void yaml_out_map(struct yaml_out *y, const char *key)
{
	begin_map(y, key, YAML_BLOCK_MAPPING_STYLE);
}

void yaml_out_short_map(struct yaml_out *y, const char *key)
{
	begin_map(y, key, YAML_FLOW_MAPPING_STYLE);
}

void yaml_out_list(struct yaml_out *y, const char *key)
{
	begin_list(y, key, YAML_BLOCK_SEQUENCE_STYLE);
}

void yaml_out_short_list(struct yaml_out *y, const char *key)
{
	begin_list(y, key, YAML_FLOW_SEQUENCE_STYLE);
}

void yaml_out_end(struct yaml_out *y)
{
	yaml_event_t event;

	assert(y->depth > 0);
	bool map = y->inside[--y->depth] == '{';
	if (!y->failed)
		emit(y, &event,
		     map ? yaml_mapping_end_event_initialize(&event)
			 : yaml_sequence_end_event_initialize(&event));
}
