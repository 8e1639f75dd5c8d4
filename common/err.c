#include "common/err.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const struct {
	const char *name;
	const char *meaning;
} rows[] = {{"OK", "no error"},
#define X(name, meaning) {#name, meaning},
	    ERR_TABLE(X)
#undef X
};

/* A build with DROVER_SCRAMBLE shows that nothing depends on messages: tests/e2e/mysql/scrambled.t.
 */
static void format(struct err *e, const char *fmt, va_list ap)
{
	vsnprintf(e->text, sizeof e->text, fmt, ap);
#ifdef DROVER_SCRAMBLE
	memset(e->text, '~', strlen(e->text));
#endif
}

static void reset(struct err *e, int code)
{
	e->code = code;
	e->sys_errno = 0;
	e->detail = (struct err_detail){0};
}

int err_vset(struct err *e, int code, const char *fmt, va_list ap)
{
	if (e) {
		format(e, fmt, ap);
		reset(e, code);
	}
	return code;
}

int err_set(struct err *e, int code, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	err_vset(e, code, fmt, ap);
	va_end(ap);
	return code;
}

int err_because(struct err *e, int code, enum reason reason, const char *object, const char *fmt,
		...)
{
	va_list ap;

	if (!e)
		return code;
	va_start(ap, fmt);
	err_vset(e, code, fmt, ap);
	va_end(ap);
	e->detail.reason = reason;
	err_about(e, slice_str(object ? object : ""));
	return code;
}

int err_quote(struct err *e, int code, struct slice text)
{
	if (e) {
		slice_copy(text, e->text, sizeof e->text);
		reset(e, code);
	}
	return code;
}

void err_about(struct err *e, struct slice object)
{
	if (e)
		slice_copy(object, e->detail.object, sizeof e->detail.object);
}

int err_sys(struct err *e, int code, int sys_errno, const char *fmt, ...)
{
	if (code == ERR_IO && (sys_errno == ENOSPC || sys_errno == EDQUOT))
		code = ERR_DISK_FULL;
	if (sys_errno == ENOMEM)
		code = ERR_NOMEM;
	if (e) {
		va_list ap;
		char reason[96];
		va_start(ap, fmt);
		err_vset(e, code, fmt, ap);
		va_end(ap);
		e->sys_errno = sys_errno;
		size_t n = strlen(e->text);
		snprintf(e->text + n, sizeof e->text - n, ": %s",
			 strerror_r(sys_errno, reason, sizeof reason));
	}
	return code;
}

int err_wrap(struct err *e, const char *fmt, ...)
{
	char inner[ERR_TEXT_MAX];
	va_list ap;

	memcpy(inner, e->text, sizeof inner);
	va_start(ap, fmt);
	format(e, fmt, ap);
	va_end(ap);
	size_t n = strlen(e->text);
	snprintf(e->text + n, sizeof e->text - n, ": %s", inner);
	return e->code;
}

const char *err_name(int code)
{
	if (code > 0 || code <= -ERR_COUNT_)
		return "UNKNOWN";
	return rows[-code].name;
}

const char *err_meaning(int code)
{
	if (code > 0 || code <= -ERR_COUNT_)
		return "unknown error code";
	return rows[-code].meaning;
}
