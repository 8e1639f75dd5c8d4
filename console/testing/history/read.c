/* Reads a history's file (history.h): turns JSON lines into calls and results, which are then
 * recorded like those of a running program (record.c). */
#include "console/testing/history/operation.h"

#include "common/version.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum field {
	FIELD_TYPE,
	FIELD_PROCESS,
	FIELD_OP,
	FIELD_KEY,
	FIELD_VALUE,
	FIELD_EXPECTED,
	FIELD_FROM,
	FIELD_TO,
	FIELD_AMOUNT,
	FIELD_LEVEL,
	FIELD_DONE,
	FIELD_TIME_US,
	FIELD_NOTE,
	FIELDS
};
static const char *const field_names[FIELDS] = {"type",	    "process", "op",  "key",	"value",
						"expected", "from",    "to",  "amount", "level",
						"done",	    "time_us", "note"};
#define BIT(f) (1u << (f))
#define ANYWHERE (BIT(FIELD_TYPE) | BIT(FIELD_PROCESS) | BIT(FIELD_TIME_US) | BIT(FIELD_NOTE))

/* The parts of one line; the memory is reused for the next. */
struct reader {
	FILE *f;
	struct history *h;
	uint32_t line;
	char *text;
	size_t text_room;
	json_t *fields[FIELDS]; /* borrowed from the line's object */
	unsigned given;
	struct history_value *values;
	size_t values_n, values_room;
	struct history_micro micros[HISTORY_MICROS_MAX];
	size_t micros_n;
	struct history_balance balances[HISTORY_ACCOUNTS_MAX];
	size_t balances_n;
};

/* --- values --- */

static int to_value(const json_t *json, const char *what, struct history_value *ret_value,
		    struct err *e)
{
	if (json_is_string(json))
		*ret_value = (struct history_value){.type = HISTORY_TEXT,
						    .text = json_string_value(json),
						    .text_n = json_string_length(json)};
	else if (json_is_integer(json))
		*ret_value = history_int(json_integer_value(json));
	else if (json_is_null(json))
		*ret_value = (struct history_value){0};
	else
		return err_set(e, ERR_INVALID, "%s must be a string, an integer or null", what);
	return 0;
}

static int to_number(const json_t *json, const char *what, int64_t *ret_number, struct err *e)
{
	if (!json_is_integer(json))
		return err_set(e, ERR_INVALID, "%s must be an integer", what);
	*ret_number = json_integer_value(json);
	return 0;
}

static int to_list(struct reader *r, const json_t *json, const char *what, size_t *ret_n,
		   struct err *e)
{
	size_t n = json_array_size(json);
	int rc = 0;

	if (!json_is_array(json))
		return err_set(e, ERR_INVALID, "%s must be a list: [1,2]", what);
	rc = history_reserve(&r->values, &r->values_room, r->values_n + n, sizeof *r->values, e);
	for (size_t i = 0; i < n && !rc; i++)
		rc = to_value(json_array_get(json, i), "a list element", &r->values[r->values_n++],
			      e);
	*ret_n = n;
	return rc;
}

/* Reads balances by account, {"a":100}. A name that is a whole number stands for that number. */
static int to_balances(struct reader *r, json_t *json, struct err *e)
{
	const char *name;
	json_t *balance;

	if (!json_is_object(json) || json_object_size(json) > HISTORY_ACCOUNTS_MAX)
		return err_set(e, ERR_INVALID,
			       "balances must be an object of at most %u accounts: {\"a\":100}",
			       HISTORY_ACCOUNTS_MAX);
	r->balances_n = 0;
	json_object_foreach(json, name, balance)
	{
		struct history_balance *b = &r->balances[r->balances_n++];
		char *end;
		int rc = to_number(balance, "a balance", &b->balance, e);
		if (rc)
			return rc;
		b->account = history_text(name);
		errno = 0;
		long long number = strtoll(name, &end, 10);
		char again[32];
		snprintf(again, sizeof again, "%lld", number);
		if (!errno && !*end && strcmp(again, name) == 0)
			b->account = history_int(number);
	}
	return 0;
}

static int to_micro(struct reader *r, const json_t *json, bool result, struct history_micro *m,
		    struct err *e)
{
	const char *name = json_string_value(json_array_get(json, 0));
	const json_t *key = json_array_get(json, 1), *value = json_array_get(json, 2);
	const json_t *sent_after = json_array_get(json, 3);
	size_t size = result && json_is_integer(sent_after) ? 4 : 3;
	int rc;

	*m = (struct history_micro){.append = name && strcmp(name, "append") == 0};
	while (name && !m->append && m->mode < HISTORY_READ_MODES &&
	       strcmp(name, history_read_mode_name(m->mode)) != 0)
		m->mode++;
	if (json_array_size(json) != size || !name || m->mode == HISTORY_READ_MODES)
		return err_set(e, ERR_INVALID,
			       "a step of a txn must be [\"append\",key,value] or [\"r\",key,null "
			       "or list]");
	m->sent_after = (uint64_t)json_integer_value(sent_after);
	rc = to_value(key, "a key", &m->key, e);
	if (rc || m->append)
		return rc ? rc : to_value(value, "an appended value", &m->value, e);
	if (result)
		return to_list(r, value, "a value read by an ok txn", &m->list_n, e);
	if (!json_is_null(value) && !json_is_array(value))
		return err_set(e, ERR_INVALID, "a read in an invoked txn must be [\"r\",key,null]");
	return 0;
}

static int to_micros(struct reader *r, const json_t *json, bool result, struct err *e)
{
	size_t n = json_array_size(json), at = 0;
	int rc = 0;

	if (!json_is_array(json) || n > HISTORY_MICROS_MAX)
		return err_set(e, ERR_INVALID, "a txn's value must be a list of 1 to %u steps",
			       HISTORY_MICROS_MAX);
	for (r->micros_n = 0; r->micros_n < n && !rc; r->micros_n++)
		rc = to_micro(r, json_array_get(json, r->micros_n), result, &r->micros[r->micros_n],
			      e);
	/* The array of values does not move any more, so pointers into it are valid now. */
	for (size_t i = 0; i < r->micros_n && !rc; i++) {
		r->micros[i].list = r->values + at;
		at += r->micros[i].list_n;
	}
	return rc;
}

/* --- lines --- */

/* Returns 1 with a line, without its newline, or 0 at the end. *ret_whole: it had a newline. */
static int read_line(struct reader *r, size_t *ret_n, bool *ret_whole, struct err *e)
{
	size_t n = 0;
	int c;

	while ((c = getc_unlocked(r->f)) != EOF && c != '\n') {
		if (n == HISTORY_LINE_MAX)
			return err_set(e, ERR_LIMIT, "the line has more than %u bytes",
				       HISTORY_LINE_MAX);
		if (n == r->text_room) {
			int rc = history_reserve(&r->text, &r->text_room, n + 4096, 1, e);
			if (rc)
				return rc;
		}
		r->text[n++] = (char)c;
	}
	if (ferror(r->f))
		return err_sys(e, ERR_IO, errno, "it cannot be read");
	*ret_n = n;
	*ret_whole = c == '\n';
	return c == '\n' || n > 0;
}

static json_t *parse(const struct reader *r, size_t n, struct err *e)
{
	json_error_t error;
	json_t *object = n ? json_loadb(r->text, n, JSON_REJECT_DUPLICATES, &error) : NULL;

	if (json_is_object(object))
		return object;
	if (n == 0)
		err_set(e, ERR_INVALID, "the line is empty; each line must be one JSON object");
	else if (object)
		err_set(e, ERR_INVALID, "each line must be one JSON object: {…}");
	else
		err_set(e, ERR_INVALID, "not a JSON object: %s (column %d)", error.text,
			error.column);
	json_decref(object);
	return NULL;
}

static int take_fields(struct reader *r, json_t *object, struct err *e)
{
	const char *name;
	json_t *value;

	r->given = 0;
	r->values_n = 0;
	json_object_foreach(object, name, value)
	{
		unsigned f = 0;
		while (f < FIELDS && strcmp(name, field_names[f]) != 0)
			f++;
		if (f == FIELDS)
			return err_set(e, ERR_INVALID, "unknown event field \"%.60s\"", name);
		r->fields[f] = value;
		r->given |= BIT(f);
	}
	return 0;
}

/* Checks the required and the optional fields, in addition to those of every event. */
static int check_fields(const struct reader *r, unsigned must, unsigned may, const char *what,
			struct err *e)
{
	for (unsigned f = 0; f < FIELDS; f++) {
		if ((must & BIT(f)) && !(r->given & BIT(f)))
			return err_set(e, ERR_INVALID, "%s must have \"%s\"", what, field_names[f]);
		if ((r->given & BIT(f)) && !((must | may | ANYWHERE) & BIT(f)))
			return err_set(e, ERR_INVALID, "%s has no \"%s\"", what, field_names[f]);
	}
	return 0;
}

static int choose(const struct reader *r, enum field f, const char *const *names, int n,
		  const char *expected, int *ret_choice, struct err *e)
{
	const char *text = r->given & BIT(f) ? json_string_value(r->fields[f]) : NULL;

	for (int i = 0; i < n && text; i++) {
		if (strcmp(text, names[i]) == 0) {
			*ret_choice = i;
			return 0;
		}
	}
	return err_set(e, ERR_INVALID, "\"%s\" is %s", field_names[f], expected);
}

static int take_level(const struct reader *r, struct history_call *call, struct err *e)
{
	static const char *const names[] = {"linearizable", "session", "stale"};
	int level = 0;

	if (!(r->given & BIT(FIELD_LEVEL)))
		return 0;
	int rc = choose(r, FIELD_LEVEL, names, 3, "\"linearizable\", \"session\" or \"stale\"",
			&level, e);
	call->level = (enum history_level)level;
	return rc;
}

static unsigned fields_of_call(enum history_kind kind, enum history_op op)
{
	switch (op) {
	case HISTORY_WRITE:
		return BIT(FIELD_KEY) | BIT(FIELD_VALUE);
	case HISTORY_CAS:
		return BIT(FIELD_KEY) | BIT(FIELD_VALUE) | BIT(FIELD_EXPECTED);
	case HISTORY_TXN:
		return BIT(FIELD_VALUE);
	case HISTORY_TRANSFER:
		return BIT(FIELD_FROM) | BIT(FIELD_TO) | BIT(FIELD_AMOUNT);
	case HISTORY_ADD:
		return kind == HISTORY_SET ? BIT(FIELD_VALUE) : BIT(FIELD_AMOUNT);
	default:
		return kind == HISTORY_REGISTER ? BIT(FIELD_KEY) : 0;
	}
}

static int take_invoke(struct reader *r, uint32_t process, struct err *e)
{
	static const char *const ops[] = {"read", "write", "cas", "txn", "transfer", "add"};
	struct history_call call = {0};
	enum history_kind kind = history_kind(r->h);
	unsigned must, may = BIT(FIELD_OP);
	char what[64];
	int op = 0;
	int rc = choose(r, FIELD_OP, ops, HISTORY_OPS,
			"read, write, cas, txn, transfer or add, depending on the kind", &op, e);

	if (rc)
		return rc;
	call.op = (enum history_op)op;
	must = fields_of_call(kind, call.op);
	if (call.op == HISTORY_READ || call.op == HISTORY_TXN)
		may |= BIT(FIELD_LEVEL);
	if (kind == HISTORY_SET || kind == HISTORY_COUNTER)
		may |= BIT(FIELD_KEY);
	snprintf(what, sizeof what, "\"invoke\" of \"%s\"", ops[op]);
	rc = check_fields(r, must, may, what, e);
	if (!rc)
		rc = take_level(r, &call, e);
	if (!rc && (r->given & BIT(FIELD_KEY)))
		rc = to_value(r->fields[FIELD_KEY], "\"key\"", &call.key, e);
	if (!rc && (must & BIT(FIELD_VALUE)) && call.op != HISTORY_TXN)
		rc = to_value(r->fields[FIELD_VALUE], "\"value\"", &call.value, e);
	if (!rc && call.op == HISTORY_TXN)
		rc = to_micros(r, r->fields[FIELD_VALUE], false, e);
	if (!rc && (must & BIT(FIELD_EXPECTED)))
		rc = to_value(r->fields[FIELD_EXPECTED], "\"expected\"", &call.expected, e);
	if (!rc && (must & BIT(FIELD_FROM)))
		rc = to_value(r->fields[FIELD_FROM], "\"from\"", &call.from, e);
	if (!rc && (must & BIT(FIELD_TO)))
		rc = to_value(r->fields[FIELD_TO], "\"to\"", &call.to, e);
	if (!rc && (must & BIT(FIELD_AMOUNT)))
		rc = to_number(r->fields[FIELD_AMOUNT], "\"amount\"", &call.amount, e);
	call.micros = r->micros;
	call.micros_n = call.op == HISTORY_TXN ? r->micros_n : 0;
	return rc ? rc : history_invoke(r->h, process, &call, e);
}

static int take_result(struct reader *r, enum history_op op, struct history_result *result,
		       struct err *e)
{
	bool has_done = op == HISTORY_CAS || op == HISTORY_TRANSFER;
	bool has_value = op == HISTORY_READ || op == HISTORY_TXN;
	char what[64];

	snprintf(what, sizeof what, "\"ok\" of \"%s\"", history_op_name(op));
	int rc = check_fields(r, has_value ? BIT(FIELD_VALUE) : 0, has_done ? BIT(FIELD_DONE) : 0,
			      what, e);
	if (!rc && has_done && (r->given & BIT(FIELD_DONE))) {
		if (!json_is_boolean(r->fields[FIELD_DONE]))
			return err_set(e, ERR_INVALID, "\"done\" must be true or false");
		result->not_done = json_is_false(r->fields[FIELD_DONE]);
	}
	if (rc || !has_value)
		return rc;
	json_t *value = r->fields[FIELD_VALUE];
	if (op == HISTORY_TXN)
		rc = to_micros(r, value, true, e);
	else if (history_kind(r->h) == HISTORY_REGISTER)
		rc = to_value(value, "\"value\"", &result->value, e);
	else if (history_kind(r->h) == HISTORY_COUNTER)
		rc = to_number(value, "\"value\"", &result->count, e);
	else if (history_kind(r->h) == HISTORY_SET)
		rc = to_list(r, value, "\"value\"", &result->list_n, e);
	else
		rc = to_balances(r, value, e);
	result->micros = r->micros;
	result->micros_n = r->micros_n;
	result->list = r->values;
	result->balances = r->balances;
	result->balances_n = r->balances_n;
	return rc;
}

static int take_completion(struct reader *r, uint32_t process, enum history_outcome outcome,
			   struct err *e)
{
	struct history_result result = {0};
	const struct operation *o = history_open(r->h, process);
	int rc;

	if (!o)
		return err_set(e, ERR_INVALID, "process %u has no open operation", process);
	if (outcome == HISTORY_OK)
		rc = take_result(r, o->op, &result, e);
	else
		rc = check_fields(r, 0, 0, "\"fail\" or \"unknown\"", e);
	return rc ? rc : history_complete(r->h, process, outcome, &result, e);
}

static int take_event(struct reader *r, json_t *object, struct err *e)
{
	static const char *const types[] = {"unknown", "ok", "fail", "invoke"};
	int64_t process = 0;
	int type = 0;
	int rc = take_fields(r, object, e);

	if (!rc)
		rc = choose(r, FIELD_TYPE, types, 4, "\"invoke\", \"ok\", \"fail\" or \"unknown\"",
			    &type, e);
	if (!rc && !(r->given & BIT(FIELD_PROCESS)))
		rc = err_set(e, ERR_INVALID, "an event must have \"process\"");
	if (!rc)
		rc = to_number(r->fields[FIELD_PROCESS], "\"process\"", &process, e);
	if (!rc && (process < 0 || process > UINT32_MAX))
		rc = err_set(e, ERR_INVALID, "\"process\" must be 0 to %u", UINT32_MAX);
	if (rc)
		return rc;
	if (type == 3)
		return take_invoke(r, (uint32_t)process, e);
	return take_completion(r, (uint32_t)process, (enum history_outcome)type, e);
}

/* --- the head --- */

static int head_kind(const json_t *object, enum history_kind *ret_kind, struct err *e)
{
	const char *name = json_string_value(json_object_get(object, "history"));

	for (unsigned k = 0; name && k < HISTORY_KINDS; k++) {
		if (strcmp(name, history_kind_name(k)) == 0) {
			*ret_kind = k;
			return 0;
		}
	}
	return err_set(e, ERR_INVALID,
		       "the first line must be {\"history\":KIND,\"version\":1,…}, with KIND "
		       "register, append, bank, set or counter");
}

static int take_head(struct reader *r, json_t *object, struct err *e)
{
	struct history_options o = {0};
	const char *name;
	json_t *value;
	int rc = head_kind(object, &o.kind, e);

	if (!rc && json_integer_value(json_object_get(object, "version")) != VERSION_HISTORY)
		rc = err_set(e, ERR_INVALID, "\"version\" must be 1");
	json_object_foreach(object, name, value)
	{
		if (rc)
			return rc;
		if (strcmp(name, "history") == 0 || strcmp(name, "version") == 0 ||
		    strcmp(name, "note") == 0 || strcmp(name, "time_us") == 0)
			continue;
		if (strcmp(name, "initial") == 0 &&
		    (o.kind == HISTORY_REGISTER || o.kind == HISTORY_COUNTER)) {
			rc = to_value(value, "\"initial\"", &o.initial, e);
		} else if (strcmp(name, "isolation") == 0 && o.kind == HISTORY_APPEND) {
			o.isolation = history_isolation_find(json_string_value(value));
			if (!o.isolation)
				rc = err_set(e, ERR_INVALID,
					     "\"isolation\" must be " HISTORY_ISOLATION_NAMES);
		} else if (strcmp(name, "accounts") == 0 && o.kind == HISTORY_BANK) {
			rc = to_balances(r, value, e);
		} else if (strcmp(name, "overdraft") == 0 && o.kind == HISTORY_BANK) {
			if (!json_is_boolean(value))
				rc = err_set(e, ERR_INVALID, "\"overdraft\" must be true or false");
			o.no_overdraft = json_is_false(value);
		} else {
			rc = err_set(e, ERR_INVALID, "the header of kind %s has no field \"%.60s\"",
				     history_kind_name(o.kind), name);
		}
	}
	if (!rc && o.kind == HISTORY_BANK && !json_object_get(object, "accounts"))
		rc = err_set(e, ERR_INVALID,
			     "the header of kind bank must have \"accounts\":{\"a\":100,…}");
	o.accounts = r->balances;
	o.accounts_n = r->balances_n;
	return rc ? rc : history_new(&r->h, &o, e);
}

static int take_line(struct reader *r, size_t n, bool whole, struct err *e)
{
	json_t *object = parse(r, n, e);
	int rc;

	if (!object)
		return !whole && r->h ? 0 : e->code;
	rc = r->h ? take_event(r, object, e) : take_head(r, object, e);
	json_decref(object);
	return rc;
}

int history_read(struct history **ret_history, FILE *f, const char *name, struct err *e)
{
	struct reader *r = calloc(1, sizeof *r);
	struct err own = {0};
	bool whole = true;
	size_t n = 0;
	int rc = r ? 1 : err_set(e, ERR_NOMEM, "no memory to read a history");

	if (!r)
		return rc;
	r->f = f;
	if (history_reserve(&r->values, &r->values_room, 1, sizeof *r->values, &own))
		rc = own.code;
	while (rc == 1) {
		r->line++;
		rc = read_line(r, &n, &whole, &own);
		if (rc != 1)
			break;
		rc = take_line(r, n, whole, &own);
		if (!rc)
			rc = 1;
	}
	if (!rc && !r->h)
		rc = err_set(&own, ERR_INVALID, "it is empty; the first line must name the kind");
	if (rc) {
		history_free(r->h);
		err_set(e, rc, "%.200s:%u: %s", name, r->line, own.text);
	} else {
		*ret_history = r->h;
	}
	free(r->text);
	free(r->values);
	free(r);
	return rc;
}
