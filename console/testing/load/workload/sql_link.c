#include "console/testing/load/workload/sql_link.h"

#include "console/testing/load/datagen/number.h"

int sql_slot_use_text(struct sql_slot *s, enum value_type type, struct err *e)
{
	const char *text = buf_str(&s->text);

	if (!buf_ok(&s->text))
		return err_set(e, ERR_LIMIT, "a parameter's value is larger than %u MiB",
			       SQL_SLOT_BYTES_MAX >> 20);
	s->value = (struct value){.type = type, .s = slice_of(text, s->text.len)};
	s->decimal = false;
	return 0;
}

int sql_slot_set(struct sql_slot *s, struct value v, struct err *e)
{
	if (v.type < VALUE_TEXT) {
		s->value = v;
		return 0;
	}
	buf_clear(&s->text);
	buf_append(&s->text, v.s.p, v.s.n);
	return sql_slot_use_text(s, v.type, e);
}

void sql_slot_try_integer(struct sql_slot *s)
{
	char text[NUMBER_TEXT_MAX];
	int64_t number;
	int cut;

	if (s->value.type == VALUE_TEXT && number_read(s->value.s, 0, &number, &cut) &&
	    slice_eq(s->value.s, slice_of(text, (size_t)(number_put(text, number) - text))))
		s->value = value_int(number);
}

int sql_query_check_columns(const struct sql_query *q, size_t columns_n, struct err *e)
{
	if (columns_n >= q->outputs_n)
		return 0;
	return err_set(e, ERR_INVALID, "'into' names %u columns, but the statement returns %zu",
		       q->outputs_n, columns_n);
}
