/* FORMAT=TREE and EXPLAIN ANALYZE, in MySQL's words where it has the same operation. */
#include "agent/mysql/session/explain_state.h"

#include <inttypes.h>

static void put_block(struct buf *to, const struct explain_block *b, unsigned depth);

static void begin_line(struct buf *to, unsigned depth, const char *text)
{
	buf_printf(to, "%*s-> %s", 4 * (int)depth, "", text);
}

/* An operation on the rows of the following lines. Returns their depth. */
static unsigned put_operation(struct buf *to, unsigned depth, bool applies, const char *text)
{
	if (!applies)
		return depth;
	begin_line(to, depth, text);
	buf_put_text(to, "\n");
	return depth + 1;
}

static const char *method_of(const struct explain_access *a)
{
	bool covering = a->search->covering && !a->search->next;

	switch (a->type) {
	case EXPLAIN_CONST:
	case EXPLAIN_EQ_REF:
	case EXPLAIN_UNIQUE_SUBQUERY:
		return covering ? "Single-row covering index lookup" : "Single-row index lookup";
	case EXPLAIN_REF:
	case EXPLAIN_INDEX_SUBQUERY:
		return covering ? "Covering index lookup" : "Index lookup";
	case EXPLAIN_FULLTEXT:
		return "Full-text index search";
	case EXPLAIN_INDEX_MERGE:
		return "Union of index scans";
	case EXPLAIN_RANGE:
		return covering ? "Covering index range scan" : "Index range scan";
	case EXPLAIN_INDEX:
		return covering ? "Covering index scan" : "Index scan";
	case EXPLAIN_ALL:
		return a->search->by == EXPLAIN_BY_AUTOMATIC ? "Automatic index from table scan"
							     : "Table scan";
	default:
		return "Search";
	}
}

static void put_access(struct buf *to, const struct explain_access *a, unsigned depth)
{
	depth = put_operation(to, depth, a->filters, "Filter");
	begin_line(to, depth, method_of(a));
	buf_printf(to, " on %.*s%s", (int)a->table.n, (const char *)a->table.p,
		   a->keys.n ? " using " : "");
	explain_put_names(to, a->keys, ", ");
	for (uint32_t i = 0; i < a->parts.n; i++) {
		struct slice part = a->parts.of[i], ref = a->refs.n ? a->refs.of[i] : slice_str("");
		buf_printf(to, "%s%.*s%s%.*s%s", i ? ", " : " (", (int)part.n, (const char *)part.p,
			   ref.n ? "=" : "", (int)ref.n, (const char *)ref.p,
			   i + 1 == a->parts.n ? ")" : "");
	}
	if (a->rows != EXPLAIN_UNKNOWN)
		buf_printf(to, "  (rows=%" PRId64 ")", a->rows);
	buf_put_text(to, "\n");
	if (a->derived)
		put_block(to, a->derived, depth + 1);
}

/* Each loop is the second operand of a join, whose first is the join of the loops around it. */
static void put_loops(struct buf *to, const struct explain_access *first, unsigned depth)
{
	unsigned n = 0;

	for (const struct explain_access *a = first->next; a; a = a->next)
		n++;
	for (unsigned i = n; i > 0; i--) {
		const struct explain_access *a = first;
		for (unsigned k = 0; k < i; k++)
			a = a->next;
		depth = put_operation(to, depth, true,
				      a->search->left	  ? "Nested loop left join"
				      : a->search->exists ? "Nested loop semijoin"
							  : "Nested loop inner join");
	}
	put_access(to, first, depth);
	for (const struct explain_access *a = first->next; a; a = a->next)
		put_access(to, a, depth--);
}

static void put_heading(struct buf *to, const struct explain_block *b, unsigned depth)
{
	begin_line(to, depth, "");
	if (b->role == EXPLAIN_DERIVED)
		buf_put_text(to, b->materialized ? "Materialize\n" : "Stream results\n");
	else if (b->role == EXPLAIN_SUBQUERY)
		buf_printf(to, "Select #%u (subquery; %s)\n", b->id,
			   b->dependent ? "dependent" : "run only once");
	else
		buf_printf(to, "Select #%u (%s%s%s)\n", b->id, b->operation ?: "first operand",
			   b->recursive ? "; recursive" : "",
			   b->combines ? "; using temporary table" : "");
}

static void put_block(struct buf *to, const struct explain_block *b, unsigned depth)
{
	if (b->parent)
		put_heading(to, b, depth++);

	unsigned inner = put_operation(to, depth, b->sorts, "Sort");
	inner = put_operation(to, inner, b->distinct, "Remove duplicates using temporary table");
	inner = put_operation(to, inner, b->groups, "Aggregate using temporary table");
	if (b->accesses)
		put_loops(to, b->accesses, inner);
	put_operation(to, inner, !b->accesses && !explain_is_compound(b), "No tables used");
	for (const struct explain_block *child = b->first; child; child = child->next)
		if (!child->is_read)
			put_block(to, child, explain_is_branch(child) ? inner : depth);
}

/* The figures are for the whole query, so they have a line of their own. */
static void put_measured(struct buf *to, struct sql_result measured)
{
	uint64_t rows = (uint64_t)value_get(&measured.values).i;
	double first_ms = (double)value_get(&measured.values).i / 1e6,
	       last_ms = (double)value_get(&measured.values).i / 1e6;

	buf_printf(to,
		   "-> Query  (actual time=%.3f..%.3f rows=%" PRIu64
		   " loops=1) (rows examined=%" PRIu64 ")\n",
		   first_ms, last_ms, rows, measured.examined > rows ? measured.examined : rows);
}

void explain_put_tree(const struct explain_plan *p, struct buf *to)
{
	const struct explanation *x = p->x;

	if (p->measured.rows_n)
		put_measured(to, p->measured);
	else if (x->verb)
		buf_printf(to, "-> %s%s%.*s\n", x->verb, x->target.n ? " INTO " : "",
			   (int)x->target.n, (const char *)x->target.p);
	put_block(to, &p->root, to->len > 0);
}
