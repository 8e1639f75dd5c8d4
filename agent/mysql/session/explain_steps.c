/* Parses the rows of EXPLAIN QUERY PLAN: https://www.sqlite.org/eqp.html
 *
 * Steps that are not known, such as those of a newer SQLite, are passed over, but the steps within
 * them are not. */
#include "agent/mysql/session/explain_state.h"

#include <string.h>

void *explain_allocate(struct explain_plan *p, size_t size_bytes)
{
	void *memory = ast_allocate(&p->memory, size_bytes + 1);

	p->failed |= !memory;
	return memory ? memset(memory, 0, size_bytes) : NULL;
}

/* Returns the text before `separator`, and leaves what follows it; or returns all of it. */
static struct slice take_before(struct slice *text, const char *separator)
{
	const uint8_t *at = text->n ? memmem(text->p, text->n, separator, strlen(separator)) : NULL;
	struct slice part = slice_of(text->p, at ? (size_t)(at - text->p) : text->n);

	*text = slice_from(*text, at ? part.n + strlen(separator) : part.n);
	return part;
}

static bool take_suffix(struct slice *text, const char *suffix)
{
	bool found = slice_ends(*text, suffix);

	text->n -= found ? strlen(suffix) : 0;
	return found;
}

/* "a=? AND b>? AND b<?", "(a,b)>(?,?)", or for a skip-scan "ANY(a) AND b=?". */
static void parse_constraints(struct slice text, struct explain_read *s)
{
	while (text.n && !s->range_n) {
		struct slice term = take_before(&text, " AND ");
		if (take_suffix(&term, "=?")) {
			if (s->equal_n < EXPLAIN_PARTS_MAX)
				s->columns[s->equal_n++] = term;
			continue;
		}
		s->range_n = 1;
		for (term.n -= slice_ends(term, ")"); take_suffix(&term, ",?");)
			s->range_n++;
	}
}

/* What follows SCAN or SEARCH. */
static void parse_search(struct slice text, struct explain_read *s)
{
	s->left = take_suffix(&text, " LEFT-JOIN");
	bool is_virtual = slice_has(text, " VIRTUAL TABLE INDEX ");
	s->alias = take_before(&text, is_virtual ? " VIRTUAL TABLE INDEX " : " USING ");
	s->exists = take_suffix(&s->alias, " EXISTS");
	if (is_virtual) {
		s->by = EXPLAIN_BY_VIRTUAL;
		return;
	}
	if (!text.n)
		return;

	const uint8_t *constraints = slice_ends(text, "?)") || slice_ends(text, "?))")
					     ? memmem(text.p, text.n, " (", 2)
					     : NULL;
	if (constraints) {
		size_t at = (size_t)(constraints - text.p);
		parse_constraints(slice_of(constraints + 2, text.n - at - 3), s);
		text.n = at;
	}
	s->by = slice_begins(text, "INTEGER PRIMARY KEY") ? EXPLAIN_BY_ROWID
		: slice_begins(text, "PRIMARY KEY")	  ? EXPLAIN_BY_PRIMARY
		: slice_begins(text, "AUTOMATIC ")	  ? EXPLAIN_BY_AUTOMATIC
							  : EXPLAIN_BY_INDEX;
	s->covering = slice_take(&text, "COVERING ");
	if (slice_take(&text, "INDEX "))
		s->index = text;
}

/* A step, for those within it. */
struct open_step {
	struct open_step *outer;
	int64_t id;
	struct explain_block *block;
	struct explain_access *alternatives; /* in a MULTI-INDEX OR */
	const char *operation;		     /* in a MERGE */
};

static struct explain_block *add_block(struct explain_plan *p, struct open_step *step,
				       enum explain_role role)
{
	struct explain_block *b = explain_allocate(p, sizeof *b), **at = &step->block->first;

	if (!b)
		return step->block;
	while (*at)
		at = &(*at)->next;
	*b = (struct explain_block){.parent = step->block, .role = role};
	b->dependent = explain_is_branch(b) && b->parent->dependent;
	b->recursive = explain_is_branch(b) && b->parent->recursive;
	step->alternatives = NULL;
	return step->block = *at = b;
}

static struct explain_access *add_access(struct explain_plan *p, struct explain_block *b)
{
	struct explain_access **at = &b->accesses;

	while (*at)
		at = &(*at)->next;
	return *at = explain_allocate(p, sizeof **at);
}

static void add_search(struct explain_plan *p, const struct open_step *step,
		       const struct explain_read *s)
{
	struct explain_access *a = step->alternatives ?: add_access(p, step->block);
	struct explain_read *copy = explain_allocate(p, sizeof *copy), **at;

	if (!a || !copy)
		return;
	for (at = &a->search; *at; at = &(*at)->next)
		;
	*copy = *s;
	*at = copy;
}

/* The planner passes lists of values through json_each(), which reads no table. */
static bool reads_no_table(struct slice text)
{
	return slice_ends(text, "CONSTANT ROW") || slice_ends(text, " CONSTANT ROWS") ||
	       slice_ends(text, "-ROW VALUES CLAUSE") ||
	       slice_begins(text, "json_each VIRTUAL TABLE ");
}

static bool parse_access(struct explain_plan *p, struct open_step *step, struct slice text)
{
	struct explain_read s = {.scans = slice_take(&text, "SCAN ")};

	if (s.scans || slice_take(&text, "SEARCH ")) {
		parse_search(text, &s);
		if (!reads_no_table(text))
			add_search(p, step, &s);
	} else if (slice_begins(text, "MULTI-INDEX OR")) {
		step->alternatives = add_access(p, step->block);
	} else if (take_suffix(&text, " FOR IN-OPERATOR")) {
		s = (struct explain_read){.equal_n = 1, .answers_in = true};
		if (slice_take(&text, "USING INDEX ")) {
			s.by = EXPLAIN_BY_INDEX;
			s.index = text;
			s.covering = true;
		} else if (slice_take(&text, "USING ROWID SEARCH ON TABLE ")) {
			s.by = EXPLAIN_BY_ROWID;
			s.alias = text;
		}
		add_block(p, step, EXPLAIN_SUBQUERY)->dependent = true;
		add_search(p, step, &s);
	} else {
		return false;
	}
	return true;
}

static const char *operation_of(struct slice text)
{
	return slice_begins(text, "UNION")	 ? "UNION"
	       : slice_begins(text, "INTERSECT") ? "INTERSECT"
	       : slice_begins(text, "EXCEPT")	 ? "EXCEPT"
						 : NULL;
}

static void parse_step(struct explain_plan *p, struct open_step *step, struct slice text)
{
	bool materialized = slice_take(&text, "MATERIALIZE ");
	struct explain_block *b = step->block;

	if (materialized || slice_take(&text, "CO-ROUTINE ")) {
		b = add_block(p, step, EXPLAIN_DERIVED);
		b->alias = text;
		b->materialized = materialized;
	} else if (parse_access(p, step, text)) {
		return;
	} else if (slice_take(&text, "USE TEMP B-TREE FOR ")) {
		*(slice_ends(text, "ORDER BY") ? &b->sorts
		  : slice_is(text, "DISTINCT") ? &b->distinct
					       : &b->groups) = true;
	} else if (slice_has(text, " SUBQUERY ")) {
		add_block(p, step, EXPLAIN_SUBQUERY)->dependent = slice_begins(text, "CORRELATED ");
	} else if (slice_take(&text, "MERGE (")) {
		step->operation = operation_of(text);
	} else if (slice_is(text, "LEFT-MOST SUBQUERY") || slice_is(text, "LEFT") ||
		   slice_is(text, "SETUP")) {
		add_block(p, step, EXPLAIN_FIRST_BRANCH);
	} else if (operation_of(text) || slice_is(text, "RIGHT") ||
		   slice_is(text, "RECURSIVE STEP")) {
		b = add_block(p, step, EXPLAIN_BRANCH);
		b->operation = operation_of(text) ?: step->operation ?: "UNION";
		b->recursive |= slice_is(text, "RECURSIVE STEP");
		b->combines = slice_ends(text, " USING TEMP B-TREE");
	}
}

/* Removes the subqueries that read no table, most of which are the planner's own. Returns whether
 * the block reads one. */
static bool prune(struct explain_block *b)
{
	for (struct explain_access **at = &b->accesses; *at;)
		if ((*at)->search)
			at = &(*at)->next;
		else
			*at = (*at)->next;

	bool reads = b->accesses != NULL;
	for (struct explain_block **at = &b->first; *at;) {
		bool inner = prune(*at);
		reads |= inner;
		if (inner || (*at)->role != EXPLAIN_SUBQUERY)
			at = &(*at)->next;
		else
			*at = (*at)->next;
	}
	return reads;
}

static void link_derived(struct explain_block *b, struct explain_access *a)
{
	for (struct explain_block *d = b->first; d && !a->derived; d = d->next)
		if (d->role == EXPLAIN_DERIVED && !d->is_read &&
		    slice_eq(explain_cte_name(d->alias), a->search->alias)) {
			a->derived = d;
			d->is_read = true;
		}
}

/* Does the block only pass on the rows of a query that the planner has wrapped in it? */
static bool is_wrapper(const struct explain_plan *p, const struct explain_block *b)
{
	const struct explain_access *a = b->accesses;

	if (!a || a->next || !a->derived || !a->search->scans)
		return false;
	for (const struct explained_table *t = p->x->tables; t; t = t->next)
		if (!t->stored.n && slice_eq(t->alias, a->search->alias))
			return false;
	return true;
}

static void unwrap(struct explain_block *b)
{
	const struct explain_block *inner = b->accesses->derived;
	struct explain_block **at = &b->first;

	b->combines |= inner->combines || inner->materialized;
	b->accesses = inner->accesses;
	b->sorts |= inner->sorts;
	b->groups |= inner->groups;
	b->distinct |= inner->distinct;
	while (*at != inner)
		at = &(*at)->next;
	for (*at = inner->first; *at; at = &(*at)->next)
		(*at)->parent = b;
	*at = inner->next;
}

static void resolve_derived(const struct explain_plan *p, struct explain_block *b)
{
	for (struct explain_block *child = b->first; child; child = child->next)
		resolve_derived(p, child);
	for (struct explain_access *a = b->accesses; a; a = a->next)
		link_derived(b, a);
	if (is_wrapper(p, b))
		unwrap(b);
}

static void number(struct explain_block *b, unsigned *last)
{
	b->id = b->role == EXPLAIN_FIRST_BRANCH ? b->parent->id : ++*last;
	for (b = b->first; b; b = b->next)
		number(b, last);
}

void explain_parse(struct explain_plan *p, struct sql_result steps)
{
	struct open_step root = {.block = &p->root}, *open = &root;

	for (uint64_t i = 0; i < steps.rows_n && steps.columns_n == 4; i++) {
		int64_t id = value_get(&steps.values).i, parent = value_get(&steps.values).i;
		struct open_step *step = explain_allocate(p, sizeof *step);
		if (!step)
			return;
		while (open->outer && open->id != parent)
			open = open->outer;
		*step = *open;
		step->outer = open;
		step->id = id;
		value_get(&steps.values);
		parse_step(p, step, value_get(&steps.values).s);
		open = step;
	}
	prune(&p->root);
	resolve_derived(p, &p->root);
	number(&p->root, &(unsigned){0});
}
