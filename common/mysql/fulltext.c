#include "common/mysql/fulltext.h"

#include "common/mysql/letters.h"
#include "common/mysql/number.h"
#include "common/mysql/text.h"
#include "common/utf8.h"

#include <ctype.h>
#include <string.h>

#define WORD_LEAST 3	     /* letters: innodb_ft_min_token_size */
#define WORDS_BYTES_MAX 1024 /* what is behind does not count */

/* The keys that a search needs, which are collected in place of counting. */
struct needed {
	struct fulltext_search required, any, last; /* `last`: all of the latest term's */
	unsigned terms;
	uint8_t sign; /* of the term; '+' only outside of groups */
	bool overflows;
};

struct texts {
	struct needed *needed; /* or NULL */
	const struct slice *texts;
	size_t n;
	bool folds; /* case and accents do not matter */
};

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

static struct slice after(struct slice text, size_t n)
{
	return n ? slice_from(text, n) : text;
}

/* Takes the next word of *text; false: there is none. */
static bool next_word(struct slice *text, struct slice *ret)
{
	*text = after(*text, run_of(*text, false));
	*ret = slice_of(text->p, run_of(*text, true));
	*text = after(*text, ret->n);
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

static bool is_short(struct slice word)
{
	static const char *const common[] = {"about", "are", "com",  "for",  "from", "how",
					     "that",  "the", "this", "was",  "what", "when",
					     "where", "who", "will", "with", "und",  "www"};

	if (word.n > strlen("about") && slice_is_ascii(word))
		return false;
	for (size_t i = 0; i < sizeof common / sizeof common[0]; i++)
		if (same(word, slice_str(common[i]), false, true))
			return true;
	return text_length(word, false) < WORD_LEAST;
}

/* --- keys --- */

static struct fulltext_key key_of(struct slice word, unsigned *ret_letters)
{
	struct fulltext_key k = {0};
	unsigned letters = 0;

	for (; word.n && letters < sizeof k.key; letters++) {
		uint32_t c = *word.p;
		size_t n = c < 0x80 ? 1 : utf8_next(word, &c);
		c = !n ? 0xff : c >= 0x80 ? letters_fold(c) : c >= 'a' ? c - 32 : c;
		k.key |= (uint64_t)(c < 0x80 ? c : 0x80 | c % 0x7f) << 8 * letters;
		word = after(word, n ? n : 1);
	}
	k.mask = letters < sizeof k.key ? ~(UINT64_MAX << 8 * letters) : UINT64_MAX;
	*ret_letters = letters;
	return k;
}

uint64_t fulltext_next_key(struct slice *text)
{
	unsigned letters;

	for (struct slice word; next_word(text, &word);) {
		uint64_t key = key_of(word, &letters).key;
		if (letters >= WORD_LEAST)
			return key;
	}
	return 0;
}

static bool add_key(struct fulltext_search *s, struct fulltext_key k)
{
	if (s->n == FULLTEXT_KEYS_MAX)
		return false;
	s->keys[s->n++] = k;
	return true;
}

/* A term is found only in texts that have all of its words, except the short ones. */
static double need(struct needed *n, struct slice words, bool begins)
{
	unsigned letters;

	if (n->sign == '-')
		return 0;
	n->last.n = 0;
	n->terms++;
	for (struct slice word; next_word(&words, &word);) {
		struct fulltext_key k = key_of(word, &letters);
		if (!begins && is_short(word))
			continue;
		k.mask = begins ? k.mask : UINT64_MAX;
		n->overflows |= n->last.n == 0 && !add_key(&n->any, k);
		add_key(&n->last, k);
		if (n->sign == '+')
			add_key(&n->required, k);
	}
	return 0;
}

/* --- scores --- */

/* In ASCII, words with another first letter need no closer look. */
static double count_ascii(struct slice text, struct slice wanted, bool begins, bool folds)
{
	const uint8_t *end = text.p + text.n, lead = *wanted.p | 0x20;
	double n = 0;

	for (const uint8_t *p = text.p; p < end; p++) {
		if ((*p | 0x20) != lead || (p > text.p && is_ascii_letter(p[-1])))
			continue;
		struct slice word = slice_of(p, run_of(slice_of(p, (size_t)(end - p)), true));
		n += word.n && same(word, wanted, begins, folds) && !is_short(word);
	}
	return n;
}

static double count_word(const struct texts *t, struct slice wanted, bool begins)
{
	struct slice word;
	double n = 0;

	if (t->needed)
		return need(t->needed, wanted, begins);
	for (size_t i = 0; i < t->n; i++) {
		struct slice rest = t->texts[i];
		if (rest.n && slice_is_ascii(wanted) && slice_is_ascii(rest))
			n += count_ascii(rest, wanted, begins, t->folds);
		else
			while (next_word(&rest, &word))
				n += same(word, wanted, begins, t->folds) && !is_short(word);
	}
	return n;
}

/* Do the phrase's words follow one another here? */
static bool phrase_begins(struct slice text, struct slice phrase, bool folds)
{
	struct slice word, wanted;

	while (next_word(&phrase, &wanted))
		if (!next_word(&text, &word) || !same(word, wanted, false, folds))
			return false;
	return true;
}

static double count_phrase(const struct texts *t, struct slice phrase)
{
	struct slice word, lead, rest = phrase;
	double n = 0;

	if (t->needed)
		return need(t->needed, phrase, false);
	do { /* common words in front do not count */
		phrase = rest;
		if (!next_word(&rest, &lead))
			return 0;
	} while (is_short(lead));
	for (size_t i = 0; i < t->n; i++)
		for (struct slice from = t->texts[i], at = from; next_word(&at, &word); from = at)
			n += same(word, lead, false, t->folds) &&
			     phrase_begins(from, phrase, t->folds);
	return n;
}

/* How many words of the text to skip before its first n can contain all words of the phrase.
 * -1: they never do. */
static int64_t words_to_skip(struct slice text, struct slice phrase, int64_t n, bool folds)
{
	struct slice word, wanted;
	bool counts = false;

	while (next_word(&phrase, &wanted)) {
		struct slice rest = text;
		int64_t place = 0;
		if (is_short(wanted))
			continue;
		counts = true;
		do {
			if (!next_word(&rest, &word))
				return -1;
			place++;
		} while (!same(word, wanted, false, folds));
		if (place > n)
			return place - n;
	}
	return counts ? 0 : -1;
}

/* "a b" @5 */
static double count_near(const struct texts *t, struct slice phrase, int64_t distance)
{
	struct slice word;

	if (t->needed)
		return need(t->needed, phrase, false);
	for (size_t i = 0; i < t->n; i++) {
		struct slice rest = t->texts[i];
		int64_t skip;
		while ((skip = words_to_skip(rest, phrase, distance, t->folds)) > 0)
			while (skip > 0 && next_word(&rest, &word))
				skip--;
		if (skip == 0)
			return 1;
	}
	return 0;
}

/* Takes the phrase in quotes with which *words begins. */
static struct slice take_phrase(struct slice *words)
{
	const uint8_t *end = memchr(words->p + 1, '"', words->n - 1);
	size_t n = end ? (size_t)(end - words->p) : words->n;
	struct slice phrase = slice_of(words->p + 1, n - 1);

	*words = after(*words, n + (end != NULL));
	return phrase;
}

static double natural(const struct texts *t, struct slice words)
{
	struct slice word;
	double score = 0;

	while (words.n) {
		size_t gap = run_of(words, false);
		const uint8_t *quote = memchr(words.p, '"', gap);
		if (quote && memchr(quote + 1, '"', (size_t)(words.p + words.n - quote) - 1)) {
			words = after(words, (size_t)(quote - words.p));
			score += count_phrase(t, take_phrase(&words));
		} else if (next_word(&words, &word)) {
			score += count_word(t, word, false);
		}
	}
	return score;
}

static double boolean_score(const struct texts *t, struct slice *words, unsigned depth);

/* One word, phrase or group behind its operator. *ret_counts: it is no word that is too short. */
static double term(const struct texts *t, struct slice *words, unsigned depth, bool *ret_counts)
{
	struct slice word;

	*ret_counts = true;
	if (*words->p == '"') {
		struct slice phrase = take_phrase(words), rest = *words;
		while (rest.n && *rest.p == ' ')
			rest = after(rest, 1);
		if (rest.n < 2 || *rest.p != '@' || !isdigit(rest.p[1]))
			return count_phrase(t, phrase);
		next_word(words, &word);
		return count_near(t, phrase, number_read_int(word));
	}
	if (*words->p == '(') {
		*words = slice_of(words->p + 1, words->n - 1);
		return boolean_score(t, words, depth + 1);
	}
	next_word(words, &word);
	bool begins = words->n > 0 && *words->p == '*';
	*ret_counts = begins || !is_short(word);
	return *ret_counts ? count_word(t, word, begins) : 0;
}

static double boolean_score(const struct texts *t, struct slice *words, unsigned depth)
{
	double score = 0;
	bool missing = false, counts, letter;
	uint8_t sign = 0;

	while (words->n > 0 && *words->p != ')') {
		uint8_t c = *words->p;
		size_t n = first(*words, &letter);
		if (!letter && c != '"' && c != '(') {
			sign = isspace(c) ? sign : c;
			*words = after(*words, n);
			continue;
		}
		if (depth >= FULLTEXT_DEPTH_MAX)
			return 0;
		if (t->needed)
			t->needed->sign = sign == '+' && depth ? 0 : sign;
		double found = term(t, words, depth, &counts);
		missing |= counts && ((sign == '+' && found == 0) || (sign == '-' && found > 0));
		score += sign == '-' ? 0 : sign == '~' || sign == '<' ? found / 2 : found;
		sign = 0;
	}
	if (words->n > 0)
		*words = slice_of(words->p + 1, words->n - 1);
	return missing ? 0 : score;
}

double fulltext_score(struct slice words, bool boolean, bool folds, const struct slice *texts,
		      size_t texts_n)
{
	words.n = words.n < WORDS_BYTES_MAX ? words.n : WORDS_BYTES_MAX;
	struct texts t = {.texts = texts, .n = texts_n, .folds = folds};

	return boolean ? boolean_score(&t, &words, 0) : natural(&t, words);
}

bool fulltext_search(struct slice words, bool boolean, struct fulltext_search *ret)
{
	struct needed n = {0};
	struct texts t = {.needed = &n};

	words.n = words.n < WORDS_BYTES_MAX ? words.n : WORDS_BYTES_MAX;
	if (boolean)
		boolean_score(&t, &words, 0);
	else
		natural(&t, words);
	*ret = n.required.n ? n.required : n.terms == 1 ? n.last : n.any;
	ret->all = ret->n && (n.required.n || n.terms == 1);
	return ret->all || !n.overflows;
}
