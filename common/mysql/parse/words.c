#include "common/mysql/parse/words.h"

#include <pthread.h>
#include <string.h>

#define LONGEST 32
#define SLOTS 2048 /* more than twice as many as words, and a power of two */

enum {
	RESERVED = 1,
	FUNCTION = 2,
	ALONE = 4,
	ENDS = 8,
	UNIT = 16,
};

struct word_entry {
	char text[LONGEST];
	uint8_t n, class;
};

static const struct word_entry entries[] = {
#define X(name, class) {#name, sizeof #name - 1, class},
	WORDS(X)
#undef X
};

/* Places in `entries`, plus one, by the words' hashes. Written once. */
static uint16_t slots[SLOTS];
static pthread_once_t prepared = PTHREAD_ONCE_INIT;

static uint32_t hash_of(const char *text, size_t n)
{
	uint32_t h = 2166136261u;

	for (size_t i = 0; i < n; i++)
		h = (h ^ (uint8_t)text[i]) * 16777619u;
	return h ^ h >> 15;
}

static void prepare(void)
{
	for (size_t i = 0; i < sizeof entries / sizeof entries[0]; i++) {
		uint32_t at = hash_of(entries[i].text, entries[i].n);
		while (slots[at % SLOTS])
			at++;
		slots[at % SLOTS] = (uint16_t)(i + 1);
	}
}

void words_prepare(void)
{
	pthread_once(&prepared, prepare);
}

enum word word_of(const uint8_t *text, size_t n)
{
	char upper[LONGEST];

	if (n >= LONGEST)
		return S_NAME;
	for (size_t i = 0; i < n; i++)
		upper[i] = (char)(text[i] >= 'a' && text[i] <= 'z' ? text[i] - 32 : text[i]);
	for (uint32_t at = hash_of(upper, n); slots[at % SLOTS]; at++) {
		const struct word_entry *e = &entries[slots[at % SLOTS] - 1];
		if (e->n == n && memcmp(e->text, upper, n) == 0)
			return S_LAST + (enum word)slots[at % SLOTS];
	}
	return S_NAME;
}

static unsigned class_of(enum word word)
{
	return word > S_LAST && word < WORD_COUNT ? entries[word - S_LAST - 1].class : 0;
}

const char *word_text(enum word word)
{
	return word > S_LAST && word < WORD_COUNT ? entries[word - S_LAST - 1].text : "";
}

bool word_is_reserved(enum word word)
{
	return class_of(word) & RESERVED;
}

bool word_is_function(enum word word)
{
	return class_of(word) & (FUNCTION | ALONE);
}

bool word_stands_alone(enum word word)
{
	return class_of(word) & ALONE;
}

bool word_ends_clause(enum word word)
{
	return class_of(word) & ENDS;
}

bool word_is_unit(enum word word)
{
	return class_of(word) & UNIT;
}
