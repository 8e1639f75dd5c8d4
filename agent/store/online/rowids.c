#include "agent/store/online/rowids.h"

#include <stdlib.h>

#define WORDS_MIN 64
#define WORDS_MAX (16u << 20)

struct rowids_word {
	uint64_t key; /* the rowids' upper bits plus 1; 0: the slot is free */
	uint64_t bits;
};

void rowids_done(struct rowids *s)
{
	free(s->words);
	*s = (struct rowids){0};
}

static struct rowids_word *find(const struct rowids *s, uint64_t key)
{
	size_t at = (size_t)(key * 0x9e3779b97f4a7c15u >> 32) & (s->size - 1);

	while (s->words[at].key && s->words[at].key != key)
		at = (at + 1) & (s->size - 1);
	return &s->words[at];
}

/* Also discards the words that have become empty. */
static bool resize(struct rowids *s)
{
	struct rowids grown = {.size = WORDS_MIN, .n = s->n};

	for (size_t i = 0; i < s->size; i++)
		grown.used += s->words[i].bits != 0;
	while (grown.size < 3 * grown.used)
		grown.size *= 2;
	grown.words = grown.size <= WORDS_MAX ? calloc(grown.size, sizeof *grown.words) : NULL;
	if (!grown.words)
		return false;
	for (size_t i = 0; i < s->size; i++)
		if (s->words[i].bits)
			*find(&grown, s->words[i].key) = s->words[i];
	free(s->words);
	*s = grown;
	return true;
}

bool rowids_add(struct rowids *s, int64_t rowid)
{
	uint64_t key = (uint64_t)rowid / 64 + 1, bit = 1ull << (uint64_t)rowid % 64;

	if (s->used >= s->size / 4 * 3 && !resize(s))
		return false;
	struct rowids_word *w = find(s, key);
	s->used += w->key == 0;
	s->n += !(w->bits & bit);
	w->key = key;
	w->bits |= bit;
	return true;
}

size_t rowids_take(struct rowids *s, int64_t *ret_rowids, size_t max)
{
	size_t n = 0;

	while (n < max && s->n > 0) {
		struct rowids_word *w = &s->words[s->next];
		if (w->bits == 0) {
			s->next = (s->next + 1) & (s->size - 1);
			continue;
		}
		ret_rowids[n++] = (int64_t)((w->key - 1) * 64 + (unsigned)__builtin_ctzll(w->bits));
		w->bits &= w->bits - 1;
		s->n--;
	}
	if (s->n == 0)
		rowids_done(s);
	return n;
}
