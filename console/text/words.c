#include "console/text/words.h"

#include <string.h>

/* Returns the word at *at and removes its quotes in place, which only makes it shorter. NULL: a
 * quote is not closed. */
static char *next_word(char **at)
{
	char *from = *at, *to = *at, *word = *at, quote = 0;

	for (; *from && (quote || !strchr(" \t\n", *from)); from++) {
		if (quote ? *from == quote : *from == '\'' || *from == '"') {
			quote = quote ? 0 : *from;
			continue;
		}
		/* In double quotes, a backslash escapes only characters that are special there. */
		if (*from == '\\' && from[1] &&
		    (!quote || (quote == '"' && strchr("\"\\", from[1]))))
			from++;
		*to++ = *from;
	}
	*at = *from ? from + 1 : from;
	*to = 0;
	return quote ? NULL : word;
}

int words_split(char *line, char **ret_words, int max)
{
	int n = 0;

	for (char *at = line + strspn(line, " \t\n"); *at; at += strspn(at, " \t\n")) {
		char *word = next_word(&at);
		if (!word || n == max)
			return -1;
		ret_words[n++] = word;
	}
	return n;
}

void words_print(FILE *f, const char *word)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789%+,-./:=@_";

	if (word[0] && word[strspn(word, plain)] == 0) {
		fputs(word, f);
		return;
	}
	fputc('\'', f);
	for (; *word; word++) {
		if (*word == '\'')
			fputs("'\\''", f);
		else
			fputc(*word, f);
	}
	fputc('\'', f);
}

bool words_have_password(const char *line)
{
	const char *word = strcasestr(line, "password");

	return strcasestr(line, "identified") || (word && strpbrk(word, "'\""));
}
