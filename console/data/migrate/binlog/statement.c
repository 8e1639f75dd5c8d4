#include "console/data/migrate/binlog/statement.h"

#include "common/mysql/letters.h"
#include "common/mysql/packet.h"
#include "common/mysql/parse/lexeme.h"
#include "common/mysql/parse/lexer.h"

#define NAME_SIZE (2 * REMOTE_NAME_SIZE)

/* The state of scanning a statement's tokens. To look ahead, copy it and advance the copy. */
struct binlog_scan {
	const struct binlog_query *q;
	const char *database;
	bool folds_case;
	struct buf *text;
	struct my_lexer lexer;
	struct my_token previous, token;
	size_t start, end; /* of the statement itself */
};

struct object {
	bool qualified;
	bool ours;     /* in the database */
	bool internal; /* a MIGRATION_TABLE */
	struct slice written;
};

bool binlog_is_database(struct slice name, const char *database, bool folds_case)
{
	return folds_case ? letters_alike(name, slice_str(database))
			  : slice_eq(name, slice_str(database));
}

static bool is_ours(const struct binlog_scan *s, struct slice name)
{
	return binlog_is_database(name, s->database, s->folds_case);
}

static void advance(struct binlog_scan *s)
{
	s->previous = s->token;
	s->token = my_lexer_next(&s->lexer);
}

static bool at_end(const struct binlog_scan *s)
{
	return s->token.word == S_END;
}

/* `words` are alternatives, separated by blanks. */
static bool is(const struct binlog_scan *s, const char *words)
{
	struct lexeme word = {.kind = LEXEME_WORD,
			      .text = slice_of(s->q->sql.p + s->token.at, s->token.n)};

	return s->previous.word != S_DOT && lexeme_in(&word, words);
}

static bool take(struct binlog_scan *s, const char *words)
{
	bool found = is(s, words);

	if (found)
		advance(s);
	return found;
}

static void take_all(struct binlog_scan *s, const char *words)
{
	while (is(s, words))
		advance(s);
}

static bool skip_past(struct binlog_scan *s, const char *words)
{
	while (!at_end(s) && !is(s, words))
		advance(s);
	return take(s, words);
}

static struct slice take_name(struct binlog_scan *s, uint8_t space[NAME_SIZE])
{
	bool valid = s->token.n <= NAME_SIZE && s->token.word != S_BAD;
	size_t n = valid ? my_token_unescape(&s->lexer, &s->token, space) : 0;

	advance(s);
	return slice_of(space, n);
}

static struct object take_object(struct binlog_scan *s)
{
	uint8_t space[NAME_SIZE];
	size_t start = s->token.at;

	take(s, "."); /* MariaDB allows .t */
	struct slice name = take_name(s, space);
	struct object o = {.qualified = take(s, ".")};
	o.ours = is_ours(s, o.qualified ? name : s->q->database);
	o.internal = slice_begins(o.qualified ? take_name(s, space) : name, MIGRATION_TABLE);
	o.written = slice_of(s->q->sql.p + start, s->previous.at + s->previous.n - start);
	return o;
}

static enum binlog_effect change_of(struct object o)
{
	return o.ours && !o.internal ? LOGGED_SCHEMA : LOGGED_NOTHING;
}

static enum binlog_effect of_write(struct binlog_scan *s)
{
	struct rd accessed = rd_of(s->q->accessed);

	while (rd_ok(&accessed) && rd_left(&accessed)) {
		if (is_ours(s, packet_get_terminated(&accessed)))
			return LOGGED_WRITE;
	}
	if (s->q->accessed.n > 1)
		return LOGGED_NOTHING;
	s->lexer = my_lexer_of(s->q->sql, &s->q->syntax);
	for (advance(s); !at_end(s);) {
		if (take_object(s).ours)
			return LOGGED_WRITE;
	}
	return LOGGED_WRITE_ELSEWHERE;
}

/* The tables of a DROP or the pairs of a RENAME, which can be in several databases. */
static enum binlog_effect of_list(struct binlog_scan *s, const char *command, bool pairs)
{
	size_t ours = 0, all = 0;

	buf_printf(s->text, "%s%s", command, is(s, "IF") ? " IF EXISTS" : "");
	take_all(s, "IF EXISTS");
	do {
		struct object from = take_object(s),
			      to = pairs && skip_past(s, "TO") ? take_object(s) : from;
		all++;
		if (change_of(from) != change_of(to))
			return LOGGED_ACROSS;
		if (change_of(from) == LOGGED_NOTHING)
			continue;
		buf_printf(s->text, "%s %.*s", ours++ ? "," : "", (int)from.written.n,
			   from.written.p);
		if (pairs)
			buf_printf(s->text, " TO %.*s", (int)to.written.n, to.written.p);
	} while (take(s, ","));
	if (ours == all)
		buf_clear(s->text);
	return ours ? LOGGED_SCHEMA : LOGGED_NOTHING;
}

static enum binlog_effect of_create_table(struct binlog_scan *s, struct object table,
					  bool temporary)
{
	take(s, "(");
	if (take(s, "LIKE") && !take_object(s).ours && !temporary &&
	    change_of(table) == LOGGED_SCHEMA)
		return LOGGED_ACROSS;
	while (!at_end(s)) {
		size_t at = s->token.at;
		if (is(s, "SELECT TABLE") || (take(s, "VALUES") && is(s, "ROW (")))
			return table.ours && !temporary ? LOGGED_WRITE : of_write(s);
		if (!take(s, "START"))
			advance(s);
		else if (take(s, "TRANSACTION") && at_end(s))
			s->end = at;
	}
	return temporary && table.ours ? LOGGED_TEMPORARY : change_of(table);
}

static enum binlog_effect of_alter_table(struct binlog_scan *s, struct object table)
{
	while (!at_end(s)) {
		if (take(s, "RENAME")) {
			if (is(s, "COLUMN INDEX KEY"))
				continue;
			take(s, "TO AS =");
			if (change_of(take_object(s)) != change_of(table))
				return LOGGED_ACROSS;
		} else if (take(s, "TABLE")) { /* EXCHANGE PARTITION and CONVERT */
			if (take_object(s).ours || table.ours)
				return LOGGED_MOVES_ROWS;
		} else if (take(s, "DROP TRUNCATE")) {
			if (is(s, "PARTITION") && table.ours)
				return LOGGED_MOVES_ROWS;
		} else if (take(s, "DISCARD IMPORT")) {
			if (is(s, "PARTITION TABLESPACE") && table.ours)
				return LOGGED_MOVES_ROWS;
		} else {
			advance(s);
		}
	}
	return change_of(table);
}

/* Unqualified tables in a view's query are in the default database, which may not be the view's. */
static enum binlog_effect of_view(struct binlog_scan *s, struct object view)
{
	while (view.ours && s->q->database.n && !is_ours(s, s->q->database) &&
	       skip_past(s, "FROM JOIN")) {
		take_all(s, "(");
		if (!is(s, "SELECT DUAL") && !take_object(s).qualified)
			return LOGGED_ACROSS;
	}
	return change_of(view);
}

static enum binlog_effect of_event(struct binlog_scan *s, struct object event)
{
	while (!at_end(s) && !is(s, "DO RENAME"))
		advance(s);
	if (take(s, "RENAME") && take(s, "TO") && take_object(s).ours != event.ours)
		return LOGGED_ACROSS;
	return change_of(event);
}

static enum binlog_effect of_database(struct binlog_scan *s, bool alters, bool drops)
{
	uint8_t space[NAME_SIZE];

	/* ALTER needs no name. Its event always has the database as the default one. */
	if (alters)
		return is_ours(s, s->q->database) ? LOGGED_SCHEMA : LOGGED_NOTHING;
	return drops && is_ours(s, take_name(s, space)) ? LOGGED_DROP_DATABASE : LOGGED_NOTHING;
}

static void skip_attributes(struct binlog_scan *s)
{
	for (;;) {
		if (take(s, "ALGORITHM DEFINER SQL")) {
			take(s, "= SECURITY");
			advance(s);
		} else if (s->token.word == S_VARIABLE) { /* the definer's host */
			advance(s);
		} else if (!take(s, "( ) ONLINE IGNORE UNIQUE FULLTEXT SPATIAL VECTOR AGGREGATE "
				    "UNDO")) {
			return;
		}
	}
}

static enum binlog_effect of_definition(struct binlog_scan *s)
{
	bool alters = is(s, "ALTER"), drops = is(s, "DROP");

	advance(s);
	bool replaces = take(s, "OR") && take(s, "REPLACE"), temporary = take(s, "TEMPORARY");
	skip_attributes(s);
	struct binlog_scan kind = *s;
	advance(s);
	if (is(&kind, "USER ROLE"))
		return LOGGED_ACCOUNTS;
	if (is(&kind, "SERVER TABLESPACE LOGFILE INSTANCE RESOURCE REFERENCE") ||
	    (temporary && drops))
		return LOGGED_NOTHING;
	if (drops && is(&kind, "TABLE TABLES VIEW"))
		return of_list(s, is(&kind, "VIEW") ? "DROP VIEW" : "DROP TABLE", false);
	if (is(&kind, "PACKAGE"))
		take(s, "BODY");
	if (is(&kind, "INDEX"))
		skip_past(s, "ON");
	take_all(s, "IF NOT EXISTS");
	if (is(&kind, "DATABASE SCHEMA"))
		return of_database(s, alters, drops || replaces);
	struct object o = take_object(s);
	if (is(&kind, "TABLE"))
		return alters ? of_alter_table(s, o) : of_create_table(s, o, temporary);
	if (is(&kind, "VIEW"))
		return of_view(s, o);
	if (is(&kind, "EVENT"))
		return of_event(s, o);
	if (is(&kind, "FUNCTION") && is(s, "RETURNS")) /* a loadable one */
		return LOGGED_NOTHING;
	return is(&kind, "INDEX TRIGGER FUNCTION PROCEDURE SEQUENCE PACKAGE") ? change_of(o)
									      : of_write(s);
}

static enum binlog_effect of_savepoint(struct binlog_scan *s, enum binlog_effect effect)
{
	uint8_t space[NAME_SIZE];
	struct slice name = take_name(s, space);

	buf_append(s->text, name.p, name.n);
	return effect;
}

static enum binlog_effect of_xa(struct binlog_scan *s)
{
	enum binlog_effect effect = is(s, "START")	? LOGGED_XA_START
				    : is(s, "END")	? LOGGED_XA_END
				    : is(s, "ROLLBACK") ? LOGGED_XA_ROLLBACK
							: LOGGED_XA_COMMIT;

	advance(s);
	buf_append(s->text, s->q->sql.p + s->token.at, s->end - s->token.at);
	return effect;
}

static enum binlog_effect of_statement(struct binlog_scan *s)
{
	while (take(s, "SET")) {
		if (!take(s, "STATEMENT") || !skip_past(s, "FOR"))
			return is(s, "PASSWORD DEFAULT") ? LOGGED_ACCOUNTS : of_write(s);
		s->start = s->token.at;
	}
	if (is(s, "BEGIN COMMIT"))
		return is(s, "BEGIN") ? LOGGED_BEGIN : LOGGED_COMMIT;
	if (take(s, "ROLLBACK"))
		return take(s, "TO") ? of_savepoint(s, LOGGED_ROLLBACK_TO) : LOGGED_ROLLBACK;
	if (take(s, "SAVEPOINT"))
		return of_savepoint(s, LOGGED_SAVEPOINT);
	if (take(s, "XA"))
		return of_xa(s);
	if (is(s, "GRANT REVOKE"))
		return LOGGED_ACCOUNTS;
	if (is(s, "CREATE ALTER DROP"))
		return of_definition(s);
	if (take(s, "RENAME"))
		return take(s, "TABLE TABLES") ? of_list(s, "RENAME TABLE", true) : LOGGED_ACCOUNTS;
	if (take(s, "TRUNCATE")) {
		take(s, "TABLE");
		return change_of(take_object(s));
	}
	/* MariaDB's ANALYZE UPDATE runs the statement. */
	if (at_end(s) || is(s, "FLUSH OPTIMIZE REPAIR RELEASE INSTALL UNINSTALL") ||
	    (take(s, "ANALYZE") && is(s, "TABLE TABLES")))
		return LOGGED_NOTHING;
	take_all(s, "INSERT REPLACE UPDATE DELETE IGNORE INTO FROM");
	return take_object(s).internal ? LOGGED_NOTHING : of_write(s);
}

/* Removes the version numbers from executable comments, or the target might skip them. The source
 * has executed them all, because it logs those that it skipped as plain comments. */
static void remove_comment_versions(struct buf *sql, const struct parse_options *syntax)
{
	struct my_lexer lexer = my_lexer_of(buf_slice(sql), syntax);

	for (struct my_token t = {0}; t.word != S_END;) {
		size_t at = t.at + t.n;
		for (t = my_lexer_next(&lexer); at < t.at; at++) {
			struct slice gap = slice_of(sql->data + at, t.at - at);
			if (!slice_take(&gap, "/*!") &&
			    !(syntax->mariadb_version && slice_take(&gap, "/*M!")))
				continue;
			while (gap.n && gap.p[0] >= '0' && gap.p[0] <= '9')
				gap = slice_from(gap, 1);
			memset(sql->data + at, ' ', t.at - at - gap.n);
			memcpy(sql->data + at, "/*!", 3);
		}
	}
}

enum binlog_effect binlog_statement_effect(const struct binlog_query *q, const char *database,
					   bool folds_case, struct buf *text)
{
	struct binlog_scan s = {
		q, database, folds_case, text, my_lexer_of(q->sql, &q->syntax), .end = q->sql.n};

	buf_trim(text, BINLOG_KEEP_BYTES);
	advance(&s);
	enum binlog_effect effect = q->without_effect ? LOGGED_NOTHING : of_statement(&s);
	if (effect != LOGGED_SCHEMA || text->len)
		return effect;
	buf_append(text, q->sql.p + s.start, s.end - s.start);
	if (text->len)
		remove_comment_versions(text, &q->syntax);
	if (slice_eq(buf_slice(text), q->sql))
		buf_clear(text);
	return effect;
}
