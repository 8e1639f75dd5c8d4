#include "console/watch/ui/drawing/key.h"

#include <stdio.h>
#include <wchar.h>

const char *key_label(const struct key *k, char *ret_name, unsigned size)
{
	if (k->name)
		snprintf(ret_name, size, "%s", k->name);
	else if (k->code < ' ')
		snprintf(ret_name, size, "^%c", (int)(k->code + '@'));
	else
		snprintf(ret_name, size, "%lc", (wint_t)k->code);
	return ret_name;
}
