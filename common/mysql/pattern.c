#include "common/mysql/pattern.h"

#include "common/allowance.h"
#include "common/utf8.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#define STEPS_MAX 5000000
#define HEAP_KIB_MAX 65536
#define SHORT_BYTES 256	 /* a text of this size is first searched without being watched, */
#define SHORT_STEPS 2000 /* with so many steps from each position */
#define CALLOUT_STEPS 32

/* PCRE2's limit on steps applies anew at each position of the text, so it does not bound a search.
 * A watched search reports each of its steps, which is slower. If the text may be invalid UTF-8,
 * PCRE2 checks the rest of it in each call, which would make a series of searches quadratic. */
enum variant { UNWATCHED, WATCHED, WATCHED_VALID, VARIANTS_N };

struct pattern {
	pcre2_code *codes[VARIANTS_N]; /* the watched ones are compiled when they are needed */
	pcre2_match_data *match;
	pcre2_match_context *bounds;
	size_t position; /* at the last step */
	bool fold, too_large_to_watch;
	size_t text_n;
	uint8_t text[];
};

static pcre2_code *compile(const struct pattern *p, enum variant v, int *ret_error,
			   PCRE2_SIZE *ret_at)
{
	uint32_t options = PCRE2_UTF | PCRE2_UCP | (p->fold ? PCRE2_CASELESS : 0) |
			   (v == WATCHED_VALID ? 0 : PCRE2_MATCH_INVALID_UTF) |
			   (v == UNWATCHED ? 0 : PCRE2_AUTO_CALLOUT);

	return pcre2_compile(p->text, p->text_n, options, ret_error, ret_at, NULL);
}

static int on_step(pcre2_callout_block *step, void *pattern)
{
	struct pattern *p = pattern;
	size_t moved =
		step->current_position > p->position ? step->current_position - p->position : 0;

	p->position = step->current_position;
	return allowance_spend(CALLOUT_STEPS + moved) ? 0 : PCRE2_ERROR_CALLOUT;
}

int pattern_new(struct pattern **ret_pattern, struct slice text, bool fold, struct err *e)
{
	PCRE2_UCHAR why[128];
	PCRE2_SIZE at;
	int number;

	if (text.n > PATTERN_BYTES_MAX)
		return err_set(e, ERR_LIMIT, "Regex error 'longer than %d bytes'",
			       PATTERN_BYTES_MAX);
	struct pattern *p = calloc(1, sizeof *p + text.n + 1);
	if (!p)
		return err_set(e, ERR_NOMEM, "no memory for a regular expression");
	if (text.n)
		memcpy(p->text, text.p, text.n);
	p->text_n = text.n;
	p->fold = fold;
	p->codes[UNWATCHED] = compile(p, UNWATCHED, &number, &at);
	if (!p->codes[UNWATCHED]) {
		pcre2_get_error_message(number, why, sizeof why);
		free(p);
		return err_set(e, ERR_INVALID, "Regex error '%s at offset %zu'", (const char *)why,
			       (size_t)at);
	}
	p->match = pcre2_match_data_create_from_pattern(p->codes[UNWATCHED], NULL);
	p->bounds = pcre2_match_context_create(NULL);
	if (!p->match || !p->bounds) {
		pattern_free(p);
		return err_set(e, ERR_NOMEM, "no memory for a regular expression");
	}
	pcre2_set_heap_limit(p->bounds, HEAP_KIB_MAX);
	pcre2_set_callout(p->bounds, on_step, p);
	*ret_pattern = p;
	return 0;
}

void pattern_free(struct pattern *p)
{
	if (!p)
		return;
	pcre2_match_context_free(p->bounds);
	pcre2_match_data_free(p->match);
	for (int i = 0; i < VARIANTS_N; i++)
		pcre2_code_free(p->codes[i]);
	free(p);
}

static bool is_unicode_escape(struct slice text)
{
	size_t n = 2;

	while (n < 6 && n < text.n && isxdigit(text.p[n]))
		n++;
	return n == 6 && slice_begins(text, "\\u");
}

/* Translates what the text begins with. Returns how many bytes that was. */
static size_t put_translated(struct slice text, bool fold, struct buf *b)
{
	size_t n = *text.p == '\\' && text.n > 1 ? 2 : 1;

	if (is_unicode_escape(text)) {
		buf_printf(b, "\\x{%.4s}", (const char *)text.p + 2);
		return strlen("\\u00e9");
	}
	bool cased = slice_begins(text, "[:upper:]") || slice_begins(text, "[:lower:]");
	if ((cased && fold) || slice_begins(text, "[:punct:]")) {
		buf_printf(b, "\\p{%s}", cased ? "L&" : "P");
		return strlen("[:punct:]");
	}
	if (slice_begins(text, "\\Q")) { /* quoted up to \E */
		const uint8_t *end = memmem(text.p, text.n, "\\E", 2);
		n = end ? (size_t)(end - text.p) : text.n;
	}
	buf_append(b, text.p, n);
	return n;
}

void pattern_from_icu(struct slice text, bool fold, struct buf *b)
{
	buf_printf(b, "(*ANY)");
	while (text.n)
		text = slice_from(text, put_translated(text, fold, b));
}

static int match(struct pattern *p, enum variant v, uint32_t steps_max, struct slice text,
		 size_t from)
{
	pcre2_set_match_limit(p->bounds, steps_max);
	return pcre2_match(p->codes[v], text.n ? text.p : (const uint8_t *)"", text.n, from,
			   v == WATCHED_VALID ? PCRE2_NO_UTF_CHECK : 0, p->match, p->bounds);
}

static int match_watched(struct pattern *p, struct slice text, bool valid, size_t from)
{
	enum variant v = valid && (from >= text.n || (text.p[from] & 0xc0) != 0x80) ? WATCHED_VALID
										    : WATCHED;
	PCRE2_SIZE at;
	int number;

	if (!p->codes[v] && !p->too_large_to_watch)
		p->too_large_to_watch = !(p->codes[v] = compile(p, v, &number, &at));
	if (!allowance_spend(p->codes[v] && v == WATCHED_VALID ? CALLOUT_STEPS : text.n))
		return PCRE2_ERROR_CALLOUT;
	p->position = from;
	return match(p, p->codes[v] ? v : UNWATCHED, STEPS_MAX, text, from);
}

static bool is_long_and_valid(struct slice text)
{
	return text.n > SHORT_BYTES && utf8_sound(text) == text.n;
}

static int search(struct pattern *p, struct slice text, bool valid, size_t from, size_t *ret_begin,
		  size_t *ret_end)
{
	int rc = PCRE2_ERROR_MATCHLIMIT;

	if (text.n <= SHORT_BYTES && allowance_spend(CALLOUT_STEPS * text.n))
		rc = match(p, UNWATCHED, SHORT_STEPS, text, from);
	if (rc == PCRE2_ERROR_MATCHLIMIT)
		rc = match_watched(p, text, valid, from);
	if (rc == PCRE2_ERROR_NOMATCH)
		return 0;
	if (rc < 0)
		return ERR_LIMIT;
	const PCRE2_SIZE *places = pcre2_get_ovector_pointer(p->match);
	*ret_begin = places[0];
	*ret_end = places[1];
	return 1;
}

int pattern_search(struct pattern *p, struct slice text, size_t from, size_t *ret_begin,
		   size_t *ret_end)
{
	return search(p, text, is_long_and_valid(text), from, ret_begin, ret_end);
}

/* Reads "1" or "{name}" at *at, after a dollar sign. Returns the group, or -1 if there is none. */
static int read_group(const struct pattern *p, struct slice with, size_t *at)
{
	uint32_t groups = pcre2_get_ovector_count(p->match);
	const uint8_t *begin = with.p + *at, *end = memchr(begin, '}', with.n - *at);
	char name[33];
	int group = -1;

	if (end && *begin == '{' && end - begin <= (ptrdiff_t)sizeof name) {
		snprintf(name, sizeof name, "%.*s", (int)(end - begin - 1), begin + 1);
		group = pcre2_substring_number_from_name(p->codes[UNWATCHED], (PCRE2_SPTR)name);
		*at += group < 0 ? 0 : (size_t)(end - begin) + 1;
		return group < 0 ? -1 : group;
	}
	for (; *at < with.n && isdigit(with.p[*at]); ++*at) {
		int longer = (group < 0 ? 0 : 10 * group) + with.p[*at] - '0';
		if ((uint32_t)longer >= groups)
			break;
		group = longer;
	}
	return group;
}

static void put_with(const struct pattern *p, struct slice text, struct slice with, struct buf *b)
{
	const PCRE2_SIZE *places = pcre2_get_ovector_pointer(p->match);

	for (size_t at = 0; at < with.n;) {
		uint8_t c = with.p[at++];
		int group = c == '$' ? read_group(p, with, &at) : -1;
		if (c == '\\' && at < with.n && isdigit(c = with.p[at++]))
			group = c - '0';
		if (group < 0)
			buf_append(b, &c, 1);
		else if ((uint32_t)group < pcre2_get_ovector_count(p->match) &&
			 places[2 * group] != PCRE2_UNSET)
			buf_append(b, text.p + places[2 * group],
				   places[2 * group + 1] - places[2 * group]);
	}
}

/* Where to search next: at the end of the match, or one character further if it is empty. */
static size_t behind(struct slice text, size_t begin, size_t end)
{
	if (end > begin)
		return end;
	do
		begin++;
	while (begin < text.n && (text.p[begin] & 0xc0) == 0x80);
	return begin;
}

int pattern_search_nth(struct pattern *p, struct slice text, size_t from, int64_t n,
		       size_t *ret_begin, size_t *ret_end)
{
	bool valid = is_long_and_valid(text);

	for (; from <= text.n; from = behind(text, *ret_begin, *ret_end), n--) {
		int rc = search(p, text, valid, from, ret_begin, ret_end);
		if (rc <= 0 || n <= 1)
			return rc;
	}
	return 0;
}

int pattern_replace(struct pattern *p, struct slice text, size_t from, int64_t n, struct slice with,
		    struct buf *b)
{
	size_t done = 0, begin, end;
	bool valid = is_long_and_valid(text);
	int64_t seen = 0;
	int rc;

	while (text.n && from <= text.n && buf_ok(b) &&
	       (rc = search(p, text, valid, from, &begin, &end)) != 0) {
		if (rc < 0)
			return rc;
		from = behind(text, begin, end);
		if (end < begin || begin < done || (n > 0 && ++seen != n))
			continue;
		buf_append(b, text.p + done, begin - done);
		put_with(p, text, with, b);
		allowance_spend(with.n);
		done = end;
	}
	buf_append(b, text.p + done, text.n - done);
	return 0;
}
