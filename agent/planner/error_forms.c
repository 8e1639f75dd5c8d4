#include "agent/planner/error_forms.h"

#include "common/mysql/condition.h"

#include <stdio.h>
#include <string.h>

struct number {
	uint16_t number;
	char state[6];
};

/* Each table ends with a zero. */
struct form {
	struct number from, to;
	const char *message; /* with %s for the error's object; NULL: the message stays */
};

/* SQL functions raise these in the same way as a trigger raises a SIGNAL. */
static const struct form of_functions[] = {
	{{1139, "42000"}, {3688, "HY000"}, NULL},
	{{1366, "22007"}, {1366, "HY000"}, NULL},
	{{1369, "44000"}, {1369, "HY000"}, NULL},
	{{4025, "23000"}, {3819, "HY000"}, "Check constraint '%s' is violated."},
	{{4038, "HY000"}, {3141, "22032"}, NULL},
	{{4042, "HY000"}, {3143, "42000"}, NULL},
	{{4176, "HY000"}, {3665, "22035"}, NULL},
	{{4178, "HY000"}, {3666, "2203F"}, NULL},
	{{0}, {0}, NULL},
};

static const struct form of_statements[] = {
	{{167, "22003"}, {1062, "23000"}, "Duplicate entry: column '%s' has used up its numbers"},
	{{1005, "HY000"}, {1215, "HY000"}, NULL},
	{{1091, "42000"}, {1091, "42000"}, "Can't DROP '%s'; check that column/key exists"},
	{{1113, "42000"}, {4028, "HY000"}, NULL},
	{{1832, "HY000"}, {3780, "HY000"}, NULL},
	{{1833, "HY000"}, {3780, "HY000"}, NULL},
	{{1901, "HY000"}, {3763, "HY000"}, NULL},
	{{1906, "HY000"},
	 {3105, "HY000"},
	 "The value specified for generated column '%s' is not allowed."},
	{{1927, "70100"}, {1317, "70100"}, NULL},
	{{1965, "42S02"}, {1051, "42S02"}, NULL},
	{{3821, "42000"}, {3821, "HY000"}, NULL},
	{{4002, "HY000"}, {1353, "HY000"}, NULL},
	{{4004, "HY000"}, {1066, "42000"}, NULL},
	{{4005, "HY000"}, {3574, "HY000"}, NULL},
	{{4008, "HY000"}, {3575, "HY000"}, NULL},
	{{4009, "HY000"}, {3579, "HY000"}, NULL},
	{{4014, "HY000"}, {3586, "HY000"}, NULL},
	{{4015, "HY000"}, {3593, "HY000"}, NULL},
	{{4019, "HY000"}, {3587, "HY000"}, NULL},
	{{4021, "HY000"}, {3588, "HY000"}, NULL},
	{{4024, "HY000"}, {1210, "HY000"}, NULL},
	{{4031, "HY000"}, {3011, "HY000"}, NULL},
	{{4092, "42S02"}, {1051, "42S02"}, NULL},
	{{4177, "HY000"}, {3667, "42000"}, NULL},
	{{0}, {0}, NULL},
};

#define MALFORMED_KEY \
	"Can't create table %s (errno: 150 \"Foreign key constraint is incorrectly formed\")"

static const struct form released[] = {
	{{1824, "HY000"}, {1005, "HY000"}, MALFORMED_KEY},
	{{1828, "HY000"}, {1553, "HY000"}, NULL},
	{{3108, "HY000"}, {1054, "42S22"}, NULL},
	{{3734, "HY000"}, {1005, "HY000"}, MALFORMED_KEY},
	{{3780, "HY000"}, {1005, "HY000"}, MALFORMED_KEY},
	{{3821, "42000"}, {1091, "42000"}, NULL}, /* DROP CHECK; ALTER CHECK was released as 3821 */
	{{3822, "HY000"}, {1826, "HY000"}, NULL},
	{{3940, "HY000"}, {1091, "42000"}, NULL},
	{{3959, "HY000"}, {1054, "42S22"}, NULL},
	{{6125, "HY000"}, {1005, "HY000"}, MALFORMED_KEY},
	{{0}, {0}, NULL},
};

static void convert(struct err *e, const struct form *f)
{
	for (; f->from.number; f++) {
		if (f->from.number != e->detail.number ||
		    strcmp(f->from.state, e->detail.state) != 0)
			continue;
		condition_set(e, f->to.number, f->to.state);
		if (f->message && e->detail.object[0])
			snprintf(e->text, sizeof e->text, f->message, e->detail.object);
		return;
	}
}

void error_as_mysql(struct err *e)
{
	bool may_be_signal = e->code == ERR_SQL && e->detail.reason == REASON_NONE;

	convert(e, of_functions);
	if (!may_be_signal)
		convert(e, of_statements);
}

void error_as_released(struct err *e)
{
	convert(e, released);
}

bool error_form_at(unsigned i, struct err *ret_released, struct err *ret_mysql)
{
	condition_set(ret_released, of_functions[i].from.number, of_functions[i].from.state);
	condition_set(ret_mysql, of_functions[i].to.number, of_functions[i].to.state);
	return of_functions[i].from.number;
}
