#include "common/mysql/stored.h"

#include "common/mysql/geometry.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define SHOWN_MAX 128 /* of a value in an error */
#define ESCAPED_MAX 6

static struct value stored_geometry(const struct my_type *type, struct value in,
				    struct stored_fault *f)
{
	struct geometry g;

	if ((in.type != VALUE_TEXT && in.type != VALUE_BLOB) || !geometry_read(in.s, &g) ||
	    !geometry_is_a(g.kind, type->length))
		stored_wrong(f, 1416, my_type_name(*type));
	else if (type->has_srid && g.srid != type->srid)
		stored_wrong(f, 3643, NULL);
	return f->number ? value_null() : value_blob(in.s);
}

bool stored_is_fatal(const struct my_type *type, struct stored_fault fault)
{
	return fault.number == 3140 || type->validated;
}

struct value stored_value(const struct my_type *type, struct value in, bool number,
			  struct buf *room, struct stored_fault *ret_fault)
{
	struct stored_fault *f = ret_fault;

	*f = (struct stored_fault){0};
	if (in.type == VALUE_NULL || type->base <= MY_NULL)
		return in;
	if (type->validated)
		return stored_geometry(type, in, f);
	if (my_type_number(*type))
		return stored_number(type, in, number, room, f);
	if (my_type_moment(*type))
		return stored_moment(type, in, number, room, f);
	if (type->base == MY_ENUM || type->base == MY_SET)
		return stored_choice(type, in, number, room, f);
	return my_type_binary(*type) ? stored_bytes(type, in, room, f)
				     : stored_text(type, in, number, room, f);
}

bool stored_is_zero(const struct my_type *type, struct value in, bool number)
{
	struct stored_fault ignored = {0};
	struct buf space;

	buf_init(&space, STORED_SHOWN_MAX);
	struct value v = stored_value(type, in, number, &space, &ignored);
	buf_done(&space);
	return v.type == VALUE_INT && v.i == 0;
}

/* Is it a decimal's key, or its digits with MY_SPILLED? */
static bool is_kept_decimal(const struct my_type *type, struct value in, struct buf *room)
{
	char text[DECIMAL_TEXT_MAX];
	struct stored_fault f;
	struct decimal d;

	if (type->base != MY_DECIMAL || !decimal_read_key(in.s, &d))
		return false;
	struct value digits = value_text(slice_of(text, decimal_text(&d, text)));
	struct value kept = stored_value(type, digits, true, room, &f);
	return value_eq(&kept, &in);
}

struct value stored_again(const struct my_type *type, struct value in, struct buf *room,
			  struct stored_fault *ret_fault)
{
	bool text = in.type == VALUE_TEXT;

	*ret_fault = (struct stored_fault){0};
	if (text && ((type->base == MY_ENUM && !in.s.n) || is_kept_decimal(type, in, room)))
		return in;
	if (text && my_type_moment(*type) && in.s.n && in.s.p[in.s.n - 1] == 'Z')
		in.s.n--;
	return stored_value(type, in, type->base == MY_JSON, room, ret_fault);
}

struct value stored_nothing(const struct my_type *type, struct buf *room)
{
	struct stored_fault ignored;

	if (type->base == MY_ENUM)
		return type->values_n ? value_text(type->values[0]) : value_text(slice_str(""));
	if (my_type_number(*type) || my_type_moment(*type))
		return stored_value(type, value_int(0), true, room, &ignored);
	return stored_value(
		type, value_text(slice_str(type->base == MY_JSON && !type->legacy ? "null" : "")),
		false, room, &ignored);
}

struct value stored_for_null(const struct my_type *type, struct buf *room)
{
	return type->base == MY_ENUM && !type->legacy ? value_text(slice_str(""))
						      : stored_nothing(type, room);
}

static struct stored_fault as_warning(struct stored_fault fault)
{
	if (fault.number == 1292)
		fault.number = fault.beyond ? 1264 : 1265;
	else if (fault.number == 1406)
		fault.number = 1265;
	return fault;
}

/* Prints a few bytes from `from` on for an error message as MySQL does: non-ASCII ones as \xFF. */
static size_t escape(struct slice s, size_t from, char *to)
{
	size_t n = 0;

	for (size_t i = from; i < s.n; i++) {
		if (i == from + ESCAPED_MAX)
			return n + (size_t)snprintf(to + n, 4, "...");
		if (s.p[i] >= 0x80)
			n += (size_t)snprintf(to + n, 5, "\\x%02X", s.p[i]);
		else
			to[n++] = (char)s.p[i];
	}
	return n;
}

/* "`main`.`t`.`a`": the last one, without quotes. */
static struct slice last_name(struct slice names)
{
	size_t end = names.n > 0 && names.p[names.n - 1] == '`' ? names.n - 1 : names.n, at = end;

	while (end < names.n && at > 0 && names.p[at - 1] != '`')
		at--;
	return slice_of(names.p + (end < names.n ? at : 0), end - (end < names.n ? at : 0));
}

int stored_error(struct stored_fault fault, struct value in, struct slice column, uint64_t row,
		 struct err *e)
{
	char room[STORED_SHOWN_MAX], value[SHOWN_MAX];
	struct slice name = last_name(column), shown = stored_shown(in, room);
	int name_n = (int)(name.n < 64 * 4 ? name.n : 64 * 4);

	switch (fault.number) {
	case 1048:
		my_refuse(e, 1048, "23000", "Column '%.*s' cannot be null", name_n, name.p);
		break;
	case 1264:
		my_refuse(e, 1264, "22003", "Out of range value for column '%.*s' at row %" PRIu64,
			  name_n, name.p, row);
		break;
	case 1265:
		my_refuse(e, 1265, "01000", "Data truncated for column '%.*s' at row %" PRIu64,
			  name_n, name.p, row);
		break;
	case 1406:
		my_refuse(e, 1406, "22001", "Data too long for column '%.*s' at row %" PRIu64,
			  name_n, name.p, row);
		break;
	case 1416:
		my_refuse(
			e, 1416, "22003",
			"The value for column '%.*s' is not a %s in MySQL's format; make one with "
			"ST_GeomFromText or ST_GeomFromWKB",
			name_n, name.p, fault.kind);
		break;
	case 3643:
		my_refuse(
			e, 3643, "HY000",
			"The value's SRID differs from that of column '%.*s'; set it with ST_SRID",
			name_n, name.p);
		break;
	case 3140:
		my_refuse(e, 3140, "22032", "Invalid JSON text in value for column '%.*s'", name_n,
			  name.p);
		break;
	case 4025:
		my_refuse(e, 4025, "23000", "CONSTRAINT `%.*s` failed", name_n, name.p);
		break;
	default: {
		bool text = strcmp(fault.kind, "string") == 0;
		int n = (int)(text		    ? escape(shown, fault.at, value)
			      : shown.n < SHOWN_MAX ? shown.n
						    : SHOWN_MAX);
		my_refuse(e, fault.number, "22007",
			  "Incorrect %s value: '%.*s' for column %.*s at row %" PRIu64, fault.kind,
			  n, text ? value : (const char *)shown.p, (int)column.n, column.p, row);
		e->detail.reason = text ? REASON_BAD_STRING : REASON_NONE;
	}
	}
	err_about(e, name);
	e->detail.id = row;
	return ERR_REFUSED;
}

unsigned stored_warning(struct stored_fault fault, struct value in, struct slice column,
			uint64_t row, char *ret_text, size_t size)
{
	struct err e;

	stored_error(as_warning(fault), in, column, row, &e);
	slice_copy(slice_str(e.text), ret_text, size);
	return e.detail.number;
}
