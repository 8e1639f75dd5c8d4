/* Splits a typed line into words, and quotes words, by the quoting rules of the shell: '…', "…" and
 * backslash. Nothing is expanded. Pure. */
#ifndef DROVER_CONSOLE_TEXT_WORDS_H
#define DROVER_CONSOLE_TEXT_WORDS_H

#include <stdio.h>

/* Splits the line in place; ret_words point into it. Returns the number of words; -1: a quote is
 * not closed, or there are more than max. */
int words_split(char *line, char **ret_words, int max);
/* Quotes the word so that a shell reads it as a single word. */
void words_print(FILE *f, const char *word);

/* Whether a line may contain a password, and so must not be written to a file. */
bool words_have_password(const char *line);

#endif
