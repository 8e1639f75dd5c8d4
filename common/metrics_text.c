#include "common/metrics_text.h"

#include <math.h>
#include <stdio.h>

void metrics_family(struct buf *b, const char *name, const char *type, const char *help)
{
	buf_printf(b, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

void metrics_sample(struct buf *b, const char *name, const char *labels, double value)
{
	char number[32] = "NaN";

	if (!isnan(value))
		snprintf(number, sizeof number, "%.15g", value);
	if (labels[0])
		buf_printf(b, "%s{%s} %s\n", name, labels, number);
	else
		buf_printf(b, "%s %s\n", name, number);
}

void metrics_one(struct buf *b, const char *name, const char *type, const char *help, double value)
{
	metrics_family(b, name, type, help);
	metrics_sample(b, name, "", value);
}
