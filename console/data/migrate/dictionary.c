#include "console/data/migrate/dictionary.h"

#include "common/array.h"
#include "console/data/migrate/dictionary_text.h"

#define NO_SUCH_ROUTINE 1305
#define NO_SUCH_TRIGGER 1360
#define NO_SUCH_EVENT 1539

#define TABLES "information_schema.tables WHERE table_schema = %Q "
#define NOT_OURS "AND INSTR(table_name, '" MIGRATION_TABLE "') <> 1 "
#define ROUTINES \
	"routine_name, routine_type FROM information_schema.routines WHERE routine_schema = %Q "
#define BY(name) "ORDER BY CAST(" name " AS BINARY)"

enum { NAME, SHOW_WORD, TRIGGER_TABLE };

/* MariaDB's sequences count as tables and its packages as procedures, so that none is overlooked.
 */
static const struct kind {
	const char *name, *list;
	/* Columns of SHOW CREATE; 0: none. The connection's and the database's collation follow the
	 * character set. */
	uint8_t sql, charset, sql_mode, time_zone;
} kinds[] = {
	[STORED_TABLE] = {"table",
			  "SELECT table_name, 'TABLE' FROM " TABLES NOT_OURS
			  "AND table_type NOT IN ('VIEW', 'TEMPORARY') " BY("table_name"),
			  1, 0, 0, 0},
	[STORED_FUNCTION] = {"function",
			     "SELECT " ROUTINES "AND routine_type = 'FUNCTION' " BY("routine_name"),
			     2, 3, 1, 0},
	[STORED_PROCEDURE] = {"procedure",
			      "SELECT " ROUTINES
			      "AND routine_type <> 'FUNCTION' " BY("routine_name"),
			      2, 3, 1, 0},
	[STORED_VIEW] = {"view",
			 "SELECT table_name, 'VIEW' FROM " TABLES
			 "AND table_type = 'VIEW' " BY("table_name"),
			 1, 2, 0, 0},
	[STORED_TRIGGER] = {"trigger",
			    "SELECT trigger_name, 'TRIGGER', event_object_table "
			    "FROM information_schema.triggers WHERE event_object_schema = %Q "
			    "ORDER BY CAST(event_object_table AS BINARY), "
			    "CONCAT(event_manipulation, action_timing), action_order",
			    2, 3, 1, 0},
	[STORED_EVENT] = {"event",
			  "SELECT event_name, 'EVENT' FROM information_schema.events "
			  "WHERE event_schema = %Q " BY("event_name"),
			  3, 4, 1, 2},
};

const char *dictionary_kind_name(enum stored_kind kind)
{
	return kinds[kind].name;
}

void dictionary_done(struct stored_objects *o)
{
	for (size_t i = 0; i < o->n; i++) {
		struct stored_object *x = &o->all[i];
		char *strings[] = {x->name,
				   x->table,
				   x->sql,
				   x->sql_mode,
				   x->time_zone,
				   x->client_charset,
				   x->connection_collation,
				   x->database_collation};
		for (size_t k = 0; k < sizeof strings / sizeof strings[0]; k++)
			free(strings[k]);
	}
	free(o->all);
	*o = (struct stored_objects){0};
}

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for the definitions");
}

static bool keep(const struct remote_rows *rows, size_t row, size_t column, char **ret_text)
{
	return column == 0 || !remote_cell(rows, row, column).p ||
	       (*ret_text = strdup(remote_text(rows, row, column)));
}

static int take_definition(const struct remote_rows *shown, struct stored_object *o, struct err *e)
{
	const struct kind *k = &kinds[o->kind];
	size_t n = remote_cell(shown, 0, k->sql).n;

	if (!keep(shown, 0, k->sql, &o->sql) || !keep(shown, 0, k->sql_mode, &o->sql_mode) ||
	    !keep(shown, 0, k->time_zone, &o->time_zone) ||
	    !keep(shown, 0, k->charset, &o->client_charset) ||
	    (k->charset && (!keep(shown, 0, k->charset + 1u, &o->connection_collation) ||
			    !keep(shown, 0, k->charset + 2u, &o->database_collation))))
		return no_memory(e);
	if (o->sql && strlen(o->sql) != n)
		return err_set(e, ERR_REFUSED, "it contains a zero byte; write that as \\0");
	/* MySQL can keep the end of the statement that created a trigger. */
	while (o->sql && n > 0 && strchr("; \t\r\n", o->sql[n - 1]))
		o->sql[--n] = '\0';
	return 0;
}

static int remove_guard(struct remote *r, struct stored_object *o, struct err *e)
{
	uint64_t names = 0;

	if (o->kind == STORED_EVENT && dictionary_text_status(o) == SCHEDULE_OF_REPLICA &&
	    remote_count(r, &names, e, "SELECT COUNT(*) FROM %N WHERE name IN ('', %Q)",
			 DICTIONARY_EVENTS_TABLE, o->name) &&
	    e->code != ERR_NOT_FOUND)
		return e->code;
	if (o->kind == STORED_TRIGGER || names == 1)
		dictionary_text_unguard(o);
	return 0;
}

static int read_object(struct remote *r, const char *word, struct stored_object *o, struct err *e)
{
	struct remote_rows shown;
	int rc = remote_query(r, &shown, e, "SHOW CREATE %s %N", word, o->name);
	unsigned number = rc ? e->detail.number : 0;

	if (rc == ERR_AUTH)
		return 0;
	if (rc == ERR_NOT_FOUND || number == NO_SUCH_ROUTINE || number == NO_SUCH_TRIGGER ||
	    number == NO_SUCH_EVENT)
		e->code = ERR_CONFLICT;
	if (rc == 0)
		rc = take_definition(&shown, o, e);
	if (rc == 0 && o->sql && r->side->flavor != FLAVOR_DROVER)
		rc = remove_guard(r, o, e);
	remote_rows_done(&shown);
	return rc ? err_wrap(e, "cannot read the %s %s", kinds[o->kind].name, o->name) : 0;
}

static int read_kind(struct remote *r, const char *database, enum stored_kind kind,
		     struct stored_objects *objects, struct err *e)
{
	struct remote_rows list;
	int rc = remote_query(r, &list, e, kinds[kind].list, database);

	for (size_t i = 0; i < list.n && rc == 0; i++) {
		if (!ARRAY_GROW(objects->all, objects->n)) {
			rc = no_memory(e);
			break;
		}
		struct stored_object *o = &objects->all[objects->n++];
		*o = (struct stored_object){.kind = kind,
					    .name = strdup(remote_text(&list, i, NAME))};
		rc = o->name && keep(&list, i, TRIGGER_TABLE, &o->table)
			     ? read_object(r, remote_text(&list, i, SHOW_WORD), o, e)
			     : no_memory(e);
	}
	remote_rows_done(&list);
	return rc;
}

static bool uses_another(const struct stored_object *view, const struct stored_object *views,
			 size_t n)
{
	struct parse_options options = dictionary_text_options(NULL);
	struct ast_memory memory = {0};
	struct ast *tree;
	struct err ignored;
	size_t at = 0;
	bool uses = false;

	if (view->sql &&
	    parse_statement(slice_str(view->sql), &options, &at, &memory, &tree, &ignored) == 1) {
		for (const struct stored_object *o = views; o < views + n && !uses; o++)
			uses = o != view && ast_has_named(tree, AST_TABLE, slice_str(o->name)) &&
			       !ast_has_named(tree, AST_CTE, slice_str(o->name));
	}
	ast_release(&memory);
	return uses;
}

static void order_views(struct stored_object *views, size_t n)
{
	for (size_t placed = 0, before = SIZE_MAX; placed != before;) {
		before = placed;
		for (size_t i = placed; i < n; i++) {
			if (uses_another(&views[i], views + placed, n - placed))
				continue;
			struct stored_object next = views[i];
			views[i] = views[placed];
			views[placed++] = next;
		}
	}
}

/* A view's definition omits the name of its database only while that is selected. */
int dictionary_read_from(struct remote *r, const char *database, enum stored_kind first,
			 struct stored_objects *ret_objects, struct err *e)
{
	struct stored_objects objects = {0};
	struct remote_rows selected;
	struct err ignored;
	int rc = remote_query(r, &selected, e, "SELECT IFNULL(DATABASE(), %Q)", database);

	*ret_objects = objects;
	if (rc)
		return rc;
	rc = remote_run(r, e,
			"USE %N; SET character_set_results = binary, sql_quote_show_create = 1",
			database);
	for (enum stored_kind kind = first; kind <= STORED_EVENT && rc == 0; kind++) {
		size_t from = objects.n;
		rc = read_kind(r, database, kind, &objects, e);
		if (rc == 0 && kind == STORED_VIEW && objects.n > from)
			order_views(objects.all + from, objects.n - from);
	}
	if (remote_run(r, rc ? &ignored : e, "SET character_set_results = utf8mb4; USE %N",
		       remote_text(&selected, 0, 0)))
		rc = e->code;
	remote_rows_done(&selected);
	if (rc)
		dictionary_done(&objects);
	*ret_objects = objects;
	return rc;
}

int dictionary_read(struct remote *r, const char *database, struct stored_objects *ret_objects,
		    struct err *e)
{
	return dictionary_read_from(r, database, STORED_TABLE, ret_objects, e);
}

int dictionary_require_visible(const struct side *side, const struct stored_objects *objects,
			       struct err *e)
{
	for (size_t i = 0; i < objects->n; i++) {
		const struct stored_object *o = &objects->all[i];
		if (!o->sql)
			return err_set(e, ERR_REFUSED,
				       "%s hides the definition of the %s %s; use an account that "
				       "may run SHOW CREATE for it",
				       side->name, kinds[o->kind].name, o->name);
	}
	return 0;
}

int dictionary_read_collation(struct remote *r, const char *database,
			      char ret_name[DICTIONARY_COLLATION_SIZE], struct err *e)
{
	struct remote_rows row;
	int rc = remote_query(r, &row, e,
			      "SELECT default_collation_name FROM information_schema.schemata "
			      "WHERE schema_name = %Q",
			      database);

	if (rc == 0 && row.n == 0)
		rc = err_set(e, ERR_NOT_FOUND, "%s has no database %s", r->side->name, database);
	if (rc == 0)
		snprintf(ret_name, DICTIONARY_COLLATION_SIZE, "%s", remote_text(&row, 0, 0));
	remote_rows_done(&row);
	return rc;
}

int dictionary_copy_counters(struct remote *source, struct remote *target, const char *database,
			     struct err *e)
{
	static const char query[] = "SELECT table_name, auto_increment FROM " TABLES NOT_OURS
				    "AND auto_increment > 1 " BY("table_name");
	struct remote_rows from, to = {0};
	int rc = remote_query(source, &from, e, query, database);

	if (rc == 0)
		rc = remote_query(target, &to, e, query, database);
	for (size_t i = 0, k = 0; i < from.n && rc == 0; i++) {
		const char *table = remote_text(&from, i, 0);
		uint64_t next = remote_number(&from, i, 1);
		while (k < to.n && strcmp(remote_text(&to, k, 0), table) < 0)
			k++;
		if (strcmp(remote_text(&to, k, 0), table) != 0 || remote_number(&to, k, 1) < next)
			rc = remote_run(target, e, "ALTER TABLE %N.%N AUTO_INCREMENT = %U",
					database, table, next);
	}
	remote_rows_done(&from);
	remote_rows_done(&to);
	return rc;
}
