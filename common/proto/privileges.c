#include "common/proto/privileges.h"

#include "common/proto/wire.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define OF_READERS ((uint32_t)(PRIVILEGE_EXECUTE | PRIVILEGE_SHOW_VIEW))

struct named_set {
	const char *name;
	uint32_t set;
};

static const struct named_set names[] = {
	{"SELECT", PRIVILEGE_SELECT},
	{"INSERT", PRIVILEGE_INSERT},
	{"UPDATE", PRIVILEGE_UPDATE},
	{"DELETE", PRIVILEGE_DELETE},
	{"CREATE", PRIVILEGE_CREATE | PRIVILEGE_CREATE_NAMESPACE},
	{"DROP", PRIVILEGE_DROP | PRIVILEGE_DROP_NAMESPACE},
	{"REFERENCES", PRIVILEGE_REFERENCES},
	{"INDEX", PRIVILEGE_INDEX},
	{"ALTER", PRIVILEGE_ALTER},
	{"CREATE TEMPORARY TABLES", PRIVILEGE_TEMPORARY},
	{"LOCK TABLES", PRIVILEGE_LOCK_TABLES},
	{"EXECUTE", PRIVILEGE_EXECUTE},
	{"CREATE VIEW", PRIVILEGE_CREATE_VIEW},
	{"SHOW VIEW", PRIVILEGE_SHOW_VIEW},
	{"CREATE ROUTINE", PRIVILEGE_CREATE_ROUTINE},
	{"ALTER ROUTINE", PRIVILEGE_ALTER_ROUTINE},
	{"EVENT", PRIVILEGE_EVENT},
	{"TRIGGER", PRIVILEGE_TRIGGER},
	{0},
};

static const struct named_set roles[] = {
	{"none", 0},
	{"reader", PRIVILEGES_READER},
	{"writer", PRIVILEGES_WRITER},
	{"admin", PRIVILEGES_ADMIN},
	{0},
};

uint32_t privileges_named(const char *name)
{
	const struct named_set *p = names;

	while (p->name && strcasecmp(p->name, name) != 0)
		p++;
	return p->set;
}

uint32_t privileges_effective(uint32_t set)
{
	return (set & PRIVILEGE_AS_READER ? set | OF_READERS : set) & PRIVILEGES_ALL;
}

uint32_t privileges_without(uint32_t set, uint32_t revoked)
{
	if (!(privileges_effective(set) & revoked))
		return set;
	if (revoked & PRIVILEGE_SELECT)
		set &= PRIVILEGES_ALL;
	else if (revoked & OF_READERS)
		set = privileges_effective(set);
	return set & ~(revoked | PRIVILEGE_AS_ADMIN);
}

void privileges_print(uint32_t set, const char *between, struct buf *b)
{
	const char *before = "";

	if ((set & PRIVILEGES_WRITER) == PRIVILEGES_WRITER) {
		buf_printf(b, "ALL PRIVILEGES");
		return;
	}
	if (!(set & PRIVILEGES_ALL))
		buf_printf(b, "USAGE");
	for (const struct named_set *p = names; p->name; p++) {
		if (set & p->set) {
			buf_printf(b, "%s%s", before, p->name);
			before = between;
		}
	}
}

const char *privileges_role(uint32_t set)
{
	const struct named_set *p = roles;

	while (p->name && p->set != set)
		p++;
	return p->name;
}

void privileges_store(uint32_t set, char *ret_text)
{
	const char *role = privileges_role(set);

	if (role)
		snprintf(ret_text, PRIVILEGES_STORED_MAX, "%s", role);
	else
		snprintf(ret_text, PRIVILEGES_STORED_MAX, "%u", set);
}

bool privileges_load(struct slice text, uint32_t *ret_set)
{
	uint32_t set = 0;

	for (const struct named_set *p = roles; p->name; p++) {
		if (slice_is(text, p->name)) {
			*ret_set = p->set;
			return true;
		}
	}
	if (text.n == 0 || text.n > 9)
		return false;
	for (size_t i = 0; i < text.n; i++) {
		if (text.p[i] < '0' || text.p[i] > '9')
			return false;
		set = set * 10 + (uint32_t)(text.p[i] - '0');
	}
	*ret_set = set;
	return true;
}

struct slice privileges_namespace_of(const char *place)
{
	return slice_of(place, strcspn(place, "."));
}

const char *privileges_table_of(const char *place)
{
	const char *dot = strchr(place, '.');

	return dot ? dot + 1 : "";
}

void privileges_print_grant(uint32_t set, const char *place, struct buf *b)
{
	const char *table = privileges_table_of(place);

	privileges_print(table[0] && set == PRIVILEGES_OF_TABLE ? PRIVILEGES_ALL : set, ", ", b);
	buf_put_text(b, " ON ");
	if (strcmp(place, "*") == 0)
		buf_put_text(b, "*");
	else
		buf_put_quoted(b, '`', privileges_namespace_of(place));
	buf_put_text(b, table[0] ? "." : ".*");
	if (table[0])
		buf_put_quoted(b, '`', slice_str(table));
}

bool privileges_cover(struct slice granted, struct slice table)
{
	if (table.n > granted.n && table.p[granted.n] == '@')
		table.n = granted.n;
	return slice_eq_nocase(granted, table);
}

uint32_t privileges_on_table(struct slice table_grants, struct slice table)
{
	for (struct rd r = rd_of(table_grants); rd_ok(&r) && rd_left(&r);) {
		struct slice granted = rd_bytes(&r);
		uint32_t set = (uint32_t)rd_varint(&r);
		if (privileges_cover(granted, table))
			return set;
	}
	return 0;
}
