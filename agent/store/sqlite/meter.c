#include "agent/store/sqlite/meter.h"

#define COMPILE_STEPS 512	/* for each allocation during compilation */
#define LARGE_BYTES 8192	/* from here on, a value's size counts as work */
#define BRIEF_MS 1		/* a statement with this time limit is stopped */
#define BRIEF_BYTES (128 << 10) /* as soon as it allocates a value larger than this */
#define ENDED_LENGTH_BYTES 4096

static sqlite3_mem_methods system_methods;
static thread_local struct meter *current;

/* Compilation may run statements too: it reads the schema, and connects virtual tables. */
static bool is_running(sqlite3 *db)
{
	for (sqlite3_stmt *s = sqlite3_next_stmt(db, NULL); s; s = sqlite3_next_stmt(db, s))
		if (sqlite3_stmt_busy(s))
			return true;
	return false;
}

static bool should_stop(struct allowance *a)
{
	struct connection *c = ((struct meter *)a)->c;

	return c->statement_ms_max && !(c->collect && is_running(c->db)) &&
	       connection_should_stop(c);
}

static void on_end(struct allowance *a)
{
	struct meter *m = (struct meter *)a;

	m->length_max = sqlite3_limit(m->c->db, SQLITE_LIMIT_LENGTH, ENDED_LENGTH_BYTES);
}

/* Some of SQLite's functions take time that is quadratic in the size of their arguments, and cannot
 * be stopped. */
static void spend_on_value(struct meter *m, int bytes)
{
	struct connection *c = m->c;

	if (bytes > BRIEF_BYTES && c->statement_ms_max == BRIEF_MS && !c->internal) {
		c->timed_out = true;
		allowance_end(&m->allowance, ALLOWANCE_STOPPED);
	}
	allowance_spend((size_t)bytes);
}

static bool grants(struct meter *m, int bytes)
{
	struct allowance *a = &m->allowance;

	if (m->c->collect)
		allowance_spend(COMPILE_STEPS);
	else if (bytes >= LARGE_BYTES)
		spend_on_value(m, bytes);
	else if (m->c->statement_ms_max != BRIEF_MS) /* it may be compiled again when it starts */
		allowance_spend(COMPILE_STEPS / 4);
	if (a->used_bytes + bytes > a->max_bytes)
		allowance_end(a, ALLOWANCE_NO_MEMORY);
	if (a->state == ALLOWANCE_OPEN || m->c->internal)
		return true;
	return a->used_bytes + bytes <= a->max_bytes + a->max_bytes / 2 && is_running(m->c->db);
}

static void *on_malloc(int bytes)
{
	struct meter *m = current;

	if (m && !grants(m, bytes))
		return NULL;
	void *p = system_methods.xMalloc(bytes);
	if (m && p)
		m->allowance.used_bytes += system_methods.xSize(p);
	return p;
}

static void on_free(void *p)
{
	if (current)
		current->allowance.used_bytes -= system_methods.xSize(p);
	system_methods.xFree(p);
}

static void *on_realloc(void *p, int bytes)
{
	struct meter *m = current;
	int before = m ? system_methods.xSize(p) : 0;

	if (m && bytes > before && !grants(m, bytes - before))
		return NULL;
	p = system_methods.xRealloc(p, bytes);
	if (m && p)
		m->allowance.used_bytes += system_methods.xSize(p) - before;
	return p;
}

void meter_install(void)
{
	if (sqlite3_config(SQLITE_CONFIG_GETMALLOC, &system_methods) != SQLITE_OK)
		return;
	sqlite3_mem_methods ours = system_methods;
	ours.xMalloc = on_malloc;
	ours.xFree = on_free;
	ours.xRealloc = on_realloc;
	sqlite3_config(SQLITE_CONFIG_MALLOC, &ours);
}

void meter_begin_request(struct meter *m, struct connection *c)
{
	m->in_request = true;
	m->allowance.should_stop = should_stop;
	m->allowance.on_end = on_end;
	m->c = c;
	m->outer = current;
	current = m;
	allowance_begin(&m->allowance);
}

void meter_begin(struct meter *m, struct connection *c)
{
	meter_begin_request(m, c);
	m->in_request = false;
	m->busy_ms_max = c->busy_ms_max;
	m->busy_too_long = c->busy_too_long;
	c->busy_ms_max = 0;
	c->busy_too_long = false;
}

int meter_end(struct meter *m, int code, struct err *e)
{
	if (m->allowance.state != ALLOWANCE_OPEN) {
		sqlite3_limit(m->c->db, SQLITE_LIMIT_LENGTH, m->length_max);
		code = connection_error(m->c, e);
	}
	if (!m->in_request) {
		m->c->busy_ms_max = m->busy_ms_max;
		m->c->busy_too_long = m->busy_too_long;
	}
	allowance_done(&m->allowance);
	current = m->outer;
	return code;
}

bool meter_is_on(void)
{
	return current && !current->c->internal;
}

const struct allowance *meter_ended(const struct connection *c)
{
	const struct meter *m = current;

	return m && m->c == c && m->allowance.state != ALLOWANCE_OPEN ? &m->allowance : NULL;
}
