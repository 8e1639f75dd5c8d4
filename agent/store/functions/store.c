/* Converts values to what MySQL's columns store: functions.h. */
#include "agent/store/base/errors.h"
#include "agent/store/base/insert_ids.h"
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "agent/store/functions/warned.h"
#include "common/err.h"
#include "common/mysql/stored.h"

#include <math.h>
#include <stdlib.h>

/* The state of a call that is cached between rows. */
struct store_call_cache {
	struct stored_column *column;
	uint64_t rows;
};

static void target_free(void *p)
{
	struct store_call_cache *t = p;

	free(t->column);
	free(t);
}

static struct store_call_cache *target_of(sqlite3_context *c, sqlite3_value *type)
{
	struct store_call_cache *t = sqlite3_get_auxdata(c, 1);
	char room[NUMBER_TEXT_MAX];

	if (t)
		return t;
	t = calloc(1, sizeof *t);
	if (t && (t->column = stored_column_new(argument_text(type, room)))) {
		sqlite3_set_auxdata(c, 1, t, target_free);
		return sqlite3_get_auxdata(c, 1);
	}
	free(t);
	return NULL;
}

/* A decimal that becomes a text keeps the zeros at its end, which only its subtype knows. */
static struct value value_of(sqlite3_value *v, const struct my_type *t, struct buf *room)
{
	struct decimal d;
	char text[DECIMAL_TEXT_MAX];
	uint64_t large;

	switch (sqlite3_value_type(v)) {
	case SQLITE_INTEGER:
	case SQLITE_FLOAT:
		if (!(my_type_text(*t) || my_type_binary(*t)) ||
		    !(sqlite3_value_subtype(v) & SUBTYPE_SCALE) || !argument_decimal(v, &d) ||
		    !decimal_rescale(&d, (int)argument_scale(v, &d), DECIMAL_ROUND, &d))
			return sqlite3_value_type(v) == SQLITE_INTEGER
				       ? value_int(sqlite3_value_int64(v))
				       : value_real(sqlite3_value_double(v));
		buf_append(room, text, decimal_text(&d, text));
		return value_text(buf_slice(room));
	case SQLITE_NULL:
		return value_null();
	case SQLITE_BLOB:
		/* A blob may encode an integer of 2^63 or more; a text column gets its digits. */
		if (!my_type_text(*t) || !argument_large(v, &large))
			return value_blob(argument_text(v, text));
		buf_append(room, text, number_in_base(large, 10, text));
		return value_text(buf_slice(room));
	default:
		return value_text(argument_text(v, text));
	}
}

static void convert(sqlite3_context *c, struct store_call_cache *t, sqlite3_value **values)
{
	struct stored_fault fault = {0};
	char message[ERR_TEXT_MAX], room_of_name[NUMBER_TEXT_MAX];
	struct buf room, shown;
	struct value v;

	if (!t || !t->column) {
		sqlite3_result_error_nomem(c);
		return;
	}
	if (!t->column->sound) {
		sqlite3_result_error(c, "my_store: the second argument is not a column type", -1);
		return;
	}
	t->rows++;
	result_init(c, &room);
	result_init(c, &shown);
	struct value in = value_of(values[0], &t->column->type, &shown);
	if (in.type == VALUE_REAL && t->column->even)
		in.r = nearbyint(in.r);
	if (in.type == VALUE_NULL && t->column->required) {
		stored_wrong(&fault, 1048, NULL);
		v = stored_for_null(&t->column->type, &room);
	} else if (t->column->again) {
		v = stored_again(&t->column->type, in, &room, &fault);
	} else {
		v = stored_value(&t->column->type, in,
				 argument_is_exact(values[0]) ||
					 (t->column->type.base == MY_JSON &&
					  sqlite3_value_subtype(values[0]) == SUBTYPE_JSON),
				 &room, &fault);
		v = stored_wanted(&t->column->type, v, t->column->unwanted, &fault);
	}
	uint64_t row = (uint64_t)sqlite3_value_int64(values[3]);
	bool refuses = !t->column->ignores || stored_is_fatal(&t->column->type, fault) ||
		       (fault.number == 1048 && t->column->alone);
	if (sqlite3_user_data(c)) { /* my_if_fits */
		if (!fault.number)
			sqlite3_result_value(c, values[0]);
		goto out;
	}
	if (fault.number && !refuses) {
		unsigned number = stored_warning(fault, in, argument_text(values[2], room_of_name),
						 row ? row : t->rows, message, sizeof message);
		warned_add(number, "%s", message);
	} else if (fault.cut) {
		fault.number = 1265;
		stored_warning(fault, in, argument_text(values[2], room_of_name),
			       row ? row : t->rows, message, sizeof message);
		warned_note(1265, "%s", message);
		fault.number = 0;
	}
	if (fault.number && refuses) {
		struct err e;
		stored_error(fault, in, argument_text(values[2], room_of_name), row ? row : t->rows,
			     &e);
		errors_raise(c, &e);
	} else if (!buf_ok(&room) || !buf_ok(&shown)) {
		sqlite3_result_error_toobig(c);
	} else {
		result_value(c, &v);
	}
out:
	buf_done(&room);
	buf_done(&shown);
}

/* my_store(value, type, column, row). Each row of VALUES has calls of its own, which run once.
 * Keeping something for all of them would be quadratic, since SQLite searches it in a list. */
static void store(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];

	(void)n;
	if (sqlite3_value_int64(values[3]) <= 1) {
		convert(c, target_of(c, values[1]), values);
		return;
	}
	struct store_call_cache once = {.column =
						stored_column_new(argument_text(values[1], room))};
	convert(c, &once, values);
	free(once.column);
}

/* my_last_id(x): sets the statement's id as reported to the client. */
static void last_id(sqlite3_context *c, int n, sqlite3_value **values)
{
	int64_t id = argument_int(values[0]);

	(void)n;
	insert_ids()->has_given = true;
	insert_ids()->given = id;
	sqlite3_set_last_insert_rowid(sqlite3_context_db_handle(c), id);
	if (!argument_null(values[0]))
		sqlite3_result_int64(c, id);
}

/* my_last_id(): that id, or NULL. */
static void given_id(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	(void)values;
	if (insert_ids()->has_given)
		sqlite3_result_int64(c, insert_ids()->given);
}

/* my_id(x) is x, a row's value for AUTO_INCREMENT. my_id() is the first generated id, or NULL. */
static void row_id(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct insert_ids *ids = insert_ids();

	if (!n) {
		if (ids->generated)
			sqlite3_result_int64(c, ids->generated);
		return;
	}
	sqlite3_result_value(c, values[0]);
	ids->offered = true;
	ids->offered_null |= argument_null(values[0]);
	if (!ids->offered_null && sqlite3_value_int64(values[0]) > ids->largest)
		ids->largest = sqlite3_value_int64(values[0]);
}

/* my_check(value, condition, message): the value, or the error if the condition is false. */
static void check(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];

	(void)n;
	if (argument_null(values[1]) || sqlite3_value_double(values[1]) != 0) {
		sqlite3_result_value(c, values[0]);
		return;
	}
	struct slice message = argument_text(values[2], room);
	sqlite3_result_error(c, (const char *)message.p, (int)message.n);
}

const struct function_row store_functions[] = {
	{"my_check", 3, check, NULL, false},	 {"my_last_id", 1, last_id, NULL, true},
	{"my_last_id", 0, given_id, NULL, true}, {"my_id", -1, row_id, NULL, true},
	{"my_if_fits", 4, store, "", false}, /* the value as it is, or NULL instead of an error */
	{"my_store", 4, store, NULL, false},	 {0},
};
