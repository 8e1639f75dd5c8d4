#include "agent/planner/ddl/lossless.h"

static const struct term *number_fits(struct emit *m, const struct term *v, struct my_type t)
{
	const struct term *integer = term_word(m, "1"), *real = integer;

	if (t.base == MY_YEAR)
		integer = TERM(m, "% NOT BETWEEN 1 AND 99", v);
	else if (t.base == MY_FLOAT)
		integer = real = TERM(m, "my_double(my_float(%))=%", v, v);
	else if (t.base == MY_DOUBLE)
		integer = TERM(m, "%*1.0=%", v, v);
	if (t.base <= MY_DECIMAL || t.scale < MY_SCALE_NONE)
		real = TERM(m, "% AND my_double(my_fixed(%,%))=%", real, v,
			    my_type_whole(t) ? 0 : t.scale, v);
	return TERM(m,
		    "CASE typeof(%) WHEN 'integer' THEN % WHEN 'real' THEN % ELSE "
		    "typeof(%)<>'blob' END",
		    v, integer, real, v);
}

/* Only strings are accepted as dates and times: a number's unit and epoch are unknown. */
static const struct term *moment_fits(struct emit *m, const struct term *v, struct my_type t)
{
	const struct term *fraction = TERM(m, "substr(%,instr(%,'.')+1)", v, v);
	const struct term *digits = TERM(m, "substr(%,1,length(%)-length(ltrim(%,'0123456789')))",
					 fraction, fraction, fraction);
	const char *lost = t.base == MY_DATE ? "*[ T]*[1-9]*" : t.base == MY_TIME ? "*?-*-*" : "";

	return TERM(m, "typeof(%)='text' AND % AND (instr(%,'.')=0 OR length(rtrim(%,'0'))<=%)", v,
		    *lost ? TERM(m, "% NOT GLOB '%'", v, lost) : term_word(m, "1"), v, digits,
		    t.scale);
}

/* MySQL removes or adds padding even in strict mode. */
static const struct term *string_fits(struct emit *m, const struct term *v, struct my_type t)
{
	switch (t.base) {
	case MY_CHAR:
		return TERM(m, "substr(CAST(% AS BLOB),-1) IS NOT x'20'", v);
	case MY_VARCHAR:
		return TERM(m, "length(CAST(% AS TEXT))<=%", v, t.length);
	case MY_BINARY:
		return TERM(m, "length(CAST(% AS BLOB))=%", v, t.length);
	case MY_TINYTEXT:
	case MY_TEXT:
	case MY_MEDIUMTEXT:
		return TERM(m, "length(CAST(% AS BLOB))<=%", v, t.length);
	default:
		return term_word(m, "1");
	}
}

void lossless_check(struct emit *m, size_t at, const struct term *value, const struct my_column *to,
		    const char *advice)
{
	const struct term *converted = term_take(m, at);
	const struct term *fits = (my_type_number(to->type)   ? number_fits
				   : my_type_moment(to->type) ? moment_fits
							      : string_fits)(m, value, to->type);

	EMIT(m, " of column '$s' would change as ", to->name);
	my_type_print(to->type, m->out);
	emit_printf(m, "; %s", advice);
	const struct term *message =
		TERM(m, "'" CONDITION(1264, "22003") "The value '||substr(quote(%),1,40)||%", value,
		     term_text(m, emit_take(m, at)));
	const struct term *finite = TERM(m, "(typeof(%)<>'real' OR abs(%)<9e999)", value, value);
	emit_term(m, TERM(m, "my_check(%,% IS NULL OR (% AND ifnull(%,0)),%)", converted, value,
			  finite, fits, message));
}
