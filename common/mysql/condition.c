#include "common/mysql/condition.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int my_refuse(struct err *e, unsigned number, const char *state, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	err_vset(e, ERR_REFUSED, fmt, ap);
	va_end(ap);
	condition_set(e, number, state);
	return ERR_REFUSED;
}

void condition_set(struct err *e, unsigned number, const char *state)
{
	if (!e)
		return;
	e->detail.number = (uint16_t)number;
	slice_copy(slice_str(state), e->detail.state, sizeof e->detail.state);
}

const char *condition_print(const struct err *e, char ret_text[CONDITION_BYTES_MAX])
{
	if (!e->detail.number)
		return strcpy(ret_text, e->text);
	snprintf(ret_text, CONDITION_BYTES_MAX, "#%u/%s %s", e->detail.number, e->detail.state,
		 e->text);
	return ret_text;
}

bool condition_take(struct slice *literal, struct err_detail *detail)
{
	char start[16], digits[6], state[6];
	int n = 0;

	slice_copy(*literal, start, sizeof start);
	if (sscanf(start, "#%5[0-9]/%5[0-9A-Z]%n", digits, state, &n) != 2 || strlen(state) != 5 ||
	    (start[n] && start[n] != ' '))
		return false;
	unsigned long number = strtoul(digits, NULL, 10);
	if (number == 0 || number > UINT16_MAX)
		return false;
	detail->number = (uint16_t)number;
	memcpy(detail->state, state, sizeof state);
	*literal = slice_from(*literal, (size_t)n + (start[n] == ' '));
	return true;
}
