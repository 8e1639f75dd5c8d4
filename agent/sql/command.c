#include "agent/sql/command.h"

#include "common/mysql/condition.h"
#include "common/proto/privileges.h"
#include "common/sql_token.h"

#include <ctype.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct command_parser {
	struct slice sql;
	size_t at;
	struct parsed_command *c;
	struct err *e;
};

static struct token next(struct command_parser *r)
{
	return token_next(r->sql, &r->at);
}

static bool take(struct command_parser *r, const char *pattern)
{
	return token_take(r->sql, &r->at, pattern);
}

static int expected(struct command_parser *r, const char *what)
{
	struct token t = token_peek(r->sql, r->at);

	if (t.kind == TOKEN_END)
		return err_set(r->e, ERR_INVALID, "expected %s at the end", what);
	return err_set(r->e, ERR_INVALID, "expected %s, not '%.*s'", what,
		       (int)(t.text.n < 60 ? t.text.n : 60), (const char *)t.text.p);
}

static int unsupported(struct command_parser *r, const char *what, const char *instead)
{
	return err_set(r->e, ERR_UNSUPPORTED, "%s is not supported, and nothing was changed; %s",
		       what, instead);
}

static int finish(struct command_parser *r)
{
	take(r, ";");
	return token_peek(r->sql, r->at).kind == TOKEN_END ? 0 : expected(r, "end of statement");
}

/* The end of a statement on an account, where MySQL has more clauses. */
static int finish_account(struct command_parser *r)
{
	if (take(r, ","))
		return unsupported(r, "a list of accounts", "use one statement for each");
	if (take(r, "require"))
		return unsupported(r, "REQUIRE",
				   "MySQL clients on other machines must use TLS unless agent.ini "
				   "allows insecure connections");
	if (take(r, "account"))
		return unsupported(r, "locking an account", "change its password or drop it");
	if (take(r, "identified"))
		return unsupported(r, "IDENTIFIED in this statement",
				   "use CREATE USER or ALTER USER");
	if (take(r, "with") || slice_begins_nocase(token_peek(r->sql, r->at).text, "max_"))
		return take(r, "grant")
			       ? unsupported(r, "WITH GRANT OPTION",
					     "only users with the role admin grant privileges")
			       : unsupported(r, "a resource limit", "omit the clause");
	return finish(r);
}

/* After the @: 'host', or a bare localhost, % or 10.1.2.3. */
static bool take_host(struct command_parser *r, char *ret_host, size_t size)
{
	size_t n = 0;

	while (r->at + n < r->sql.n &&
	       (isalnum(r->sql.p[r->at + n]) || memchr("._%-", r->sql.p[r->at + n], 4)))
		n++;
	if (n == 0)
		return token_name(next(r), true, ret_host, size);
	snprintf(ret_host, size, "%.*s", (int)n, (const char *)r->sql.p + r->at);
	r->at += n;
	return n < size;
}

/* 'alice', "alice" or alice, perhaps with a host. */
static int take_user(struct command_parser *r)
{
	size_t at = r->at;
	struct token t = token_next(r->sql, &at);
	char name[LINK_NAME_MAX], host[256] = "%";

	if (!token_name(t, true, name, sizeof name) || !name[0])
		return expected(r, "a user name of at most 63 bytes");
	for (const char *p = name; *p; p++) {
		if ((unsigned char)*p <= ' ' || *p == ':' || *p == '\'' || *p == '"' || *p == '@' ||
		    *p == 0x7f)
			return err_set(r->e, ERR_INVALID,
				       "a user name cannot contain spaces, colons or quotes");
	}
	r->at = token_skip_space(r->sql, at);
	if (r->at < r->sql.n && r->sql.p[r->at] == '@') {
		r->at++;
		if (!take_host(r, host, sizeof host))
			return err_set(r->e, ERR_INVALID, "expected a host after the @");
	}
	return account_make(name, host, r->c->user, r->e);
}

static int take_role(struct command_parser *r)
{
	static const struct {
		const char *word;
		enum link_role role;
	} words[] = {
		{"admin", LINK_ROLE_ADMIN},
		{"writer", LINK_ROLE_WRITER},
		{"reader", LINK_ROLE_READER},
		{"none", 0},
	};

	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		if (token_is_name(token_peek(r->sql, r->at), true, slice_str(words[i].word))) {
			next(r);
			r->c->role = words[i].role;
			r->c->has_role = true;
			return 0;
		}
	}
	return expected(r, "a role: admin, writer, reader or none");
}

/* One privilege, whose name may have several words. */
static int take_privilege(struct command_parser *r)
{
	static const char others[] =
		",GRANT OPTION,SUPER,PROCESS,RELOAD,FILE,SHUTDOWN,PROXY,CREATE USER,SHOW DATABASES,"
		"REPLICATION SLAVE,REPLICATION CLIENT,CREATE TABLESPACE,DELETE HISTORY,";
	struct parsed_command *c = r->c;
	char name[64] = "", listed[sizeof name + 2];
	size_t n = 0;

	for (struct token t;
	     (t = token_peek(r->sql, r->at)).kind == TOKEN_WORD && !token_is_word(t, "on") &&
	     !token_is_word(t, "from") && !token_is_word(t, "to") && n + t.text.n + 1 < sizeof name;
	     next(r))
		n += (size_t)snprintf(name + n, sizeof name - n, "%s%.*s", n ? " " : "",
				      (int)t.text.n, (const char *)t.text.p);
	snprintf(listed, sizeof listed, ",%s,", name);
	c->has_privileges = true;
	if (take(r, "("))
		return unsupported(r, "a column privilege",
				   "grant it on the table, or on a view of these columns");
	if (strcasestr(",ALL,ALL PRIVILEGES,", listed))
		c->privileges |= PRIVILEGES_ALL;
	else if (privileges_named(name))
		c->privileges |= privileges_named(name);
	else if (c->verb == COMMAND_REVOKE && strcasecmp(name, "GRANT OPTION") == 0)
		return 0; /* no account has this privilege, so there is nothing to revoke */
	else if (strcasestr(others, listed))
		return unsupported(r, name, "administration needs the role admin");
	else if (strcasecmp(name, "USAGE") != 0)
		return err_set(
			r->e, ERR_INVALID,
			"expected a privilege such as SELECT, or a role: admin, writer, reader "
			"or none, not '%s'",
			name);
	return 0;
}

static int take_password(struct command_parser *r)
{
	struct token t = token_peek(r->sql, r->at);
	size_t size = r->c->password_is_hash ? sizeof r->c->password : 257;

	r->c->has_password = true;
	if (t.kind == TOKEN_PARAM) {
		r->c->password_is_param = true;
	} else if ((t.kind != TOKEN_STRING && t.kind != TOKEN_QUOTED) ||
		   !token_name(t, true, r->c->password, size)) {
		return err_set(r->e, ERR_INVALID,
			       "expected a password: a single-quoted string of at most 256 bytes, "
			       "or a parameter");
	}
	next(r);
	return 0;
}

/* A salt can have any characters, so MySQL also writes hashes as 0x…. */
static int take_mysql_hash(struct command_parser *r)
{
	struct slice digits = token_peek(r->sql, r->at).text;

	r->c->password_is_hash = r->c->has_password = true;
	if (!slice_take(&digits, "0x") ||
	    sodium_hex2bin((uint8_t *)r->c->password, sizeof r->c->password - 1,
			   (const char *)digits.p, digits.n, NULL, NULL, NULL))
		return take_password(r);
	next(r);
	return 0;
}

/* After IDENTIFIED. Every password works with both plugins. */
static int take_identification(struct command_parser *r)
{
	if (take(r, "with")) {
		struct token plugin = next(r);
		if (!token_is_name(plugin, true, slice_str("mysql_native_password")) &&
		    !token_is_name(plugin, true, slice_str("caching_sha2_password")))
			return unsupported(r, "this authentication plugin",
					   "use caching_sha2_password or mysql_native_password");
	}
	if (take(r, "as") || take(r, "by password"))
		return take_mysql_hash(r);
	return take(r, "by") ? take_password(r) : expected(r, "BY");
}

/* Takes a clause of MySQL's that is true of every account. */
static bool take_default(struct command_parser *r)
{
	static const char *const clauses[] = {"require none",
					      "account unlock",
					      "password expire never",
					      "password expire default",
					      "max_queries_per_hour 0",
					      "max_updates_per_hour 0",
					      "max_connections_per_hour 0",
					      "max_user_connections 0"};

	for (size_t i = 0; i < sizeof clauses / sizeof clauses[0]; i++)
		if (take(r, clauses[i]))
			return true;
	return false;
}

static int user_clauses(struct command_parser *r)
{
	bool alters = r->c->verb == COMMAND_ALTER_USER;
	int rc = 0;

	while (rc == 0 && token_peek(r->sql, r->at).kind != TOKEN_END && !take(r, ";")) {
		size_t at = r->at;
		take(r, "with");
		take(r, "set");
		if (take_default(r))
			continue;
		if (take(r, "identified")) {
			rc = take_identification(r);
		} else if (take(r, "password")) {
			take(r, "=");
			r->c->password_is_hash = take(r, "hash");
			rc = take_password(r);
		} else if (take(r, "role")) {
			rc = take_role(r);
		} else if (alters && r->c->has_password && take(r, "retain current password")) {
			r->c->retains_password = true;
		} else if (alters && take(r, "discard old password")) {
			r->c->discards_password = true;
		} else {
			r->at = at;
			rc = finish_account(r);
			return rc == ERR_INVALID ? expected(r, "PASSWORD or ROLE") : rc;
		}
	}
	return rc ? rc : finish(r);
}

static bool take_current_user(struct command_parser *r)
{
	return take(r, "current_user ( )") || take(r, "current_user");
}

/* ALTER USER USER() …; the account stays empty. */
static int own_user_clauses(struct command_parser *r)
{
	struct parsed_command *c = r->c;
	int rc = user_clauses(r);

	c->sets_password = true;
	if (rc == 0 &&
	    (c->has_role || c->password_is_hash || c->has_password == c->discards_password))
		return unsupported(r, "this change of USER() or CURRENT_USER", "name the account");
	return rc;
}

static int parse_user(struct command_parser *r, enum command_verb verb)
{
	struct parsed_command *c = r->c;

	c->verb = verb;
	if (take(r, "if")) {
		if (verb == COMMAND_CREATE_USER && !take(r, "not"))
			return expected(r, "NOT EXISTS");
		if (!take(r, "exists"))
			return expected(r, "EXISTS");
		c->if_clause = true;
	}
	if (verb == COMMAND_ALTER_USER && (take(r, "user ( )") || take_current_user(r)))
		return own_user_clauses(r);
	int rc = take_user(r);
	if (rc == 0)
		rc = verb == COMMAND_DROP_USER ? finish_account(r) : user_clauses(r);
	if (rc == 0 && verb == COMMAND_CREATE_USER && !c->has_password)
		return err_set(r->e, ERR_INVALID,
			       "a user needs a password: CREATE USER … PASSWORD '…'");
	if (rc == 0 && c->discards_password && c->has_password)
		return err_set(r->e, ERR_INVALID,
			       "DISCARD OLD PASSWORD cannot be combined with a new password; use "
			       "two statements");
	return rc;
}

/* MySQL's tools write my\_shop, since _ and % are wildcards there. Here they never are. */
static void unescape(char *name)
{
	for (char *p = name; (p = strstr(p, "\\_"));)
		memmove(p, p + 1, strlen(p));
}

static int take_table(struct command_parser *r)
{
	struct parsed_command *c = r->c;
	char table[PRIVILEGES_TABLE_MAX];

	if (strcmp(c->namespace, "*") == 0 || !token_name(next(r), false, table, sizeof table) ||
	    !table[0] || strpbrk(table, "@\n"))
		return err_set(
			r->e, ERR_INVALID,
			"expected *.*, namespace.* or namespace.table, with a table name of at "
			"most 64 characters and without @");
	if (c->has_role || (c->privileges != PRIVILEGES_ALL &&
			    c->privileges & PRIVILEGES_WRITER & ~PRIVILEGES_OF_TABLE))
		return my_refuse(r->e, 1144, "42000",
				 "Illegal GRANT/REVOKE command: roles, and the privileges for "
				 "routines, events, locks and temporary tables, need ON %s.*",
				 c->namespace);
	c->privileges &= PRIVILEGES_OF_TABLE;
	snprintf(c->place, sizeof c->place, "%s.%s", c->namespace, table);
	return 0;
}

static int take_place(struct command_parser *r)
{
	struct parsed_command *c = r->c;

	if (!take(r, "on"))
		return expected(r, "ON and a namespace");
	if (take(r, "procedure") || take(r, "function"))
		return unsupported(r, "a privilege on one routine", "grant it ON namespace.*");
	bool is_table = take(r, "table");
	c->place_at = token_skip_space(r->sql, r->at);
	if (take(r, "*"))
		snprintf(c->namespace, sizeof c->namespace, "*");
	else if (!token_name(next(r), false, c->namespace, sizeof c->namespace) ||
		 strpbrk(c->namespace, "*."))
		return err_set(r->e, ERR_INVALID, "expected a namespace name, or * for all");
	unescape(c->namespace);
	snprintf(c->place, sizeof c->place, "%s", c->namespace);
	c->bare = !take(r, ".");
	if (c->bare && is_table)
		return err_set(r->e, ERR_INVALID, "expected ON TABLE namespace.table");
	return c->bare || take(r, "*") ? 0 : take_table(r);
}

static int parse_grant(struct command_parser *r, enum command_verb verb)
{
	struct parsed_command *c = r->c;
	bool grants = verb == COMMAND_GRANT;
	int rc = 0;

	c->verb = verb;
	if ((grants || !token_is_word(token_peek(r->sql, r->at), "on")) && take_role(r) != 0) {
		do
			rc = take_privilege(r);
		while (rc == 0 && take(r, ","));
	}
	if (rc)
		return rc;
	if (!grants && c->privileges == PRIVILEGES_ALL &&
	    token_is_word(token_peek(r->sql, r->at), "from")) {
		c->revokes_everything = true;
		snprintf(c->place, sizeof c->place, "*");
		snprintf(c->namespace, sizeof c->namespace, "*");
	} else if ((rc = take_place(r))) {
		return rc;
	}
	if (!take(r, grants ? "to" : "from"))
		return expected(r, grants ? "TO" : "FROM");
	rc = take_user(r);
	return rc ? rc : finish_account(r);
}

/* [FOR account]; the caller's own stays empty. */
static int take_for_user(struct command_parser *r)
{
	if (!take(r, "for") || take_current_user(r))
		return 0;
	return take_user(r);
}

static int parse_show_grants(struct command_parser *r)
{
	int rc = take_for_user(r);

	r->c->verb = COMMAND_SHOW_GRANTS;
	return rc ? rc : finish(r);
}

/* MariaDB's syntax is PASSWORD('text'); it treats a bare string as a hash. So a bare string that
 * looks like a hash is rejected. */
static int parse_set_password(struct command_parser *r)
{
	const char *text = r->c->password;
	int rc = take_for_user(r);

	r->c->verb = COMMAND_ALTER_USER;
	r->c->sets_password = true;
	if (rc || !take(r, "="))
		return rc ? rc : expected(r, "= and a password");
	bool wrapped = take(r, "password (");
	if ((rc = take_password(r)))
		return rc;
	if (!wrapped && text[0] == '*' && strspn(text + 1, "0123456789ABCDEF") == 40 && !text[41])
		return unsupported(r, "MySQL's hash of a password", "give the password itself");
	if (wrapped && !take(r, ")"))
		return expected(r, ")");
	r->c->retains_password = take(r, "retain current password");
	return finish(r);
}

static int parse_lock(struct command_parser *r)
{
	static const char *const words[] = {"take", "give", "see", "renew", "list", "clear"};
	unsigned i = 0;

	while (i < 6 && !take(r, words[i]))
		i++;
	if (i == 6)
		return expected(r, "TAKE, GIVE, SEE, RENEW, LIST or CLEAR");
	r->c->verb = COMMAND_CLUSTER_LOCK;
	r->c->lock = (enum command_lock)i;
	return finish(r);
}

static int parse_event(struct command_parser *r)
{
	static const char *const words[] = {"list",   "times",	"approve", "claim",
					    "update", "forget", "switch"};

	r->c->verb = COMMAND_CLUSTER_EVENT;
	for (r->c->event = 0; r->c->event <= EVENTS_SWITCH; r->c->event++)
		if (take(r, words[r->c->event]))
			return finish(r);
	return expected(r, "LIST, TIMES, APPROVE, CLAIM, UPDATE, FORGET or SWITCH");
}

static int parse_variables(struct command_parser *r)
{
	static const char *const words[] = {"set", "reset", "await"};

	r->c->verb = COMMAND_CLUSTER_VARIABLES;
	for (r->c->variables = 0; r->c->variables <= VARIABLES_AWAIT; r->c->variables++)
		if (take(r, words[r->c->variables]))
			return finish(r);
	return expected(r, "SET, RESET or AWAIT");
}

static bool take_id(struct command_parser *r, uint64_t *ret_id)
{
	struct token t = next(r);
	char digits[24], *end;

	slice_copy(t.text, digits, sizeof digits);
	*ret_id = strtoull(digits, &end, 10);
	return t.text.n > 0 && (size_t)(end - digits) == t.text.n;
}

static int take_node(struct command_parser *r)
{
	struct token t = token_peek(r->sql, r->at);
	uint64_t id;

	if (token_name(t, true, r->c->node, sizeof r->c->node) && r->c->node[0])
		next(r);
	else if (take_id(r, &id))
		snprintf(r->c->node, sizeof r->c->node, "%llu", (unsigned long long)id);
	else
		return err_set(r->e, ERR_INVALID, "expected a node id or name");
	return 0;
}

static int parse_set_node(struct command_parser *r)
{
	struct parsed_command *c = r->c;
	int rc = take(r, "node") ? take_node(r) : expected(r, "NODE");

	if (rc)
		return rc;
	c->verb = COMMAND_CLUSTER_SET;
	c->has_priority = take(r, "priority");
	if (c->has_priority && (!take_id(r, &c->priority) || c->priority > MEMBER_PRIORITY_MAX))
		return err_set(r->e, ERR_INVALID, "a priority is a number from 0 to %d",
			       MEMBER_PRIORITY_MAX);
	c->has_zone = take(r, "zone");
	if (c->has_zone &&
	    (!token_name(next(r), true, c->zone, sizeof c->zone) || !member_zone_is_valid(c->zone)))
		return err_set(r->e, ERR_INVALID, MEMBER_ZONE_RULE);
	return c->has_priority || c->has_zone ? finish(r) : expected(r, "PRIORITY or ZONE");
}

static int parse_pin(struct command_parser *r, bool pins)
{
	struct parsed_command *c = r->c;
	int rc = 0;

	c->verb = COMMAND_CLUSTER_PIN;
	c->all_groups = take(r, "all");
	if (!c->all_groups && !(take(r, "group") && take_id(r, &c->group)))
		return err_set(r->e, ERR_INVALID, "expected ALL, or GROUP and its number");
	if (pins)
		rc = take(r, "to") ? take_node(r) : expected(r, "TO");
	return rc ? rc : finish(r);
}

static int parse_cluster(struct command_parser *r)
{
	struct parsed_command *c = r->c;

	if (take(r, "lock"))
		return parse_lock(r);
	if (take(r, "event"))
		return parse_event(r);
	if (take(r, "variables"))
		return parse_variables(r);
	if (take(r, "set"))
		return parse_set_node(r);
	if (take(r, "pin"))
		return parse_pin(r, true);
	if (take(r, "unpin"))
		return parse_pin(r, false);
	if (take(r, "list")) {
		c->verb = COMMAND_CLUSTER_LIST;
	} else if (take(r, "status")) {
		c->verb = COMMAND_CLUSTER_STATUS;
	} else if (take(r, "kill")) {
		c->only_query = take(r, "query");
		bool proxied = c->only_query || take(r, "connection");
		c->verb = proxied ? COMMAND_KILL_PROXIED : COMMAND_CLUSTER_KILL;
		if (proxied ? !take_id(r, &c->session)
			    : !take(r, "transaction") || !take_id(r, &c->transaction))
			return err_set(r->e, ERR_INVALID,
				       "expected TRANSACTION and an id (see system.transactions)");
	} else if (take(r, "snapshot")) {
		c->verb = COMMAND_CLUSTER_SNAPSHOT;
	} else if (take(r, "stepdown") || (take(r, "trigger") && take(r, "election"))) {
		c->verb = COMMAND_CLUSTER_TRANSFER;
	} else if (take(r, "transfer") && (take(r, "leader") || take(r, "-"))) {
		struct token t = next(r);
		take(r, "to");
		c->verb = COMMAND_CLUSTER_TRANSFER;
		if (t.text.n == 0 || t.text.n >= sizeof c->node)
			return err_set(r->e, ERR_INVALID, "expected a node id or name");
		memcpy(c->node, t.text.p, t.text.n);
	} else {
		return expected(r, "LIST, STATUS, SNAPSHOT, STEPDOWN, TRIGGER ELECTION, "
				   "TRANSFER LEADER, SET NODE, PIN or UNPIN");
	}
	return finish(r);
}

/* TABLES a, b. A lock needs a session, which only the MySQL protocol has. */
static int parse_flush(struct command_parser *r)
{
	char name[512];

	r->c->verb = COMMAND_FLUSH;
	if (take(r, "all"))
		take(r, "tables");
	else if (!take(r, "table") && !take(r, "tables"))
		return expected(r, "TABLE");
	size_t from = r->at;
	while (token_name(token_peek(r->sql, r->at), false, name, sizeof name)) {
		struct token t = token_peek(r->sql, r->at);
		if (token_is_word(t, "with") || token_is_word(t, "for"))
			return err_set(r->e, ERR_INVALID,
				       "FLUSH TABLES can take a lock only over the MySQL protocol; "
				       "for a consistent copy, use 'drover backup'");
		next(r);
		r->c->tables = slice_of(r->sql.p + from, r->at - from);
		take(r, ".");
		take(r, ",");
	}
	return finish(r);
}

static int parse_kill(struct command_parser *r)
{
	r->c->verb = COMMAND_KILL;
	if (!take(r, "session") && !take(r, "connection"))
		take(r, "query");
	if (!take_id(r, &r->c->session))
		return err_set(r->e, ERR_INVALID, "expected a session id (see system.sessions)");
	return finish(r);
}

/* Whether a name from `system` is used as a table. */
static bool reads_system(struct slice sql)
{
	size_t at = 0;

	/* Most queries do not contain "system", and need no lexing. */
	while (at < sql.n &&
	       ((sql.p[at] | 0x20) != 'y' || !slice_begins_nocase(slice_from(sql, at), "ystem")))
		at++;
	return at < sql.n &&
	       (token_occurs(sql, "FROM system .") || token_occurs(sql, "JOIN system .") ||
		token_occurs(sql, ", system ."));
}

int command_parse(struct slice sql, struct parsed_command *ret_command, struct err *e)
{
	static const char *const writes[] = {"INSERT", "UPDATE", "DELETE", NULL};
	struct command_parser r = {.sql = sql, .c = ret_command, .e = e};
	struct token first = token_peek(sql, 0);
	bool queries = token_is_word(first, "SELECT") || token_is_word(first, "WITH");

	*r.c = (struct parsed_command){.verb = queries && reads_system(sql) ? COMMAND_SYSTEM
									    : COMMAND_NONE};
	if (queries || token_is_any(first, writes))
		return 0;
	if (take(&r, "show grants"))
		return parse_show_grants(&r);
	if (take(&r, "set password"))
		return parse_set_password(&r);
	if (take(&r, "create user"))
		return parse_user(&r, COMMAND_CREATE_USER);
	if (take(&r, "alter user"))
		return parse_user(&r, COMMAND_ALTER_USER);
	if (take(&r, "drop user"))
		return parse_user(&r, COMMAND_DROP_USER);
	if (take(&r, "cluster"))
		return parse_cluster(&r);
	if (take(&r, "grant") || take(&r, "revoke"))
		return parse_grant(&r,
				   token_is_word(first, "grant") ? COMMAND_GRANT : COMMAND_REVOKE);
	if (take(&r, "kill"))
		return parse_kill(&r);
	if (take(&r, "flush"))
		return parse_flush(&r);
	int rc = namespace_parse(sql, &r.c->on_namespace, e);
	if (!r.c->on_namespace.verb)
		rc = conflict_statement_parse(sql, &r.c->on_conflict, e);
	r.c->verb = r.c->on_namespace.verb  ? COMMAND_NAMESPACE
		    : r.c->on_conflict.verb ? COMMAND_CONFLICT
					    : COMMAND_NONE;
	return rc;
}
