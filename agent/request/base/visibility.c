#include "agent/request/base/visibility.h"

#include "agent/request/base/service.h"
#include "agent/sql/private.h"
#include "agent/stream/filter.h"
#include "common/mysql/temporary.h"
#include "common/proto/record.h"

#include <sodium.h>
#include <string.h>

bool visibility_all(enum link_role role)
{
	return role == LINK_ROLE_ADMIN || role == LINK_ROLE_NODE;
}

bool visibility_role(const struct visibility *s, enum link_role *ret_role)
{
	struct login now;

	*ret_role = s->role;
	if (!s->version) /* links with a key are checked again when the user changes (trust.h) */
		return true;
	if (!users_login(s->service->users, slice_str(s->user), &now) || now.version != s->version)
		return false;
	*ret_role = now.role;
	return true;
}

bool visibility_namespace(const struct visibility *s, struct slice name)
{
	enum link_role role;

	return visibility_role(s, &role) &&
	       users_privileges_within(s->service->users, s->user, name, role) & PRIVILEGE_SELECT;
}

bool visibility_table(const struct visibility *s, uint32_t group, struct slice table)
{
	/* These tables of group 0, without SQLite's own. */
	if (group == META_GROUP)
		return slice_eq(table, slice_str("namespaces")) ||
		       slice_eq(table, slice_str("members"));
	return !private_is_others(s->user, table) && !temporary_is(table);
}

/* --- a log entry --- */

struct visibility_check {
	const struct visibility *visibility;
	uint32_t group;
	bool whole; /* the user may read all tables of the namespace; otherwise those of: */
	struct buf table_grants;
};

static bool sees_table(void *ctx, struct slice name)
{
	const struct visibility_check *l = ctx;

	return visibility_table(l->visibility, l->group, name) &&
	       (l->whole ||
		privileges_on_table(buf_slice(&l->table_grants), name) & PRIVILEGE_SELECT);
}

static bool hides_table(void *ctx, struct slice name)
{
	return !sees_table(ctx, name);
}

static enum filter_outcome sees_text(void *ctx, const struct logged_statement *s, struct buf *own,
				     struct slice *ret_sql)
{
	const struct visibility_check *l = ctx;
	struct slice sql = *ret_sql = s->text;

	(void)own;
	return !l->whole || private_named(sql, hides_table, ctx) || temporary_is_defined(sql) ||
			       private_temporary(sql, NULL)
		       ? FILTER_NOTHING
		       : FILTER_WHOLE;
}

static uint64_t other_name(void *ctx, uint64_t client)
{
	uint8_t hash[crypto_generichash_BYTES_MIN];
	uint64_t name;

	(void)ctx;
	crypto_generichash(hash, sizeof hash, (const uint8_t *)&client, sizeof client, NULL, 0);
	memcpy(&name, hash, sizeof name);
	return name ? name : 1;
}

/* Finds what the user may read in the namespace. false: nothing. */
static bool find_privileges(struct visibility_check *l, enum link_role role, uint64_t id)
{
	const struct visibility *s = l->visibility;
	struct users *users = s->service->users;
	char name[SQL_NAMESPACE_MAX];

	/* A dropped namespace has no grants any more. */
	if (!namespace_list_name(s->service->namespace_list, id, name, sizeof name))
		name[0] = 0;
	l->whole = l->group == META_GROUP ||
		   users_privileges(users, s->user, slice_str(name), role) & PRIVILEGE_SELECT;
	if (!l->whole)
		users_put_table_grants(users, s->user, slice_str(name), &l->table_grants);
	return l->whole || l->table_grants.len;
}

/* Rewrites the entry if the user may see only a part of it; it is empty if nothing is left. */
static int look(const struct visibility *s, enum link_role role, uint32_t group,
		struct log_entry *entry, struct buf *scratch, struct err *e)
{
	struct visibility_check l = {.visibility = s, .group = group};
	const struct filter_rule rule = {.table = sees_table,
					 .text = sees_text,
					 .client = other_name,
					 .user = s->user,
					 .keeps_positions = true,
					 .ctx = &l};
	enum filter_outcome outcome = FILTER_NOTHING;
	struct record_head head;
	int rc = 0;

	if (!record_head_decode(entry->payload, &head))
		return err_set(e, ERR_CORRUPT, "entry %llu cannot be decoded",
			       (unsigned long long)entry->index);
	if (head.form != RECORD_FORM_BATCH)
		return 0;
	buf_init(&l.table_grants, SQL_REQUEST_BYTES_MAX);
	if (find_privileges(&l, role, head.namespace))
		rc = filter_by_rule(&rule, entry->payload, scratch, &outcome, e);
	buf_done(&l.table_grants);
	if (rc == 0)
		entry->payload = outcome == FILTER_NOTHING ? slice_of("", 0) : buf_slice(scratch);
	return rc;
}

static int mask_secrets(struct log_entry *entry, struct buf *scratch, struct err *e)
{
	struct record_iter it;
	struct record_value v;
	struct record r;

	if (!record_iter_init(&it, entry->payload))
		return 0;
	buf_clear(scratch);
	buf_append(scratch, entry->payload.p, entry->payload.n);
	if (!buf_ok(scratch))
		return err_set(e, ERR_NOMEM, "no memory to read the log");
	while (record_next(&it, &r) == 1) {
		while (record_value_next(&it, &v)) {
			if (v.value.type == VALUE_TEXT &&
			    slice_begins(v.value.s, VISIBILITY_SECRET) &&
			    slice_eq(r.table->name, slice_str("secrets")))
				memset(scratch->data + (v.value.s.p - entry->payload.p), '*',
				       v.value.s.n);
		}
	}
	entry->payload = buf_slice(scratch);
	return 0;
}

int visibility_entry(const struct visibility *s, uint32_t group, struct log_entry *entry,
		     struct buf *scratch, struct err *e)
{
	enum link_role role;

	if (entry->kind != LOG_ENTRY_DATA || entry->payload.n == 0)
		return 0;
	if (!visibility_role(s, &role)) {
		entry->payload = slice_of("", 0);
		return 0;
	}
	if (role == LINK_ROLE_ADMIN && group == META_GROUP)
		return mask_secrets(entry, scratch, e);
	return visibility_all(role) ? 0 : look(s, role, group, entry, scratch, e);
}
