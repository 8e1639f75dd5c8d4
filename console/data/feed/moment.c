#include "console/data/feed/moment.h"

#include "console/cli/timestamp.h"

#include <string.h>

int moment_parse(const char *text, uint64_t *ret_wall_us, struct err *e)
{
	struct timestamp t;

	if (!timestamp_parse(text, &t))
		return err_set(e, ERR_INVALID,
			       "'%s' is not a timestamp; write it as 2026-01-31T23:59:59.123456Z "
			       "or '2026-01-31 23:59:59' (UTC)",
			       text);
	*ret_wall_us = t.us;
	return 0;
}

int until_parse(const char *text, struct until *ret_until, struct err *e)
{
	/* A number without a unit is never an age here. */
	bool is_position =
		!text[strspn(text, "0123456789/.+- ")] && !timestamp_is_microseconds(text);
	struct tx_position p = {0};
	struct timestamp t = {0};

	if (is_position ? !tx_position_parse(text, &p) && !timestamp_parse(text, &t)
			: !timestamp_parse_argument(text, clock_wall_us(), &t))
		return err_set(e, ERR_INVALID,
			       "'%s' is not a position (1234 or 1234/2, each at least "
			       "1), " TIMESTAMP_FORMS,
			       text);
	/* Zero would mean no end. */
	*ret_until = (struct until){.seq = p.seq, .tx = p.tx, .time_us = p.seq || t.us ? t.us : 1};
	return 0;
}

struct until until_before(struct until u)
{
	u.before = true;
	u.time_us -= u.time_us > 1;
	return u;
}

struct tx_position_text until_text(const struct until *u)
{
	struct tx_position_text t = tx_position_text((struct tx_position){u->seq, u->tx});

	if (!u->seq)
		clock_format_us(u->time_us + u->before, t.text);
	return t;
}

bool until_given(const struct until *u)
{
	return u->seq != 0 || u->time_us != 0;
}
