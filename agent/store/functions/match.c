#include "agent/store/functions/match.h"

#include "agent/store/functions/argument.h"
#include "common/mysql/fulltext_query.h"

#include <stdlib.h>

struct match_arguments {
	struct fulltext_row row;
	char numbers[FULLTEXT_COLUMNS_MAX][NUMBER_TEXT_MAX];
};

/* Parses the search unless *query is set. false: it has set an error. */
static bool read_arguments(sqlite3_context *c, int n, sqlite3_value **values,
			   struct fulltext_query **query, struct match_arguments *ret)
{
	char mode[NUMBER_TEXT_MAX], space[NUMBER_TEXT_MAX];

	if (n < 3 || n > FULLTEXT_COLUMNS_MAX + 2) {
		result_error(c, 1191, "HY000",
			     "Can't find FULLTEXT index matching the column list");
		return false;
	}
	ret->row.n = (size_t)n - 2;
	for (size_t i = 0; i < ret->row.n; i++)
		ret->row.texts[i] = argument_text(values[i + 2], ret->numbers[i]);

	if (!*query && !(*query = fulltext_query_new(argument_text(values[0], mode),
						     argument_text(values[1], space))))
		sqlite3_result_error_nomem(c);
	if (*query && (*query)->over_limit) {
		result_error(c, 1210, "HY000",
			     "A full-text search is limited to %d bytes and %d levels of "
			     "parentheses; shorten it",
			     FULLTEXT_BYTES_MAX, FULLTEXT_DEPTH_MAX);
		free(*query);
		*query = NULL;
	}
	return *query != NULL;
}

static void match(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct fulltext_query *cached = sqlite3_get_auxdata(c, 1), *q = cached;
	bool weighs = sqlite3_user_data(c);
	struct match_arguments a;

	if (!read_arguments(c, n - weighs, values, &q, &a))
		return;

	const void *given = weighs ? sqlite3_value_blob(values[n - 1]) : NULL;
	weighs = given && (size_t)sqlite3_value_bytes(values[n - 1]) == fulltext_totals_size(q);
	if (weighs)
		memcpy(q->totals, given, fulltext_totals_size(q));
	sqlite3_result_double(c, fulltext_query_relevance(q, &a.row, weighs ? q->totals : NULL));
	if (!cached)
		sqlite3_set_auxdata(c, 1, q, free);
}

struct counting {
	struct fulltext_query *query;
};

static void count_row(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct counting *s = sqlite3_aggregate_context(c, sizeof *s);
	struct match_arguments a;

	if (!s)
		sqlite3_result_error_nomem(c);
	if (!s || !read_arguments(c, n, values, &s->query, &a))
		return;
	s->query->totals->rows++;
	for (uint16_t i = 0; i < s->query->words_n; i++)
		s->query->totals->words[i] += fulltext_count(&a.row, s->query->words[i]).words;
}

static void count_final(sqlite3_context *c)
{
	struct counting *s = sqlite3_aggregate_context(c, 0);

	if (!s || !s->query)
		return;
	result_slice(c, slice_of(s->query->totals, fulltext_totals_size(s->query)), true);
	free(s->query);
}

int match_register(sqlite3 *db, struct err *e)
{
	static const struct function_row functions[] = {
		{"my_match", -1, match, NULL, false},
		{"my_relevance", -1, match, "with totals", false},
		{0},
	};

	if (sqlite3_create_function_v2(db, "my_word_totals", -1, SQLITE_UTF8 | SQLITE_INNOCUOUS,
				       NULL, NULL, count_row, count_final, NULL) != SQLITE_OK)
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	return functions_add(db, functions, e);
}
