/* Small lists of names and words, from which texts are made that look like those of people. Pure.
 *
 * Lists of one topic have the same length, and their words at the same index belong together: the
 * country of a city, or a name as it is written in an address.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_WORDS_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_WORDS_H

#include <stdint.h>

#define WORD_BYTES 23

struct word {
	uint8_t n;
	char text[WORD_BYTES]; /* no NUL */
};

/* Words with the same topic in one row agree. */
enum word_topic { TOPIC_NONE, TOPIC_FIRST_NAME, TOPIC_LAST_NAME, TOPIC_PLACE };

struct word_list {
	const char *name; /* in patterns: {city} */
	enum word_topic topic;
	const struct word *words;
	uint32_t n;
	uint8_t least, most; /* bytes of a word */
};

/* Ends with name NULL. */
extern const struct word_list word_lists[];

#endif
