#include "agent/planner/ddl/defaults.h"

#include "agent/planner/dump/dump_load.h"

bool defaults_rules_are(const struct variables *v, const char *name)
{
	struct value rules;

	variables_get(v, slice_str("drover_schema_rules"), &rules);
	return slice_is(rules.s, name);
}

static bool has_mysql_rules(const struct emit *m)
{
	const struct variables *v = m->c->session->variables;

	return defaults_rules_are(v, "default") ? v->defaults.compat
						: defaults_rules_are(v, "mysql");
}

static void add_collation(struct emit *m, struct ast *x)
{
	struct ast *charset = ast_option(x, W_CHARSET), *added;

	if (!charset || !my_name_eq(charset->first->text, slice_str("utf8mb4")) ||
	    ast_option(x, W_COLLATE) || (x->kind == AST_TYPE && x->flags & AST_F_BINARY) ||
	    !(added = emit_memory(m, 2 * sizeof *added)))
		return;
	added[0] = *charset;
	added[0].word = W_COLLATE;
	added[0].first = &added[1];
	added[1] = (struct ast){.kind = AST_NAME, .text = slice_str(MYSQL_COLLATION)};
	charset->next = added;
}

/* Release 0.2.0 accepted the feature, so only mysql_defaults rejects it. */
static void lack(struct emit *m, const char *feature, const char *name, const char *effect)
{
	if (m->c->session->variables->defaults.mysql)
		emit_fail(m, 1235, "42000", "%s (%s) is not supported", feature, name);
	else
		emit_warning(m, 1235, "%s (%s) is not supported: %s", feature, name, effect);
}

/* An SRID in a column's definition, even NULL, makes it validate its values. Earlier releases never
 * stored one, and their nodes could not do so. */
static void declare_geometry(struct emit *m, struct ast *column)
{
	struct ast *type = column->first, *srid;

	if (ast_option(column, W_REF_SYSTEM_ID))
		emit_warning(m, 1235, "REF_SYSTEM_ID does not restrict the values; SRID does");
	if (my_type_base(type->word) != MY_GEOMETRY)
		return;
	if (!m->c->session->applications) {
		lack(m, "Geometry below feature level 4", word_text(type->word),
		     "values are stored as bytes");
		while ((srid = ast_option(column, W_SRID)))
			srid->word = W_REF_SYSTEM_ID;
	} else if (!ast_option(column, W_SRID) && (srid = emit_memory(m, 2 * sizeof *srid))) {
		srid[0] = (struct ast){
			.kind = AST_OPTION, .word = W_SRID, .first = &srid[1], .next = type->next};
		srid[1] = (struct ast){.kind = AST_NULL};
		type->next = srid;
	}
}

/* In MySQL, tables of these engines do not store the inserted rows themselves. Earlier releases
 * accepted them, so they are an error only with mysql_compat. */
static void check_engine(struct emit *m, struct slice name)
{
	if (!my_name_eq(name, slice_str("BLACKHOLE")) && !my_name_eq(name, slice_str("MRG_MyISAM")))
		return;
	if (m->c->session->variables->defaults.compat)
		emit_fail(m, 1286, "42000",
			  "Unknown storage engine '%.*s'; use an ordinary table or a view",
			  (int)name.n, (const char *)name.p);
	else
		emit_warning(m, 1286, "ENGINE = %.*s has no effect: this is an ordinary table",
			     (int)name.n, (const char *)name.p);
}

/* Without a strict sql_mode, MySQL ignores the DEFAULT '' of a TEXT, BLOB or JSON column. MySQL
 * never dumps such a default, so a dump that has one comes from MariaDB, as does one with the
 * literal defaults that MySQL rejects. */
static void drop_empty_default(struct emit *m, struct ast *column)
{
	enum my_base base = my_type_base(column->first->word);
	const struct ast *option = ast_option(column, W_DEFAULT);
	struct ast **at = &column->first;

	if (!option || option->first->kind != AST_TEXT || option->first->text.n ||
	    m->sql.p[option->first->at] == '(' ||
	    !((base >= MY_TINYTEXT && base <= MY_LONGTEXT) ||
	      (base >= MY_TINYBLOB && base <= MY_LONGBLOB) || base == MY_JSON))
		return;
	while (*at != option)
		at = &(*at)->next;
	*at = option->next;
	emit_warning(m, 1101,
		     "BLOB, TEXT, GEOMETRY or JSON column '%.*s' can't have a default value",
		     (int)column->text.n, (const char *)column->text.p);
}

/* Returns whether the foreign key is left out. It never is in an import, which sets
 * drover_schema_rules and has already removed what its source server ignores. */
static bool ignores_foreign_key(struct emit *m, const char *what, const char *advice)
{
	const struct variables *v = m->c->session->variables;

	if (!v->defaults.compat || !defaults_rules_are(v, "default"))
		return false;
	if (v->defaults.rejects)
		emit_note(m, 1235, "MySQL 8.4 ignores %s, so no foreign key was created; %s", what,
			  advice);
	else
		emit_warning(m, 1235, "MySQL 8.4 ignores %s, as does mysql_checks = reject; %s",
			     what, advice);
	return v->defaults.rejects;
}

void defaults_ignore_foreign_keys(struct emit *m, struct my_table *t, const struct my_table *was)
{
	if (t->foreigns_n && t->engine.n && !(was && was->foreigns_n) &&
	    ignores_foreign_key(m, "FOREIGN KEY with this engine", "use ENGINE = InnoDB"))
		t->foreigns_n = 0;
}

static void ignore_references(struct emit *m, struct ast *column)
{
	for (struct ast *x = column->first; x; x = x->next)
		if (x->kind == AST_REFERENCES &&
		    ignores_foreign_key(m, "REFERENCES after a column", "use FOREIGN KEY"))
			x->flags |= AST_F_IGNORE;
}

static void visit(struct emit *m, struct ast *x, bool has_collation)
{
	if (x->kind == AST_COLUMN_DEF) {
		declare_geometry(m, x);
		ignore_references(m, x);
	}
	if (x->kind == AST_COLUMN_DEF && defaults_rules_are(m->c->session->variables, "mariadb"))
		x->flags |= AST_F_REPLACE; /* MODIFY also replaces the column's check */
	if (x->kind == AST_COLUMN_DEF && has_mysql_rules(m) && !emit_has_mode(m, MODE_STRICT) &&
	    !dump_load_is_likely(m))
		drop_empty_default(m, x);
	if (x->kind == AST_OPTION && x->word == W_PARSER)
		lack(m, "A full-text parser", "WITH PARSER", "only whole words are found");
	if (x->kind == AST_OPTION && x->word == W_SYSTEM)
		lack(m, "System versioning", "WITH SYSTEM VERSIONING", "old rows are not kept");
	if (x->kind == AST_OPTION && x->word == W_SEQUENCE && x->first &&
	    slice_is(x->first->text, "1"))
		lack(m, "A sequence", "SEQUENCE=1", "this is an ordinary table");
	if (x->kind == AST_OPTION && (x->word == W_ENCRYPTION || x->word == W_ENCRYPTED) &&
	    slice_begins_nocase(x->first->text, "Y"))
		emit_warning(m, 1235, "%s has no effect: encrypt the nodes' disks instead",
			     word_text(x->word));
	if (x->kind == AST_OPTION && x->word == W_ENGINE && x->first)
		check_engine(m, x->first->text);
	if (x->kind == AST_OPTION && (x->word == W_DISCARD || x->word == W_IMPORT))
		emit_fail(m, 1235, "42000",
			  "Tables have no tablespace files; move their rows with a dump");
	if (x->kind == AST_PARTITIONED)
		emit_warning(m, 1235,
			     "PARTITION BY has no effect: the table is stored in one piece");
	if (m->c->session->variables->defaults.mysql && !has_collation)
		add_collation(m, x);
	for (struct ast *child = x->first; child; child = child->next)
		if (child->kind != AST_CAST)
			visit(m, child, x->kind == AST_COLUMN_DEF && ast_option(x, W_COLLATE));
}

static void add_engine(struct emit *m, struct ast *create)
{
	struct ast *table = ast_find(create, AST_TABLE), *added;
	struct value name;

	if (ast_option(create, W_ENGINE) || ast_find(create, AST_LIKE_TABLE) ||
	    create->flags & AST_F_TEMPORARY || !(added = emit_memory(m, 2 * sizeof *added)))
		return;
	variables_get(m->c->session->variables, slice_str("default_storage_engine"), &name);
	added[0] = (struct ast){
		.kind = AST_OPTION, .word = W_ENGINE, .first = &added[1], .next = table->next};
	added[1] = (struct ast){.kind = AST_NAME, .text = emit_keep(m, name.s)};
	table->next = added;
}

void defaults_apply(struct emit *m, struct ast *statement)
{
	enum ast_kind kind = statement->kind;

	if ((kind == AST_CREATE_TABLE || kind == AST_ALTER_TABLE) && has_mysql_rules(m) &&
	    m->c->session->applications)
		statement->flags |= AST_F_COMPAT;
	if (kind == AST_CREATE_TABLE && statement->flags & AST_F_COMPAT)
		add_engine(m, statement);

	if (kind == AST_CREATE_TABLE || kind == AST_ALTER_TABLE || kind == AST_CREATE_INDEX ||
	    kind == AST_CREATE_DATABASE || kind == AST_ALTER_DATABASE)
		visit(m, statement, false);
}
