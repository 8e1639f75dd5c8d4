#include "console/testing/load/deploy/plan.h"

#include "console/testing/load/deploy/databases.h"
#include "console/testing/load/drivers/source.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MIB (UINT64_C(1) << 20)
#define GIB (UINT64_C(1) << 30)
#define MEMORY_MIN (64 * MIB)
#define MEMORY_MAX (UINT64_C(1) << 42)
#define CPU_MIN 50u
#define CPU_MAX 1000000u

const struct plan_preset plan_presets[] = {
	{"small", 2, 500, 512 * MIB, 256 * MIB, 10 * GIB, 10000, 500},
	{"medium", 4, 1000, GIB, GIB, 20 * GIB, 100000, 1000},
	{"large", 8, 2000, 4 * GIB, 4 * GIB, 50 * GIB, 1000000, 5000},
	{0},
};

const struct plan_preset *plan_preset_find(const char *name)
{
	for (const struct plan_preset *p = plan_presets; p->name; p++) {
		if (strcmp(p->name, name) == 0)
			return p;
	}
	return NULL;
}

/* --- texts and lists --- */

struct plan_text {
	struct plan_text *next;
	char text[];
};

static const char *keep(struct deploy_plan *p, const char *text, size_t n)
{
	struct plan_text *t = malloc(sizeof *t + n + 1);

	if (!t) {
		p->failed = true;
		return "";
	}
	memcpy(t->text, text, n);
	t->text[n] = 0;
	t->next = p->texts;
	p->texts = t;
	return t->text;
}

static const char *keep_printed(struct deploy_plan *p, const char *fmt, va_list ap)
{
	char *text;
	int n = vasprintf(&text, fmt, ap);

	if (n < 0) {
		p->failed = true;
		return "";
	}
	const char *kept = keep(p, text, (size_t)n);
	free(text);
	return kept;
}

const char *plan_text(struct deploy_plan *p, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	const char *text = keep_printed(p, fmt, ap);
	va_end(ap);
	return text;
}

/* Whether there is room for one more. */
static bool has_room(struct deploy_plan *p, size_t n, size_t max)
{
	p->failed |= n >= max;
	return n < max;
}

void plan_word(struct deploy_plan *p, struct plan_words *w, const char *fmt, ...)
{
	va_list ap;

	if (!has_room(p, w->n, PLAN_WORDS_MAX))
		return;
	va_start(ap, fmt);
	w->p[w->n++] = keep_printed(p, fmt, ap);
	va_end(ap);
}

void plan_set(struct deploy_plan *p, struct plan_service *s, const char *name, const char *fmt, ...)
{
	va_list ap;

	if (!has_room(p, s->environment_n, PLAN_ENVIRONMENT_MAX))
		return;
	va_start(ap, fmt);
	s->environment[s->environment_n++] =
		(struct plan_pair){.name = name, .value = keep_printed(p, fmt, ap)};
	va_end(ap);
}

void plan_mount(struct deploy_plan *p, struct plan_service *s, const struct plan_mount *m)
{
	if (has_room(p, s->mounts_n, PLAN_MOUNTS_MAX))
		s->mounts[s->mounts_n++] = *m;
}

void plan_note(struct deploy_plan *p, const char *fmt, ...)
{
	va_list ap;

	if (!has_room(p, p->notes_n, PLAN_NOTES_MAX))
		return;
	va_start(ap, fmt);
	p->notes[p->notes_n++] = keep_printed(p, fmt, ap);
	va_end(ap);
}

static void add_volume(struct deploy_plan *p, struct plan_volume v)
{
	if (has_room(p, p->volumes_n, PLAN_VOLUMES_MAX))
		p->volumes[p->volumes_n++] = v;
}

const struct plan_volume *plan_volume_find(const struct deploy_plan *p, const char *name)
{
	for (size_t i = 0; i < p->volumes_n; i++) {
		if (strcmp(p->volumes[i].name, name) == 0)
			return &p->volumes[i];
	}
	return NULL;
}

const char *plan_namespace(const struct deploy_plan *p)
{
	return p->options.namespace ? p->options.namespace : PLAN_NAME;
}

/* --- services --- */

static struct plan_service *add_service(struct deploy_plan *p, const char *part,
					enum plan_life life)
{
	struct plan_service *s = &p->services[p->services_n++];

	s->name = s->part = part;
	s->host = p->options.namespace ? plan_text(p, PLAN_NAME "-%s", part) : part;
	s->life = life;
	s->cpu_milli = p->options.cpu_milli;
	s->memory_bytes = p->options.memory_bytes;
	return s;
}

/* Adds a service that runs `drover load VERB`. */
static struct plan_service *add_own(struct deploy_plan *p, const char *part, enum plan_life life,
				    const char *verb)
{
	struct plan_service *s = add_service(p, part, life);

	s->own = true;
	s->image = p->options.image;
	s->user = s->group = PLAN_USER;
	plan_word(p, &s->command, "drover");
	plan_word(p, &s->command, "load");
	plan_word(p, &s->command, "%s", verb);
	return s;
}

static void add_flag(struct deploy_plan *p, struct plan_service *s, const char *name,
		     const char *value)
{
	if (!value)
		return;
	/* In one word: a value may begin with a dash. */
	plan_word(p, &s->command, "--%s=%s", name, value);
}

static void add_flags(struct deploy_plan *p, struct plan_service *s, const char *const *flags)
{
	for (; flags && *flags; flags++)
		plan_word(p, &s->command, "%s", *flags);
}

/* Mounts one of the plan's files, and names it in a flag. */
static void add_file(struct deploy_plan *p, struct plan_service *s, const char *flag,
		     const char *name)
{
	const char *path = plan_text(p, PLAN_CONFIG "/%s", name);

	add_flag(p, s, flag, path);
	plan_mount(p, s, &(struct plan_mount){.kind = PLAN_FILE, .source = name, .path = path});
}

static uint64_t raised(struct deploy_plan *p, const struct database *d, const char *what,
		       uint64_t n, uint64_t least)
{
	if (n >= least)
		return n;
	plan_note(p, "%s gets %llu MiB of %s, the minimum it needs to start", d->name,
		  (unsigned long long)(least / MIB), what);
	return least;
}

static struct plan_service *add_database(struct deploy_plan *p, const struct database *d)
{
	struct plan_options *o = &p->options;
	uint64_t memory = raised(p, d, "memory", o->memory_bytes, d->memory_min);
	struct plan_service *s = add_service(p, d->name, PLAN_LASTING);
	struct plan_mount data = {.kind = PLAN_VOLUME, .path = d->data};

	s->image = d->image;
	s->user = d->user;
	s->group = d->group;
	s->ports[s->ports_n++] = d->port;
	s->memory_bytes = memory;
	if (o->tmpfs) {
		o->tmpfs_bytes = raised(p, d, "tmpfs", o->tmpfs_bytes, d->tmpfs_min);
		/* The kernel counts it as the container's memory. */
		s->memory_bytes += o->tmpfs_bytes;
		data.kind = PLAN_MEMORY;
		data.size_bytes = o->tmpfs_bytes;
	} else {
		/* Compose shares volumes by name with other files in the same directory, and
		 * 'down --volumes' must not delete their "mysql_data". */
		data.source = plan_text(p, PLAN_NAME "_%s_data", d->name);
		add_volume(p,
			   (struct plan_volume){.name = data.source, .size_bytes = o->disk_bytes});
	}
	plan_mount(p, s, &data);
	if (d->password)
		plan_mount(p, s, &(struct plan_mount){.kind = PLAN_SECRET, .path = PLAN_PASSWORD});
	d->fill(p, s, memory);
	return s;
}

static void mount_data(struct deploy_plan *p, struct plan_service *s, const struct database *d)
{
	plan_mount(p, s,
		   &(struct plan_mount){.kind = PLAN_VOLUME, .source = "data", .path = d->data});
}

static const char *address_at(struct deploy_plan *p, const struct database *d, const char *host)
{
	const char *name = strstr(d->address, plan_text(p, "%s:%u", d->name, d->port));

	return plan_text(p, "%.*s%s%s", (int)(name - d->address), d->address, host,
			 name + strlen(d->name));
}

/* What workers and the verification have in common. */
static void aim(struct deploy_plan *p, struct plan_service *s, const struct database *d,
		const struct plan_service *database)
{
	const struct plan_options *o = &p->options;

	add_flag(p, s, "source", d->name);
	add_flag(p, s, "connection-string",
		 database ? address_at(p, d, database->host) : d->address);
	add_file(p, s, "schema", "schema.yaml");
	add_flag(p, s, "tables", o->tables);
	add_flag(p, s, "row-count", plan_text(p, "%llu", (unsigned long long)o->rows));
	add_flag(p, s, "seed", plan_text(p, "%llu", (unsigned long long)o->seed));
	if (d->password) {
		add_flag(p, s, "password-file", PLAN_PASSWORD);
		plan_mount(p, s, &(struct plan_mount){.kind = PLAN_SECRET, .path = PLAN_PASSWORD});
	}
	if (database)
		s->waits[s->waits_n++] = database;
	else
		mount_data(p, s, d);
}

static void mount_results(struct deploy_plan *p, struct plan_service *s)
{
	plan_mount(
		p, s,
		&(struct plan_mount){.kind = PLAN_VOLUME, .source = "results", .path = "/results"});
}

/* The aggregator starts after the database, or it would count workers as missing while they cannot
 * run yet. */
static struct plan_service *add_aggregator(struct deploy_plan *p,
					   const struct plan_service *database)
{
	const struct plan_options *o = &p->options;
	struct plan_service *s = add_own(p, "aggregator", PLAN_ONCE, "aggregate");

	s->cpu_milli = 500;
	s->memory_bytes = 256 * MIB;
	s->ports[s->ports_n++] = PLAN_AGGREGATOR_PORT;
	s->publish = o->listen;
	s->collects = true;
	add_flag(p, s, "listen", plan_text(p, "0.0.0.0:%u", PLAN_AGGREGATOR_PORT));
	add_flag(p, s, "workers", plan_text(p, "%u", o->workers));
	add_flag(p, s, "missing-after", "2m");
	add_flag(p, s, "report-interval", o->report_interval);
	add_flags(p, s, o->aggregator_flags);
	add_flag(p, s, "results-dir", "/results");
	mount_results(p, s);
	if (database)
		s->waits[s->waits_n++] = database;
	return s;
}

static void add_worker(struct deploy_plan *p, const struct database *d, uint32_t i,
		       const struct plan_service *database, const struct plan_service *aggregator)
{
	const struct plan_options *o = &p->options;
	struct plan_service *s = add_own(p, "populate", PLAN_ONCE, "worker");

	s->name = s->host = plan_text(p, "populate-%u", i);
	s->retries = 5;
	add_flag(p, s, "worker-id", plan_text(p, "%u", i));
	add_flag(p, s, "workers", plan_text(p, "%u", o->workers));
	aim(p, s, d, database);
	add_flag(p, s, "batch-size", plan_text(p, "%u", o->batch));
	add_flag(p, s, "duration", o->duration);
	add_flag(p, s, "warm-up", o->warm_up);
	add_flag(p, s, "rate", o->rate);
	add_flag(p, s, "stages", o->stages);
	add_flag(p, s, "find-limit", o->find_limit);
	if (o->workload)
		add_file(p, s, "workload", "workload.yaml");
	add_flag(p, s, "read-ratio", o->read_ratio);
	add_flag(p, s, "hot-keys", o->hot_keys);
	add_flag(p, s, "report-interval", o->report_interval);
	add_flags(p, s, o->worker_flags);
	add_flag(p, s, "coordinator",
		 plan_text(p, "%s:%u", aggregator->host, PLAN_AGGREGATOR_PORT));
	add_flag(p, s, "metrics-output", plan_text(p, "/results/worker-%u.json", i));
	mount_results(p, s);
	/* A worker warns if it has less CPU or memory than these variables say. */
	plan_set(p, s, "DROVER_LOAD_CPUS", "%.3g", o->cpu_milli / 1000.0);
	plan_set(p, s, "DROVER_LOAD_MEMORY_MB", "%llu",
		 (unsigned long long)(o->memory_bytes / MIB));
	s->waits[s->waits_n++] = aggregator;
}

static void add_verification(struct deploy_plan *p, const struct database *d,
			     const struct plan_service *database)
{
	struct plan_service *s = add_own(p, "verify", PLAN_ON_DEMAND, "verify");

	aim(p, s, d, database);
	if (!p->options.duration)
		return;
	/* The results directory holds the workers' ledgers of updated rows. */
	add_flag(p, s, "results-dir", "/results");
	mount_results(p, s);
	s->beside_others = true;
}

/* Adds a service that only sleeps, so that 'kubectl cp' can read the results and the files that
 * workers wrote. */
static void add_keeper(struct deploy_plan *p, const struct database *d)
{
	struct plan_service *s = &p->keeper;

	*s = (struct plan_service){.name = "results",
				   .host = PLAN_KEEPER,
				   .part = "results",
				   .image = p->options.image,
				   .life = PLAN_LASTING,
				   .own = true,
				   .collects = true,
				   .user = PLAN_USER,
				   .group = PLAN_USER,
				   .cpu_milli = 200,
				   .memory_bytes = MEMORY_MIN};
	plan_word(p, &s->command, "bash");
	plan_word(p, &s->command, "-c");
	plan_word(p, &s->command, "trap exit TERM; sleep infinity & wait");
	mount_results(p, s);
	if (!d->image)
		mount_data(p, s, d);
}

/* --- the whole --- */

static int check(const struct plan_options *o, struct err *e)
{
	if (!database_find(o->source))
		return err_set(e, ERR_INVALID,
			       "--source must be mysql, postgresql, mongodb, neo4j, kafka, csv, "
			       "jsonl or drover, not '%.80s'",
			       o->source);
	if (!o->schema)
		return err_set(e, ERR_INVALID,
			       "--schema is missing: a database in a container starts empty, so "
			       "the workload needs the definitions of its tables");
	if (o->workers < 1 || o->workers > PLAN_WORKERS_MAX)
		return err_set(e, ERR_INVALID, "--workers must be 1 to %d", PLAN_WORKERS_MAX);
	if (o->cpu_milli < CPU_MIN || o->cpu_milli > CPU_MAX)
		return err_set(e, ERR_INVALID, "--cpu-limit must be 0.05 to 1000 processors");
	if (o->memory_bytes < MEMORY_MIN || o->memory_bytes > MEMORY_MAX)
		return err_set(e, ERR_INVALID, "--memory-limit must be 64Mi to 4Ti");
	if (o->tmpfs && (o->tmpfs_bytes < MIB || o->tmpfs_bytes > MEMORY_MAX))
		return err_set(e, ERR_INVALID, "--tmpfs-size must be 1Mi to 4Ti");
	if (o->tmpfs && !database_find(o->source)->image)
		return err_set(e, ERR_INVALID, "--tmpfs applies only to databases, not to %s files",
			       database_find(o->source)->name);
	if (!o->image[0] || o->image[0] == '-' || strpbrk(o->image, " \t\n"))
		return err_set(e, ERR_INVALID,
			       "--image must look like registry/name:tag, not '%.80s'", o->image);
	return 0;
}

static int read_file(struct deploy_plan *p, const char *flag, const char *path, struct err *e)
{
	FILE *f = fopen(path, "re");
	char *text = f ? malloc(SCHEMA_BYTES_MAX + 1) : NULL;

	if (!f)
		return err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno, "--%s %s", flag,
			       path);
	size_t n = text ? fread(text, 1, SCHEMA_BYTES_MAX + 1, f) : 0;
	int failed = ferror(f) ? errno : 0;
	fclose(f);
	if (text && n <= SCHEMA_BYTES_MAX)
		p->files[p->files_n++] = (struct plan_file){.name = plan_text(p, "%s.yaml", flag),
							    .text = slice_of(keep(p, text, n), n)};
	free(text);
	if (failed)
		return err_sys(e, ERR_IO, failed, "--%s %s", flag, path);
	return n <= SCHEMA_BYTES_MAX ? 0
				     : err_set(e, ERR_LIMIT, "--%s %s is larger than %u MiB", flag,
					       path, SCHEMA_BYTES_MAX >> 20);
}

static void describe(struct deploy_plan *p, const struct database *d,
		     const struct data_schema *schema)
{
	struct buf b;

	p->descriptions = calloc(schema->tables_n, sizeof *p->descriptions);
	p->failed |= !p->descriptions;
	buf_init(&b, SCHEMA_BYTES_MAX);
	for (uint32_t i = 0; i < schema->tables_n && p->descriptions; i++) {
		const struct data_table *t = &schema->tables[i];
		buf_clear(&b);
		d->describe(t, &b);
		p->failed |= !buf_ok(&b);
		p->descriptions[p->descriptions_n++] = (struct plan_file){
			.name = plan_text(p, "%s/%s.%s", d->extension, t->name, d->extension),
			.text = slice_of(keep(p, buf_str(&b), b.len), b.len)};
	}
	buf_done(&b);
}

static int check_tables(const struct data_schema *schema, const char *list, struct err *e)
{
	char name[SCHEMA_NAME_MAX];

	if (list && !list[0])
		return err_set(e, ERR_INVALID, "--tables names no table");
	while (list && *list) {
		size_t n = strcspn(list, ",");
		snprintf(name, sizeof name, "%.*s", (int)n, list);
		if (schema_find_table(schema, name) < 0)
			return err_set(e, ERR_INVALID, "--tables: the schema has no table '%.60s'",
				       name);
		list += n + (list[n] == ',');
	}
	return 0;
}

/* What workers would refuse is refused now. */
static int check_schema(struct deploy_plan *p, struct err *e)
{
	const struct database *d = database_find(p->options.source);
	const struct source_kind *kind = source_kind_find(d->name);
	struct data_schema *schema;
	int rc = p->options.duration ? source_kind_check_mixed(kind, e) : 0;

	if (rc == 0)
		rc = schema_parse(&schema, p->files[0].text, p->options.schema, e);
	if (rc)
		return rc;
	rc = check_tables(schema, p->options.tables, e);
	for (uint32_t i = 0; rc == 0 && i < schema->tables_n; i++)
		rc = source_check(kind, &schema->tables[i], p->options.batch, e);
	if (rc == 0 && d->describe)
		describe(p, d, schema);
	schema_free(schema);
	return rc;
}

static void fill(struct deploy_plan *p)
{
	const struct database *d = database_find(p->options.source);
	struct plan_service *database = NULL;

	p->options.source = d->name;
	p->secret = d->password;
	if (d->image)
		database = add_database(p, d);
	else
		add_volume(p, (struct plan_volume){.name = "data",
						   .size_bytes = p->options.disk_bytes,
						   .directory = "./data",
						   .shared = true});
	add_volume(p, (struct plan_volume){.name = "results",
					   .size_bytes = GIB,
					   .directory = p->options.results ? p->options.results
									   : "./results"});
	struct plan_service *aggregator = add_aggregator(p, database);
	for (uint32_t i = 1; i <= p->options.workers; i++)
		add_worker(p, d, i, database, aggregator);
	/* What a workload changes cannot be derived from the schema. */
	if (!p->options.workload)
		add_verification(p, d, database);
	add_keeper(p, d);
}

int plan_make(struct deploy_plan **ret_plan, const struct plan_options *o, struct err *e)
{
	int rc = check(o, e);

	if (rc)
		return rc;
	struct deploy_plan *p = calloc(1, sizeof *p);
	/* The workers, the database, the aggregator and the verification. */
	if (p)
		p->services = calloc(o->workers + 3, sizeof *p->services);
	if (!p || !p->services) {
		free(p);
		return err_set(e, ERR_NOMEM, "no memory for the plan");
	}
	p->options = *o;
	rc = read_file(p, "schema", o->schema, e);
	if (rc == 0 && o->workload)
		rc = read_file(p, "workload", o->workload, e);
	if (rc == 0)
		rc = check_schema(p, e);
	if (rc == 0) {
		fill(p);
		rc = p->failed ? err_set(e, ERR_NOMEM, "no memory for the plan") : 0;
	}
	if (rc == 0)
		*ret_plan = p;
	else
		plan_free(p);
	return rc;
}

void plan_free(struct deploy_plan *p)
{
	if (!p)
		return;
	while (p->texts) {
		struct plan_text *next = p->texts->next;
		free(p->texts);
		p->texts = next;
	}
	free(p->descriptions);
	free(p->services);
	free(p);
}
