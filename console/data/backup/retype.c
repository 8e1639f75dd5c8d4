#include "console/data/backup/retype.h"

#include "common/mysql/collation.h"
#include "common/mysql/number.h"
#include "common/mysql/schema/table.h"
#include "common/mysql/stored.h"
#include "common/proto/sql.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

struct type_change {
	struct my_type from, to; /* to.base is MY_UNKNOWN if the type is unchanged */
};

struct retype {
	struct buf room;
	char digits[DECIMAL_KEY_MAX];
	struct type_change columns[];
};

static struct my_type type_of(const struct my_table *t, const char *name)
{
	uint32_t at = my_table_column(t, slice_str(name));

	if (at == UINT32_MAX)
		return (struct my_type){.base = MY_UNKNOWN};
	return t->columns[at].type;
}

static bool is_same(const struct my_type *a, const struct my_type *b)
{
	bool same = a->base == b->base && a->scale == b->scale && a->length == b->length &&
		    a->is_unsigned == b->is_unsigned && a->collation == b->collation &&
		    a->values_n == b->values_n && a->legacy == b->legacy;

	for (uint32_t i = 0; same && i < a->values_n; i++)
		same = slice_eq(a->values[i], b->values[i]);
	return same;
}

int retype_new(struct retype **ret_retype, const struct my_table *old, const struct my_table *now,
	       char *const *old_columns, char *const *columns, size_t columns_n, struct err *e)
{
	struct retype *r = calloc(1, sizeof *r + columns_n * sizeof *r->columns);
	bool changed = false;

	if (!r)
		return err_set(e, ERR_NOMEM, "no memory for a table's definition");
	buf_init(&r->room, 2u * SQL_REQUEST_BYTES_MAX);
	for (size_t i = 0; now->columns_n && i < columns_n; i++) {
		struct type_change c = {type_of(old, old_columns[i]), type_of(now, columns[i])};
		if (!is_same(&c.from, &c.to)) {
			r->columns[i] = c;
			changed = true;
		}
	}
	if (!changed)
		retype_free(r);
	*ret_retype = changed ? r : NULL;
	return 0;
}

void retype_free(struct retype *r)
{
	if (!r)
		return;
	buf_done(&r->room);
	free(r);
}

static bool is_utf8(struct my_type t)
{
	const struct my_collation *c = collation_of(t.collation);

	return t.base == MY_JSON || (c && slice_begins(slice_str(c->charset), "utf8"));
}

/* Whether the value alone determines the result. ALTER TABLE converts a TIMESTAMP in its session's
 * time zone. Its rules for ENUM, SET, BIT, ZEROFILL and the bytes of a text need both types. */
static bool is_convertible(const struct type_change *c)
{
	if (c->from.base == MY_UNKNOWN)
		return true;
	if (c->from.base == MY_ENUM || c->from.base == MY_SET)
		return my_type_text(c->to);
	if (my_type_number(c->from) && (c->to.base == MY_ENUM || c->to.base == MY_SET))
		return false;
	if (my_type_text(c->from) && my_type_binary(c->to))
		return is_utf8(c->from);
	if (my_type_binary(c->from) && my_type_text(c->to))
		return is_utf8(c->to);
	if (c->from.base == MY_BIT || c->from.zerofill)
		return my_type_number(c->to);
	return (c->from.base == MY_TIMESTAMP) == (c->to.base == MY_TIMESTAMP);
}

/* Replaces the special formats of numbers by their digits. */
static struct value decode(struct retype *r, const struct my_type *from, struct value v)
{
	struct decimal d;
	uint64_t large;

	if ((my_type_keyed(*from) || my_type_spills(*from)) && v.type == VALUE_TEXT) {
		decimal_read_key(v.s, &d);
		r->digits[decimal_text(&d, r->digits)] = 0;
	} else if (from->base == MY_DECIMAL && v.type == VALUE_REAL) {
		snprintf(r->digits, sizeof r->digits, "%.*f", from->scale, v.r);
	} else if (from->base == MY_DECIMAL && v.type == VALUE_INT && from->scale) {
		snprintf(r->digits, sizeof r->digits, "%" PRId64 ".%0*d", v.i, from->scale, 0);
	} else if (my_type_number(*from) && v.type == VALUE_BLOB &&
		   number_read_large(v.s, &large)) {
		snprintf(r->digits, sizeof r->digits, "%" PRIu64, large);
	} else {
		return v;
	}
	return value_text(slice_str(r->digits));
}

bool retype_value(struct retype *r, size_t column, struct value *v)
{
	struct stored_fault fault;

	if (!r || r->columns[column].to.base == MY_UNKNOWN || v->type == VALUE_NULL)
		return true;
	const struct type_change *c = &r->columns[column];
	if (!is_convertible(c))
		return false;
	struct value old = decode(r, &c->from, *v);
	/* A FLOAT is stored as its shortest decimal, but a wider type gets its binary value. */
	if (c->from.base == MY_FLOAT && old.type == VALUE_REAL && my_type_number(c->to))
		old.r = (float)old.r;
	struct value stored = stored_value(&c->to, old, my_type_number(c->from), &r->room, &fault);
	if (fault.number || !buf_ok(&r->room))
		return false;
	*v = stored;
	return true;
}
