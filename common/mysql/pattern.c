#include "common/mysql/pattern.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#define STEPS_MAX 5000000
#define HEAP_KIB_MAX 65536

struct pattern {
	pcre2_code *code;
	pcre2_match_data *match;
	pcre2_match_context *bounds;
};

int pattern_new(struct pattern **ret_pattern, struct slice text, bool fold, struct err *e)
{
	uint32_t options =
		PCRE2_UTF | PCRE2_UCP | PCRE2_MATCH_INVALID_UTF | (fold ? PCRE2_CASELESS : 0);
	PCRE2_UCHAR why[128];
	PCRE2_SIZE at;
	int number;

	if (text.n > PATTERN_BYTES_MAX)
		return err_set(e, ERR_LIMIT, "Regex error 'longer than %d bytes'",
			       PATTERN_BYTES_MAX);
	struct pattern *p = calloc(1, sizeof *p);
	if (!p)
		return err_set(e, ERR_NOMEM, "no memory for a regular expression");
	p->code = pcre2_compile(text.n ? text.p : (const uint8_t *)"", text.n, options, &number,
				&at, NULL);
	if (!p->code) {
		pcre2_get_error_message(number, why, sizeof why);
		free(p);
		return err_set(e, ERR_INVALID, "Regex error '%s at offset %zu'", (const char *)why,
			       (size_t)at);
	}
	p->match = pcre2_match_data_create_from_pattern(p->code, NULL);
	p->bounds = pcre2_match_context_create(NULL);
	if (!p->match || !p->bounds) {
		pattern_free(p);
		return err_set(e, ERR_NOMEM, "no memory for a regular expression");
	}
	pcre2_set_match_limit(p->bounds, STEPS_MAX);
	pcre2_set_heap_limit(p->bounds, HEAP_KIB_MAX);
	*ret_pattern = p;
	return 0;
}

void pattern_free(struct pattern *p)
{
	if (!p)
		return;
	pcre2_match_context_free(p->bounds);
	pcre2_match_data_free(p->match);
	pcre2_code_free(p->code);
	free(p);
}

int pattern_search(struct pattern *p, struct slice text, size_t from, size_t *ret_begin,
		   size_t *ret_end)
{
	int rc = pcre2_match(p->code, text.n ? text.p : (const uint8_t *)"", text.n, from, 0,
			     p->match, p->bounds);

	if (rc == PCRE2_ERROR_NOMATCH)
		return 0;
	if (rc < 0)
		return ERR_LIMIT;
	const PCRE2_SIZE *places = pcre2_get_ovector_pointer(p->match);
	*ret_begin = places[0];
	*ret_end = places[1];
	return 1;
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
		group = pcre2_substring_number_from_name(p->code, (PCRE2_SPTR)name);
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

/* Where the search goes on: behind the match, or behind an empty one at the next character. */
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
	for (; from <= text.n; from = behind(text, *ret_begin, *ret_end), n--) {
		int rc = pattern_search(p, text, from, ret_begin, ret_end);
		if (rc <= 0 || n <= 1)
			return rc;
	}
	return 0;
}

int pattern_replace(struct pattern *p, struct slice text, size_t from, int64_t n, struct slice with,
		    struct buf *b)
{
	size_t done = 0, begin, end;
	int64_t seen = 0;
	int rc;

	while (text.n && from <= text.n && buf_ok(b) &&
	       (rc = pattern_search(p, text, from, &begin, &end)) != 0) {
		if (rc < 0)
			return rc;
		from = behind(text, begin, end);
		if (end < begin || begin < done || (n > 0 && ++seen != n))
			continue;
		buf_append(b, text.p + done, begin - done);
		put_with(p, text, with, b);
		done = end;
	}
	buf_append(b, text.p + done, text.n - done);
	return 0;
}
