#include "agent/store/run/portable.h"

#include "agent/store/functions/zones.h"
#include "agent/store/namespace/state.h"
#include "common/mysql/zone_notes.h"
#include "common/sql_token.h"

#include <string.h>
#include <strings.h>

#define NAME_BYTES 32
#define MIXED ", and the nodes have different system libraries"

/* Each also with the prefix my_. IEEE 754 defines the results of sqrt() and the operators exactly,
 * but not of these. */
static const char *const host_functions[] = {
	"acos",
	"acosh",
	"asin",
	"asinh",
	"atan",
	"atan2",
	"atanh",
	"cos",
	"cosh",
	"cot",
	"exp",
	"ln",
	"log",
	"log10",
	"log2",
	"pow",
	"power",
	"sin",
	"sinh",
	"tan",
	"tanh",
	"regexp",
	"compress",
	"regexp_instr",
	"regexp_substr",
	"regexp_replace",
	"encode",
	"decode",
	"st_distance_sphere",
};

/* Is the token, which ends at `at`, a call of such a function? Sets its name. */
static bool calls_host(struct slice sql, struct token t, size_t at, char *ret_name)
{
	if (!token_name(t, false, ret_name, NAME_BYTES))
		return false;
	if (!token_is_word(t, "regexp") && !token_is_char(token_peek(sql, at), '('))
		return false;
	if (strncasecmp(ret_name, "my_", 3) == 0)
		memmove(ret_name, ret_name + 3, strlen(ret_name) - 2);
	for (size_t i = 0; i < sizeof host_functions / sizeof host_functions[0]; i++)
		if (strcasecmp(ret_name, host_functions[i]) == 0)
			return true;
	return false;
}

/* Returns the name of the first such function in the text if the members' libraries differ. */
static const char *host_function(const struct store *s, struct slice sql, char *name)
{
	struct token t, before = {0};

	if (!s->o.mixed_libraries || !atomic_load(s->o.mixed_libraries))
		return NULL;
	for (size_t at = 0; (t = token_next(sql, &at)).kind != TOKEN_END; before = t)
		if (!token_is_word(before, "INTO") && calls_host(sql, t, at, name))
			return name;
	return NULL;
}

static int check_expression(const struct store *s, struct slice sql, struct err *e)
{
	char name[NAME_BYTES] = "convert_tz";
	bool zones = zone_notes_uses(sql);

	if (!zones && !host_function(s, sql, name))
		return 0;
	return err_set(e, ERR_UNSUPPORTED,
		       "a generated column or an index cannot call %s(): its result can differ "
		       "between hosts%s; store the value in an ordinary column instead",
		       name, zones ? "" : MIXED);
}

int portable_check_schema(const struct store *s, struct slice sql, struct err *e)
{
	size_t at = 0;
	struct token before = token_next(sql, &at), t = token_next(sql, &at);
	bool index = token_is_word(t, "INDEX") || token_is_word(t, "UNIQUE");
	int code = 0;

	if (!index && !token_is_word(t, "TABLE"))
		return 0;
	for (; !code && (t = token_next(sql, &at)).kind != TOKEN_END; before = t) {
		if (token_is_word(t, "SELECT")) /* CREATE TABLE ... AS is replicated as rows */
			return 0;
		if (index && token_is_char(t, '('))
			return check_expression(s, slice_from(sql, at), e);
		if (token_is_word(before, "AS") && token_is_char(t, '('))
			code = check_expression(s, token_take_group(sql, &at), e);
	}
	return code;
}

static int refuse_rows(const char *function, const char *cause, struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED,
		       "a schema change cannot fill existing rows with %s(): its result can differ "
		       "between hosts%s; add the column without this default, then use UPDATE",
		       function, cause);
}

int portable_check_rows(const struct store *s, struct slice sql, struct err *e)
{
	char name[NAME_BYTES];

	return host_function(s, sql, name) ? refuse_rows(name, MIXED, e) : 0;
}

int portable_check_zones(struct slice sql, struct err *e)
{
	bool differs = zones_used_host() && zone_notes_uses(sql) & ZONE_COMPUTED;

	return differs ? refuse_rows("convert_tz", "", e) : 0;
}
