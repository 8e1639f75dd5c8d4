#include "agent/sql/command.h"

#include "common/sql_token.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct reading {
	struct slice sql;
	size_t at;
	struct command *c;
	struct err *e;
};

static struct token next(struct reading *r)
{
	return token_next(r->sql, &r->at);
}

static bool take(struct reading *r, const char *word)
{
	size_t at = r->at;

	if (!token_is_word(token_next(r->sql, &at), word))
		return false;
	r->at = at;
	return true;
}

static bool take_char(struct reading *r, char c)
{
	size_t at = r->at;

	if (!token_is_char(token_next(r->sql, &at), c))
		return false;
	r->at = at;
	return true;
}

static int expected(struct reading *r, const char *what)
{
	struct token t = token_peek(r->sql, r->at);

	if (t.kind == TOKEN_END)
		return err_set(r->e, ERR_INVALID, "expected %s at the end", what);
	return err_set(r->e, ERR_INVALID, "expected %s, not '%.*s'", what,
		       (int)(t.text.n < 60 ? t.text.n : 60), (const char *)t.text.p);
}

static int finish(struct reading *r)
{
	take_char(r, ';');
	return token_peek(r->sql, r->at).kind == TOKEN_END ? 0 : expected(r, "nothing more");
}

/* 'alice', "alice" or alice. MySQL's clients add a host, which is ignored. */
static int take_user(struct reading *r)
{
	size_t at = r->at;
	struct token t = token_next(r->sql, &at);
	char *name = r->c->user;

	if (!token_name(t, true, name, sizeof r->c->user) || !name[0])
		return expected(r, "a user's name of at most 63 bytes");
	for (const char *p = name; *p; p++) {
		if ((unsigned char)*p <= ' ' || *p == ':' || *p == '\'' || *p == '"' || *p == '@' ||
		    *p == 0x7f)
			return err_set(r->e, ERR_INVALID,
				       "a user's name has no spaces, colons or quotes");
	}
	r->at = at;
	t = token_peek(r->sql, r->at);
	if (t.kind == TOKEN_PARAM && t.text.p[0] == '@') {
		next(r);
		if (t.text.n == 1)
			next(r);
	}
	return 0;
}

static enum link_role role_of(struct token t, bool *ret_known)
{
	static const struct {
		const char *word;
		enum link_role role;
	} words[] = {
		{"admin", LINK_ROLE_ADMIN},
		{"writer", LINK_ROLE_WRITER},
		{"reader", LINK_ROLE_READER},
		{"none", 0},
		{"select", LINK_ROLE_READER},
		{"all", LINK_ROLE_WRITER},
		{"insert", LINK_ROLE_WRITER},
		{"update", LINK_ROLE_WRITER},
		{"delete", LINK_ROLE_WRITER},
		{"create", LINK_ROLE_WRITER},
		{"alter", LINK_ROLE_WRITER},
		{"drop", LINK_ROLE_WRITER},
		{"index", LINK_ROLE_WRITER},
		{"references", LINK_ROLE_WRITER},
		{"usage", 0},
	};
	char name[16];

	*ret_known = false;
	if (!token_name(t, true, name, sizeof name))
		return 0;
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		if (strcasecmp(name, words[i].word) == 0) {
			*ret_known = true;
			return words[i].role;
		}
	}
	return 0;
}

/* One role, or a list of privileges: then the role that the strongest of them needs. */
static int take_role(struct reading *r)
{
	bool known;

	do {
		enum link_role role = role_of(token_peek(r->sql, r->at), &known);
		if (!known)
			return expected(r, "a role: admin, writer, reader or none");
		next(r);
		take(r, "privileges");
		if (role && (!r->c->role || role < r->c->role))
			r->c->role = role;
		r->c->has_role = true;
	} while (take_char(r, ','));
	return 0;
}

static int take_password(struct reading *r)
{
	struct token t = token_peek(r->sql, r->at);

	r->c->has_password = true;
	if (t.kind == TOKEN_PARAM) {
		r->c->password_is_param = true;
	} else if ((t.kind != TOKEN_STRING && t.kind != TOKEN_QUOTED) ||
		   !token_name(t, true, r->c->password, sizeof r->c->password)) {
		return err_set(r->e, ERR_INVALID,
			       "expected the password: a text in single quotes of at most 256 "
			       "bytes, or a parameter");
	}
	next(r);
	return 0;
}

static int user_clauses(struct reading *r)
{
	int rc = 0;

	while (rc == 0 && token_peek(r->sql, r->at).kind != TOKEN_END && !take_char(r, ';')) {
		take(r, "with");
		take(r, "set");
		if (take(r, "identified")) {
			rc = take(r, "by") ? take_password(r) : expected(r, "BY");
		} else if (take(r, "password")) {
			take_char(r, '=');
			r->c->password_is_hash = take(r, "hash");
			rc = take_password(r);
		} else if (take(r, "role")) {
			rc = take_role(r);
		} else {
			rc = expected(r, "PASSWORD or ROLE");
		}
	}
	return rc ? rc : finish(r);
}

static int parse_user(struct reading *r, enum command_verb verb)
{
	struct command *c = r->c;

	c->verb = verb;
	if (take(r, "if")) {
		if (verb == COMMAND_CREATE_USER && !take(r, "not"))
			return expected(r, "NOT EXISTS");
		if (!take(r, "exists"))
			return expected(r, "EXISTS");
		c->if_clause = true;
	}
	int rc = take_user(r);
	if (rc == 0)
		rc = verb == COMMAND_DROP_USER ? finish(r) : user_clauses(r);
	if (rc == 0 && verb == COMMAND_CREATE_USER && !c->has_password)
		return err_set(r->e, ERR_INVALID,
			       "a user needs a password: CREATE USER %s PASSWORD '…'", c->user);
	if (rc == 0 && verb == COMMAND_ALTER_USER && !c->has_password && !c->has_role)
		return expected(r, "PASSWORD or ROLE");
	return rc;
}

static int parse_grant(struct reading *r, enum command_verb verb)
{
	struct command *c = r->c;
	int rc = 0;

	c->verb = verb;
	if (verb == COMMAND_GRANT || !token_is_word(token_peek(r->sql, r->at), "on"))
		rc = take_role(r);
	if (rc)
		return rc;
	if (!take(r, "on"))
		return expected(r, "ON and a namespace");
	if (take_char(r, '*'))
		snprintf(c->namespace, sizeof c->namespace, "*");
	else if (!token_name(next(r), false, c->namespace, sizeof c->namespace))
		return err_set(r->e, ERR_INVALID, "expected a namespace's name, or * for all");
	if (take_char(r, '.') && !take_char(r, '*'))
		return err_set(r->e, ERR_INVALID, "rights are given for whole namespaces: %s.*",
			       c->namespace);
	if (!take(r, verb == COMMAND_GRANT ? "to" : "from"))
		return expected(r, verb == COMMAND_GRANT ? "TO" : "FROM");
	rc = take_user(r);
	return rc ? rc : finish(r);
}

static int parse_lock(struct reading *r)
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

static int parse_cluster(struct reading *r)
{
	struct command *c = r->c;

	if (take(r, "lock"))
		return parse_lock(r);
	if (take(r, "list")) {
		c->verb = COMMAND_CLUSTER_LIST;
	} else if (take(r, "status")) {
		c->verb = COMMAND_CLUSTER_STATUS;
	} else if (take(r, "snapshot")) {
		c->verb = COMMAND_CLUSTER_SNAPSHOT;
	} else if (take(r, "stepdown") || (take(r, "trigger") && take(r, "election"))) {
		c->verb = COMMAND_CLUSTER_TRANSFER;
	} else if (take(r, "transfer") && (take(r, "leader") || take(r, "-"))) {
		struct token t = next(r);
		take(r, "to");
		c->verb = COMMAND_CLUSTER_TRANSFER;
		if (t.text.n == 0 || t.text.n >= sizeof c->node)
			return err_set(r->e, ERR_INVALID, "expected a node's id or name");
		memcpy(c->node, t.text.p, t.text.n);
	} else {
		return expected(r, "LIST, STATUS, SNAPSHOT, STEPDOWN, TRIGGER ELECTION or "
				   "TRANSFER LEADER");
	}
	return finish(r);
}

/* TABLES a, b. A lock needs a session, which only the MySQL protocol has. */
static int parse_flush(struct reading *r)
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
		take_char(r, '.');
		take_char(r, ',');
	}
	return finish(r);
}

static int parse_kill(struct reading *r)
{
	char *end;

	r->c->verb = COMMAND_KILL;
	if (!take(r, "session") && !take(r, "connection"))
		take(r, "query");
	struct token t = next(r);
	r->c->session = t.text.n ? strtoull((const char *)t.text.p, &end, 10) : 0;
	if (t.text.n == 0 || end != (const char *)t.text.p + t.text.n)
		return err_set(r->e, ERR_INVALID, "expected a session's number (system.sessions)");
	return finish(r);
}

/* Whether a name from `system` is used as a table. */
static bool reads_system(struct reading r)
{
	if (!memmem(r.sql.p, r.sql.n, "ystem", 5) && !memmem(r.sql.p, r.sql.n, "YSTEM", 5))
		return false;
	for (struct token t = next(&r); t.kind != TOKEN_END; t = next(&r)) {
		bool here = token_is_word(t, "from") || token_is_word(t, "join") ||
			    token_is_char(t, ',');
		if (here && take(&r, "system") && take_char(&r, '.'))
			return true;
	}
	return false;
}

int command_parse(struct slice sql, struct command *ret_command, struct err *e)
{
	struct reading r = {.sql = sql, .c = ret_command, .e = e};
	struct token first = next(&r);

	*ret_command = (struct command){.verb = COMMAND_NONE};
	if (first.kind != TOKEN_WORD)
		return 0;
	switch (first.text.p[0] | 0x20) {
	case 's':
	case 'w':
		if ((token_is_word(first, "select") || token_is_word(first, "with")) &&
		    reads_system(r))
			ret_command->verb = COMMAND_SYSTEM;
		return 0;
	case 'c':
		if (token_is_word(first, "create") && take(&r, "user"))
			return parse_user(&r, COMMAND_CREATE_USER);
		return token_is_word(first, "cluster") ? parse_cluster(&r) : 0;
	case 'a':
		return token_is_word(first, "alter") && take(&r, "user")
			       ? parse_user(&r, COMMAND_ALTER_USER)
			       : 0;
	case 'd':
		return token_is_word(first, "drop") && take(&r, "user")
			       ? parse_user(&r, COMMAND_DROP_USER)
			       : 0;
	case 'g':
		return token_is_word(first, "grant") ? parse_grant(&r, COMMAND_GRANT) : 0;
	case 'r':
		return token_is_word(first, "revoke") ? parse_grant(&r, COMMAND_REVOKE) : 0;
	case 'k':
		return token_is_word(first, "kill") ? parse_kill(&r) : 0;
	case 'f':
		return token_is_word(first, "flush") ? parse_flush(&r) : 0;
	default:
		return 0;
	}
}
