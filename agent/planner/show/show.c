#include "agent/planner/show/show.h"

#include "agent/planner/expr/resolve.h"
#include "agent/planner/show/mysql_database.h"
#include "agent/planner/show/schema.h"

#include <stdio.h>
#include <string.h>

struct show_listing {
	enum word word;
	const char *source;
	/* "Name=COLUMN|…". Those that SELECT * lacks are left out, and so is "+Name" without
	 * mysql_compat. */
	const char *columns;
	const char *like; /* the column that LIKE means; NULL: the first one */
};

#define ROUTINE_COLUMNS                                                                        \
	"Db=ROUTINE_SCHEMA|Name=ROUTINE_NAME|Type=ROUTINE_TYPE|"                               \
	"+Language=ROUTINE_BODY|Definer=DEFINER|Modified="                                     \
	"LAST_ALTERED|Created=CREATED|Security_type=SECURITY_TYPE|Comment=ROUTINE_COMMENT|"    \
	"character_set_client=CHARACTER_SET_CLIENT|collation_connection=COLLATION_CONNECTION|" \
	"Database Collation=DATABASE_COLLATION"

static const struct show_listing listings[] = {
	{W_DATABASES, "SCHEMATA", "Database=SCHEMA_NAME", NULL},
	{W_TABLE, "TABLES",
	 "Name=TABLE_NAME|Engine=ENGINE|Version=VERSION|Row_format=ROW_FORMAT|Rows=TABLE_ROWS|"
	 "Avg_row_length=AVG_ROW_LENGTH|Data_length=DATA_LENGTH|Max_data_length=MAX_DATA_LENGTH|"
	 "Index_length=INDEX_LENGTH|Data_free=DATA_FREE|Auto_increment=AUTO_INCREMENT|Create_time="
	 "CREATE_TIME|Update_time=UPDATE_TIME|Check_time=CHECK_TIME|Collation=TABLE_COLLATION|"
	 "Checksum=CHECKSUM|Create_options=CREATE_OPTIONS|Comment=TABLE_COMMENT|Max_index_length="
	 "MAX_INDEX_LENGTH|Temporary=TEMPORARY",
	 NULL},
	{W_TRIGGERS, "TRIGGERS",
	 "Trigger=TRIGGER_NAME|Event=EVENT_MANIPULATION|Table=EVENT_OBJECT_TABLE|Statement="
	 "ACTION_STATEMENT|Timing=ACTION_TIMING|Created=CREATED|sql_mode=SQL_MODE|Definer=DEFINER|"
	 "character_set_client=CHARACTER_SET_CLIENT|collation_connection=COLLATION_CONNECTION|"
	 "Database Collation=DATABASE_COLLATION",
	 "EVENT_OBJECT_TABLE"},
	{W_EVENTS, "EVENTS",
	 "Db=EVENT_SCHEMA|Name=EVENT_NAME|Definer=DEFINER|Time zone=TIME_ZONE|Type=EVENT_TYPE|"
	 "Execute at=EXECUTE_AT|Interval value=INTERVAL_VALUE|Interval field=INTERVAL_FIELD|Starts="
	 "STARTS|Ends=ENDS|Status=STATUS|Originator=ORIGINATOR|character_set_client="
	 "CHARACTER_SET_CLIENT|collation_connection=COLLATION_CONNECTION|Database Collation="
	 "DATABASE_COLLATION",
	 "EVENT_NAME"},
	{W_COLLATION, "COLLATIONS",
	 "Collation=COLLATION_NAME|Charset=CHARACTER_SET_NAME|Id=ID|Default=IS_DEFAULT|Compiled="
	 "IS_COMPILED|Sortlen=SORTLEN|Pad_attribute=PAD_ATTRIBUTE",
	 NULL},
	{W_CHARSET, "CHARACTER_SETS",
	 "Charset=CHARACTER_SET_NAME|Description=DESCRIPTION|Default collation="
	 "DEFAULT_COLLATE_NAME|Maxlen=MAXLEN",
	 NULL},
	{W_ENGINES, "ENGINES",
	 "Engine=ENGINE|Support=SUPPORT|Comment=COMMENT|Transactions=TRANSACTIONS|XA=XA|Savepoints="
	 "SAVEPOINTS",
	 NULL},
	{W_VARIABLES, "SESSION_VARIABLES", "Variable_name=VARIABLE_NAME|Value=VARIABLE_VALUE",
	 NULL},
	{W_STATUS, "SESSION_STATUS", "Variable_name=VARIABLE_NAME|Value=VARIABLE_VALUE", NULL},
	{W_PROCEDURE, "ROUTINES", ROUTINE_COLUMNS, "ROUTINE_NAME"},
	{W_FUNCTION, "ROUTINES", ROUTINE_COLUMNS, "ROUTINE_NAME"},
	{W_PLUGINS, "PLUGINS",
	 "Name=PLUGIN_NAME|Status=PLUGIN_STATUS|Type=PLUGIN_TYPE|Library=PLUGIN_LIBRARY|License="
	 "PLUGIN_LICENSE",
	 NULL},
	{W_COLUMNS, "COLUMNS",
	 "Field=COLUMN_NAME|Type=COLUMN_TYPE|Null=IS_NULLABLE|Key=COLUMN_KEY|Default="
	 "COLUMN_DEFAULT|Extra=EXTRA",
	 NULL},
	{W_KEY, "STATISTICS",
	 "Table=TABLE_NAME|Non_unique=NON_UNIQUE|Key_name=INDEX_NAME|Seq_in_index=SEQ_IN_INDEX|"
	 "Column_name=COLUMN_NAME|Collation=COLLATION|Cardinality=CARDINALITY|Sub_part=SUB_PART|"
	 "Packed=PACKED|Null=NULLABLE|Index_type=INDEX_TYPE|Comment=COMMENT|Index_comment="
	 "INDEX_COMMENT|Ignored=IGNORED|Visible=IS_VISIBLE|Expression=EXPRESSION",
	 "INDEX_NAME"},
};

/* SHOW FULL COLUMNS */
static const struct show_listing full_columns = {
	W_COLUMNS, "COLUMNS",
	"Field=COLUMN_NAME|Type=COLUMN_TYPE|Collation=COLLATION_NAME|Null=IS_NULLABLE|Key="
	"COLUMN_KEY|Default=COLUMN_DEFAULT|Extra=EXTRA|Privileges=PRIVILEGES|Comment="
	"COLUMN_COMMENT",
	NULL};

static const struct show_listing *listing_of(const struct ast *x)
{
	if (x->word == W_COLUMNS && x->flags & AST_F_FULL)
		return &full_columns;
	for (size_t i = 0; i < sizeof listings / sizeof listings[0]; i++) {
		if (listings[i].word == x->word)
			return &listings[i];
	}
	return NULL;
}

static uint32_t place_of(const struct schema_rows *r, struct slice name)
{
	uint32_t i = 0;

	while (i < r->scope->columns_n && !slice_eq(r->scope->columns[i].name, name))
		i++;
	return i;
}

/* `COLUMN` AS `Name`, … */
static void put_columns(struct schema_rows *r, const char *spec, struct scope_table *shown)
{
	struct scope_column *columns = emit_memory(r->m, SCHEMA_COLUMNS_MAX * sizeof *columns);
	struct plan_column *described = emit_memory(r->m, SCHEMA_COLUMNS_MAX * sizeof *described);

	if (!columns || !described)
		return;
	for (; *spec; spec += strcspn(spec, "|"), spec += *spec == '|') {
		if (*spec == '+' && !schema_is_compat(r->m))
			continue;
		spec += *spec == '+';
		size_t name = strcspn(spec, "="), end = strcspn(spec, "|");
		uint32_t from = place_of(r, slice_of(spec + name + 1, end - name - 1));
		const struct scope_column *c = &r->scope->columns[from];
		if (from == r->scope->columns_n || c->flags & MY_INVISIBLE)
			continue;
		uint32_t i = shown->columns_n++;
		columns[i] = *c;
		columns[i].name = emit_keep(r->m, slice_of(spec, name));
		columns[i].as = c->name;
		described[i] = (struct plan_column){.name = columns[i].name,
						    .original = c->name,
						    .table = r->scope->name,
						    .original_table = r->scope->name,
						    .database = r->scope->database,
						    .type = c->type,
						    .flags = c->flags};
		r->wanted |= 1ull << from;
		emit_put(r->m, i ? "," : "SELECT ");
		EMIT(r->m, "$n AS $n", c->name, columns[i].name);
	}
	shown->columns = columns;
	r->m->d->columns = described;
	r->m->d->columns_n = shown->columns_n;
}

/* LIKE 'pattern', or a WHERE on the columns that are shown. */
static void put_filter(struct emit *m, const struct ast *x, struct slice column,
		       struct scope_table *shown)
{
	const struct ast *like = ast_find(x, AST_LIKE), *where = ast_find(x, AST_WHERE);
	struct scope scope = {.tables = shown, .clause = CLAUSE_WHERE};

	if (like) {
		EMIT(m, " WHERE $n LIKE $t ESCAPE '\\'", column, like->first->text);
	} else if (where) {
		emit_put(m, " WHERE ");
		m->scope = &scope;
		emit_truth(m, where->first);
		m->scope = NULL;
	}
}

static void put_listing(struct emit *m, const struct ast *x, const struct show_listing *l,
			struct schema_wish *wish)
{
	struct schema_rows r = {
		.m = m, .wish = wish, .source = schema_source_named(slice_str(l->source))};
	struct slice like = l->like ? slice_str(l->like) : (struct slice){0};
	struct scope_table shown = {0};

	r.scope = schema_scope(m, r.source, slice_str(""));
	if (!r.scope)
		return;
	put_columns(&r, l->columns, &shown);
	if (!emit_ok(m))
		return;
	const struct ast *where = ast_find(x, AST_WHERE), *pattern = ast_find(x, AST_LIKE);
	if (pattern && x->word == W_DATABASES && schema_is_compat(m))
		m->d->columns[0].name =
			term_print(m, TERM(m, "Database (%)", pattern->first->text));
	if (where)
		schema_wish_of_show(m, &shown, where, wish);
	if (!like.p)
		like = shown.columns[0].as;
	r.wanted |= 1ull << place_of(&r, like);
	emit_put(m, " FROM ");
	schema_write(&r);
	put_filter(m, x, like, &shown);
	emit_end_statement(m);
}

const char *show_database(struct emit *m, const struct ast *name)
{
	const char *own = m->c->session->database;

	if (!name && !own[0])
		emit_fail(m, 1046, "3D000", "No database selected");
	if (!name)
		return own;
	if (name->text.n >= SQL_NAMESPACE_MAX) {
		emit_fail(m, 1102, "42000", "Incorrect database name '%.64s'",
			  (const char *)name->text.p);
		return "";
	}
	char *text = emit_memory(m, name->text.n + 1);
	if (text)
		memcpy(text, name->text.p, name->text.n);
	return text;
}

/* "Tables_in_main (a%)" */
static void show_tables(struct emit *m, const struct ast *x)
{
	const struct ast *like = ast_find(x, AST_LIKE);
	struct schema_wish wish = {.one_database = show_database(m, ast_find(x, AST_NAME)),
				   .table = schema_like(m, like)};
	struct show_listing l = {W_TABLES, "TABLES", NULL, NULL};
	struct buf columns;

	if (!emit_ok(m))
		return;
	buf_init(&columns, PLAN_SQL_BYTES_MAX);
	buf_printf(&columns, "Tables_in_%s", wish.one_database);
	if (like)
		buf_printf(&columns, " (%.*s)", (int)like->first->text.n,
			   (const char *)like->first->text.p);
	for (size_t i = 0; i < columns.len; i++) { /* = and | are separators in l.columns */
		if (columns.data[i] == '=' || columns.data[i] == '|')
			columns.data[i] = '_';
	}
	buf_printf(&columns, "=TABLE_NAME%s",
		   x->flags & AST_F_FULL ? "|Table_type=TABLE_TYPE" : "");
	l.columns = buf_str(&columns);
	if (buf_ok(&columns))
		put_listing(m, x, &l, &wish);
	buf_done(&columns);
}

/* --- one table --- */

/* The columns of a view that only SQLite can read. */
static void show_of_sqlite(struct emit *m, struct slice name)
{
	m->uncovered = false;
	EMIT(m,
	     "SELECT name AS Field,'longtext' AS Type,'YES' AS `Null`,'' AS `Key`,NULL AS "
	     "`Default`,'' AS Extra FROM pragma_table_info($t)",
	     name);
	emit_end_statement(m);
}

/* A table of information_schema or mysql. false: it is in another database. */
static bool show_of_own(struct emit *m, const struct ast *x, const struct ast *table)
{
	const struct ast *qualifier = ast_find(table, AST_QUALIFIER);
	struct slice in = qualifier ? qualifier->text : slice_str(m->c->session->database);
	bool of_mysql = mysql_database_is(m, in);
	struct schema_wish wish = {.one_database = of_mysql ? "mysql" : "information_schema",
				   .one_table = table->text};
	char name[80];

	if (!slice_is(in, wish.one_database))
		return false;
	snprintf(name, sizeof name, "%s%.*s", of_mysql ? MYSQL_PREFIX : "", (int)table->text.n,
		 table->text.p);
	if (schema_source_named(slice_str(name)))
		put_listing(m, x, listing_of(x), &wish);
	else
		emit_fail(m, 1146, "42S02", "Table '%s' doesn't exist", name);
	return true;
}

static void show_of_table(struct emit *m, const struct ast *x, const struct ast *table)
{
	if (show_of_own(m, x, table))
		return;

	const struct catalog_table *t = emit_table(m, table);
	struct schema_wish wish = {0};

	if (!t && m->uncovered && !m->missing.n)
		show_of_sqlite(m, table->text);
	if (!t)
		return;
	wish.one_database = m->d->database[0] ? m->d->database : m->c->session->database;
	wish.one_table = t->table.name;
	put_listing(m, x, listing_of(x), &wish);
}

/* --- statements --- */

void plan_show(struct emit *m, const struct ast *x)
{
	static const struct show_listing globals = {
		W_VARIABLES, "GLOBAL_VARIABLES", "Variable_name=VARIABLE_NAME|Value=VARIABLE_VALUE",
		NULL};
	bool of_all = x->word == W_VARIABLES && x->flags & AST_F_GLOBAL;
	const struct show_listing *l = of_all ? &globals : listing_of(x);
	struct schema_wish wish = {0};

	if (x->word == W_CREATE) {
		show_create(m, x);
	} else if (x->word == W_GRANTS) {
		m->d->uncacheable = true;
		emit_uncovered(m); /* it is one of drover's own statements */
	} else if (x->word == W_TABLES) {
		show_tables(m, x);
	} else if (x->word == W_COLUMNS || x->word == W_KEY) {
		show_of_table(m, x, ast_find(x, AST_TABLE));
	} else if (!l) {
		show_server(m, x);
	} else {
		if (x->word == W_TABLE || x->word == W_TRIGGERS || x->word == W_EVENTS)
			wish.one_database = show_database(m, ast_find(x, AST_NAME));
		if (x->word == W_VARIABLES || x->word == W_TABLE)
			wish.table = schema_like(m, ast_find(x, AST_LIKE));
		if (x->word == W_PROCEDURE || x->word == W_FUNCTION)
			wish.routine = (enum word)x->word;
		if (emit_ok(m))
			put_listing(m, x, l, &wish);
	}
}

/* DESCRIBE t [column | 'pattern'] is SHOW COLUMNS FROM t [LIKE …]. */
void plan_describe(struct emit *m, const struct ast *x)
{
	const struct ast *table = x->first, *column = table->next;
	struct ast *show = emit_memory(m, sizeof *show), *like = emit_memory(m, sizeof *like),
		   *pattern = emit_memory(m, sizeof *pattern);

	if (!show || !like || !pattern)
		return;
	*show = (struct ast){.kind = AST_SHOW, .word = W_COLUMNS};
	if (column) {
		*pattern = *column;
		pattern->next = NULL;
		*like = (struct ast){.kind = AST_LIKE, .first = pattern};
		show->first = like;
	}
	show_of_table(m, show, table);
}
