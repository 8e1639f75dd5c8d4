#include "common/proto/permission.h"

#include "common/mysql/condition.h"
#include "common/proto/account.h"
#include "common/proto/user_shard.h"
#include "common/proto/wire.h"

#include <stdio.h>

#define NAME(s) (int)((s).n < 64 ? (s).n : 64), (s).n ? (const char *)(s).p : ""

void permission_put_definers(struct buf *b, struct slice definer, struct slice outer)
{
	wire_bytes(b, definer);
	for (struct rd r = rd_of(outer); rd_ok(&r) && rd_left(&r);) {
		struct slice other = rd_bytes(&r);
		if (!slice_eq(other, definer))
			wire_bytes(b, other);
	}
}

void permission_put(struct buf *list, const struct permission *r)
{
	wire_varint(list, r->privileges);
	wire_varint(list, r->flags);
	wire_bytes(list, r->database);
	wire_bytes(list, r->object);
	wire_bytes(list, r->view);
	wire_bytes(list, r->definers);
}

static void refuse(const struct permission *r, struct slice database, struct slice user,
		   uint32_t missing, struct err *e)
{
	char account[ACCOUNT_MAX], who[ACCOUNT_MAX + 16] = "this user";
	struct buf names;

	if (user.n) {
		slice_copy(user, account, sizeof account);
		snprintf(who, sizeof who, "user '%.*s'@'%.63s'", NAME(account_name(account)),
			 account_host(account));
	}
	buf_init(&names, ERR_TEXT_MAX);
	privileges_print(missing, ", ", &names);
	if (r->view.n)
		my_refuse(
			e, 1356, "HY000",
			"View '%.*s.%.*s' references invalid table(s) or column(s) or function(s) "
			"or definer/invoker of view lack rights to use them: %s lacks %s",
			NAME(database), NAME(r->view), who, buf_str(&names));
	else if (missing & (PRIVILEGE_EXECUTE | PRIVILEGE_ALTER_ROUTINE))
		my_refuse(e, 1370, "42000", "%s command denied to %s for routine '%.*s.%.*s'",
			  buf_str(&names), who, NAME(database), NAME(r->object));
	else if (!r->object.n || missing & ~PRIVILEGES_OF_TABLE)
		my_refuse(e, 1044, "42000",
			  "Access denied for %s to database '%.*s': %s is needed%s", who,
			  NAME(database), buf_str(&names),
			  missing & PRIVILEGE_LOCK_TABLES ? ". For a dump, use --single-transaction"
							  : "");
	else
		my_refuse(e, 1142, "42000", "%s command denied to %s for table `%.*s`.`%.*s`",
			  buf_str(&names), who, NAME(database), NAME(r->object));
	buf_done(&names);
	e->code = ERR_AUTH;
}

static void name_unknown_definer(const struct permission *r, struct err *e)
{
	struct rd definers = rd_of(r->definers);
	struct slice definer = rd_bytes(&definers);
	size_t n = strlen(e->text);

	snprintf(e->text + n, sizeof e->text - n, " (the definer %.*s has no account)",
		 NAME(definer));
}

int permission_check(const struct permission *r, const struct permission_checker *c, struct err *e)
{
	struct slice database = r->database.n ? r->database : c->database, account;
	struct rd definers = rd_of(r->definers);
	uint32_t held = 0;

	do /* after the last definer, the account is empty */
		account = rd_bytes(&definers);
	while (!c->lookup(c->ctx, account, database, r->object, &held) && account.n);
	uint32_t missing = r->privileges & ~held;
	if (r->flags & PERMISSION_ANY) /* the message names the first one */
		missing = r->privileges & held ? 0 : missing & -missing;
	if (!missing || (!account.n && r->flags & PERMISSION_OF_DEFINER))
		return 0;
	refuse(r, user_shard_parent(database),
	       account.n || !c->caller ? account : slice_str(c->caller), missing, e);
	if (!account.n && r->definers.n)
		name_unknown_definer(r, e);
	return ERR_AUTH;
}

int permission_check_list(struct slice list, const struct permission_checker *c, struct err *e)
{
	int rc = 0;

	for (struct rd in = rd_of(list); rc == 0 && rd_left(&in);) {
		struct permission r = {.privileges = (uint32_t)rd_varint(&in)};
		r.flags = (uint32_t)rd_varint(&in);
		r.database = rd_bytes(&in);
		r.object = rd_bytes(&in);
		r.view = rd_bytes(&in);
		r.definers = rd_bytes(&in);
		rc = rd_ok(&in)
			     ? permission_check(&r, c, e)
			     : err_set(e, ERR_AUTH, "a list of required privileges is malformed");
	}
	return rc;
}
