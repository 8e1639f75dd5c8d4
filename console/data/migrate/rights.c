#include "console/data/migrate/rights.h"

#include "common/json.h"
#include "common/mysql/parse/lexer.h"

#include <sqlite3.h>
#include <strings.h>

#define NO_SUCH_GRANT 1141
#define ADMINISTRATION (RIGHT_GRANT - RIGHT_PROCESS)

/* One line of SHOW GRANTS. An empty name stands for *. */
struct line {
	uint32_t set;
	bool revokes, has_columns, on_routine;
	char database[2 * REMOTE_NAME_SIZE], table[REMOTE_NAME_SIZE];
	struct slice text, grantee; /* `text` is all between GRANT and TO */
};

/* A server applies only the most specific of the database names in a grantee's grants. */
struct matches {
	/* How specifically the best grant names the database. 0: no match; 1: by a pattern; 2: by
	 * its name with an unescaped wildcard such as _; 3: by its exact name. */
	unsigned rank;
	/* The intersection and the union of the privileges in the grants of that rank. */
	uint32_t all, any;
	uint32_t revoked;
};

struct rights_reader {
	const struct migration *m;
	struct remote *remote;
	struct rights *rights;
	json_t *grantees; /* the account and its roles, in SQL */
	/* Of the current grantee: */
	uint32_t global;
	struct matches matches[MIGRATION_DATABASES_MAX];
};

static const struct parse_options plain_sql;

static uint32_t named(struct slice words)
{
	static const struct {
		const char *name;
		uint32_t set;
	} rights[] = {
		{"ALL PRIVILEGES", PRIVILEGES_ALL | ADMINISTRATION},
		{"PROCESS", RIGHT_PROCESS},
		{"RELOAD", RIGHT_RELOAD},
		{"FLUSH_TABLES", RIGHT_RELOAD},
		{"SUPER", RIGHT_SUPER},
		{"REPLICATION SLAVE", RIGHT_READ_LOG},
		{"SHOW_ROUTINE", RIGHT_SHOW_ROUTINE},
		{"SET USER", RIGHT_SET_DEFINER},
		{"SET_USER_ID", RIGHT_SET_DEFINER},
		{"SET_ANY_DEFINER", RIGHT_SET_DEFINER},
		{"READ_ONLY ADMIN", RIGHT_IGNORE_READ_ONLY},
		{"CONNECTION_ADMIN", RIGHT_IGNORE_READ_ONLY},
		{"CREATE USER", RIGHT_CREATE_USER},
	};
	char name[64];

	for (size_t i = 0; i < sizeof rights / sizeof rights[0]; i++) {
		if (slice_is(words, rights[i].name))
			return rights[i].set;
	}
	slice_copy(words, name, sizeof name);
	return privileges_named(name);
}

/* Takes an element of a list and the token after it. */
static struct slice take_item(struct my_lexer *l, enum word *ret_after)
{
	struct my_token t = my_lexer_next(l);
	size_t from = t.at, to = from;

	for (bool nested = false; t.word > S_BAD; t = my_lexer_next(l)) {
		if (!nested && (t.word == S_COMMA || t.word == W_ON || t.word == W_TO))
			break;
		nested = t.word == S_OPEN || (nested && t.word != S_CLOSE);
		to = t.at + t.n;
	}
	*ret_after = t.word;
	return slice_of(l->begin + from, to - from);
}

static void add_grantee(struct rights_reader *r, struct slice sql)
{
	json_t *known;
	size_t i;

	json_array_foreach(r->grantees, i, known)
	{
		if (slice_eq(slice_str(json_string_value(known)), sql))
			return;
	}
	if (sql.n)
		json_array_append_new(r->grantees, json_stringn((const char *)sql.p, sql.n));
}

static void add_roles(struct rights_reader *r, struct my_lexer list)
{
	for (enum word after = S_COMMA; after == S_COMMA;)
		add_grantee(r, take_item(&list, &after));
}

static bool copy_name(const struct my_lexer *l, struct my_token t, char *ret_name, size_t size)
{
	if (t.word == S_STAR || t.word <= S_BAD || t.n >= size)
		return t.word == S_STAR;
	ret_name[my_token_unescape(l, &t, (uint8_t *)ret_name)] = '\0';
	return ret_name[0];
}

/* false: the line is not about privileges in databases. */
static bool parse_line(struct rights_reader *r, struct slice sql, struct line *g)
{
	struct my_lexer l = my_lexer_of(sql, &plain_sql);
	enum word verb = my_lexer_next(&l).word, after = S_COMMA;
	const struct my_lexer list = l;

	*g = (struct line){.revokes = verb == W_REVOKE};
	while (after == S_COMMA) {
		struct slice item = take_item(&l, &after);
		g->has_columns |= slice_ends(item, ")");
		g->set |= named(item);
	}
	if (verb == W_GRANT && after == W_TO)
		add_roles(r, list);
	if (after != W_ON)
		return false;
	struct my_token t = my_lexer_next(&l), next;
	for (; (next = my_lexer_next(&l)).word > S_BAD && next.word != S_DOT; t = next)
		g->on_routine = true;
	if (!copy_name(&l, t, g->database, sizeof g->database) ||
	    !copy_name(&l, my_lexer_next(&l), g->table, sizeof g->table))
		return false;
	g->text = slice_of(list.p + 1, (size_t)(l.p - list.p - 1));
	my_lexer_next(&l);
	t = my_lexer_next(&l);
	g->grantee = slice_of(sql.p + t.at, t.n);
	while ((t = my_lexer_next(&l)).word > S_BAD)
		g->set |= t.word == W_GRANT ? RIGHT_GRANT : 0;
	if (g->database[0])
		g->set &= RIGHT_GRANT | (g->table[0] ? PRIVILEGES_OF_TABLE : PRIVILEGES_ALL);
	return true;
}

/* Returns the rank, as in struct matches. SQLite's LIKE would ignore case, so the pattern becomes a
 * GLOB. */
static unsigned rank_pattern(const char *pattern, const char *database)
{
	char name[2 * REMOTE_NAME_SIZE], glob[3 * sizeof name], *n = name, *g = glob;
	bool wild = false;

	for (const char *p = pattern; *p; *n++ = *p++) {
		if (*p == '%' || *p == '_') {
			*g++ = *p == '%' ? '*' : '?';
			wild = true;
			continue;
		}
		p += p[0] == '\\' && p[1];
		g += sprintf(g, strchr("*?[", *p) ? "[%c]" : "%c", *p);
	}
	*n = *g = '\0';
	return strcmp(name, database) == 0 ? 3u - wild : sqlite3_strglob(glob, database) == 0;
}

static unsigned rank(const struct rights_reader *r, const struct line *g, const char *database)
{
	if (r->rights->patterns && !g->table[0])
		return rank_pattern(g->database, database);
	if (r->remote->side->flavor == FLAVOR_DROVER)
		return strcasecmp(g->database, database) ? 0 : 3;
	return strcmp(g->database, database) ? 0 : 3;
}

static void add_line(struct rights_reader *r, const struct line *g, size_t database)
{
	unsigned ranked = rank(r, g, r->m->databases[database]);
	struct matches *found = &r->matches[database];
	json_t **tables = &r->rights->tables[database];
	char text[400];

	if (!ranked)
		return;
	if (r->rights->unranked)
		ranked = 1;
	if (g->has_columns || g->on_routine) {
		snprintf(text, sizeof text, "%s%.*s", g->on_routine ? "" : "the columns in ",
			 (int)g->text.n, (const char *)g->text.p);
		json_object_set_new_nocheck(r->rights->others, text, json_null());
	}
	if (g->on_routine || !g->set)
		return;
	if (g->revokes) {
		found->revoked |= g->set;
	} else if (g->table[0]) {
		*tables = *tables ? *tables : json_object();
		json_object_set_new(*tables, g->table,
				    json_integer(json_field_int(*tables, g->table) | g->set));
	} else if (ranked > found->rank) {
		*found = (struct matches){ranked, g->set, g->set, found->revoked};
	} else if (ranked == found->rank) {
		found->all &= g->set;
		found->any |= g->set;
	}
}

static void end_grantee(struct rights_reader *r)
{
	for (size_t i = 0; i < r->m->databases_n; i++) {
		const struct matches *found = &r->matches[i];
		r->rights->of[i] |= (r->global & ~found->revoked) | found->all;
		if (found->any & ~r->rights->of[i])
			json_object_set_new(
				r->rights->others,
				"privileges that only some of the matching database patterns have",
				json_null());
	}
	r->rights->global |= r->global;
	r->global = 0;
	memset(r->matches, 0, sizeof r->matches);
}

/* MariaDB may list the grants of roles too, one grantee after another. */
static int read_grants(struct rights_reader *r, const char *grantee, struct err *e)
{
	struct slice last = slice_str("");
	struct remote_rows rows;
	struct line g;
	int rc = remote_query(r->remote, &rows, e, grantee ? "SHOW GRANTS FOR %s" : "SHOW GRANTS",
			      grantee);

	for (size_t i = 0; i < rows.n; i++) /* for the roles, which come last */
		parse_line(r, remote_cell(&rows, i, 0), &g);
	r->rights->unranked = r->remote->side->flavor == FLAVOR_MYSQL &&
			      json_array_size(r->grantees) > (grantee ? 1u : 0u);
	for (size_t i = 0; i < rows.n; i++) {
		if (!parse_line(r, remote_cell(&rows, i, 0), &g))
			continue;
		if (!slice_eq(g.grantee, last))
			end_grantee(r);
		last = g.grantee;
		r->global |= g.database[0] ? 0 : g.set;
		for (size_t k = 0; k < r->m->databases_n; k++)
			add_line(r, &g, k);
	}
	end_grantee(r);
	remote_rows_done(&rows);
	return rc && e->detail.number != NO_SUCH_GRANT ? rc : 0;
}

static int read_with_roles(struct rights_reader *r, const char *user, const char *host,
			   struct err *e)
{
	enum flavor flavor = r->remote->side->flavor;
	struct remote_rows mandatory = {0};
	struct buf account;
	int rc = 0;

	buf_init(&account, REMOTE_SQL_BYTES_MAX);
	remote_format(&account, "%N@%N", user, host);
	add_grantee(r, buf_slice(&account));
	buf_done(&account);
	if (flavor == FLAVOR_MYSQL)
		rc = remote_query(r->remote, &mandatory, e,
				  "SELECT REPLACE(@@mandatory_roles, '@%%', '')");
	add_roles(r,
		  my_lexer_of(slice_str(flavor == FLAVOR_MARIADB ? "PUBLIC"
								 : remote_text(&mandatory, 0, 0)),
			      &plain_sql));
	remote_rows_done(&mandatory);
	for (size_t i = 0; i < json_array_size(r->grantees) && rc == 0; i++)
		rc = read_grants(r, json_string_value(json_array_get(r->grantees, i)), e);
	return rc;
}

int rights_read(const struct migration *m, struct remote *r, const char *user, const char *host,
		struct rights *ret_rights, struct err *e)
{
	struct rights_reader reader = {
		.m = m, .remote = r, .rights = ret_rights, .grantees = json_array()};

	*ret_rights = (struct rights){.others = json_object()};
	int rc = rights_have_patterns(r, &ret_rights->patterns, e);
	if (rc == 0)
		rc = user ? read_with_roles(&reader, user, host, e) : read_grants(&reader, NULL, e);
	json_decref(reader.grantees);
	return rc;
}

void rights_done(struct rights *rights)
{
	for (size_t i = 0; i < MIGRATION_DATABASES_MAX; i++)
		json_decref(rights->tables[i]);
	json_decref(rights->others);
	*rights = (struct rights){0};
}

int rights_have_patterns(struct remote *r, bool *ret_patterns, struct err *e)
{
	uint64_t literal = r->side->flavor == FLAVOR_DROVER;

	if (r->side->flavor == FLAVOR_MYSQL &&
	    remote_count(r, &literal, e, "SELECT 0 /*!80016 + @@partial_revokes */"))
		return e->code;
	*ret_patterns = !literal;
	return 0;
}

void rights_put_grant(uint32_t set, const char *database, const char *table, bool patterns,
		      const char *account, struct buf *b)
{
	buf_put_text(b, "GRANT ");
	privileges_print(set, ", ", b);
	buf_put_text(b, " ON `");
	for (const char *p = database; *p; p++) {
		bool escaped = patterns && !table && strchr("_%\\", *p);
		buf_printf(b, "%s%c", escaped ? "\\" : *p == '`' ? "`" : "", *p);
	}
	remote_format(b, table ? "`.%N" : "`.*", table);
	buf_printf(b, " TO %s", account);
}
