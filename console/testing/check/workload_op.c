#include "console/testing/check/workload_op.h"

#include <stdio.h>
#include <string.h>

#define REMEMBERED 16

/* --- random numbers --- */

static uint32_t below(struct workload_memory *m, uint32_t n)
{
	return (uint32_t)(prng_next(&m->random) % n);
}

static bool chance(struct workload_memory *m, uint32_t percent)
{
	return below(m, 100) < percent;
}

/* --- tables --- */

void workload_namespace(uint32_t i, char *ret_name, size_t size)
{
	snprintf(ret_name, size, "check_%u", i + 1);
}

const char *workload_setup(const struct workload_shape *s, uint32_t n, char *room, size_t size)
{
	static const char *const tables[] = {
		"CREATE TABLE IF NOT EXISTS register(k INTEGER PRIMARY KEY, v INTEGER)",
		"CREATE TABLE IF NOT EXISTS list(id INTEGER PRIMARY KEY, k INTEGER NOT NULL, "
		"v INTEGER NOT NULL)",
		"CREATE INDEX IF NOT EXISTS list_k ON list(k)",
		"CREATE TABLE IF NOT EXISTS bank(k INTEGER PRIMARY KEY, v INTEGER NOT NULL "
		"CHECK(v >= 0))",
		/* The value is not a key, so that a value that is added twice becomes visible. */
		"CREATE TABLE IF NOT EXISTS members(id INTEGER PRIMARY KEY, k INTEGER NOT NULL, "
		"v INTEGER NOT NULL)",
		"CREATE INDEX IF NOT EXISTS members_k ON members(k)",
		"CREATE TABLE IF NOT EXISTS counter(k INTEGER PRIMARY KEY, v INTEGER NOT NULL)",
	};
	static const struct {
		const char *table, *value;
	} rows[] = {{"register", "NULL"}, {"counter", "0"}, {"bank", NULL}};
	const uint32_t tables_n = sizeof tables / sizeof *tables;
	char opening[16];

	if (n < tables_n)
		return tables[n];
	n -= tables_n;
	if (n >= sizeof rows / sizeof *rows)
		return NULL;
	snprintf(opening, sizeof opening, "%d", WORKLOAD_OPENING);
	snprintf(room, size,
		 "WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i + 1 < %u) "
		 "INSERT OR IGNORE INTO %s SELECT i, %s FROM n",
		 rows[n].value ? s->keys : s->accounts, rows[n].table,
		 rows[n].value ? rows[n].value : opening);
	return room;
}

/* --- generating requests --- */

static void add(struct workload_op *op, const char *sql, uint32_t params_n)
{
	uint32_t i = op->statements_n++;

	op->statements[i] = (struct client_statement){slice_str(sql), op->values[i], params_n};
}

static void name_key(struct workload_op *op, uint32_t i, uint32_t key)
{
	snprintf(op->keys[i], sizeof op->keys[i], "%s.%u", op->namespace, key);
	op->values[i][0] = value_int(key);
}

static void begin(struct workload_op *op, uint32_t namespace)
{
	memset(op, 0, sizeof *op);
	workload_namespace(namespace, op->namespace, sizeof op->namespace);
	op->mode = SQL_WRITE;
}

static void make_read(struct workload_op *op, enum history_level level)
{
	static const enum sql_level levels[] = {SQL_LINEARIZABLE, SQL_SESSION, SQL_STALE};

	op->mode = SQL_READ;
	op->level = levels[level];
	op->call.op = HISTORY_READ;
	op->call.level = level;
}

static enum history_level draw_level(const struct workload_shape *s, struct workload_memory *m)
{
	uint32_t percent = below(m, 100);

	if (percent < s->session_percent)
		return HISTORY_SESSION;
	return percent < s->session_percent + s->stale_percent ? HISTORY_STALE
							       : HISTORY_LINEARIZABLE;
}

/* Returns the number of the list or set that is now in use at `place`. `adds`: counts an addition;
 * after enough of them, a new list or set takes the place. */
static uint32_t number_of(const struct workload_shape *s, enum history_kind kind,
			  uint32_t namespace, uint32_t place, bool adds)
{
	_Atomic uint32_t *used = &s->used[kind][namespace * s->keys + place];
	uint32_t most = kind == HISTORY_SET ? WORKLOAD_SET_LONG : WORKLOAD_LIST_LONG;
	uint32_t n = adds ? atomic_fetch_add(used, 1) : atomic_load(used);

	return place + s->keys * (n / most);
}

static int64_t new_value(struct workload_shape *s, enum history_kind kind)
{
	return atomic_fetch_add(&s->last_value[kind], 1) + 1;
}

static void draw_register(struct workload_shape *s, struct workload_memory *m,
			  struct workload_op *op, uint32_t key)
{
	uint32_t slot = key % REMEMBERED, what = below(m, 100);
	int64_t value = new_value(s, HISTORY_REGISTER);

	name_key(op, 0, key);
	op->call.key = history_text(op->keys[0]);
	if (what < 45) {
		make_read(op, draw_level(s, m));
		add(op, "SELECT v FROM register WHERE k = ?1", 1);
		return;
	}
	op->call.value = history_int(value);
	op->values[0][1] = value_int(value);
	op->call.op = HISTORY_WRITE;
	if (what < 70) {
		add(op, "UPDATE register SET v = ?2 WHERE k = ?1", 2);
		return;
	}
	op->call.op = HISTORY_CAS;
	op->values[0][2] = value_null();
	if (m->key[slot] == key + 1 && !m->null[slot]) {
		op->call.expected = history_int(m->got[slot]);
		op->values[0][2] = value_int(m->got[slot]);
	}
	add(op, "UPDATE register SET v = ?2 WHERE k = ?1 AND v IS ?3", 3);
}

static void draw_txn(struct workload_shape *s, struct workload_memory *m, struct workload_op *op,
		     uint32_t namespace)
{
	uint32_t steps = 1 + below(m, WORKLOAD_STEPS_MAX), appends = 0;
	bool reads_only = chance(m, 35);

	for (uint32_t i = 0; i < steps; i++) {
		struct history_micro *micro = &op->micros[i];
		micro->append = !reads_only && chance(m, 55);
		appends += micro->append;
		name_key(op, i,
			 number_of(s, HISTORY_APPEND, namespace, below(m, s->keys), micro->append));
		micro->key = history_text(op->keys[i]);
		if (!micro->append) {
			add(op, "SELECT v FROM list WHERE k = ?1 ORDER BY id", 1);
			continue;
		}
		int64_t value = new_value(s, HISTORY_APPEND);
		micro->value = history_int(value);
		op->values[i][1] = value_int(value);
		add(op, "INSERT INTO list(k, v) VALUES(?1, ?2)", 2);
	}
	if (appends == 0)
		make_read(op, draw_level(s, m));
	op->call.op = HISTORY_TXN;
	op->call.micros = op->micros;
	op->call.micros_n = steps;
}

static void read_bank(struct workload_op *op, enum history_level level)
{
	make_read(op, level);
	add(op, "SELECT k, v FROM bank", 0);
}

/* Adds the amount first: if the subtraction is then refused, the addition must be undone. Half of
 * the transfers use a single statement, which changes two rows or none. */
static void draw_transfer(struct workload_shape *s, struct workload_memory *m,
			  struct workload_op *op)
{
	uint32_t from = below(m, s->accounts),
		 to = (from + 1 + below(m, s->accounts - 1)) % s->accounts;
	int64_t amount = 1 + below(m, WORKLOAD_OPENING / 4);

	if (chance(m, 40)) {
		read_bank(op, draw_level(s, m));
		return;
	}
	op->call = (struct history_call){.op = HISTORY_TRANSFER,
					 .from = history_int(from),
					 .to = history_int(to),
					 .amount = amount};
	for (uint32_t i = 0; i < 2; i++) {
		op->values[i][0] = value_int(i ? from : to);
		op->values[i][1] = value_int(amount);
		op->values[i][2] = value_int(from);
	}
	if (chance(m, 50)) {
		add(op, "UPDATE bank SET v = v + ?2 WHERE k = ?1", 2);
		add(op, "UPDATE bank SET v = v - ?2 WHERE k = ?1", 2);
	} else {
		add(op,
		    "UPDATE bank SET v = CASE k WHEN ?1 THEN v + ?2 ELSE v - ?2 END WHERE k IN "
		    "(?1, ?3) "
		    "AND (SELECT v FROM bank WHERE k = ?3) >= ?2",
		    3);
	}
}

static void draw_set(struct workload_shape *s, struct workload_memory *m, struct workload_op *op,
		     uint32_t namespace)
{
	bool read = chance(m, 30);

	name_key(op, 0, number_of(s, HISTORY_SET, namespace, below(m, s->keys), !read));
	op->call.key = history_text(op->keys[0]);
	if (read) {
		make_read(op, draw_level(s, m));
		add(op, "SELECT v FROM members WHERE k = ?1", 1);
		return;
	}
	int64_t value = new_value(s, HISTORY_SET);
	op->call.op = HISTORY_ADD;
	op->call.value = history_int(value);
	op->values[0][1] = value_int(value);
	add(op, "INSERT INTO members(k, v) VALUES(?1, ?2)", 2);
}

static void draw_counter(struct workload_shape *s, struct workload_memory *m,
			 struct workload_op *op, uint32_t key)
{
	name_key(op, 0, key);
	op->call.key = history_text(op->keys[0]);
	if (chance(m, 40)) {
		make_read(op, draw_level(s, m));
		add(op, "SELECT v FROM counter WHERE k = ?1", 1);
		return;
	}
	op->call.op = HISTORY_ADD;
	op->call.amount = 1 + below(m, 5);
	op->values[0][1] = value_int(op->call.amount);
	add(op, "UPDATE counter SET v = v + ?2 WHERE k = ?1", 2);
}

void workload_draw(enum history_kind kind, struct workload_shape *s, struct workload_memory *m,
		   struct workload_op *ret_op)
{
	uint32_t namespace = kind == HISTORY_BANK ? 0 : below(m, s->namespaces);

	begin(ret_op, namespace);
	switch (kind) {
	case HISTORY_REGISTER:
		draw_register(s, m, ret_op, below(m, s->keys));
		break;
	case HISTORY_APPEND:
		draw_txn(s, m, ret_op, namespace);
		break;
	case HISTORY_BANK:
		draw_transfer(s, m, ret_op);
		break;
	case HISTORY_SET:
		draw_set(s, m, ret_op, namespace);
		break;
	default:
		draw_counter(s, m, ret_op, below(m, s->keys));
		break;
	}
}

/* --- final reads --- */

static const char *const last_reads[] = {
	[HISTORY_REGISTER] = "SELECT v FROM register WHERE k = ?1",
	[HISTORY_APPEND] = "SELECT v FROM list WHERE k = ?1 ORDER BY id",
	[HISTORY_SET] = "SELECT v FROM members WHERE k = ?1",
	[HISTORY_COUNTER] = "SELECT v FROM counter WHERE k = ?1",
};

/* Returns the n-th key that was ever used. */
static bool nth_key(const struct workload_shape *s, enum history_kind kind, uint32_t n,
		    uint32_t *ret_namespace, uint32_t *ret_key)
{
	uint32_t most = kind == HISTORY_SET ? WORKLOAD_SET_LONG : WORKLOAD_LIST_LONG;

	for (uint32_t i = 0; i < s->namespaces * s->keys; i++) {
		uint32_t times = s->used[kind] ? atomic_load(&s->used[kind][i]) / most + 1 : 1;
		if (n < times) {
			*ret_namespace = i / s->keys;
			*ret_key = i % s->keys + s->keys * n;
			return true;
		}
		n -= times;
	}
	return false;
}

bool workload_last(enum history_kind kind, struct workload_shape *s, uint32_t n,
		   struct workload_op *ret_op)
{
	uint32_t namespace = 0, key = 0;

	if (kind == HISTORY_BANK ? n > 0 : !nth_key(s, kind, n, &namespace, &key))
		return false;
	begin(ret_op, namespace);
	if (kind == HISTORY_BANK) {
		read_bank(ret_op, HISTORY_LINEARIZABLE);
		return true;
	}
	name_key(ret_op, 0, key);
	make_read(ret_op, HISTORY_LINEARIZABLE);
	add(ret_op, last_reads[kind], 1);
	if (kind == HISTORY_APPEND) {
		ret_op->call.op = HISTORY_TXN;
		ret_op->micros[0].key = history_text(ret_op->keys[0]);
		ret_op->call.micros = ret_op->micros;
		ret_op->call.micros_n = 1;
	} else {
		ret_op->call.key = history_text(ret_op->keys[0]);
	}
	return true;
}

/* --- answers --- */

static int not_as_asked(const struct workload_op *op, struct err *e)
{
	return err_set(e, ERR_PROTOCOL, "%s: the response to a %s has unexpected rows or changes",
		       op->namespace, history_op_name(op->call.op));
}

/* Reads one column of whole numbers or NULL. */
static int take_rows(struct sql_result *r, struct history_value *values, size_t room, size_t *ret_n)
{
	if (r->kind != SQL_ROWS || r->truncated || r->columns_n != 1 || r->rows_n > room)
		return ERR_PROTOCOL;
	for (size_t i = 0; i < r->rows_n; i++) {
		struct value v = value_get(&r->values);
		if (!rd_ok(&r->values) || (v.type != VALUE_INT && v.type != VALUE_NULL))
			return ERR_PROTOCOL;
		values[i] = v.type == VALUE_INT ? history_int(v.i) : (struct history_value){0};
	}
	*ret_n = r->rows_n;
	return 0;
}

static int take_balances(struct sql_result *r, const struct workload_shape *s,
			 struct workload_result *result)
{
	if (r->kind != SQL_ROWS || r->truncated || r->columns_n != 2 || r->rows_n != s->accounts)
		return ERR_PROTOCOL;
	for (size_t i = 0; i < r->rows_n; i++) {
		struct value k = value_get(&r->values), v = value_get(&r->values);
		if (!rd_ok(&r->values) || k.type != VALUE_INT || v.type != VALUE_INT)
			return ERR_PROTOCOL;
		result->balances[i] = (struct history_balance){history_int(k.i), v.i};
	}
	result->result.balances = result->balances;
	result->result.balances_n = s->accounts;
	return 0;
}

static int take_txn(const struct workload_op *op, struct sql_result_cursor *cursor,
		    struct workload_result *result)
{
	size_t at = 0;

	for (uint32_t i = 0; i < op->statements_n; i++) {
		struct history_micro *micro = &result->micros[i];
		struct sql_result r;
		*micro = op->micros[i];
		if (sql_result_next(cursor, &r) != 1)
			return ERR_PROTOCOL;
		if (micro->append) {
			if (r.kind != SQL_DONE || r.changes != 1)
				return ERR_PROTOCOL;
			continue;
		}
		micro->list = result->list + at;
		if (take_rows(&r, result->list + at, WORKLOAD_ROWS_MAX - at, &micro->list_n))
			return ERR_PROTOCOL;
		at += micro->list_n;
	}
	result->result.micros = result->micros;
	result->result.micros_n = op->statements_n;
	return 0;
}

static void remember(struct workload_memory *m, uint32_t key, const struct history_value *v)
{
	uint32_t slot = key % REMEMBERED;

	m->key[slot] = key + 1;
	m->null[slot] = v->type == HISTORY_NULL;
	m->got[slot] = v->i;
}

static int take_read(enum history_kind kind, const struct workload_shape *s,
		     const struct workload_op *op, struct sql_result *r, struct workload_memory *m,
		     struct workload_result *result)
{
	size_t n = 0;

	if (op->level != SQL_LINEARIZABLE && kind != HISTORY_SET && r->kind == SQL_ROWS &&
	    r->rows_n == 0)
		return ERR_NOT_FOUND;
	if (kind == HISTORY_BANK)
		return take_balances(r, s, result);
	if (take_rows(r, result->list, WORKLOAD_ROWS_MAX, &n) || (kind != HISTORY_SET && n != 1))
		return ERR_PROTOCOL;
	result->result.list = result->list;
	result->result.list_n = n;
	if (kind == HISTORY_REGISTER) {
		result->result.value = result->list[0];
		if (m)
			remember(m, (uint32_t)op->values[0][0].i, &result->list[0]);
	}
	if (kind == HISTORY_COUNTER)
		result->result.count = result->list[0].i;
	return 0;
}

int workload_answer(enum history_kind kind, const struct workload_shape *s,
		    const struct workload_op *op, const struct sql_answer *answer,
		    struct workload_memory *m, struct workload_result *ret_result, struct err *e)
{
	struct sql_result_cursor cursor;
	struct sql_result r;
	int64_t changes = 0;
	int next;

	ret_result->result = (struct history_result){0};
	sql_result_cursor_init(&cursor, answer);
	if (op->mode == SQL_WRITE && answer->results_n < op->statements_n &&
	    op->call.op == HISTORY_TXN)
		return err_set(e, ERR_LIMIT, "the rows of a response were not recorded");
	if (op->call.op == HISTORY_TXN)
		return take_txn(op, &cursor, ret_result) ? not_as_asked(op, e) : 0;
	if (op->call.op == HISTORY_READ) {
		if (sql_result_next(&cursor, &r) != 1)
			return not_as_asked(op, e);
		int rc = take_read(kind, s, op, &r, m, ret_result);
		return rc == ERR_PROTOCOL ? not_as_asked(op, e) : rc;
	}
	while ((next = sql_result_next(&cursor, &r)) == 1) {
		if (r.kind != SQL_DONE)
			return not_as_asked(op, e);
		changes += r.changes;
	}
	if (next < 0)
		return not_as_asked(op, e);
	/* Only conditional operations may change no row. */
	if (op->call.op == HISTORY_CAS || op->call.op == HISTORY_TRANSFER)
		ret_result->result.not_done = changes == 0;
	else if (changes != 1)
		return not_as_asked(op, e);
	if (op->call.op == HISTORY_TRANSFER && changes != 0 && changes != 2)
		return not_as_asked(op, e);
	return 0;
}
