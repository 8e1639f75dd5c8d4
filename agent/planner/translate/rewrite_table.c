/* A table with SQLite's rules from a definition with MySQL's notations: rewrite.h. Named keys
 * become indexes, and ON UPDATE CURRENT_TIMESTAMP a trigger, as catalog_older.c reads them. */
#include "agent/planner/translate/rewrite.h"

#include "common/mysql/marks.h"

#include <string.h>
#include <strings.h>

#define NAME_BYTES_MAX 256

struct rewritten_table {
	char name[NAME_BYTES_MAX];
	bool if_not_exists;
	/* The column that numbers the rows: one with AUTO_INCREMENT, or else an integer that is the
	 * primary key alone. */
	char rowid[NAME_BYTES_MAX];
	bool auto_increment;
	bool is_primary; /* the primary key is that column alone */
	bool nocase;	 /* its collation ends in _ci */
};

static const char integer_types[] = "TINYINT SMALLINT MEDIUMINT INT INTEGER BIGINT SERIAL";
static const char text_types[] =
	"CHAR VARCHAR TEXT TINYTEXT MEDIUMTEXT LONGTEXT ENUM SET NCHAR NVARCHAR";
/* What ends a column's type, or its default value. */
static const char attributes[] =
	"NOT NULL DEFAULT AUTO_INCREMENT AUTOINCREMENT PRIMARY KEY UNIQUE COMMENT CHARSET COLLATE "
	"GENERATED AS CHECK REFERENCES CONSTRAINT ON VIRTUAL STORED PERSISTENT";

static bool ends_definition(const struct rewrite *r)
{
	return rewrite_ends(r) || lexeme_is_symbol(&r->tok, ",") || lexeme_is_symbol(&r->tok, ")");
}

/* KEY (a) and UNIQUE KEY name (a) are indexes; key VARCHAR(10) is a column. */
static bool at_index(const struct rewrite *r)
{
	struct lexeme a = rewrite_peek(r, 1), b = rewrite_peek(r, 2), c = rewrite_peek(r, 3);

	if (lexeme_is(&r->tok, "UNIQUE"))
		return !lexeme_is_symbol(&a, "(");
	return lexeme_in(&r->tok, "KEY INDEX") &&
	       (lexeme_is_symbol(&a, "(") ||
		(lexeme_is_symbol(&b, "(") && c.kind != LEXEME_NUMBER &&
		 !lexeme_in(&a, attributes) && !lexeme_in(&a, "ENUM SET")));
}

static bool at_constraint(const struct rewrite *r)
{
	return lexeme_in(&r->tok, "CONSTRAINT PRIMARY FOREIGN CHECK UNIQUE");
}

/* --- reading ahead; `look` is a copy that writes nothing --- */

/* The column of PRIMARY KEY (a); false: it is another constraint, or has several. */
static bool look_at_key(struct rewrite look, char *ret_name)
{
	if (rewrite_skip_if(&look, "CONSTRAINT") && !lexeme_is(&look.tok, "PRIMARY"))
		rewrite_skip(&look);
	struct lexeme name = rewrite_peek(&look, 3), end = rewrite_peek(&look, 4);
	return lexeme_is(&look.tok, "PRIMARY") && lexeme_is_symbol(&end, ")") &&
	       lexeme_copy(&name, ret_name, NAME_BYTES_MAX);
}

static void look_at_column(struct rewrite look, struct rewritten_table *t, char *primary)
{
	char name[NAME_BYTES_MAX];

	if (!lexeme_copy(&look.tok, name, sizeof name))
		return;
	rewrite_skip(&look);
	bool integer = lexeme_in(&look.tok, integer_types);
	for (; !ends_definition(&look); rewrite_skip(&look)) {
		if (lexeme_is(&look.tok, "PRIMARY"))
			memcpy(primary, name, sizeof name);
		if (integer && lexeme_in(&look.tok, "AUTO_INCREMENT AUTOINCREMENT SERIAL")) {
			look.failed = t->auto_increment && strcasecmp(t->rowid, name) != 0;
			t->auto_increment = true;
			if (!look.failed)
				memcpy(t->rowid, name, sizeof name);
		}
	}
	if (integer && !t->auto_increment && strcasecmp(primary, name) == 0)
		memcpy(t->rowid, name, sizeof name);
}

static void look_ahead(const struct rewrite *r, struct rewritten_table *t)
{
	char primary[NAME_BYTES_MAX] = "", name[NAME_BYTES_MAX];
	struct rewrite look;

	for (int pass = 0; pass < 2; pass++) {
		look = *r;
		do {
			if (at_constraint(&look) && look_at_key(look, name))
				memcpy(primary, name, sizeof name);
			else if (pass && !at_constraint(&look) && !at_index(&look))
				look_at_column(look, t, primary);
			while (!ends_definition(&look))
				rewrite_skip(&look);
		} while (!look.failed && rewrite_skip_if(&look, ","));
	}
	t->is_primary = t->rowid[0] && strcasecmp(primary, t->rowid) == 0;
	for (; !rewrite_ends(&look); rewrite_skip(&look)) {
		size_t n = look.tok.kind == LEXEME_WORD ? look.tok.text.n : 0;
		t->nocase |=
			n > 3 && strncasecmp((const char *)look.tok.text.p + n - 3, "_ci", 3) == 0;
	}
}

/* --- what follows the table --- */

static void put_joined(struct rewrite *r, const struct rewritten_table *t, const char *create,
		       const char *name, const char *suffix)
{
	struct buf joined;

	buf_init(&joined, 3 * NAME_BYTES_MAX);
	buf_printf(&joined, "%s.%s%s", t->name, name, suffix);
	buf_printf(&r->more, "%s %s", create, t->if_not_exists ? "IF NOT EXISTS " : "");
	buf_put_quoted(&r->more, '`', buf_slice(&joined));
	buf_done(&joined);
}

/* (a, b(10) DESC): SQLite indexes whole values. */
static void key_parts(struct rewrite *r)
{
	r->failed |= !lexeme_is_symbol(&r->tok, "(");
	do {
		rewrite_same(r);
		struct lexeme open = rewrite_peek(r, 1), length = rewrite_peek(r, 2);
		if (lexeme_is_symbol(&open, "(") && length.kind == LEXEME_NUMBER) {
			rewrite_same(r);
			rewrite_skip(r);
		}
		rewrite_until(r, true, NULL);
	} while (!r->failed && lexeme_is_symbol(&r->tok, ","));
	rewrite_same(r);
	if (rewrite_skip_if(r, "USING"))
		rewrite_skip(r);
}

static void add_index(struct rewrite *r, const struct rewritten_table *t)
{
	bool unique = rewrite_skip_if(r, "UNIQUE");
	char name[NAME_BYTES_MAX] = "";

	rewrite_skip_if(r, "KEY INDEX");
	struct lexeme named = rewrite_peek(r, lexeme_is_symbol(&r->tok, "("));
	r->failed |= !lexeme_copy(&named, name, sizeof name);
	if (!lexeme_is_symbol(&r->tok, "("))
		rewrite_skip(r);
	put_joined(r, t, unique ? "CREATE UNIQUE INDEX" : "CREATE INDEX", name, "");
	buf_printf(&r->more, " ON ");
	buf_put_quoted(&r->more, '`', slice_str(t->name));
	size_t at = r->out.len;
	key_parts(r);
	if (buf_ok(&r->out))
		buf_append(&r->more, r->out.data + at, r->out.len - at);
	buf_append(&r->more, "", 1);
	buf_cut(&r->out, at);
}

static void add_touch(struct rewrite *r, const struct rewritten_table *t, const char *column)
{
	static const char pattern[] =
		" AFTER UPDATE ON $ WHEN NEW.# IS OLD.# AND NEW.# IS NOT CURRENT_TIMESTAMP "
		"BEGIN UPDATE $ SET # = CURRENT_TIMESTAMP WHERE _rowid_ = NEW._rowid_; END";

	put_joined(r, t, "CREATE TRIGGER", column, MARK_RULE);
	for (size_t i = 0; i < sizeof pattern; i++) {
		if (pattern[i] == '$' || pattern[i] == '#')
			buf_put_quoted(&r->more, '`',
				       slice_str(pattern[i] == '$' ? t->name : column));
		else
			buf_append(&r->more, &pattern[i], 1);
	}
}

/* --- columns --- */

static bool at_attribute(const struct rewrite *r)
{
	struct lexeme next = rewrite_peek(r, 1);

	return ends_definition(r) || lexeme_in(&r->tok, attributes) ||
	       (lexeme_is(&r->tok, "CHARACTER") && lexeme_is(&next, "SET"));
}

static void type(struct rewrite *r, const char *column)
{
	if (lexeme_is(&r->tok, "ENUM")) {
		rewrite_replace(r, "TEXT CHECK( ");
		buf_put_quoted(&r->out, '`', slice_str(column));
		rewrite_put(r, "IN");
		rewrite_parentheses(r);
		rewrite_put(r, ")");
	} else if (lexeme_is(&r->tok, "SET")) {
		rewrite_replace(r, "TEXT");
		rewrite_skip(r);
	} else if (lexeme_in(&r->tok, "JSON BINARY VARBINARY")) {
		/* By these names SQLite would turn some values into numbers. */
		rewrite_replace(r, lexeme_is(&r->tok, "JSON") ? "JSON TEXT" : "BLOB");
		rewrite_skip_if(r, "(");
	}
	while (!at_attribute(r) && r->tok.kind == LEXEME_WORD)
		rewrite_same(r);
	if (!lexeme_is_symbol(&r->tok, "("))
		return;
	rewrite_parentheses(r);
	rewrite_skip_if(r, "UNSIGNED SIGNED"); /* SQLite has no words after a width */
}

static bool skip_now(struct rewrite *r)
{
	if (!rewrite_skip_if(r, "CURRENT_TIMESTAMP NOW LOCALTIME LOCALTIMESTAMP"))
		return false;
	rewrite_skip_if(r, "(");
	return true;
}

/* `t`: NULL for a column that is added. */
static void attribute(struct rewrite *r, const struct rewritten_table *t, const char *column,
		      bool is_rowid)
{
	struct lexeme next = rewrite_peek(r, 1), third = rewrite_peek(r, 2);

	if (lexeme_is(&r->tok, "DEFAULT") && lexeme_is_symbol(&third, "(") &&
	    lexeme_in(&next, "CURRENT_TIMESTAMP NOW")) {
		rewrite_same(r);
		skip_now(r);
		rewrite_put(r, "CURRENT_TIMESTAMP");
	} else if (t && lexeme_is(&r->tok, "ON") && lexeme_in(&third, "CURRENT_TIMESTAMP NOW")) {
		rewrite_skip(r);
		rewrite_skip(r);
		skip_now(r);
		add_touch(r, t, column);
	} else if (lexeme_in(&r->tok, "COMMENT CHARSET CHARACTER")) {
		rewrite_skip(r);
		rewrite_skip_if(r, "SET");
		rewrite_skip(r);
	} else if (is_rowid &&
		   lexeme_in(&r->tok, "PRIMARY KEY ASC DESC AUTO_INCREMENT AUTOINCREMENT")) {
		rewrite_skip(r);
	} else if (lexeme_is(&r->tok, "UNIQUE") && lexeme_is(&next, "KEY")) {
		rewrite_same(r);
		rewrite_skip(r);
	} else if (lexeme_is(&r->tok, "PERSISTENT")) {
		rewrite_replace(r, "STORED");
	} else if (lexeme_is(&r->tok, "COLLATE")) {
		rewrite_collation(r);
	} else if (lexeme_is_symbol(&r->tok, "(")) {
		rewrite_parentheses(r);
	} else if (lexeme_is(&r->tok, "REFERENCES")) {
		rewrite_same(r);
		rewrite_same(r);
	} else {
		rewrite_same(r);
	}
}

/* Is the definition SQLite's own already, which may go on with ON CONFLICT? */
static bool says_rowid(const struct rewrite *r, const struct rewritten_table *t)
{
	struct rewrite look = *r;
	bool primary = false, others = !lexeme_is(&r->tok, "INTEGER");

	for (rewrite_skip(&look); !ends_definition(&look); rewrite_skip(&look)) {
		primary |= lexeme_is(&look.tok, "PRIMARY");
		others |= lexeme_in(&look.tok, "AUTO_INCREMENT DESC UNSIGNED") ||
			  (lexeme_is_symbol(&look.tok, "(") && lexeme_is(&look.last, "INTEGER"));
	}
	return !others && (primary || !t->auto_increment);
}

static void column(struct rewrite *r, const struct rewritten_table *t, bool *said)
{
	char name[NAME_BYTES_MAX] = "";

	lexeme_copy(&r->tok, name, sizeof name);
	rewrite_same(r);
	bool is_rowid = t && name[0] && strcasecmp(name, t->rowid) == 0 && !says_rowid(r, t);
	bool folds = t && t->nocase && lexeme_in(&r->tok, text_types);
	if (is_rowid) {
		rewrite_put(r, t->auto_increment ? "INTEGER PRIMARY KEY AUTOINCREMENT"
						 : "INTEGER PRIMARY KEY");
		while (!at_attribute(r))
			rewrite_skip(r);
		*said = true;
	}
	if (!at_attribute(r))
		type(r, name);
	while (!ends_definition(r)) {
		folds &= !lexeme_is(&r->tok, "COLLATE");
		attribute(r, t, name, is_rowid);
	}
	if (folds)
		rewrite_put(r, "COLLATE NOCASE");
}

void rewrite_added_column(struct rewrite *r)
{
	column(r, NULL, NULL);
}

/* --- the table --- */

/* `said`: a column has been made the primary key. */
static void constraint(struct rewrite *r, bool said)
{
	if (lexeme_is(&r->tok, "CONSTRAINT")) {
		rewrite_same(r);
		rewrite_same(r);
	}
	if (lexeme_in(&r->tok, "PRIMARY UNIQUE")) {
		if (said && lexeme_is(&r->tok, "PRIMARY")) {
			rewrite_replace(r, "UNIQUE");
			rewrite_skip(r);
		} else {
			rewrite_same(r);
		}
		if (lexeme_is(&r->last, "PRIMARY"))
			rewrite_same(r);
		rewrite_skip_if(r, "KEY INDEX");
		key_parts(r);
	}
	rewrite_until(r, true, NULL);
}

static void definitions(struct rewrite *r, const struct rewritten_table *t)
{
	char name[NAME_BYTES_MAX];
	bool said = false;

	for (;;) {
		size_t at = r->out.len;
		bool first = !lexeme_is_symbol(&r->tok, ",");
		if (!first)
			rewrite_same(r);
		if (at_index(r) && !first) {
			buf_cut(&r->out, at);
			add_index(r, t);
		} else if (said && t->is_primary && at_constraint(r) && look_at_key(*r, name)) {
			buf_cut(&r->out, at);
			while (!ends_definition(r))
				rewrite_skip(r);
		} else if (at_constraint(r)) {
			constraint(r, said);
		} else {
			r->failed |= lexeme_in(&r->tok, "FULLTEXT SPATIAL");
			column(r, t, &said);
		}
		if (r->failed || !lexeme_is_symbol(&r->tok, ","))
			return;
	}
}

static void options(struct rewrite *r, const struct rewritten_table *t)
{
	while (!r->failed && lexeme_in(&r->tok, "ENGINE DEFAULT CHARSET CHARACTER COLLATE COMMENT "
						"ROW_FORMAT AUTO_INCREMENT")) {
		rewrite_skip_if(r, "DEFAULT");
		bool numbers = lexeme_is(&r->tok, "AUTO_INCREMENT") && t->auto_increment;
		rewrite_skip(r);
		rewrite_skip_if(r, "SET");
		rewrite_skip_if(r, "=");
		r->failed |= numbers && (r->tok.kind != LEXEME_NUMBER || strchr(t->name, '\''));
		if (numbers && !r->failed) {
			buf_printf(&r->more,
				   "INSERT INTO sqlite_sequence(name,seq) SELECT '%s',%.*s-1 WHERE "
				   "NOT EXISTS(SELECT 1 FROM sqlite_sequence WHERE name='%s')",
				   t->name, (int)r->tok.text.n, (const char *)r->tok.text.p,
				   t->name);
			buf_append(&r->more, "", 1);
		}
		rewrite_skip(r);
		rewrite_skip_if(r, ",");
	}
}

void rewrite_table(struct rewrite *r)
{
	struct rewritten_table t = {.if_not_exists = lexeme_is(&r->tok, "IF")};
	struct lexeme next;

	for (int i = 0; i < 3 && t.if_not_exists; i++)
		rewrite_same(r);
	next = rewrite_peek(r, 1);
	for (int i = 0; i < 2 && lexeme_is_symbol(&next, "."); i++)
		rewrite_same(r);
	r->failed |= !lexeme_copy(&r->tok, t.name, sizeof t.name);
	rewrite_same(r);
	if (!lexeme_is_symbol(&r->tok, "("))
		return;
	rewrite_same(r);
	look_ahead(r, &t);
	definitions(r, &t);
	rewrite_same(r);
	options(r, &t);
}
