#include "console/watch/ui/typed.h"

#include "console/text/words.h"

#include <string.h>

bool typed_split(const char *line, struct typed_line *ret_typed)
{
	struct typed_line *t = ret_typed;
	char *words[TYPED_WORDS_MAX];
	int n = -1;

	if (strlen(line) < sizeof t->text) {
		strcpy(t->text, line);
		n = words_split(t->text, words, TYPED_WORDS_MAX);
	}
	t->last = n > 0 ? (size_t)(words[n - 1] - t->text) : 0;
	int first = n > 1 && strcmp(words[0], "drover") == 0;
	t->n = n > 0 ? n - first : 0;
	for (int i = 0; i < t->n; i++)
		t->words[i] = words[i + first];
	t->words[t->n] = NULL;
	return n >= 0;
}
