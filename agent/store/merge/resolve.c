#include "agent/store/merge/resolve.h"

#include "agent/store/functions/local.h"
#include "agent/store/functions/zones.h"
#include "agent/store/merge/columns.h"
#include "agent/store/merge/conflicts.h"
#include "agent/store/merge/corrections.h"
#include "agent/store/merge/keys.h"
#include "agent/store/merge/taint.h"
#include "agent/store/merge/time_columns.h"
#include "agent/store/run/numbering.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/mysql/marks.h"
#include "common/proto/privileges.h"

#include <stdio.h>

/* A foreign key to check at the end; its parameters follow. */
struct key_check {
	struct target *target;
	const struct target_link *link;
	uint32_t at;
	bool is_parent;
};

void resolver_init(struct resolver *m, struct run *run)
{
	*m = (struct resolver){.run = run, .targets.ns = run->ns};
	buf_init(&m->adapted, SIZE_MAX);
	buf_init(&m->rules, SIZE_MAX);
	buf_init(&m->checks, SIZE_MAX);
	buf_init(&m->key, SIZE_MAX);
	buf_init(&m->rival, SIZE_MAX);
}

int resolver_done(struct resolver *m, int code, struct err *e)
{
	struct namespace *ns = m->run->ns;

	ns->capture.mode = CAPTURE_OFF;
	targets_done(&m->targets);
	if (m->suppress) {
		suppress_end(&ns->applier.suppress);
		local_set_replicates(false);
	}
	/* After a failure the request's rollback removes them. */
	if (!code && m->rules.len)
		code = connection_exec(m->run->c, buf_str(&m->rules), e);
	buf_done(&m->adapted);
	buf_done(&m->rules);
	buf_done(&m->checks);
	buf_done(&m->key);
	buf_done(&m->rival);
	return code;
}

int resolve_refuse(struct resolver *m, const char *reason, struct err *e, const char *format, ...)
{
	char text[ERR_TEXT_MAX];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof text, format, ap);
	va_end(ap);
	m->reason = reason;
	return err_set(e, ERR_CONFLICT, "%s", text);
}

/* --- before the first transaction --- */

static bool has_counter(const struct resolver *m, const struct target *s)
{
	int has = 0;

	sqlite3_table_column_metadata(m->run->c->db, "main", s->name, s->columns[s->keys[0]].name,
				      NULL, NULL, NULL, NULL, &has);
	return has;
}

int resolver_prepare(struct resolver *m, struct slice changes, struct err *e)
{
	struct row_change change = {0};
	struct rd r = rd_of(changes);
	struct target *s;
	int code = 0;

	while (!code && row_change_next(&r, &change)) {
		code = targets_find(&m->targets, change.table, &s, e);
		if (code || !s || !s->aliased || change.operation != ROW_INSERT ||
		    target_take(s, &change, NULL))
			continue;
		struct value key = s->after[s->keys[0]];
		if (m->retries || key.type != VALUE_INT || !keys_are_from(key.i, m->node))
			continue;
		if (s->generated_key == 0 && !has_counter(m, s))
			code = keys_add_counter(m->run, s->name, e);
		s->generated_key = key.i > s->generated_key ? key.i : s->generated_key;
	}
	return code || rd_ok(&r) ? code : err_set(e, ERR_INVALID, "a queued write is malformed");
}

/* SQLite fires temporary triggers even when triggers are off. */
static int copy_rules(struct resolver *m, const struct target *s, struct err *e)
{
	struct connection *c = m->run->c;
	char *creates = NULL, *drops = NULL;
	static const char query[] =
		"SELECT group_concat(%s, ';') FROM main.sqlite_schema WHERE type "
		"= 'trigger' AND tbl_name = %Q AND my_is_rule(sql)";

	int code =
		own_sql_string(c, &creates, e, query, "'CREATE TEMP' || substr(sql, 7)", s->name);
	if (!code && creates)
		code = own_sql_string(c, &drops, e, query,
				      "printf('DROP TRIGGER temp.\"%w\"', name)", s->name);
	if (!code && creates) {
		buf_printf(&m->rules, "%s;", drops ? drops : "");
		code = drops && buf_ok(&m->rules) ? connection_exec(c, creates, e)
						  : err_set(e, ERR_NOMEM, "no memory for triggers");
	}
	sqlite3_free(creates);
	sqlite3_free(drops);
	return code;
}

/* Leaves only the rules of MySQL tables on. Copies are the last resort: after a schema change,
 * SQLite reads the schema again at each rollback, and so for each conflict. */
static int silence(struct resolver *m, struct err *e)
{
	struct namespace *ns = m->run->ns;
	struct target *first = ns->schema.triggers ? m->targets.first : NULL;
	int64_t unconditional = 0;
	int code = 0;

	for (const struct target *s = first; s && !code && !unconditional; s = s->next)
		code = own_sql_int(m->run->c, &unconditional, e,
				   "SELECT count(*) FROM main.sqlite_schema WHERE type = 'trigger' "
				   "AND tbl_name = %Q COLLATE NOCASE AND NOT my_is_rule(sql) AND "
				   "NOT instr(sql, %Q)",
				   s->name, MARK_AT_ORIGIN);
	for (const struct target *s = first; s && !code && unconditional; s = s->next)
		code = copy_rules(m, s, e);
	if (code)
		return code;
	m->suppress = true;
	local_set_replicates(true);
	suppress_switch(&ns->applier.suppress,
			(unconditional ? SUPPRESS_TRIGGERS : 0) |
				(ns->schema.references ? SUPPRESS_FOREIGN_KEYS : 0));
	return 0;
}

int resolver_begin(struct resolver *m, struct err *e)
{
	struct namespace *ns = m->run->ns;
	int code = ns->schema.autoincrement_n
			   ? sequences_before(&ns->sequences, m->run->c, &STATEMENT_TABLES_ALL, e)
			   : 0;

	/* Skip the keys that the replica has generated, even if the insert conflicts: a client may
	 * have stored such a key, so it must never be reused. */
	for (struct target *s = m->targets.first; s && !code; s = s->next) {
		if (s->generated_key && schema_autoincrements(&ns->schema, s->name))
			code = numbering_skip(m->run, s->name, keys_counter(s->generated_key, 0),
					      e);
	}
	if (code || (code = silence(m, e)))
		return code;
	ns->capture.mode = CAPTURE_ROWS;
	return 0;
}

/* Reads the row's versions. Returns 1 if its key is an INTEGER PRIMARY KEY, and somebody else has
 * deleted the row that had it; or 0. */
static int was_deleted(struct resolver *m, struct target *s, struct value key, struct err *e)
{
	uint64_t base_us = m->t->base_us > m->restored_us ? m->t->base_us : m->restored_us;
	int code = m->retries ? 0 : versions_find(m->run->ns, s, key, base_us, e);

	return code ? code : s->aliased && s->gone.at_us && s->gone.writer != m->queue;
}

/* --- foreign keys --- */

static bool changes_any(const struct target *s, const uint32_t *columns, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		if (s->columns[columns[i]].generated ||
		    !value_eq(&s->current[columns[i]], &s->after[columns[i]]))
			return true;
	return false;
}

static void add_check(struct resolver *m, struct key_check check, const struct value *row,
		      const uint32_t *columns, uint32_t n)
{
	buf_append(&m->checks, &check, sizeof check);
	for (uint32_t i = 0; i < n; i++)
		value_put(&m->checks, &row[columns[i]]);
}

/* Call it after the write. */
static void note_links(struct resolver *m, struct target *s, enum row_operation operation)
{
	struct value rowid = value_int(sqlite3_last_insert_rowid(m->run->c->db));
	bool moves = operation == ROW_INSERT || changes_any(s, s->keys, s->keys_n);

	for (uint32_t i = 0; operation != ROW_DELETE && i < s->parents_n; i++) {
		const struct target_link *l = &s->parents[i];
		if (!moves && !changes_any(s, l->columns, l->columns_n))
			continue;
		add_check(m, (struct key_check){s, l, m->at, false}, s->after, s->keys, s->keys_n);
		if (s->keys_n == 0)
			value_put(&m->checks, &rowid);
	}
	for (uint32_t i = 0; operation != ROW_INSERT && i < s->children_n; i++) {
		const struct target_link *l = &s->children[i];
		if (operation == ROW_DELETE || changes_any(s, l->columns, l->columns_n))
			add_check(m, (struct key_check){s, l, m->at, true}, s->current, l->columns,
				  l->columns_n);
	}
}

/* Conflicts if the parent row that the replica saw was deleted. Another row may have reused its
 * key, and would pass the foreign key check at the end. */
static int check_parent_is_same(struct resolver *m, const struct target *s,
				const struct target_link *l, struct err *e)
{
	struct value key = s->after[l->columns[0]];
	struct target *parent;

	if (!l->to_rowid || key.type != VALUE_INT || value_eq(&key, &s->before[l->columns[0]]))
		return 0;
	int code = targets_find(&m->targets, slice_str(l->other), &parent, e);
	if (code || !parent || (code = was_deleted(m, parent, key, e)) < 0)
		return code;
	if (!code && (m->t->base_us >= m->restored_us || parent->born.at_us <= parent->gone.at_us ||
		      parent->born.writer == m->queue))
		return 0;
	return resolve_refuse(m, "deleted", e,
			      "a row of %s refers to a row of %s that was deleted at the cluster",
			      s->name, parent->name);
}

static int check_links(struct resolver *m, struct err *e)
{
	struct rd r = rd_of(buf_slice(&m->checks));
	struct key_check check;

	if (!buf_ok(&m->checks))
		return err_set(e, ERR_NOMEM, "no memory to check foreign keys");
	while (rd_left(&r)) {
		memcpy(&check, rd_take(&r, sizeof check).p, sizeof check);
		struct target *s = check.target;
		for (int i = 0; i < sqlite3_bind_parameter_count(check.link->check); i++)
			s->params[i] = value_get(&r);
		int violated =
			merge_statement_run(m->run->c, check.link->check, s->params, NULL, e);
		if (violated == 0)
			continue;
		m->at = check.at;
		if (violated < 0)
			return violated;
		return resolve_refuse(m, "constraint", e,
				      "FOREIGN KEY constraint failed: a row of %s refers to a row "
				      "of %s that %s",
				      check.is_parent ? check.link->other : s->name,
				      check.is_parent ? s->name : check.link->other,
				      check.is_parent ? "the transaction removes"
						      : "does not exist");
	}
	return 0;
}

/* --- changes --- */

/* If the inserted row reuses a deleted row's INTEGER PRIMARY KEY, records that for this queue the
 * key means the new row from now on. */
static int adopt_key(struct resolver *m, const struct merged_row *r, struct err *e)
{
	int code = was_deleted(m, r->s, r->key, e);

	return code == 1 ? columns_stamp(m, r, VERSION_GONE, e) : code;
}

static int insert_row(struct resolver *m, struct target *s, struct err *e)
{
	struct connection *c = m->run->c;
	int code = target_insert(c, s, e);

	if (code == ERR_SQL && e->detail.reason == REASON_DUPLICATE &&
	    target_find_rival(c, s, NULL) == 1)
		target_put_json(&m->rival, s, s->current);
	if (code)
		return code;
	note_links(m, s, ROW_INSERT);
	if (s->keys_n == 0)
		return 0;

	const struct merged_row r = {
		.s = s,
		.key = versions_key(&m->key, s, s->after, sqlite3_last_insert_rowid(c->db))};
	if (!s->aliased)
		return columns_stamp(m, &r, VERSION_WHOLE, e);
	return adopt_key(m, &r, e);
}

static int change_row(struct resolver *m, struct merged_row *r, struct err *e)
{
	struct connection *c = m->run->c;
	struct target *s = r->s;
	int found = target_find_row(c, s, s->before, e);

	if (found == 1) {
		r->key = versions_key(&m->key, s, s->current, s->current_rowid);
		int deleted = was_deleted(m, s, r->key, e);
		found = deleted < 0 ? deleted : !deleted;
	}
	if (found < 0)
		return found;
	if (!found && r->deletes && (s->policy != POLICY_REJECT || m->retries))
		return 0;
	if (!found)
		return resolve_refuse(m, "deleted", e, "the row of %s was deleted at the cluster",
				      s->name);

	int code = columns_merge(m, r, e);
	if (!code)
		code = r->deletes ? target_delete(c, s, e) : target_update(c, s, e);
	if (!code)
		note_links(m, s, r->deletes ? ROW_DELETE : ROW_UPDATE);
	if (code || !s->aliased || (!r->deletes && !changes_any(s, s->keys, 1)))
		return code;
	code = columns_stamp(m, r, VERSION_GONE, e);
	r->key = s->after[s->keys[0]];
	return code || r->deletes ? code : adopt_key(m, r, e);
}

static int apply_change(struct resolver *m, const struct row_change *change, struct err *e)
{
	static const uint32_t needs[] = {[ROW_INSERT] = PRIVILEGE_INSERT,
					 [ROW_UPDATE] = PRIVILEGE_UPDATE,
					 [ROW_DELETE] = PRIVILEGE_DELETE};
	struct target *s;
	int code = targets_find(&m->targets, change->table, &s, e);

	if (code)
		return code;
	/* The row may come from a view or trigger, so a loss on any table counts. */
	if (m->denied & needs[change->operation] &&
	    !(m->run->r->privileges_of(m->run->r, m->t->user, &change->table) &
	      needs[change->operation]))
		return resolve_refuse(m, "privilege", e, "user '%.*s' may no longer %s rows",
				      (int)m->t->user.n, (const char *)m->t->user.p,
				      row_operation_name(change->operation));
	if (!s)
		return resolve_refuse(m, "schema", e, "table %.*s no longer exists",
				      (int)change->table.n, (const char *)change->table.p);
	if ((code = target_admit(s, change->operation, e)) ||
	    (code = m->corrections ? corrections_take(m, s, change, e)
				   : target_take(s, change, e)) ||
	    (code = target_check_key(s, change, m->retries, e)) ||
	    (code = target_check_formats(s, change, m->retries, e)) ||
	    (code = target_load_links(&m->targets, s, e)))
		return code;
	if (change->operation != ROW_INSERT) {
		time_columns_mark(s, m->t->time_us);
		columns_mark_confirmed(s);
	}
	code = m->tainted ? taint_check(m, s, change->operation, e) : 0;
	struct merged_row r = {
		.s = s, .deletes = change->operation == ROW_DELETE, .tainted = code == 1};
	for (uint32_t i = 0; i < s->parents_n && code >= 0; i++)
		code = check_parent_is_same(m, s, &s->parents[i], e);
	if (code < 0)
		return code;

	zones_begin(slice_str(" "), ZONES_WRITE); /* the rules' registers last for one statement */
	return change->operation == ROW_INSERT ? insert_row(m, s, e) : change_row(m, &r, e);
}

int resolve_transaction(struct resolver *m, struct err *e)
{
	struct capture *k = &m->run->ns->capture;
	struct row_change change = {0};
	struct rd r = rd_of(m->t->changes);
	int code = 0;

	buf_clear(&m->checks);
	buf_clear(&m->rival);
	conform_init(&m->conform);
	/* Only at the end, since the changes may include the replica's own conversions. */
	k->conform = &m->conform;
	for (m->at = 0; row_change_next(&r, &change); m->at++)
		if ((code = apply_change(m, &change, e)) || (code = capture_check(k, e)))
			break;
	k->conform = NULL;
	if (!code) {
		m->at = RESOLVE_NO_CHANGE;
		code = conform_run(&m->conform, m->run->c, e);
	}
	conform_done(&m->conform);
	if (!code)
		code = check_links(m, e);
	code = conflicts_end_overwritten(m, code, e);
	if (!code)
		code = capture_check(k, e);
	if (code != ERR_SQL && code != ERR_UNSUPPORTED && (code != ERR_LIMIT || k->failed))
		return code;
	m->reason = code == ERR_UNSUPPORTED ? "schema" : "constraint";
	return e->code = ERR_CONFLICT;
}
