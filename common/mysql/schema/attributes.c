#include "common/mysql/schema/attributes.h"

#include "common/mysql/collation.h"
#include "common/mysql/marks.h"

#include <inttypes.h>
#include <stdio.h>

#define FIELDS "%c %hhu %c %hu %hu %hu %" PRId64 ":"

static bool is_collation(uint16_t id)
{
	return !id || collation_of(id);
}

bool attributes_read(struct slice sql, struct ast_memory *memory, struct attributes *ret)
{
	struct slice mark = marks_attributes(sql);
	char head[64], security = 0, lists = 0;
	struct attributes a = {0};
	int n = 0;

	*ret = a;
	if (!mark.n)
		return true;
	slice_copy(mark, head, sizeof head);
	sscanf(head, FIELDS "%n", &security, &a.algorithm, &lists, &a.client, &a.connection,
	       &a.database, &a.created_s, &n);
	if (!n || a.algorithm > VIEW_TEMPTABLE || !is_collation(a.client) ||
	    !is_collation(a.connection) || !is_collation(a.database))
		return true;

	mark = slice_from(mark, (size_t)n);
	char *definer = ast_allocate(memory, mark.n + 1);
	if (!definer)
		return false;
	slice_copy(mark, definer, mark.n + 1);
	a.definer = mark.n ? definer : NULL;
	a.invoker = security != 'D';
	a.lists_columns = lists == 'L';
	a.anonymous = lists == 'A';
	*ret = a;
	return true;
}

const char *attributes_algorithm(enum view_algorithm algorithm)
{
	return algorithm == VIEW_MERGE	     ? "MERGE"
	       : algorithm == VIEW_TEMPTABLE ? "TEMPTABLE"
					     : "UNDEFINED";
}

void attributes_write(const struct attributes *a, struct buf *b)
{
	if (a->definer || a->invoker || a->algorithm || a->created_s)
		buf_printf(b, MARK_ATTRIBUTES FIELDS "%s*/", a->invoker ? 'I' : 'D', a->algorithm,
			   a->lists_columns ? 'L'
			   : a->anonymous   ? 'A'
					    : '-',
			   a->client, a->connection, a->database, a->created_s,
			   a->definer ? a->definer : "");
}
