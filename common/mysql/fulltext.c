#include "common/mysql/fulltext.h"

#include "common/allowance.h"
#include "common/mysql/letters.h"
#include "common/mysql/text.h"
#include "common/utf8.h"

#include <stdlib.h>
#include <string.h>

#define WORD_LEAST 3 /* letters: innodb_ft_min_token_size */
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

/* The bytes of the text's first character. A byte that is no character counts as a letter. */
static size_t first(struct slice text, bool *ret_letter)
{
	uint32_t c = *text.p;
	size_t n = c < 0x80 ? 1 : utf8_next(text, &c);

	*ret_letter = !n || is_letter(c);
	return n ? n : 1;
}

/* The length of the letters, or of the other characters, at the beginning. */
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

static bool same(struct slice word, struct slice wanted, bool begins, bool folds)
{
	size_t i = 0;

	for (; i < word.n && i < wanted.n && (word.p[i] | wanted.p[i]) < 0x80; i++)
		if ((word.p[i] ^ wanted.p[i]) & (folds ? ~0x20 : ~0))
			return false;
	if (i == wanted.n && i == word.n) /* no two letters differ in that bit but by case */
		return true;
	if (begins)
		word = text_left(word, text_length(wanted, false), false);
	return folds ? letters_compare(word, wanted) == 0 : slice_eq(word, wanted);
}

bool fulltext_is_same(struct fulltext_word a, struct fulltext_word b)
{
	return a.prefix == b.prefix && same(a.text, b.text, false, a.folds);
}

bool fulltext_is_ignored(struct slice word)
{
	static const char *const common[] = {"about", "are", "com",  "for",  "from", "how",
					     "that",  "the", "this", "was",  "what", "when",
					     "where", "who", "will", "with", "und",  "www"};

	if (word.n > strlen("about") && slice_is_ascii(word))
		return false;
	for (size_t i = 0; i < sizeof common / sizeof common[0]; i++)
		if ((*word.p >= 0x80 || (*word.p | 0x20) == *common[i]) &&
		    same(word, slice_str(common[i]), false, true))
			return true;
	return text_length(word, false) < WORD_LEAST;
}

/* --- keys --- */

struct fulltext_key fulltext_key(struct fulltext_word w)
{
	struct fulltext_key k = {.exact = w.folds};

	for (size_t letters = 0; w.text.n; letters++) {
		uint32_t c = *w.text.p;
		size_t n = c < 0x80 ? 1 : utf8_next(w.text, &c);
		uint32_t folded = !n ? 0xff : c >= 0x80 ? letters_fold(c) : c >= 'a' ? c - 32 : c;
		if (letters < sizeof k.start) {
			k.start |= (uint64_t)(folded < 0x80 ? folded : 0x80 | folded % 0x7f)
				   << 8 * letters;
			k.mask = w.prefix ? k.mask << 8 | 0xff : 0;
		}
		k.exact &= letters < sizeof k.start && folded < 0x80;
		k.hash = (k.hash ^ k.hash >> 32 ^ (w.folds ? folded : c)) * 0x9e3779b97f4a7c15u;
		w.text = slice_from(w.text, n ? n : 1);
	}
	k.exact |= !w.prefix;
	return k;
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
	} while (!same(*ret, w.text, w.prefix, w.folds) || fulltext_is_ignored(*ret));
	return true;
}

/* Counts up to `most` matches, and appends them as slices to `found` unless it is NULL. */
static uint32_t find(const struct fulltext_row *row, struct fulltext_word w, uint32_t most,
		     struct buf *found)
{
	uint32_t n = 0;

	for (size_t i = 0; i < row->n && n < most && allowance_spend(row->texts[i].n); i++) {
		struct slice rest = row->texts[i], word;
		bool ascii = slice_is_ascii(w.text) && slice_is_ascii(rest);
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

static int by_letters(const void *a, const void *b, void *folds)
{
	const struct slice *x = a, *y = b;

	return *(const bool *)folds ? letters_compare(*x, *y) : slice_compare(*x, *y);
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
		qsort_r(words, n, sizeof *words, by_letters, &w.folds);
		for (uint32_t i = 1; i < n; i++)
			if (by_letters(&words[i - 1], &words[i], &w.folds) && count.words++ == 1)
				count.times = i;
	}
	buf_done(&found);
	return count;
}

/* Do the phrase's words follow one another here? */
static bool phrase_begins(struct slice text, struct slice phrase, bool folds)
{
	struct slice word, wanted;

	while (fulltext_next_word(&phrase, &wanted))
		if (!fulltext_next_word(&text, &word) || !same(word, wanted, false, folds))
			return false;
	return true;
}

bool fulltext_has_phrase(const struct fulltext_row *row, struct slice phrase, bool folds,
			 bool whole)
{
	struct fulltext_word lead = {.folds = folds};

	do {
		if (!fulltext_next_word(&phrase, &lead.text))
			return false;
	} while (!whole && fulltext_is_ignored(lead.text));
	for (size_t i = 0; i < row->n && allowance_spend(row->texts[i].n); i++)
		for (struct slice rest = row->texts[i], word; fulltext_next_word(&rest, &word);)
			if (same(word, lead.text, false, folds) &&
			    phrase_begins(rest, phrase, folds))
				return true;
	return false;
}

/* How many words of the text to skip before its first n can contain all words of the phrase.
 * -1: they never do. */
static int64_t words_to_skip(struct slice text, struct slice phrase, int64_t n, bool folds)
{
	struct slice word, wanted;
	bool counts = false;

	while (fulltext_next_word(&phrase, &wanted)) {
		struct slice rest = text;
		int64_t place = 0;
		if (fulltext_is_ignored(wanted))
			continue;
		counts = true;
		do {
			if (!fulltext_next_word(&rest, &word))
				return -1;
			place++;
		} while (!same(word, wanted, false, folds));
		if (place > n)
			return place - n;
	}
	return counts ? 0 : -1;
}

bool fulltext_has_near(const struct fulltext_row *row, struct slice phrase, int64_t distance,
		       bool folds)
{
	for (size_t i = 0; i < row->n && allowance_spend(row->texts[i].n); i++) {
		struct slice rest = row->texts[i], word;
		int64_t skip;
		while ((skip = words_to_skip(rest, phrase, distance, folds)) > 0)
			while (skip > 0 && fulltext_next_word(&rest, &word))
				skip--;
		if (skip == 0)
			return true;
	}
	return false;
}
