#include "common/mysql/fulltext.h"

#include "common/allowance.h"
#include "common/mysql/text.h"
#include "common/utf8.h"

#include <stdlib.h>
#include <string.h>

#define WORD_LEAST 3 /* letters: innodb_ft_min_token_size */
#define WORD_MOST 84 /* innodb_ft_max_token_size */
#define FOUND_BYTES_MAX (1u << 30)

static bool is_ascii_letter(uint8_t c)
{
	return (uint8_t)((c | 0x20) - 'a') < 26 || (uint8_t)(c - '0') < 10 || c == '_';
}

/* Beyond ASCII, these blocks have punctuation, spaces and symbols. */
static bool is_letter(uint32_t c)
{
	static const uint32_t others[][2] = {
		{0x80, 0xa9},	  {0xab, 0xb4},	    {0xb6, 0xb9},     {0xbb, 0xbf},
		{0xd7, 0xd7},	  {0xf7, 0xf7},	    {0x60c, 0x60c},   {0x61f, 0x61f},
		{0x964, 0x965},	  {0x2000, 0x2bff}, {0x3000, 0x3004}, {0x3008, 0x3020},
		{0xfe00, 0xfe6f}, {0xfeff, 0xff0f}, {0xff1a, 0xff20}, {0x10000, 0x10ffff}};

	for (size_t i = 0; c >= 0x80 && i < sizeof others / sizeof others[0]; i++)
		if (c >= others[i][0] && c <= others[i][1])
			return false;
	return c >= 0x80 || is_ascii_letter((uint8_t)c);
}

/* The length in bytes of the first character. An invalid UTF-8 byte counts as a letter. */
static size_t first(struct slice text, bool *ret_letter)
{
	uint32_t c = *text.p;
	size_t n = c < 0x80 ? 1 : utf8_next(text, &c);

	*ret_letter = !n || is_letter(c);
	return n ? n : 1;
}

/* The length in bytes of the leading run of letters, or of non-letters if `letters` is false. */
static size_t run_of(struct slice text, bool letters)
{
	size_t at = 0;
	bool letter;

	for (size_t n; at < text.n; at += n) {
		while (at < text.n && text.p[at] < 0x80 && is_ascii_letter(text.p[at]) == letters)
			at++;
		if (at == text.n || text.p[at] < 0x80)
			break;
		n = first(slice_from(text, at), &letter);
		if (letter != letters)
			break;
	}
	return at;
}

bool fulltext_next_word(struct slice *text, struct slice *ret)
{
	*text = slice_from(*text, run_of(*text, false));
	*ret = slice_of(text->p, run_of(*text, true));
	*text = slice_from(*text, ret->n);
	return ret->n > 0;
}

/* Whether the collation treats different ASCII letters as unequal, apart from their case. */
static bool keeps_ascii_apart(enum weights weights)
{
	return weights < WEIGHTS_TAILORED;
}

static bool same(struct slice word, struct slice wanted, bool begins, enum weights weights)
{
	return begins ? weights_begin_with(weights, word, wanted)
		      : weights_compare(weights, word, wanted) == 0;
}

bool fulltext_is_same(struct fulltext_word a, struct fulltext_word b)
{
	return a.prefix == b.prefix && same(a.text, b.text, false, a.weights);
}

bool fulltext_is_ignored(struct slice word)
{
	static const char *const common[] = {"about", "are", "com",  "for",  "from", "how",
					     "that",  "the", "this", "was",  "what", "when",
					     "where", "who", "will", "with", "und",  "www"};
	size_t letters = slice_is_ascii(word) ? word.n : (size_t)text_length(word, false);

	if (letters < WORD_LEAST || letters > WORD_MOST)
		return true;
	for (size_t i = 0; word.n <= strlen("about") && i < sizeof common / sizeof common[0]; i++)
		if ((*word.p | 0x20) == *common[i] && slice_eq_nocase(word, slice_str(common[i])))
			return true;
	return false;
}

struct fulltext_key fulltext_key(struct fulltext_word w)
{
	return (struct fulltext_key){weights_digest(w.weights, w.text), w.prefix};
}

/* --- finding --- */

/* Takes the next word of *text that matches. In ASCII, words with another first letter need no
 * closer look. */
static bool next_match(struct slice *text, struct fulltext_word w, bool ascii, struct slice *ret)
{
	const uint8_t lead = *w.text.p | 0x20;

	do {
		size_t at = 0;
		while (ascii && at < text->n &&
		       ((text->p[at] | 0x20) != lead || (at && is_ascii_letter(text->p[at - 1]))))
			at++;
		*text = slice_from(*text, at);
		if (!fulltext_next_word(text, ret))
			return false;
	} while (!same(*ret, w.text, w.prefix, w.weights) || fulltext_is_ignored(*ret));
	return true;
}

/* Counts up to `most` matches, and appends them as slices to `found` unless it is NULL. */
static uint32_t find(const struct fulltext_row *row, struct fulltext_word w, uint32_t most,
		     struct buf *found)
{
	uint32_t n = 0;

	for (size_t i = 0; i < row->n && n < most && allowance_spend(row->texts[i].n); i++) {
		struct slice rest = row->texts[i], word;
		bool ascii = keeps_ascii_apart(w.weights) && slice_is_ascii(w.text) &&
			     slice_is_ascii(rest);
		for (; n < most && next_match(&rest, w, ascii, &word); n++)
			if (found)
				buf_append(found, &word, sizeof word);
	}
	return n;
}

bool fulltext_has(const struct fulltext_row *row, struct fulltext_word w)
{
	return find(row, w, 1, NULL);
}

static int by_letters(const void *a, const void *b, void *weights)
{
	const struct slice *x = a, *y = b;

	return weights_compare(*(const enum weights *)weights, *x, *y);
}

struct fulltext_count fulltext_count(const struct fulltext_row *row, struct fulltext_word w)
{
	struct buf found;

	buf_init(&found, FOUND_BYTES_MAX);
	uint32_t n = find(row, w, UINT32_MAX, w.prefix ? &found : NULL);
	struct fulltext_count count = {n > 0, n};
	if (!buf_ok(&found) && allowance_current)
		allowance_end(allowance_current, ALLOWANCE_NO_MEMORY);
	if (w.prefix && n > 1 && buf_ok(&found)) {
		struct slice *words = (struct slice *)found.data;
		qsort_r(words, n, sizeof *words, by_letters, &w.weights);
		for (uint32_t i = 1; i < n; i++)
			if (by_letters(&words[i - 1], &words[i], &w.weights) && count.words++ == 1)
				count.times = i;
	}
	buf_done(&found);
	return count;
}

/* --- phrases --- */

static bool is_phrase_word(struct slice word, struct slice wanted, enum weights weights)
{
	return same(word, wanted, false, weights) &&
	       (!fulltext_is_ignored(word) || fulltext_is_ignored(wanted));
}

/* Do the phrase's words follow one another here? */
static bool phrase_begins(struct slice text, struct slice phrase, enum weights weights)
{
	struct slice word, wanted;

	while (fulltext_next_word(&phrase, &wanted))
		if (!fulltext_next_word(&text, &word) || !is_phrase_word(word, wanted, weights))
			return false;
	return true;
}

bool fulltext_has_phrase(const struct fulltext_row *row, struct slice phrase, enum weights weights,
			 bool whole)
{
	struct slice lead;

	do {
		if (!fulltext_next_word(&phrase, &lead))
			return false;
	} while (!whole && fulltext_is_ignored(lead));
	for (size_t i = 0; i < row->n && allowance_spend(row->texts[i].n); i++)
		for (struct slice rest = row->texts[i], word; fulltext_next_word(&rest, &word);)
			if (is_phrase_word(word, lead, weights) &&
			    phrase_begins(rest, phrase, weights))
				return true;
	return false;
}

/* A position among the words of all columns. */
struct word_position {
	const struct fulltext_row *row;
	size_t next_column;
	struct slice rest;
};

static bool next_in_row(struct word_position *p, struct slice *ret)
{
	while (!p->rest.n || !fulltext_next_word(&p->rest, ret)) {
		if (p->next_column == p->row->n)
			return false;
		p->rest = p->row->texts[p->next_column++];
	}
	return allowance_spend(ret->n);
}

/* How many words to skip before the next n can contain all words of the phrase. -1: they never do.
 */
static int64_t words_to_skip(struct word_position from, struct slice phrase, int64_t n,
			     enum weights weights)
{
	struct slice word, wanted;
	bool counts = false;

	while (fulltext_next_word(&phrase, &wanted)) {
		struct word_position p = from;
		int64_t place = 0;
		if (fulltext_is_ignored(wanted))
			continue;
		counts = true;
		do {
			if (!next_in_row(&p, &word))
				return -1;
			place++;
		} while (!is_phrase_word(word, wanted, weights));
		if (place > n)
			return place - n;
	}
	return counts ? 0 : -1;
}

bool fulltext_has_near(const struct fulltext_row *row, struct slice phrase, int64_t distance,
		       enum weights weights)
{
	struct word_position p = {.row = row};
	struct slice word;
	int64_t skip;

	while ((skip = words_to_skip(p, phrase, distance, weights)) > 0)
		while (skip > 0 && next_in_row(&p, &word))
			skip--;
	return skip == 0;
}
