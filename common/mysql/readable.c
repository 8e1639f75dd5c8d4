#include "common/mysql/readable.h"

#include "common/mysql/number.h"
#include "common/mysql/type.h"

/* Parses a DECIMAL that is stored as text: see my_type_keyed() and my_type_spills(). */
static bool read_decimal(struct slice declared, struct slice text, struct decimal *ret)
{
	size_t n = slice_begins_nocase(declared, "DECIMAL") ? decimal_read_key(text, ret) : 0;

	return n &&
	       slice_eq(slice_from(text, n),
			slice_str(slice_begins_nocase(declared, "DECIMAL TEXT") ? "" : MY_SPILLED));
}

struct value readable_number(struct slice declared, struct value v, char *ret_room)
{
	struct decimal d;
	uint64_t large;

	if (v.type == VALUE_BLOB && number_read_large(v.s, &large) &&
	    (slice_begins_nocase(declared, "BIGINT") || slice_begins_nocase(declared, "BIT")))
		d = decimal_of_unsigned(large);
	else if (v.type != VALUE_TEXT || !read_decimal(declared, v.s, &d))
		return v;
	return value_text(slice_of(ret_room, decimal_text(&d, ret_room)));
}
