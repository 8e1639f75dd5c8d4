#include "agent/planner/ddl/definer.h"

#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/typed.h"
#include "common/proto/account.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define PART_BYTES 256 /* of a name or host; other servers allow longer ones than accounts do */

static bool exists(const struct emit *m, const char *account)
{
	const struct plan_session *s = m->c->session;

	return !s->has_account || s->has_account(s->ctx, account);
}

static bool is_storable(struct slice part)
{
	return !part.n ||
	       (part.n < PART_BYTES && !memchr(part.p, 0, part.n) && !slice_has(part, "*/"));
}

/* The account that a DEFINER clause names. An invalid account name is kept as name@host, which
 * matches no account. */
static const char *account_of(struct emit *m, const struct ast *user)
{
	struct slice at = user->first ? user->first->text : slice_str("%");
	char name[PART_BYTES], host[PART_BYTES],
		*account = emit_memory(m, sizeof name + sizeof host);
	struct err ignored;

	if (!is_storable(user->text) || !is_storable(at) || slice_has(at, "@"))
		emit_fail(m, 1470, "HY000", "The DEFINER is too long or not a valid account");
	if (!account || !emit_ok(m))
		return NULL;
	slice_copy(user->text, name, sizeof name);
	slice_copy(at, host, sizeof host);
	if (!name[0] || strchr(name, '@') || user->text.n >= ACCOUNT_MAX - ACCOUNT_HOST_MAX ||
	    account_make(name, host, account, &ignored))
		snprintf(account, sizeof name + sizeof host, "%s@%s", name, host);
	return account;
}

static struct slice name_of(const char *definer)
{
	const char *at = strrchr(definer, '@');

	return at ? slice_of(definer, (size_t)(at - definer)) : slice_str(definer);
}

static struct slice host_of(const char *definer)
{
	const char *at = strrchr(definer, '@');

	return slice_str(at ? at + 1 : "%");
}

const char *definer_of(struct emit *m, const struct ast *create)
{
	const struct plan_session *s = m->c->session;
	const struct ast *clause = ast_option(create, W_DEFINER);
	const char *own = s->account ? s->account : s->user;
	const char *named = clause && clause->first->word != W_CURRENT_USER
				    ? account_of(m, clause->first)
				    : NULL;
	bool other = named && strcasecmp(named, own) != 0;

	if (other && !s->admin)
		emit_fail(m, 1227, "42000",
			  "Access denied; only an admin may name another DEFINER than their own "
			  "account. Remove the clause, or connect as an admin");
	else if (named && !exists(m, named))
		emit_warning(m, 1449,
			     "The user specified as a definer ('%.*s'@'%s') does not exist, so its "
			     "privileges do not apply",
			     (int)name_of(named).n, named, (const char *)host_of(named).p);
	if (other)
		return s->admin ? named : NULL;
	/* A client without a password chooses its own name, which may become an account later. */
	return (s->admin || exists(m, own)) && is_storable(slice_str(own)) ? own : NULL;
}

static enum view_algorithm algorithm_of(struct emit *m, const struct ast *create)
{
	const struct ast *clause = ast_option(create, W_ALGORITHM);

	for (unsigned a = 0; a <= VIEW_TEMPTABLE; a++)
		if (!clause || my_name_eq(clause->first->text, slice_str(attributes_algorithm(a))))
			return a;
	emit_fail(m, 1064, "42000", "The ALGORITHM of a view is UNDEFINED, MERGE or TEMPTABLE");
	return VIEW_UNDEFINED;
}

struct attributes definer_attributes(struct emit *m, const struct catalog *c,
				     const struct ast *create)
{
	const struct variables *v = m->c->session->variables;
	const struct ast *security = ast_option(create, W_SQL);
	bool named = ast_option(create, W_DEFINER);
	struct attributes a = {0};
	struct value charset;

	if (!m->c->session->applications) {
		collate_require(m, v->collation);
		if (named || security)
			emit_warning(m, 1235,
				     "DEFINER and SQL SECURITY need feature level 4, and were "
				     "ignored; upgrade all nodes");
		return a;
	}
	a.invoker = security && security->first->word == W_INVOKER;
	a.algorithm = algorithm_of(m, create);
	a.lists_columns = ast_find(create, AST_NAMES);
	if (create->kind != AST_CREATE_ROUTINE || v->defaults.compat || named ||
	    (security && !a.invoker))
		m->origin.definer = a.definer = definer_of(m, create);
	a.anonymous = !v->defaults.compat && create->kind == AST_CREATE_TRIGGER && a.definer &&
		      !exists(m, a.definer);
	if (!v->defaults.compat && !named && create->kind != AST_EVENT)
		return a;

	variables_get(v, slice_str("character_set_client"), &charset);
	const struct my_collation *client = collation_of_charset(charset.s, false);
	a.client = client ? client->id : 0;
	a.connection = v->collation;
	a.database = c->collation;
	a.created_s = time(NULL);
	return a;
}

void definer_alter_security(struct emit *m, const struct catalog *c, const struct ast *create,
			    struct attributes *a)
{
	const struct attributes now = definer_attributes(m, c, create);
	const char *own = definer_of(m, create);

	if (a->definer && a->invoker != now.invoker && !m->c->session->admin &&
	    (!own || strcasecmp(own, a->definer) != 0))
		emit_fail(m, 1227, "42000",
			  "Access denied; only its definer or an admin may change the SQL SECURITY "
			  "of a routine");
	a->invoker = now.invoker;
	if (!a->definer && !now.invoker)
		a->definer = now.definer;
}

static bool is_shown(const struct emit *m, const struct attributes *a)
{
	return a->definer && (a->created_s || emit_shows_all(m));
}

struct slice definer_column(struct emit *m, const struct attributes *a)
{
	return is_shown(m, a)
		       ? term_print(m, TERM(m, "%@%", name_of(a->definer), host_of(a->definer)))
		       : slice_str("");
}

struct slice definer_clause(struct emit *m, const struct attributes *a)
{
	return is_shown(m, a)
		       ? term_print(m, TERM(m, "DEFINER=%@% ", term_name(m, name_of(a->definer)),
					    term_name(m, host_of(a->definer))))
		       : slice_str("");
}

bool definer_shows_invoker(const struct emit *m, const struct attributes *a)
{
	return a->invoker || (!a->definer && emit_shows_all(m));
}
