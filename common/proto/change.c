#include "common/proto/change.h"

#include "common/array.h"
#include "common/mysql/temporary.h"
#include "common/proto/merge.h"
#include "common/proto/privileges.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct change_walk {
	struct change_scope o;
	change_take_line *take; /* for the current entry */
	void *ctx;
	struct record_iter iter;
	struct logged_statement statement;
	struct record_value *values; /* of the current record */
	size_t values_max;
	struct value *rows; /* the same: the whole rows before and after */
	size_t rows_max;
	uint64_t *left; /* changes still to report, for each transaction of the entry */
	size_t left_n, left_max;
	uint64_t to_tell; /* for the current entry */
};

int change_walk_new(struct change_walk **ret_walk, const struct change_scope *scope, struct err *e)
{
	struct change_walk *p = calloc(1, sizeof *p);

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory to read the log");
	p->o = *scope;
	*ret_walk = p;
	return 0;
}

void change_walk_free(struct change_walk *p)
{
	if (!p)
		return;
	logged_statement_done(&p->statement);
	free(p->left);
	free(p->values);
	free(p->rows);
	free(p);
}

static bool is_key_column(const struct record_table *t, uint32_t column)
{
	struct rd keys = t->keys;

	for (uint32_t i = 0; i < t->keys_n; i++) {
		if (rd_varint(&keys) == column)
			return true;
	}
	return false;
}

bool change_is_key(const struct record *r, const struct record_value *v)
{
	return v->key || (r->kind == RECORD_INSERT && is_key_column(r->table, v->column));
}

/* Password hashes and the cluster's keys. */
static bool is_secret(const struct change_line *l, const struct record_value *v)
{
	if (l->group != 0 || v->value.type == VALUE_NULL)
		return false;
	struct slice column = record_table_column(l->record->table, v->column);
	return slice_eq(column, slice_str("secret")) ||
	       (slice_eq(l->table, slice_str("secrets")) && v->value.type == VALUE_BLOB);
}

static int collect_values(struct change_walk *p, struct change_line *l, struct err *e)
{
	struct record_value v;

	l->values_n = 0;
	while (record_value_next(&p->iter, &v)) {
		if (!ARRAY_RESERVE(p->values, p->values_max, l->values_n + 1))
			return err_set(e, ERR_NOMEM, "no memory to read the log");
		if (is_secret(l, &v))
			v.value = value_text(slice_str("(hidden)"));
		p->values[l->values_n++] = v;
	}
	l->values = p->values;
	return 0;
}

static int collect_rows(struct change_walk *p, struct change_line *l, struct err *e)
{
	const struct record *r = l->record;
	size_t n = record_whole_n(r->table);

	if (!rd_ok(&p->iter.rd))
		return err_set(e, ERR_PROTOCOL, "entry %" PRIu64 " cannot be decoded",
			       l->entry->index);
	if (!ARRAY_RESERVE(p->rows, p->rows_max, 2 * n + 1))
		return err_set(e, ERR_NOMEM, "no memory to read the log");
	record_whole_rows(r, l->values, l->values_n, p->rows, p->rows + n);
	/* Take the key from the whole row: the record's key may have 1.0 for 1, or the reverse. */
	for (size_t i = 0; i < l->values_n && p->values[i].key; i++)
		p->values[i].value = p->rows[p->values[i].column];
	l->before = r->kind == RECORD_INSERT ? NULL : p->rows;
	l->after = r->kind == RECORD_DELETE ? NULL : p->rows + n;
	return 0;
}

/* The operation's name; NULL: the record is not a change. */
static const char *op_of(const struct record *r)
{
	switch (r->kind) {
	case RECORD_INSERT:
		return "insert";
	case RECORD_UPDATE:
		return "update";
	case RECORD_DELETE:
		return "delete";
	case RECORD_TEXT:
		return "ddl";
	case RECORD_SEQUENCE:
		return "sequence";
	default:
		return NULL;
	}
}

/* The table that a record concerns; empty: none. */
static struct slice name_of(const struct record *r)
{
	if (r->kind == RECORD_SEQUENCE)
		return r->text;
	return r->table ? r->table->name : slice_of(NULL, 0);
}

bool change_name_matches(struct slice name, const char *wanted)
{
	return wanted[0] && privileges_cover(slice_str(wanted), name);
}

static bool is_wanted_table(const struct change_walk *p, struct slice name)
{
	return !temporary_is(name) && !merge_is_bookkeeping(name) &&
	       (!p->o.table || change_name_matches(name, p->o.table));
}

/* A schema change is always reported, because the record does not say which table it concerns. */
static bool is_wanted(const struct change_walk *p, const struct record *r)
{
	return r->kind == RECORD_TEXT ? !temporary_is_defined(r->text)
				      : is_wanted_table(p, name_of(r));
}

/* Whether later entries have changes of this transaction that will be reported. */
static bool goes_on(const struct change_walk *p)
{
	for (struct rd names = rd_of(p->iter.head.part.later); rd_ok(&names) && rd_left(&names);)
		if (is_wanted_table(p, rd_bytes(&names)))
			return true;
	return false;
}

static int print_record(struct change_walk *p, struct change_line *l, const struct record *r,
			struct err *e)
{
	const char *op = op_of(r);
	int rc = 0;

	if (!logged_statement_follow(&p->statement, &p->iter, r))
		return err_set(e, ERR_NOMEM, "no memory to read the log");
	if (r->kind == RECORD_BEGIN) {
		l->hlc_us = r->hlc_us;
		l->client = r->client;
		l->sequence = r->sequence;
		l->user = r->user;
		l->tx++;
	}
	/* An ORIGIN counts too, since earlier releases get it as a TEXT and must number alike. */
	l->n += op || r->kind == RECORD_ORIGIN;
	if (!op)
		return 0;
	if (!is_wanted(p, r))
		return 0;
	l->op = op;
	l->record = r->kind == RECORD_TEXT ? NULL : r;
	l->sql = r->kind == RECORD_TEXT ? r->text : slice_of(NULL, 0);
	l->statement = r->kind == RECORD_TEXT ? &p->statement : NULL;
	l->table = name_of(r);
	l->last = l->tx <= p->left_n && --p->left[l->tx - 1] == 0 && !goes_on(p);
	l->final = --p->to_tell == 0;
	l->values_n = 0;
	l->before = l->after = NULL;
	if (r->table)
		rc = collect_values(p, l, e);
	if (!rc && r->table && r->table->whole)
		rc = collect_rows(p, l, e);
	return rc ? rc : p->take(p->ctx, l, e);
}

/* Counts each transaction's changes, to recognise its last one. Malformed payloads are reported
 * later, when they are printed. */
static int count_changes(struct change_walk *p, struct slice payload, struct err *e)
{
	struct record r;

	p->left_n = p->to_tell = 0;
	if (!record_iter_init(&p->iter, payload))
		return 0;
	while (record_next(&p->iter, &r) == 1) {
		if (r.kind == RECORD_BEGIN) {
			if (!ARRAY_RESERVE(p->left, p->left_max, p->left_n + 1))
				return err_set(e, ERR_NOMEM, "no memory to read the log");
			p->left[p->left_n++] = 0;
		} else if (p->left_n > 0 && op_of(&r) && is_wanted(p, &r)) {
			p->left[p->left_n - 1]++;
			p->to_tell++;
		}
	}
	return 0;
}

static bool is_wanted_namespace(const struct change_walk *p, const struct change_line *l)
{
	if (p->o.namespace_id)
		return l->namespace_id == p->o.namespace_id;
	return !p->o.namespace || strcasecmp(p->o.namespace, l->namespace) == 0;
}

static int print_batch(struct change_walk *p, struct change_line *l, struct err *e)
{
	char unnamed[32];
	struct record r;
	int more = -1, rc = count_changes(p, l->entry->payload, e);

	if (rc)
		return rc;
	if (record_iter_init(&p->iter, l->entry->payload)) {
		l->parts = p->iter.head.part.count;
		l->part = l->parts ? p->iter.head.part.number + 1 : 0;
		l->namespace_id = p->iter.head.namespace;
		l->namespace = p->o.name(p->o.ctx, l->namespace_id);
		if (!l->namespace) {
			snprintf(unnamed, sizeof unnamed, "#%" PRIu64, l->namespace_id);
			l->namespace = unnamed;
		}
		if (!is_wanted_namespace(p, l))
			return 0;
		while (rc == 0 && (more = record_next(&p->iter, &r)) == 1)
			rc = print_record(p, l, &r, e);
	}
	if (rc == 0 && more < 0)
		return err_set(e, ERR_PROTOCOL, "entry %" PRIu64 " cannot be decoded",
			       l->entry->index);
	return rc;
}

int change_walk_entry(struct change_walk *p, const struct log_entry *entry, change_take_line *take,
		      void *ctx, struct err *e)
{
	struct change_line l = {.entry = entry, .group = p->o.group, .op = "noop"};
	struct record_head head;

	p->take = take;
	p->ctx = ctx;
	if (entry->kind == LOG_ENTRY_DATA && entry->payload.n) {
		if (!record_head_decode(entry->payload, &head))
			return err_set(e, ERR_PROTOCOL, "entry %" PRIu64 " cannot be decoded",
				       entry->index);
		if (head.form == RECORD_FORM_BATCH)
			return print_batch(p, &l, e);
		l.op = "mark";
	} else if (entry->kind == LOG_ENTRY_CONFIG) {
		l.op = "members";
	}
	if (p->o.namespace || p->o.namespace_id || p->o.table)
		return 0;
	return p->take(p->ctx, &l, e);
}
