#include "common/mysql/fulltext_query.h"

#include "common/allowance.h"
#include "common/mysql/number.h"

#include <ctype.h>
#include <stdlib.h>

#define SIGNS "+-<>~"
#define SEPARATORS SIGNS "()\"*@% \n"

static bool is_among(uint8_t c, const char *characters)
{
	return c && strchr(characters, c);
}

/* Takes at least one byte, and then all before one of these characters. */
static struct slice take_until(struct slice *text, const char *characters)
{
	struct slice taken = slice_of(text->p, 1);

	while (taken.n < text->n && !is_among(text->p[taken.n], characters))
		taken.n++;
	*text = slice_from(*text, taken.n);
	return taken;
}

/* Each term uses up a byte of the text, and each mention two, so the arrays cannot overflow. */
static struct fulltext_term *add_term(struct fulltext_query *q, char sign)
{
	q->terms[q->terms_n] = (struct fulltext_term){
		.sign = sign, .size = 1, .from = q->mentions_n, .to = q->mentions_n};
	return &q->terms[q->terms_n++];
}

static void mention(struct fulltext_query *q, struct fulltext_term *t, struct slice text,
		    bool prefix)
{
	struct fulltext_word w = {text, prefix, q->weights};
	uint16_t i = 0;

	if (!allowance_spend(q->words_n * text.n))
		return;
	while (i < q->words_n && !fulltext_is_same(q->words[i], w))
		i++;
	if (i == q->words_n)
		q->words[q->words_n++] = w;
	q->mentions[q->mentions_n++] = i;
	t->to++;
}

/* In +example.org, the sign applies to both words, except in MyISAM. InnoDB also searches for an
 * ignored word, since a row may have it with accents: in boolean mode only for the first word of
 * such a compound, in natural mode only for words of more than two bytes. */
static void read_words(struct fulltext_query *q, char sign, struct slice text, bool star)
{
	struct slice word;

	for (bool first = true; fulltext_next_word(&text, &word); first = false) {
		bool prefix = star && text.n == 0;
		if (prefix || !fulltext_is_ignored(word) ||
		    (first && q->mode == FULLTEXT_BOOLEAN) ||
		    (q->mode == FULLTEXT_NATURAL && word.n > 2))
			mention(q, add_term(q, sign), word, prefix);
		if (q->mode == FULLTEXT_MYISAM)
			sign = 0;
	}
}

static void read_phrase(struct fulltext_query *q, char sign, struct slice *text)
{
	struct fulltext_term *t = add_term(q, sign);
	struct slice word;

	t->phrase = slice_from(take_until(text, "\""), 1);
	for (struct slice rest = t->phrase; fulltext_next_word(&rest, &word);)
		if (!fulltext_is_ignored(word))
			mention(q, t, word, false);
	slice_take(text, "\"");
	while (q->mode == FULLTEXT_BOOLEAN && slice_take(text, " "))
		;
	if (q->mode == FULLTEXT_BOOLEAN && text->n > 1 && *text->p == '@' && isdigit(text->p[1]) &&
	    fulltext_next_word(text, &word))
		t->distance = number_read_int(word);
}

static void read_group(struct fulltext_query *q, char own_sign, struct slice *text, unsigned depth)
{
	struct fulltext_term *group = add_term(q, own_sign);
	bool natural = q->mode == FULLTEXT_NATURAL, myisam = q->mode == FULLTEXT_MYISAM;
	char sign = 0;

	while (text->n && !(depth && slice_take(text, ")"))) {
		uint8_t c = *text->p;
		if (c == '"' && memchr(text->p + 1, '"', text->n - 1)) {
			read_phrase(q, sign, text);
		} else if (natural || !is_among(c, SEPARATORS)) {
			/* For MyISAM, a sign within a word, as in e-mail, is no operator. */
			struct slice words = take_until(text, natural  ? "\""
							      : myisam ? "()\"* "
								       : SEPARATORS);
			while (!myisam && slice_take(text, " "))
				;
			read_words(q, sign, words, slice_begins(*text, "*"));
		} else if (depth < FULLTEXT_DEPTH_MAX && slice_take(text, "(")) {
			read_group(q, sign, text, depth + 1);
		} else {
			q->over_limit |= c == '(';
			*text = slice_from(*text, 1);
			if (is_among(c, SIGNS))
				sign = (char)c;
			if (!myisam || c != ' ')
				continue;
		}
		sign = 0;
	}
	group->is_group = true;
	group->size = (uint16_t)(q->terms + q->terms_n - group);
}

static void read_mode(struct fulltext_query *q, struct slice mode)
{
	int letter = mode.n ? *mode.p : FULLTEXT_NATURAL;
	unsigned weights =
		mode.n > 1 ? (unsigned)number_read_int(slice_from(mode, 1)) : WEIGHTS_NONE;

	q->mode = (enum fulltext_mode)tolower(letter);
	q->weights = weights_name(weights) ? weights_unpadded(weights)
		     : islower(letter)	   ? WEIGHTS_GENERAL
					   : WEIGHTS_CODE_POINTS;
}

struct fulltext_query *fulltext_query_new(struct slice mode, struct slice text)
{
	bool too_long = text.n > FULLTEXT_BYTES_MAX;

	text.n = too_long ? 0 : text.n;
	size_t terms = text.n + 1, words = text.n / 2 + 1;
	struct fulltext_query *q =
		calloc(1, sizeof *q + terms * sizeof *q->terms + sizeof *q->totals + text.n +
				  words * (sizeof(uint64_t) + sizeof *q->words +
					   2 * sizeof(uint16_t) + sizeof(bool)));
	if (!q)
		return NULL;
	q->totals = (struct fulltext_totals *)(q->terms + terms);
	q->words = (struct fulltext_word *)(q->totals->words + words);
	q->mentions = (uint16_t *)(q->words + words);
	q->matched = q->mentions + words;
	q->counted = (bool *)(q->matched + words);
	if (text.n)
		text.p = memcpy(q->counted + words, text.p, text.n);

	read_mode(q, mode);
	q->over_limit = too_long;
	read_group(q, 0, &text, 0);
	return q;
}

static bool add_key(const struct fulltext_query *q, uint16_t at, struct fulltext_search *s)
{
	if (s->n == FULLTEXT_KEYS_MAX)
		return false;
	s->keys[s->n++] = fulltext_key(q->words[q->mentions[at]]);
	return true;
}

bool fulltext_query_keys(const struct fulltext_query *q, struct fulltext_search *ret)
{
	const struct fulltext_term *t, *end = q->terms + q->terms_n;

	ret->n = 0;
	for (t = q->terms + 1; t < end; t += t->size)
		for (uint16_t i = t->from; i < t->to && (t->sign == '+' || q->terms_n == 2); i++)
			add_key(q, i, ret);
	ret->all = ret->n > 0;
	for (t = q->terms + 1; t < end && !ret->all; t += t->sign == '-' ? t->size : 1)
		if (t->sign != '-' && t->from < t->to && !add_key(q, t->from, ret))
			return false;
	return !q->over_limit;
}
