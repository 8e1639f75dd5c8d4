#include "agent/planner/context/variables.h"

#include "agent/planner/context/defaults.h"
#include "agent/planner/context/settings.h"
#include "common/array.h"
#include "common/mysql/decimal.h"
#include "common/mysql/number.h"

#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define SETTINGS_BYTES_MAX 4096
#define REAL_DIGITS 15 /* that a real holds */

void variables_done(struct variables *v)
{
	for (uint32_t i = 0; i < v->n; i++)
		buf_done(&v->items[i].text);
	free(v->items);
	buf_done(&v->settings);
	*v = (struct variables){0};
}

/* Converts to lower case without quotes and scope. Returns false if the name is too long. */
static bool plain_name(struct slice name, char *ret_name)
{
	static const char *const scopes[] = {"session.", "local.", "global.", "persist_only.",
					     "persist."};
	const char *p = (const char *)name.p, *end = p + name.n;
	size_t n = 0;
	bool own = name.n > 0 && p[0] == '@' && (name.n == 1 || p[1] != '@');

	while (p < end && *p == '@')
		p++;
	for (size_t i = 0; !own && i < sizeof scopes / sizeof scopes[0]; i++) {
		size_t len = strlen(scopes[i]);
		if ((size_t)(end - p) > len && strncasecmp(p, scopes[i], len) == 0) {
			p += len;
			break;
		}
	}
	if (own)
		ret_name[n++] = '@';
	for (; p < end; p++) {
		if (*p == '`' || *p == '"' || *p == '\'')
			continue;
		if (n + 1 >= VARIABLE_NAME_MAX)
			return false;
		ret_name[n++] = (char)tolower((unsigned char)*p);
	}
	ret_name[n] = 0;
	return true;
}

/* @@global.autocommit */
static bool is_global(struct slice name)
{
	while (name.n > 0 && *name.p == '@')
		name = slice_from(name, 1);
	return name.n > 7 && (strncasecmp((const char *)name.p, "global.", 7) == 0 ||
			      strncasecmp((const char *)name.p, "persist", 7) == 0);
}

static struct variable *find(const struct variables *v, const char *name)
{
	for (uint32_t i = 0; i < v->n; i++)
		if (strcmp(v->items[i].name, name) == 0)
			return &v->items[i];
	return NULL;
}

static struct value typed(enum value_type type, struct slice text)
{
	char number[32];

	if (type == VALUE_NULL)
		return value_null();
	if (type == VALUE_TEXT || type == VALUE_BLOB || text.n >= sizeof number)
		return value_text(text);
	memcpy(number, text.p, text.n);
	number[text.n] = 0;
	return type == VALUE_INT ? value_int(strtoll(number, NULL, 10))
				 : value_real(strtod(number, NULL));
}

uint16_t variables_default_collation(const struct variables *v)
{
	return v->defaults.mysql ? MYSQL_COLLATION_ID : COLLATION_UTF8MB4_BIN;
}

const struct my_collation *variables_charset(const struct variables *v, struct slice charset)
{
	return v->defaults.mysql && my_name_eq(charset, slice_str("utf8mb4"))
		       ? collation_of(MYSQL_COLLATION_ID)
		       : collation_of_charset(charset, false);
}

static struct slice text_of(const struct variables *v, const struct setting *s)
{
	const struct variable *set = find(v, s->name);

	if (v->hostname && strcmp(s->name, "hostname") == 0)
		return slice_str(v->hostname);
	return set ? buf_slice(&set->text) : slice_str(defaults_of(v, s));
}

static struct value system_value(const struct variables *v, const struct setting *s)
{
	const struct {
		const char *name;
		uint64_t n;
	} counts[] = {
		{"warning_count", v->warnings_n},
		{"error_count", v->errors_n},
		{"pseudo_thread_id", v->connection},
		{"last_insert_id", v->last_id},
		{"identity", v->last_id},
		{"in_transaction", v->in_transaction},
	};
	struct slice text = text_of(v, s);
	bool number = text.n > 0 && text.n < 19;

	for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++)
		if (strcmp(s->name, counts[i].name) == 0)
			return value_int((int64_t)counts[i].n);
	if (strcmp(s->name, "event_scheduler") == 0) /* an enumeration in MySQL */
		return value_text(text);
	if (text.n == 2 && strncasecmp((const char *)text.p, "on", 2) == 0)
		return value_int(1);
	if (text.n == 3 && strncasecmp((const char *)text.p, "off", 3) == 0)
		return value_int(0);
	for (size_t i = 0; i < text.n; i++)
		number &= isdigit(text.p[i]) != 0;
	return typed(number ? VALUE_INT : VALUE_TEXT, text);
}

bool variables_get(const struct variables *v, struct slice name, struct value *ret_value)
{
	char plain[VARIABLE_NAME_MAX];

	if (!plain_name(name, plain))
		return false;
	if (plain[0] == '@') {
		const struct variable *own = find(v, plain);
		bool is_long = own && own->as.base != MY_UNKNOWN && own->text.len > REAL_DIGITS;
		*ret_value = own ? typed(is_long ? VALUE_TEXT : own->type, buf_slice(&own->text))
				 : value_null();
		return true;
	}
	const struct setting *s = setting_find(plain);
	if (s)
		*ret_value = system_value(v->global && is_global(name) ? v->global : v, s);
	return s != NULL;
}

const struct setting *variables_shown(const struct variables *v, struct slice name,
				      struct slice *ret_text)
{
	char plain[VARIABLE_NAME_MAX];
	const struct setting *s = plain_name(name, plain) ? setting_find(plain) : NULL;

	if (s)
		*ret_text = text_of(v->global && is_global(name) ? v->global : v, s);
	return s;
}

bool variables_is_set(const struct variables *v, const char *name)
{
	return find(v, name) != NULL;
}

bool variables_on(const struct variables *v, const char *name)
{
	const struct setting *s = setting_find(name);
	struct value value = s ? system_value(v, s) : value_null();

	return value.type == VALUE_INT && value.i;
}

static struct variable *add(struct variables *v, const char *name)
{
	if (v->n >= VARIABLES_MAX || !ARRAY_GROW(v->items, v->n))
		return NULL;
	struct variable *one = &v->items[v->n++];
	snprintf(one->name, sizeof one->name, "%s", name);
	buf_init(&one->text, VARIABLE_BYTES_MAX);
	return one;
}

static void put_text(struct buf *b, const struct value *value)
{
	switch (value->type) {
	case VALUE_INT:
		buf_printf(b, "%lld", (long long)value->i);
		break;
	case VALUE_REAL:
		buf_printf(b, "%.17g", value->r);
		break;
	case VALUE_TEXT:
	case VALUE_BLOB:
		buf_append(b, value->s.p, value->s.n);
		break;
	case VALUE_NULL:
		break;
	}
}

static int too_long(struct err *e)
{
	return my_refuse(e, 1105, "HY000",
			 "a session's user variables are limited to %d MiB in total",
			 VARIABLES_USER_BYTES_MAX >> 20);
}

/* Keeps a copy, since the new value may point to the variable's old one. */
static int keep(struct variables *v, const char *name, enum value_type type, struct slice value,
		struct err *e)
{
	struct variable *one = find(v, name);
	size_t bytes = value.n;
	struct buf text;

	for (uint32_t i = 0; i < v->n; i++)
		if (&v->items[i] != one && v->items[i].name[0] == '@')
			bytes += v->items[i].text.len;
	if (name[0] == '@' && bytes > VARIABLES_USER_BYTES_MAX)
		return too_long(e);
	if (!one && !(one = add(v, name)))
		return my_refuse(e, 1105, "HY000", "a session is limited to %d variables",
				 VARIABLES_MAX);
	buf_init(&text, VARIABLES_USER_BYTES_MAX);
	buf_append(&text, value.p, value.n);
	if (!buf_ok(&text)) {
		buf_done(&text);
		return too_long(e);
	}
	buf_done(&one->text);
	v->changed = true;
	one->text = text;
	one->type = type;
	one->as = one->text_as = my_type(MY_UNKNOWN);
	return 0;
}

/* Updates the variables that depend on this one: its alias, or its collation or character set. */
static int keep_in_step(struct variables *v, const char *name, struct slice text, struct err *e)
{
	const char *alias = setting_alias(name);
	const struct my_collation *c = NULL;

	if (strcmp(name, "wsrep_sync_wait") == 0)
		text = slice_str(number_read_int(text) ? "linearizable" : "session");
	if (strcmp(name, "drover_read_consistency") == 0)
		text = slice_str(slice_eq(text, slice_str("linearizable")) ? "1" : "0");
	if (alias)
		return keep(v, alias, VALUE_TEXT, text, e);
	if (strcmp(name, "character_set_connection") == 0 && (c = variables_charset(v, text))) {
		v->named_collation = 0;
		return keep(v, "collation_connection", VALUE_TEXT, slice_str(c->name), e);
	}
	if (strcmp(name, "collation_connection") == 0 && (c = collation_named(text))) {
		v->named_collation = c->id == COLLATION_BINARY ? COLLATION_UTF8MB4_BIN : c->id;
		return keep(v, "character_set_connection", VALUE_TEXT, slice_str(c->charset), e);
	}
	if (!v->defaults.compat)
		return 0;
	if (strcmp(name, "character_set_server") == 0 && (c = variables_charset(v, text)))
		return keep(v, "collation_server", VALUE_TEXT, slice_str(c->name), e);
	if (strcmp(name, "collation_server") == 0 && (c = collation_named(text)))
		return keep(v, "character_set_server", VALUE_TEXT, slice_str(c->charset), e);
	return 0;
}

static unsigned position_of(const struct variables *v, const char *name)
{
	const struct setting *s = setting_find(name);

	return setting_position(s, text_of(v, s));
}

static uint32_t wait_of(const struct variables *v, const char *name)
{
	const struct variable *set = find(v, name);

	return set ? lock_wait_ms((uint64_t)number_read_int(buf_slice(&set->text)))
		   : v->defaults.lock_wait_ms;
}

static bool is_name(struct slice s)
{
	for (size_t i = 0; i < s.n; i++)
		if (!isalnum(s.p[i]) && !memchr("+-:/_", s.p[i], 5))
			return false;
	return s.n > 0 && s.n <= 64;
}

static struct slice zone_of(const struct variables *v)
{
	static const char *const utc[] = {"+00:00", "SYSTEM", "UTC", "-00:00"};
	struct value zone;

	if (!variables_get(v, slice_str("@@time_zone"), &zone) || zone.type != VALUE_TEXT ||
	    !is_name(zone.s))
		return slice_str("");
	for (size_t i = 0; i < sizeof utc / sizeof utc[0]; i++)
		if (slice_eq(zone.s, slice_str(utc[i])))
			return slice_str("");
	return zone.s;
}

/* The collation of literals if the session has set no collation, at most a character set. Without
 * mysql_defaults they are case-sensitive in any character set. */
static uint16_t literal_collation(const struct variables *v)
{
	const struct variable *set = find(v, "character_set_connection");
	struct slice charset = set ? buf_slice(&set->text) : slice_str("utf8mb4");

	if (v->defaults.compat && slice_is(charset, "utf8mb3"))
		return COLLATION_GENERAL_CI;
	if (slice_begins(charset, "utf8"))
		return variables_default_collation(v);
	const struct my_collation *c = collation_of_charset(charset, !v->defaults.mysql);
	return c && c->id != COLLATION_BINARY ? c->id : COLLATION_UTF8MB4_BIN;
}

/* Recomputes the fields that cache the settings, so that statements need no lookups by name. */
static void settle(struct variables *v)
{
	struct value limit, ms, s, modes;

	v->changed = true;
	variables_get(v, slice_str("sql_mode"), &modes);
	v->modes_text = modes.type == VALUE_TEXT ? modes.s : slice_str("");
	v->modes = sql_mode_read(v->modes_text, NULL);
	v->zone = zone_of(v);
	snprintf(v->lock_wait_text, sizeof v->lock_wait_text, "%u",
		 (v->defaults.lock_wait_ms + 999) / 1000);
	v->collation = v->named_collation ? v->named_collation : literal_collation(v);
	buf_clear(&v->settings);
	if (v->defaults.mysql)
		buf_printf(&v->settings, v->defaults.compat ? "8.4 " : "mysql ");
	if (v->defaults.event_scheduler)
		buf_printf(&v->settings, "events ");
	if (v->defaults.no_replay)
		buf_printf(&v->settings, "no replay ");
	if (v->defaults.corrected)
		buf_printf(&v->settings, v->defaults.rejects ? "rejects " : "warns ");
	if (v->collation != COLLATION_UTF8MB4_BIN)
		buf_printf(&v->settings, "%u ", v->collation);
	for (uint32_t i = 0; i < v->n; i++) {
		const struct variable *one = &v->items[i];
		if (one->name[0] == '@')
			continue;
		buf_printf(&v->settings, "%s %zu ", one->name, one->text.len);
		buf_append(&v->settings, one->text.data, one->text.len);
	}

	variables_get(v, slice_str("sql_select_limit"), &limit);
	variables_get(v, slice_str("max_execution_time"), &ms);
	variables_get(v, slice_str("max_statement_time"), &s);
	v->limits_select = limit.type == VALUE_INT;
	v->select_limit = v->limits_select ? (uint64_t)limit.i : 0;
	v->write_ms = 0;
	if (s.type == VALUE_INT && s.i > 0)
		v->write_ms = (uint32_t)(s.i < 1000000 ? s.i : 1000000) * 1000;
	else if (s.type == VALUE_TEXT && number_of_text(s.s) > 0) /* 0.5 */
		v->write_ms = (uint32_t)(fmin(number_of_text(s.s), 1000000) * 1000) + 1;
	v->timeout_ms = v->write_ms ? v->write_ms : ms.type == VALUE_INT ? (uint32_t)ms.i : 0;
	v->lock_waits.row_ms = wait_of(v, "innodb_lock_wait_timeout");
	v->lock_waits.table_ms = wait_of(v, "lock_wait_timeout");
	v->read_consistency = (enum sql_level)position_of(v, "drover_read_consistency");
	v->isolation = (enum isolation)position_of(v, "transaction_isolation");
	if (v->isolation < ISOLATION_READ_COMMITTED) /* there are no dirty reads */
		v->isolation = ISOLATION_READ_COMMITTED;
	v->snapshot_isolation = variables_on(v, "innodb_snapshot_isolation");
	v->plan_cache = variables_on(v, "drover_plan_cache");
	v->rewrites = variables_on(v, "drover_rewrites");
	v->replicates = position_of(v, "drover_replication_role");
	v->replays = variables_on(v, "drover_transaction_replay");
	v->safe_updates = variables_on(v, "sql_safe_updates");
	v->autocommit = variables_on(v, "autocommit");
	v->foreign_key_checks = variables_on(v, "foreign_key_checks");
	v->read_only = variables_on(v, "transaction_read_only");
}

void variables_init(struct variables *v)
{
	*v = (struct variables){0};
	buf_init(&v->settings, SETTINGS_BYTES_MAX);
	settle(v);
}

static int take(struct variables *v, const char *name, struct slice text, struct err *e)
{
	int rc = keep(v, name, VALUE_TEXT, text, e);

	if (!rc)
		rc = keep_in_step(v, name, text, e);
	settle(v);
	return rc;
}

static void forget(struct variables *v, const char *name)
{
	struct variable *one = name ? find(v, name) : NULL;

	if (one) {
		buf_done(&one->text);
		*one = v->items[--v->n];
	}
}

void variables_unset(struct variables *v, const char *name)
{
	forget(v, name);
	forget(v, setting_alias(name));
	if (strcmp(name, "collation_connection") == 0)
		v->named_collation = 0;
	settle(v);
}

/* SET name = DEFAULT: the global value if one was set, else the node's default. */
static int reset(struct variables *v, const char *name, struct err *e)
{
	const struct variable *global = v->global ? find(v->global, name) : NULL;

	if (global)
		return take(v, name, buf_slice(&global->text), e);
	variables_unset(v, name);
	return 0;
}

void variables_follow(struct variables *v, struct node_defaults defaults)
{
	bool same = v->defaults.lock_wait_ms == defaults.lock_wait_ms &&
		    v->defaults.event_scheduler == defaults.event_scheduler &&
		    v->defaults.no_replay == defaults.no_replay &&
		    v->defaults.corrected == defaults.corrected &&
		    v->defaults.rejects == defaults.rejects &&
		    v->defaults.mysql == defaults.mysql && v->defaults.compat == defaults.compat;

	v->defaults = defaults;
	if (!same)
		settle(v);
}

void variables_begin(struct variables *v, struct variables *global)
{
	struct err ignored; /* they fit in `global`, so they fit here */

	v->global = global;
	v->node = global->node;
	v->defaults = global->defaults;
	v->named_collation = global->named_collation;
	for (uint32_t i = 0; i < global->n; i++)
		keep(v, global->items[i].name, VALUE_TEXT, buf_slice(&global->items[i].text),
		     &ignored);
	settle(v);
}

int variables_copy(struct variables *to, const struct variables *from, struct err *e)
{
	struct buf settings = to->settings;
	int rc = 0;

	*to = *from;
	to->items = NULL;
	to->n = 0;
	to->settings = settings;
	for (uint32_t i = 0; i < from->n; i++) {
		const struct variable *one = &from->items[i];
		if ((rc = keep(to, one->name, one->type, buf_slice(&one->text), e)))
			break;
		/* Not items[i]: a session that a proxy hands over may name a variable twice. */
		struct variable *copy = find(to, one->name);
		copy->as = one->as;
		copy->text_as = one->text_as;
	}
	settle(to);
	return rc;
}

bool variables_replace(struct variables *v, const struct variables *values)
{
	struct err ignored;
	struct variables from = *v;

	from.items = values->items;
	from.n = values->n;
	from.named_collation = values->named_collation;
	variables_done(v);
	variables_init(v);
	return variables_copy(v, &from, &ignored) == 0;
}

/* For a connection's character sets, NULL can mean something else than DEFAULT. */
static bool is_reset_by_null(const struct variables *v, const struct setting *s)
{
	if (s->kind == SETTING_ZONE || s->kind == SETTING_TEXT || strstr(s->name, "_server"))
		return v->global && find(v->global, s->name);
	return s->kind == SETTING_SWITCH || s->kind == SETTING_WHOLE || s->kind == SETTING_WORD ||
	       s->kind == SETTING_MODES || s->kind == SETTING_REAL;
}

int variables_set(struct variables *v, struct slice name, const struct value *value, struct err *e)
{
	char plain[VARIABLE_NAME_MAX] = "";
	const struct setting *s = NULL;
	struct buf text;
	int rc;

	if (!plain_name(name, plain) || (plain[0] != '@' && !(s = setting_find(plain))))
		return my_refuse(e, 1193, "HY000", "Unknown system variable '%s'", plain);
	/* SET GLOBAL acts on the global variables themselves, after a check of privileges. So a
	 * "global." prefix here can only come from a quoted name, and must not be accepted. */
	if (s && v->global && is_global(name))
		return my_refuse(e, 1193, "HY000", "Unknown system variable; use SET GLOBAL %s",
				 plain);
	if (s && value->type == VALUE_NULL && is_reset_by_null(v, s))
		return reset(v, plain, e);
	if (s && value->type == VALUE_NULL && s->kind == SETTING_COLLATION)
		return take(v, plain, slice_str(defaults_of(v, s)), e);
	buf_init(&text, s ? VARIABLE_BYTES_MAX : VARIABLES_USER_BYTES_MAX);
	if (!s) {
		put_text(&text, value);
		rc = buf_ok(&text) ? keep(v, plain, value->type, buf_slice(&text), e) : too_long(e);
	} else {
		rc = setting_take(s, value, &text, e);
		if (rc == 0)
			rc = take(v, plain, buf_slice(&text), e);
	}
	buf_done(&text);
	return rc;
}

void variables_disown_collation(struct variables *v)
{
	v->named_collation = 0;
	settle(v);
}

const struct variable *variables_own(const struct variables *v, struct slice name)
{
	char text[VARIABLE_NAME_MAX + 2], plain[VARIABLE_NAME_MAX];

	snprintf(text, sizeof text, "@%.*s", (int)(name.n < 256 ? name.n : 256), name.p);
	return plain_name(slice_str(text), plain) ? find(v, plain) : NULL;
}

struct value variables_user(const struct variables *v, struct slice name)
{
	char text[VARIABLE_NAME_MAX + 1];
	struct value value;
	int n = snprintf(text, sizeof text, "@%.*s", (int)name.n, (const char *)name.p);

	if (n >= (int)sizeof text || !variables_get(v, slice_str(text), &value))
		return value_null();
	return value;
}

/* false: it is no such number. */
static bool number_of(const struct value *value, struct my_type type, struct decimal *ret)
{
	uint64_t large;

	switch (value->type) {
	case VALUE_INT:
		*ret = type.is_unsigned ? decimal_of_unsigned((uint64_t)value->i)
					: decimal_of_int(value->i);
		break;
	case VALUE_REAL:
		if (!decimal_of_double(value->r, ret))
			return false;
		break;
	case VALUE_TEXT:
		if (decimal_read(value->s, ret) != value->s.n)
			return false;
		break;
	case VALUE_BLOB:
		if (!number_read_large(value->s, &large))
			return false;
		*ret = decimal_of_unsigned(large);
		break;
	case VALUE_NULL:
		return false;
	}
	if (type.open_scale && ret->scale > type.scale)
		return true;
	return decimal_rescale(ret, type.base == MY_DECIMAL ? type.scale : 0, DECIMAL_ROUND, ret);
}

int variables_assign(struct variables *v, struct slice name, const struct value *value,
		     struct my_type type, struct err *e)
{
	char full[VARIABLE_NAME_MAX + 2], digits[DECIMAL_TEXT_MAX];
	struct decimal d;

	snprintf(full, sizeof full, "@%.*s", (int)(name.n < 256 ? name.n : 256), name.p);
	bool exact = (type.base == MY_DECIMAL || (type.base == MY_BIGINT && type.is_unsigned)) &&
		     number_of(value, type, &d);
	struct value kept = exact ? value_text(slice_of(digits, decimal_text(&d, digits))) : *value;
	int rc = variables_set(v, slice_str(full), &kept, e);
	struct variable *one = rc == 0 ? (struct variable *)variables_own(v, name) : NULL;
	if (one && exact) {
		one->type = VALUE_REAL;
		one->as = type;
	} else if (one && my_type_text(type)) {
		one->text_as = type;
	}
	return rc;
}

bool variables_list(const struct variables *v, size_t i, const char **ret_name,
		    struct value *ret_value)
{
	const struct setting *s = setting_at(i);

	if (!s)
		return false;
	*ret_name = s->name;
	*ret_value = value_text(text_of(v, s));
	return true;
}
