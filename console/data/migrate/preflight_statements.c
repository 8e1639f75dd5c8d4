/* Has the temporary node prepare the statements of stored programs, and those that the source has
 * seen. Variables and unknown values become parameters. That can make a statement invalid, so only
 * some errors count as drover's verdict. */
#include "console/data/migrate/preflight_state.h"

#include "common/mysql/parse/lexer.h"

#include <stdlib.h>

#define DIGESTS_MAX 10000
#define NEXT_NAME_BYTES 68
#define ADVICE "rewrite the statement before the cutover; see drover-mysql-differences(7)"

enum {
	NO_SUCH_DATABASE = 1049,
	NO_SUCH_COLUMN = 1054,
	NOT_GROUPED = 1055,
	SYNTAX_ERROR = 1064,
	NO_SUCH_TABLE = 1146,
	NO_SUCH_VARIABLE = 1193,
	NOT_SUPPORTED = 1235,
	NO_SUCH_ROUTINE = 1305,
};

struct stored_program {
	struct preflight *p;
	const char *database;
	const struct stored_object *object;
	const struct ast *tree;
	struct buf sql; /* the current statement */
	size_t copied;	/* offset in object->sql up to which `sql` has been built */
};

bool preflight_is_consequence(struct preflight *p, const char *sql, const struct err *e)
{
	struct parse_options options = dictionary_text_options(NULL);
	struct my_lexer l = my_lexer_of(slice_str(sql), &options);
	char name[REMOTE_NAME_SIZE];
	bool escaped;

	if (e->detail.number != NO_SUCH_TABLE && e->detail.number != NO_SUCH_COLUMN &&
	    e->detail.number != NO_SUCH_ROUTINE)
		return false;
	for (struct my_token t; (t = my_lexer_next(&l)).word > S_BAD;) {
		slice_copy(my_token_content(&l, &t, &escaped), name, sizeof name);
		if (json_object_get(p->rejected, name)) {
			preflight_add(p, FINDING_NOTE, "check again when the errors are resolved",
				      "not fully checked, because it depends on a rejected object");
			return true;
		}
	}
	return false;
}

static bool is_verdict(const struct err *e)
{
	unsigned n = e->detail.number;

	return n == NOT_SUPPORTED || n == NO_SUCH_ROUTINE || n == NO_SUCH_VARIABLE ||
	       n == NO_SUCH_DATABASE || n == NOT_GROUPED;
}

static bool declares(const struct ast *x, struct slice name)
{
	if (x->kind == AST_PARAMETER)
		return slice_eq_nocase(x->text, name);
	if (x->kind == AST_DECLARE && !x->word)
		return ast_has_named(x->first, AST_NAME, name);
	for (x = x->first; x; x = x->next) {
		if (declares(x, name))
			return true;
	}
	return false;
}

static bool is_variable(const struct stored_program *g, const struct ast *column)
{
	const struct ast *row = column->first;

	if (!row)
		return declares(g->tree, column->text);
	return g->object->kind == STORED_TRIGGER &&
	       (slice_is(row->text, "NEW") || slice_is(row->text, "OLD"));
}

/* Finds the first variable or INTO clause after g->copied; these are valid only in a stored
 * program. All children are searched, because they need not be in the order of the text. */
static const struct ast *next_local(const struct stored_program *g, const struct ast *x)
{
	const struct ast *first = NULL;

	if (x->at + x->n <= g->copied || x->kind == AST_NAMES)
		return NULL;
	if ((x->kind == AST_INTO && !x->word) || (x->kind == AST_COLUMN && is_variable(g, x)))
		return x->at >= g->copied ? x : NULL;
	for (x = x->kind == AST_ASSIGN ? x->first->next : x->first; x; x = x->next) {
		const struct ast *found = next_local(g, x);
		if (found && (!first || found->at < first->at))
			first = found;
	}
	return first;
}

static void note_unchecked(struct preflight *p)
{
	preflight_add(p, FINDING_NOTE, "try it on the copy",
		      "some of its statements cannot be checked in advance, such as dynamic SQL "
		      "and those on temporary tables");
}

static int check_part(struct stored_program *g, const char *prefix, const struct ast *x,
		      struct err *e)
{
	const char *text = g->object->sql;

	buf_clear(&g->sql);
	buf_put_text(&g->sql, prefix);
	g->copied = x->at;
	for (const struct ast *local; (local = next_local(g, x));
	     g->copied = local->at + local->n) {
		buf_append(&g->sql, text + g->copied, local->at - g->copied);
		buf_put_text(&g->sql, local->kind == AST_INTO ? " " : " ? ");
	}
	if (g->copied < x->at + x->n)
		buf_append(&g->sql, text + g->copied, x->at + x->n - g->copied);
	if (preflight_prepare(&g->p->trial, buf_str(&g->sql), g->object, e) == 0)
		return 0;
	if (!preflight_is_rejection(e))
		return e->code;
	if (preflight_is_consequence(g->p, buf_str(&g->sql), e))
		return 0;
	if (is_verdict(e))
		preflight_add(g->p, FINDING_WARNING, ADVICE, "it will fail in %s", e->text);
	else
		note_unchecked(g->p);
	return 0;
}

static int check_program(struct stored_program *g, const struct ast *x, struct err *e)
{
	switch (x->kind) {
	case AST_SELECT:
	case AST_COMPOUND:
	case AST_INSERT:
	case AST_UPDATE:
	case AST_DELETE:
	case AST_CREATE_TABLE:
	case AST_ALTER_TABLE:
	case AST_CREATE_INDEX:
	case AST_CREATE_VIEW:
	case AST_RENAME_TABLES:
	case AST_INVOKE:
	case AST_SHOW:
	case AST_OTHER:
		return check_part(g, "", x, e);
	case AST_OP:
	case AST_CALL:
	case AST_CAST:
	case AST_JSON_VALUE:
	case AST_SUBQUERY:
	case AST_EXISTS:
		return check_part(g, "SELECT ", x, e);
	case AST_EXECUTE:
		note_unchecked(g->p);
		break;
	default:
		break;
	}
	for (x = x->first; x; x = x->next) {
		if (check_program(g, x, e))
			return e->code;
	}
	return 0;
}

static void find_other_databases(const struct stored_program *g, const struct ast *x)
{
	bool names_object = x->kind == AST_TABLE || x->kind == AST_CALL || x->kind == AST_INVOKE;
	const struct ast *in = names_object ? ast_find(x, AST_QUALIFIER) : NULL;

	if (in && !slice_is(in->text, g->database) && !slice_is(in->text, "information_schema"))
		preflight_add(g->p, FINDING_WARNING, "keep what is used together in one database",
			      "it uses the database %.*s, but a transaction can write to only one, "
			      "and a query cannot span data groups",
			      (int)in->text.n, (const char *)in->text.p);
	for (x = x->first; x; x = x->next)
		find_other_databases(g, x);
}

/* An event's tree lacks its body, so that is read as a procedure's. */
static int check_event(const struct stored_program *g, struct err *e)
{
	struct stored_object procedure = *g->object;

	if (asprintf(&procedure.sql, "CREATE PROCEDURE p() %s",
		     g->object->sql + ast_option(g->tree, W_DO)->at) < 0)
		return err_set(e, ERR_NOMEM, "no memory for an event");
	int rc = preflight_body(g->p, g->database, &procedure, e);
	free(procedure.sql);
	return rc;
}

int preflight_body(struct preflight *p, const char *database, const struct stored_object *o,
		   struct err *e)
{
	struct parse_options options = dictionary_text_options(o->sql_mode);
	struct ast_memory memory = {0};
	struct ast *tree;
	size_t at = 0;
	int rc = 0;

	if (parse_statement(slice_str(o->sql), &options, &at, &memory, &tree, e) == 1) {
		struct stored_program g = {.p = p, .database = database, .object = o, .tree = tree};
		buf_init(&g.sql, REMOTE_SQL_BYTES_MAX);
		find_other_databases(&g, tree);
		rc = tree->kind == AST_EVENT ? check_event(&g, e) : check_program(&g, tree, e);
		buf_done(&g.sql);
	} else {
		note_unchecked(p);
	}
	ast_release(&memory);
	return rc;
}

/* Matches the digests of a migration's own queries, apart from plain reads of whole tables. */
#define OWN_DIGESTS                                                                    \
	MIGRATION_TABLE "|(information|performance)_schema|^SELECT `IFNULL` . SCHEMA|" \
			"^SELECT . FROM `[^`]+` [.] `[^`]+` (LIMIT|WHERE . [+] `IFNULL`)"
#define SELECT_DIGESTS                                                                  \
	"SELECT digest_text, REPLACE(REPLACE(REPLACE(digest_text, '(...)', '(?, ?)'), " \
	"', ...', ', ?'), '(_charset)', ''), "                                          \
	"%s, LEAST(@@max_digest_length, @@performance_schema_max_digest_length) "       \
	"FROM performance_schema.events_statements_summary_by_digest "                  \
	"WHERE schema_name = %Q AND sum_errors < count_star AND digest_text RLIKE "     \
	"'^([(]|SELECT|WITH|TABLE|INSERT|REPLACE|UPDATE|DELETE|CALL|DO|XA|HANDLER)' "   \
	"AND digest_text NOT RLIKE '" OWN_DIGESTS "' ORDER BY count_star DESC LIMIT %U"

enum { DIGEST, PARAMETERIZED, SAMPLE, DIGEST_LIMIT };

struct digest_counts {
	size_t truncated, undecided;
};

/* A truncated digest is not marked as such, so this estimates its stored size: two bytes for each
 * token, plus each name with its length. */
static bool may_be_truncated(const char *digest, uint64_t limit_bytes)
{
	struct parse_options options = dictionary_text_options(NULL);
	struct my_lexer l = my_lexer_of(slice_str(digest), &options);
	uint64_t bytes = NEXT_NAME_BYTES;

	for (struct my_token t; (t = my_lexer_next(&l)).word > S_BAD;)
		bytes += t.word == S_QUOTED ? 2 + t.n : 2;
	return bytes > limit_bytes;
}

/* A sample has the application's values, so neither it nor its error message is shown. */
static int check_digest(struct preflight *p, const struct remote_rows *rows, size_t i,
			struct digest_counts *counts, struct err *e)
{
	struct slice sample = remote_cell(rows, i, SAMPLE);
	bool has_sample = sample.n && !slice_ends(sample, "...");
	const char *digest = remote_text(rows, i, DIGEST);
	unsigned of_sample = 0;

	if (has_sample) {
		int rc = preflight_prepare(&p->trial, remote_text(rows, i, SAMPLE), NULL, e);
		if (rc == 0 || !preflight_is_rejection(e))
			return rc;
		of_sample = e->detail.number;
		/* MySQL silently truncates a sample at the first bytes that are not text. */
		has_sample = of_sample != SYNTAX_ERROR;
	}
	if (!has_sample && may_be_truncated(digest, remote_number(rows, i, DIGEST_LIMIT))) {
		counts->truncated++;
		return 0;
	}
	int rc = preflight_prepare(&p->trial, remote_text(rows, i, PARAMETERIZED), NULL, e);
	if (rc ? !preflight_is_rejection(e) : !has_sample)
		return rc;
	preflight_about(p, "statement %.200s", digest);
	if (has_sample ? of_sample == NO_SUCH_TABLE || of_sample == NO_SUCH_COLUMN
		       : !is_verdict(e) && e->detail.number != of_sample)
		counts->undecided++;
	else if (has_sample && (rc == 0 || e->detail.number != of_sample))
		preflight_add(p, FINDING_WARNING, ADVICE, "it will fail in drover with error %u",
			      of_sample);
	else if (!preflight_is_consequence(p, digest, e))
		preflight_add(p, FINDING_WARNING, ADVICE, "it will fail in %s", e->text);
	return 0;
}

int preflight_digests(struct preflight *p, const char *database, struct err *e)
{
	struct digest_counts counts = {0};
	struct remote_rows rows;
	int rc = remote_query(p->source, &rows, e, SELECT_DIGESTS,
			      p->m->source->flavor == FLAVOR_MYSQL ? "query_sample_text" : "''",
			      database, (uint64_t)DIGESTS_MAX);

	if (rc == ERR_AUTH || rc == ERR_NOT_FOUND)
		rc = 0;
	for (size_t i = 0; i < rows.n && rc == 0; i++)
		rc = check_digest(p, &rows, i, &counts, e);
	preflight_about(p, "database %s", database);
	if (rows.n == 0)
		preflight_add(p, FINDING_NOTE,
			      "enable performance_schema and grant SELECT on it, or try the "
			      "application on the copy",
			      "there are no statement digests to check");
	else
		preflight_add(p, FINDING_NOTE, "also try the application on the copy",
			      "%zu of %zu statement digests were checked (truncated: %zu, lacking "
			      "values or tables: %zu)",
			      rows.n - counts.truncated - counts.undecided, rows.n,
			      counts.truncated, counts.undecided);
	remote_rows_done(&rows);
	return rc;
}
