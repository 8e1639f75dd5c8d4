/* The rows about the server, its databases and the session. */
#include "agent/planner/ddl/database.h"
#include "agent/planner/optimizer/optimizer.h"
#include "agent/planner/show/mysql_database.h"
#include "agent/planner/show/schema.h"
#include "common/mysql/zone.h"

#include <stdio.h>
#include <string.h>

static void put_schema(struct schema_rows *r, const char *name,
		       const struct my_collation *collation)
{
	schema_row(r);
	schema_word(r, "def");
	schema_word(r, name);
	schema_word(r, collation ? collation->charset : NULL);
	schema_word(r, collation ? collation->name : NULL);
	schema_skip(r, 1);
	schema_word(r, "");
	schema_word(r, "NO");
}

/* Only the first DATABASES_MAX databases show their collation, since each needs its catalog. */
void schema_schemata(struct schema_rows *r)
{
	const struct plan_session *s = r->m->c->session;
	unsigned read = 0;
	const char *name;

	if (schema_is_compat(r->m))
		put_schema(r, "information_schema",
			   collation_of_charset(slice_str("utf8mb3"), false));
	if (mysql_database_is_dumped(r->m))
		put_schema(r, "mysql", NULL);
	for (size_t i = 0; (name = s->databases(s->ctx, i)); i++) {
		const struct my_collation *collation = NULL;
		if (!schema_admits(r, name))
			continue;
		if (r->wanted >> 2 & 3 && read++ < DATABASES_MAX &&
		    !(collation = schema_collation(r->m, name)))
			return;
		put_schema(r, name, collation);
	}
}

/* --- character sets --- */

struct description {
	const char *charset, *text;
};

static const struct description descriptions[] = {
	{"armscii8", "ARMSCII-8 Armenian"},
	{"ascii", "US ASCII"},
	{"big5", "Big5 Traditional Chinese"},
	{"binary", "Binary pseudo charset"},
	{"cp1250", "Windows Central European"},
	{"cp1251", "Windows Cyrillic"},
	{"cp1256", "Windows Arabic"},
	{"cp1257", "Windows Baltic"},
	{"cp850", "DOS West European"},
	{"cp852", "DOS Central European"},
	{"cp866", "DOS Russian"},
	{"cp932", "SJIS for Windows Japanese"},
	{"dec8", "DEC West European"},
	{"eucjpms", "UJIS for Windows Japanese"},
	{"euckr", "EUC-KR Korean"},
	{"gb2312", "GB2312 Simplified Chinese"},
	{"gbk", "GBK Simplified Chinese"},
	{"geostd8", "GEOSTD8 Georgian"},
	{"greek", "ISO 8859-7 Greek"},
	{"hebrew", "ISO 8859-8 Hebrew"},
	{"hp8", "HP West European"},
	{"keybcs2", "DOS Kamenicky Czech-Slovak"},
	{"koi8r", "KOI8-R Relcom Russian"},
	{"koi8u", "KOI8-U Ukrainian"},
	{"latin1", "cp1252 West European"},
	{"latin2", "ISO 8859-2 Central European"},
	{"latin5", "ISO 8859-9 Turkish"},
	{"latin7", "ISO 8859-13 Baltic"},
	{"macce", "Mac Central European"},
	{"macroman", "Mac West European"},
	{"sjis", "Shift-JIS Japanese"},
	{"swe7", "7bit Swedish"},
	{"tis620", "TIS620 Thai"},
	{"ucs2", "UCS-2 Unicode"},
	{"ujis", "EUC-JP Japanese"},
	{"utf16", "UTF-16 Unicode"},
	{"utf16le", "UTF-16LE Unicode"},
	{"utf32", "UTF-32 Unicode"},
	{"utf8mb3", "UTF-8 Unicode"},
	{"utf8mb4", "UTF-8 Unicode"},
};

void schema_character_sets(struct schema_rows *r)
{
	for (size_t i = 0; i < sizeof descriptions / sizeof descriptions[0]; i++) {
		const struct description *d = &descriptions[i];
		const struct my_collation *c =
			variables_charset(r->m->c->session->variables, slice_str(d->charset));
		if (!c)
			continue;
		schema_row(r);
		schema_word(r, c->charset);
		schema_word(r, c->name);
		schema_word(r, d->text);
		schema_number(r, c->bytes_max);
	}
}

/* How much larger a text's sort key may be. */
static unsigned sort_length(const struct schema_rows *r, const struct my_collation *c)
{
	if (c->strength == STRENGTH_BIN || c->family == FAMILY_GENERAL || !collation_is_unicode(c))
		return 1;
	return c->family == FAMILY_900 && schema_is_compat(r->m) ? 0 : 8;
}

static const char *default_mark(const struct schema_rows *r, const struct my_collation *c)
{
	return c == variables_charset(r->m->c->session->variables, slice_str(c->charset)) ? "Yes"
											  : "";
}

void schema_collations(struct schema_rows *r)
{
	const struct my_collation *c;

	for (size_t i = 0; (c = collation_at(i)); i++) {
		schema_row(r);
		schema_word(r, c->name);
		schema_word(r, c->charset);
		schema_number(r, c->id);
		schema_word(r, default_mark(r, c));
		schema_word(r, "Yes");
		schema_number(r, sort_length(r, c));
		schema_word(r, c->pads ? "PAD SPACE" : "NO PAD");
	}
}

void schema_collation_sets(struct schema_rows *r)
{
	const struct my_collation *c;

	for (size_t i = 0; (c = collation_at(i)); i++) {
		schema_row(r);
		schema_word(r, c->name);
		schema_word(r, c->charset);
		schema_word(r, c->name);
		schema_number(r, c->id);
		schema_word(r, default_mark(r, c));
	}
}

/* --- the server --- */

/* Administration tools offer these for a new account. */
void schema_plugins(struct schema_rows *r)
{
	static const char *const names[] = {"caching_sha2_password", "mysql_native_password"};

	for (size_t i = 0; i < sizeof names / sizeof names[0] && schema_is_compat(r->m); i++) {
		schema_row(r);
		schema_word(r, names[i]);
		schema_word(r, "1.0");
		schema_word(r, "ACTIVE");
		schema_word(r, "AUTHENTICATION");
		schema_word(r, "1.0");
		schema_skip(r, 2);
		schema_word(r, "drover");
		schema_word(r, names[i]);
		schema_word(r, "");
		schema_word(r, "FORCE");
	}
}

void schema_engines(struct schema_rows *r)
{
	schema_row(r);
	schema_word(r, "InnoDB");
	schema_word(r, "DEFAULT");
	schema_word(r, "SQLite, replicated by drover");
	schema_word(r, "YES");
	schema_word(r, "NO");
	schema_word(r, "YES");
}

void schema_keywords(struct schema_rows *r)
{
	for (enum word word = S_LAST + 1; word < WORD_COUNT; word++) {
		schema_row(r);
		schema_word(r, word_text(word));
		schema_number(r, word_is_reserved(word));
	}
}

static void put_zone(void *rows, const char *name)
{
	struct schema_rows *r = rows;
	bool named = strcmp(r->source->name, "mysql.time_zone_name") == 0;

	schema_row(r);
	if (named)
		schema_word(r, name);
	schema_number(r, r->rows_n);
	if (!named)
		schema_word(r, "N");
}

void schema_zones(struct schema_rows *r)
{
	zone_list(put_zone, r);
}

void schema_variables(struct schema_rows *r)
{
	const struct variables *v = r->m->c->session->variables;
	const char *name;
	struct value value;

	if (strcmp(r->source->name, "GLOBAL_VARIABLES") == 0 && v->global)
		v = v->global;
	for (size_t i = 0; variables_list(v, i, &name, &value); i++) {
		if (v == r->m->c->session->variables && schema_admits_name(r, slice_str(name)))
			database_variable(r->m, slice_str(name), &value);
		schema_row(r);
		schema_word(r, name);
		schema_text(r, value.s.p ? value.s : slice_str(""));
	}
}

static void put_status(struct schema_rows *r, const char *name, uint64_t value)
{
	char text[24];

	snprintf(text, sizeof text, "%llu", (unsigned long long)value);
	schema_row(r);
	schema_word(r, name);
	schema_word(r, text);
}

static void put_rewrites(struct schema_rows *r, uint32_t rewrites)
{
	size_t at = r->m->out->len;

	optimizer_put_names(rewrites, r->m->out);
	struct slice names = emit_take(r->m, at);
	schema_row(r);
	schema_word(r, "Last_query_rewrites");
	schema_text(r, names.n ? names : slice_str(""));
}

void schema_status(struct schema_rows *r)
{
	static const char *const commands[COUNTED_N] = {"Com_begin",  "Com_commit",   "Com_delete",
							"Com_insert", "Com_rollback", "Com_select",
							"Com_update"};
	const struct plan_session *s = r->m->c->session;
	struct plan_status counted = s->status;

	if (counted.count)
		counted.count(&counted);
	put_status(r, "Aborted_clients", counted.aborted);
	put_status(r, "Aborted_connects", counted.denied);
	put_status(r, "Bytes_received", counted.received_bytes);
	put_status(r, "Bytes_sent", counted.sent_bytes);
	for (unsigned i = 0; i < COUNTED_N; i++)
		put_status(r, commands[i], counted.commands[i]);
	put_status(r, "Connections", counted.connections_all);
	put_rewrites(r, s->last_rewrites);
	put_status(r, "Max_used_connections", counted.connections_most);
	put_status(r, "Open_tables", counted.open_tables);
	put_status(r, "Opened_tables", counted.opened_tables);
	put_status(r, "Plan_cache_hits", counted.plan_hits);
	put_status(r, "Plan_cache_misses", counted.plan_misses);
	put_status(r, "Queries", counted.questions);
	put_status(r, "Questions", counted.questions);
	put_status(r, "Slow_queries", counted.slow);
	schema_row(r);
	schema_word(r, "Ssl_cipher");
	schema_word(r, s->cipher);
	put_status(r, "Threads_connected", counted.connections);
	put_status(r, "Threads_running", counted.running);
	put_status(r, "Uptime", counted.uptime_s);
}
