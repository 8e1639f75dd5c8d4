/* my_match(mode, words, text…): how well the texts match; 0: not at all. mode 'b': the words have
 * operators; a capital: case and accents matter. functions.h, common/mysql/fulltext.h */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "common/mysql/fulltext.h"

#define TEXTS_MAX 16 /* MySQL's bound for an index's columns */

static void match(sqlite3_context *c, int n, sqlite3_value **values)
{
	char rooms[TEXTS_MAX + 2][NUMBER_TEXT_MAX];
	struct slice texts[TEXTS_MAX];
	size_t texts_n = 0;

	if (n < 3 || n > TEXTS_MAX + 2) {
		result_error(c, 1191, "HY000",
			     "Can't find FULLTEXT index matching the column list");
		return;
	}
	for (int i = 2; i < n; i++)
		if (!argument_null(values[i]))
			texts[texts_n++] = argument_text(values[i], rooms[i]);
	if (argument_null(values[1])) {
		sqlite3_result_double(c, 0);
		return;
	}
	char mode = (char)*argument_text(values[0], rooms[0]).p;
	bool boolean = mode == 'b' || mode == 'B';
	struct slice words = argument_text(values[1], rooms[1]);
	sqlite3_result_double(c, fulltext_score(words, boolean, mode > 'Z', texts, texts_n));
}

const struct function_row match_functions[] = {{"my_match", -1, match, NULL, false}, {0}};
