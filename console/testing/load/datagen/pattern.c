#include "console/testing/load/datagen/pattern.h"

#include "console/testing/load/datagen/ids.h"
#include "console/testing/load/datagen/mix.h"
#include "console/testing/load/datagen/number.h"
#include "console/testing/load/datagen/tree.h"
#include "console/testing/load/datagen/words.h"

#include <stdlib.h>
#include <string.h>

#define PIECES_MAX 64
#define SENTENCE_WORDS_MAX 12
#define SENTENCES_MAX 6

enum piece_kind {
	PIECE_LITERAL,
	PIECE_INDEX,
	PIECE_UUID,
	PIECE_RAND,
	PIECE_LETTERS,
	PIECE_HEX,
	PIECE_BYTE,
	PIECE_SENTENCE,
	PIECE_TEXT,
	PIECE_WORD,
};

struct piece {
	enum piece_kind kind;
	uint32_t n; /* LITERAL: bytes; RAND, LETTERS, HEX: digits */
	const char *text;
	const struct word_list *list;
	size_t least, most; /* bytes that it makes */
};

struct pattern {
	uint32_t n;
	struct piece pieces[];
};

static const struct {
	const char *name;
	enum piece_kind kind;
	uint32_t n_max; /* 0: takes no number */
	uint32_t least, most;
} marks[] = {
	{"index", PIECE_INDEX, 0, 1, 20},
	{"uuid", PIECE_UUID, 0, UUID_TEXT_BYTES, UUID_TEXT_BYTES},
	{"rand", PIECE_RAND, 18, 0, 0},
	{"letters", PIECE_LETTERS, 1000, 0, 0},
	{"hex", PIECE_HEX, 1000, 0, 0},
	{"byte", PIECE_BYTE, 0, 1, 3},
	{"sentence", PIECE_SENTENCE, 0, 4, SENTENCE_WORDS_MAX * 9},
	{"text", PIECE_TEXT, 0, 4, SENTENCES_MAX *SENTENCE_WORDS_MAX * 9},
};
#define MARKS_N (sizeof marks / sizeof marks[0])

static const struct word_list *list_of(const char *name)
{
	const struct word_list *l = word_lists;

	while (l->name && strcmp(l->name, name) != 0)
		l++;
	return l->name ? l : NULL;
}

static int refuse_mark(const char *name, struct err *e)
{
	const char *names[MARKS_N + 32];
	size_t n = 0;

	while (n < MARKS_N) {
		names[n] = marks[n].name;
		n++;
	}
	for (size_t i = 0; word_lists[i].name && n < MARKS_N + 31; i++)
		names[n++] = word_lists[i].name;
	names[n] = NULL;
	const char *near = tree_nearest(name, names);
	return err_set(e, ERR_INVALID,
		       "unknown placeholder {%.30s}; %s%s%s use {index}, {uuid}, {rand:N}, "
		       "{first_name}, {last_name}, {city}, {word}, {sentence} and more",
		       name, near ? "perhaps {" : "", near ? near : "", near ? "};" : "");
}

/* Reads "name" or "name:N". */
static int read_mark(const char *text, size_t n, struct piece *ret_piece, struct err *e)
{
	char name[32];
	size_t name_n = strcspn(text, ":}");
	uint32_t number = 0;

	if (name_n >= sizeof name)
		name_n = sizeof name - 1;
	memcpy(name, text, name_n);
	name[name_n] = 0;
	for (size_t i = name_n + 1; i < n && number < 10000; i++)
		number = number * 10 + (uint32_t)(text[i] - '0');
	for (size_t i = 0; i < MARKS_N; i++) {
		if (strcmp(marks[i].name, name) != 0)
			continue;
		if (marks[i].n_max ? number < 1 || number > marks[i].n_max : n != name_n)
			return err_set(e, ERR_INVALID,
				       marks[i].n_max ? "{%s:N} takes a number N from 1 to %u"
						      : "{%s} takes no number",
				       name, marks[i].n_max);
		*ret_piece = (struct piece){.kind = marks[i].kind,
					    .n = number,
					    .list = list_of("word"), /* for sentences */
					    .least = marks[i].n_max ? number : marks[i].least,
					    .most = marks[i].n_max ? number : marks[i].most};
		return 0;
	}
	const struct word_list *l = n == name_n ? list_of(name) : NULL;
	if (!l)
		return refuse_mark(name, e);
	*ret_piece =
		(struct piece){.kind = PIECE_WORD, .list = l, .least = l->least, .most = l->most};
	return 0;
}

/* The length of a name in braces, with its number; 0: there is none. */
static size_t mark_length(const char *text)
{
	size_t n;

	if (*text != '{')
		return 0;
	n = strspn(text + 1, "abcdefghijklmnopqrstuvwxyz_");
	if (n && text[n + 1] == ':')
		n += 1 + strspn(text + n + 2, "0123456789");
	return n && text[n + 1] == '}' ? n : 0;
}

int pattern_parse(struct pattern **ret_pattern, struct pool *pool, const char *text, struct err *e)
{
	struct pattern *p = pool_take(pool, sizeof *p + PIECES_MAX * sizeof p->pieces[0]);
	size_t most = 0;

	if (!p)
		return err_set(e, ERR_NOMEM, "out of memory");
	while (*text) {
		struct piece *piece = &p->pieces[p->n];
		size_t n = mark_length(text);
		if (p->n++ == PIECES_MAX)
			return err_set(e, ERR_INVALID, "a pattern is limited to %d parts",
				       PIECES_MAX);
		if (n) {
			int rc = read_mark(text + 1, n, piece, e);
			if (rc)
				return rc;
			n += 2;
		} else {
			for (n = 1; text[n] && !mark_length(text + n);)
				n += 1 + strcspn(text + n + 1, "{");
			*piece = (struct piece){.text = pool_copy(pool, text, n),
						.n = (uint32_t)n,
						.least = n,
						.most = n};
			if (!piece->text)
				return err_set(e, ERR_NOMEM, "out of memory");
		}
		text += n;
		most += piece->most;
		if (most > PATTERN_BYTES_MAX)
			return err_set(e, ERR_INVALID, "a pattern may produce at most %d bytes",
				       PATTERN_BYTES_MAX);
	}
	*ret_pattern = p;
	return 0;
}

bool pattern_tells_row(const struct pattern *p)
{
	for (uint32_t i = 0; i < p->n; i++) {
		if (p->pieces[i].kind == PIECE_INDEX || p->pieces[i].kind == PIECE_UUID)
			return true;
	}
	return false;
}

size_t pattern_most(const struct pattern *p, uint64_t rows_n)
{
	char last[NUMBER_TEXT_MAX];
	size_t digits = (size_t)(number_put_count(last, rows_n ? rows_n - 1 : 0) - last), most = 0;

	for (uint32_t i = 0; i < p->n; i++)
		most += p->pieces[i].kind == PIECE_INDEX ? digits : p->pieces[i].most;
	return most;
}

static char *put_word(char *to, const struct word *w)
{
	memcpy(to, w->text, WORD_BYTES);
	return to + w->n;
}

static char *put_sentence(char *to, const struct word_list *list, uint64_t random)
{
	struct prng p = {random};
	unsigned n = 4 + (unsigned)mix_below(prng_next(&p), SENTENCE_WORDS_MAX - 3);
	char *first = to;

	for (unsigned i = 0; i < n; i++) {
		to = put_word(to, &list->words[mix_below(prng_next(&p), list->n)]);
		*to++ = ' ';
	}
	*first = (char)(*first - 'a' + 'A');
	to[-1] = '.';
	return to;
}

static char *put_digits(char *to, const struct piece *piece, uint64_t random)
{
	static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ", hex[] = "0123456789abcdef";
	struct prng p = {random};

	if (piece->kind == PIECE_RAND) {
		uint64_t least = number_powers[piece->n - 1];
		return number_put_count(to, least + mix_below(random, least * 9));
	}
	for (uint32_t i = 0; i < piece->n; i++)
		*to++ = piece->kind == PIECE_HEX ? hex[prng_next(&p) >> 60]
						 : letters[mix_below(prng_next(&p), 26)];
	return to;
}

static char *put_piece(const struct piece *piece, char *to, const struct pattern_draw *d,
		       uint64_t random)
{
	uint8_t id[16];

	switch (piece->kind) {
	case PIECE_LITERAL:
		memcpy(to, piece->text, piece->n);
		return to + piece->n;
	case PIECE_INDEX:
		return number_put_count(to, d->row);
	case PIECE_UUID:
		uuid_make(d->uuid_seed, d->row, id);
		uuid_put(to, id);
		return to + UUID_TEXT_BYTES;
	case PIECE_BYTE:
		return number_put_count(to, random >> 56);
	case PIECE_SENTENCE:
		return put_sentence(to, piece->list, random);
	case PIECE_TEXT:
		for (uint64_t n = 2 + mix_below(random, SENTENCES_MAX - 1); n > 0; n--) {
			to = put_sentence(to, piece->list, random + n);
			*to++ = ' ';
		}
		return to - 1;
	case PIECE_WORD:
		if (piece->list->topic != TOPIC_NONE)
			random = mix_at(d->shared, piece->list->topic);
		return put_word(to, &piece->list->words[mix_below(random, piece->list->n)]);
	default:
		return put_digits(to, piece, random);
	}
}

char *pattern_put(const struct pattern *p, char *to, const struct pattern_draw *d)
{
	for (uint32_t i = 0; i < p->n; i++)
		to = put_piece(&p->pieces[i], to, d, mix_at(d->random, i));
	return to;
}

/* Tries all numbers that begin at a place and could be the index. */
static bool find_index(struct slice text, size_t at, size_t after_least, size_t after_most,
		       bool (*has)(void *ctx, uint64_t row), void *ctx)
{
	uint64_t row = 0;

	for (size_t i = at; i < text.n && i < at + 13; i++) {
		size_t after = text.n - i - 1;
		if (text.p[i] < '0' || text.p[i] > '9')
			return false;
		row = row * 10 + text.p[i] - '0';
		if (after >= after_least && after <= after_most && has(ctx, row))
			return true;
		if (row == 0) /* an index has no leading zeros */
			return false;
	}
	return false;
}

bool pattern_find(const struct pattern *p, struct slice text, uint64_t uuid_seed,
		  bool (*has)(void *ctx, uint64_t row), void *ctx)
{
	size_t least = 0, most = 0, after_least = 0, after_most = 0; /* bytes around the mark */
	uint32_t mark = 0;
	uint8_t id[16];

	while (mark < p->n && p->pieces[mark].kind != PIECE_INDEX)
		mark++;
	for (uint32_t i = 0; mark == p->n && i < p->n; i++) {
		if (p->pieces[i].kind == PIECE_UUID)
			mark = i;
	}
	for (uint32_t i = 0; i < p->n; i++) {
		*(i < mark ? &least : &after_least) += i == mark ? 0 : p->pieces[i].least;
		*(i < mark ? &most : &after_most) += i == mark ? 0 : p->pieces[i].most;
	}
	for (size_t at = least; mark < p->n && at <= most && at < text.n; at++) {
		if (p->pieces[mark].kind == PIECE_INDEX) {
			if (find_index(text, at, after_least, after_most, has, ctx))
				return true;
		} else if (text.n - at >= UUID_TEXT_BYTES &&
			   uuid_read(slice_of(text.p + at, UUID_TEXT_BYTES), id) &&
			   has(ctx, uuid_row(uuid_seed, id))) {
			return true;
		}
	}
	return false;
}
