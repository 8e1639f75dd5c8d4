#include "console/testing/load/deploy/databases.h"
#include "console/testing/load/deploy/plan_flags.h"
#include "console/testing/load/deploy/write.h"
#include "console/testing/load/deploy/yaml_out.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#define MIB (UINT64_C(1) << 20)
#define GIB (UINT64_C(1) << 30)

/* --- reading what was written --- */

struct read {
	yaml_parser_t parser;
	yaml_document_t document;
};

static bool read_next(struct read *r)
{
	assert_true(yaml_parser_load(&r->parser, &r->document));
	return yaml_document_get_root_node(&r->document) != NULL;
}

static void read_begin(struct read *r, const struct buf *b)
{
	assert_true(yaml_parser_initialize(&r->parser));
	yaml_parser_set_input_string(&r->parser, b->data, b->len);
}

static void read_end(struct read *r)
{
	yaml_document_delete(&r->document);
	yaml_parser_delete(&r->parser);
}

static yaml_node_t *step(struct read *r, yaml_node_t *at, const char *key)
{
	if (at->type == YAML_SEQUENCE_NODE) {
		yaml_node_item_t *item = at->data.sequence.items.start + atoi(key);
		return item < at->data.sequence.items.top
			       ? yaml_document_get_node(&r->document, *item)
			       : NULL;
	}
	assert_int_equal(at->type, YAML_MAPPING_NODE);
	for (yaml_node_pair_t *p = at->data.mapping.pairs.start; p < at->data.mapping.pairs.top;
	     p++) {
		yaml_node_t *name = yaml_document_get_node(&r->document, p->key);
		if (strcmp((char *)name->data.scalar.value, key) == 0)
			return yaml_document_get_node(&r->document, p->value);
	}
	return NULL;
}

/* The text at a path such as "services|populate-1|command|2"; NULL: there is none. */
static const char *text_at(struct read *r, const char *path)
{
	char copy[256], *rest = copy, *key;
	yaml_node_t *at = yaml_document_get_root_node(&r->document);

	snprintf(copy, sizeof copy, "%s", path);
	while (at && (key = strsep(&rest, "|")))
		at = step(r, at, key);
	return at && at->type == YAML_SCALAR_NODE ? (char *)at->data.scalar.value : NULL;
}

/* Goes to the document of this kind and name. */
static void read_until(struct read *r, const char *kind, const char *name)
{
	while (read_next(r)) {
		if (strcmp(text_at(r, "kind"), kind) == 0 &&
		    strcmp(text_at(r, "metadata|name"), name) == 0)
			return;
		yaml_document_delete(&r->document);
	}
	fail_msg("there is no %s %s", kind, name);
}

/* --- YAML --- */

static const char *const odd[] = {
	"",	" ",	    "yes",	 "No",	     "null",
	"~",	"1.5",	    "0x10",	 "1e3",	     "12:30:45",
	"a: b", "a #b",	    "# a",	 "- a",	     "--- a",
	"? a",	"!a",	    "&a",	 "*a",	     "%a",
	"@a",	"`a`",	    "{a}",	 "[a]",	     "a,b",
	"'a'",	"\"a\"",    "a\\nb",	 "a\nb",     "a\tb",
	" a ",	"a:",	    "Größe",	 "\x01\x1f", "=",
	"<<",	"--flag=a", "/",	 "a'\"b",    "$HOME",
	"$$",	"$(id)",    "${a:-b} $", "\r\n",     "\xf0\x9f\x90\x91",
};
#define ODD_N (sizeof odd / sizeof odd[0])

static void every_text_stays_the_text_it_is(void **state)
{
	struct err e = {0};
	struct yaml_out y;
	struct read r;
	struct buf b;

	(void)state;
	buf_init(&b, 1 << 20);
	yaml_out_begin(&y, &b);
	yaml_out_map(&y, NULL);
	for (size_t i = 0; i < ODD_N; i++)
		yaml_out_text(&y, odd[i], odd[i]);
	yaml_out_short_list(&y, "short");
	for (size_t i = 0; i < ODD_N; i++)
		yaml_out_text(&y, NULL, odd[i]);
	yaml_out_end(&y);
	yaml_out_end(&y);
	assert_int_equal(yaml_out_done(&y, &e), 0);
	read_begin(&r, &b);
	assert_true(read_next(&r));
	yaml_node_t *root = yaml_document_get_root_node(&r.document);
	for (size_t i = 0; i < ODD_N; i++) {
		char index[16];
		snprintf(index, sizeof index, "%zu", i);
		yaml_node_t *one = step(&r, root, odd[i]);
		yaml_node_t *item = step(&r, step(&r, root, "short"), index);
		assert_string_equal((const char *)one->data.scalar.value, odd[i]);
		assert_string_equal((const char *)item->data.scalar.value, odd[i]);
		/* A reader that guesses types must not guess here. */
		if (i < 9)
			assert_int_not_equal(one->data.scalar.style, YAML_PLAIN_SCALAR_STYLE);
	}
	read_end(&r);
	buf_done(&b);
}

static void long_texts_keep_every_byte(void **state)
{
	static const char *const texts[] = {
		"a: 1\nb: 2\n", "a: 1",		 "\n\na\n\n\n",	 "  a\n b\n", "a  \nb\t\n",
		"a\r\nb\r\n",	"---\na\n...\n", "# x\n\t- y\n", "",
	};
	struct err e = {0};

	(void)state;
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		struct yaml_out y;
		struct read r;
		struct buf b;
		buf_init(&b, 1 << 20);
		yaml_out_begin(&y, &b);
		yaml_out_map(&y, NULL);
		yaml_out_long_text(&y, "text", slice_str(texts[i]));
		yaml_out_end(&y);
		assert_int_equal(yaml_out_done(&y, &e), 0);
		read_begin(&r, &b);
		assert_true(read_next(&r));
		assert_string_equal(text_at(&r, "text"), texts[i]);
		read_end(&r);
		buf_done(&b);
	}
}

static void text_that_is_no_text_is_refused(void **state)
{
	struct err e = {0};
	struct yaml_out y;
	struct buf b;

	(void)state;
	buf_init(&b, 1 << 20);
	yaml_out_begin(&y, &b);
	yaml_out_map(&y, NULL);
	yaml_out_text(&y, "a", "\xff\xfe");
	yaml_out_end(&y);
	assert_int_equal(yaml_out_done(&y, &e), ERR_INVALID);
	buf_done(&b);
}

/* --- plans --- */

static char schema_path[] = "/tmp/drover-test-loadplan-XXXXXX";

static int make_schema(void **state)
{
	static const char text[] = "tables:\n- name: t\n  columns:\n  - {name: id, data_type: "
				   "integer, primary_key: true}\n";
	int fd = mkstemp(schema_path);

	(void)state;
	if (fd < 0 || write(fd, text, sizeof text - 1) != sizeof text - 1)
		return -1;
	return close(fd);
}

static int remove_schema(void **state)
{
	(void)state;
	return unlink(schema_path);
}

static struct plan_options options(const char *source, const char *preset)
{
	const struct plan_preset *s = plan_preset_find(preset);

	return (struct plan_options){
		.source = source,
		.schema = schema_path,
		.image = "workers:1",
		.workers = s->workers,
		.cpu_milli = s->cpu_milli,
		.memory_bytes = s->memory_bytes,
		.tmpfs_bytes = s->tmpfs_bytes,
		.disk_bytes = s->disk_bytes,
		.rows = s->rows,
		.batch = s->batch,
		.seed = 42,
	};
}

static struct deploy_plan *make(const struct plan_options *o)
{
	struct err e = {0};
	struct deploy_plan *p = NULL;

	if (plan_make(&p, o, &e))
		fail_msg("%s", e.text);
	return p;
}

/* What Compose and Kubernetes make of a text: two $ are one. */
static void assert_read_as(const char *written, const char *meant)
{
	char read[512];
	size_t n = 0;

	assert_non_null(written);
	for (; *written; written++) {
		read[n++] = *written;
		written += written[0] == '$' && written[1] == '$';
	}
	read[n] = 0;
	assert_string_equal(read, meant);
}

static void both_platforms_run_the_same_commands(void **state)
{
	static const char *const flags[] = {"--tables=a: b,$HOME #$(id) $$ \"x\" 'y'", "--x=-1",
					    NULL};
	const struct engine_user user = {1000, 1000, false};

	(void)state;
	for (const struct database *d = databases; d->name; d++) {
		struct plan_options o = options(d->name, "small");
		struct kubernetes_documents k;
		struct err e = {0};
		struct buf compose;
		o.worker_flags = flags;
		struct deploy_plan *p = make(&o);
		buf_init(&compose, WRITE_BYTES_MAX);
		assert_int_equal(compose_write_plan(p, &user, &compose, &e), 0);
		assert_int_equal(kubernetes_write_plan(p, "secret", &k, &e), 0);
		for (size_t i = 0; i < k.n; i++) {
			struct read a, b;
			if (strcmp(k.p[i].file, "populate-job.yaml") != 0)
				continue;
			read_begin(&a, &compose);
			read_begin(&b, &k.p[i].text);
			assert_true(read_next(&a));
			read_until(&b, "Job", "loadtest-populate-2");
			const struct plan_service *s = &p->services[p->services_n - 2];
			assert_string_equal(s->name, "populate-2");
			for (size_t w = 0; w < s->command.n; w++) {
				char path[100];
				snprintf(path, sizeof path, "services|populate-2|command|%zu", w);
				assert_read_as(text_at(&a, path), s->command.p[w]);
				snprintf(path, sizeof path,
					 "spec|template|spec|containers|0|args|%zu", w);
				assert_read_as(text_at(&b, path), s->command.p[w]);
			}
			read_end(&a);
			read_end(&b);
		}
		kubernetes_documents_done(&k);
		buf_done(&compose);
		plan_free(p);
	}
}

static bool has_word(const struct plan_service *s, const char *word)
{
	for (size_t i = 0; i < s->command.n; i++) {
		if (strcmp(s->command.p[i], word) == 0)
			return true;
	}
	return false;
}

static void settings_fit_the_memory(void **state)
{
	struct plan_options o = options("postgresql", "small");
	struct deploy_plan *p = make(&o);

	(void)state;
	assert_int_equal(p->services[0].memory_bytes, 512 * MIB);
	assert_true(has_word(&p->services[0], "--shared_buffers=128MB"));
	plan_free(p);
	o = options("postgresql", "large");
	p = make(&o);
	assert_true(has_word(&p->services[0], "--shared_buffers=1024MB"));
	plan_free(p);
	o = options("mysql", "medium");
	p = make(&o);
	assert_true(has_word(&p->services[0], "--innodb-buffer-pool-size=512M"));
	plan_free(p);
}

/* The kernel counts a tmpfs as the container's memory. */
static void data_in_memory_comes_on_top(void **state)
{
	struct plan_options o = options("postgresql", "medium");

	(void)state;
	o.tmpfs = true;
	struct deploy_plan *p = make(&o);
	assert_int_equal(p->services[0].memory_bytes, 2 * GIB);
	assert_true(has_word(&p->services[0], "--shared_buffers=256MB"));
	assert_true(has_word(&p->services[0], "--max_wal_size=128MB"));
	plan_free(p);
}

static void a_database_gets_what_it_needs_to_start(void **state)
{
	struct plan_options o = options("neo4j", "small");
	struct deploy_plan *p = make(&o);

	(void)state;
	assert_int_equal(p->services[0].memory_bytes, GIB);
	assert_int_equal(p->notes_n, 1);
	assert_non_null(strstr(p->notes[0], "neo4j gets 1024 MiB of memory"));
	/* Only the database. */
	assert_int_equal(p->services[2].memory_bytes, 512 * MIB);
	plan_free(p);
}

static void only_databases_with_a_log_in_have_a_secret(void **state)
{
	static const char *const without[] = {"kafka", "csv", "jsonl"};

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		struct plan_options o = options(without[i], "small");
		struct deploy_plan *p = make(&o);
		assert_false(p->secret);
		plan_free(p);
	}
}

static void the_most_workers_fit(void **state)
{
	struct plan_options o = options("csv", "small");
	const struct engine_user user = {1000, 1000, true};
	struct err e = {0};
	struct buf b;

	(void)state;
	o.workers = PLAN_WORKERS_MAX;
	struct deploy_plan *p = make(&o);
	buf_init(&b, WRITE_BYTES_MAX);
	assert_int_equal(compose_write_plan(p, &user, &b, &e), 0);
	buf_done(&b);
	plan_free(p);
	o.workers++;
	assert_int_equal(plan_make(&p, &o, &e), ERR_INVALID);
}

static void sizes_have_the_units_of_both_platforms(void **state)
{
	static const struct {
		const char *text;
		uint64_t bytes; /* 0: refused */
	} sizes[] = {{"512Mi", 512 * MIB},
		     {"1.5Gi", GIB + GIB / 2},
		     {"2g", 2 * GIB},
		     {"512m", 512 * MIB},
		     {"1M", 1000000},
		     {"4096", 4096},
		     {"0", 0},
		     {"0Gi", 0},
		     {"-1Gi", 0},
		     {"1 Gi", 0},
		     {"Gi", 0},
		     {"1.2.3Gi", 0},
		     {"", 0},
		     {"99999999999Ti", 0},
		     {"1GiB", 0}};
	static const struct {
		const char *text;
		uint32_t milli;
	} cpus[] = {{"0.5", 500}, {"2", 2000}, {"250m", 250}, {"0", 0},
		    {"-1", 0},	  {"", 0},     {"2x", 0}};

	(void)state;
	for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
		uint64_t bytes = 0;
		bool taken = plan_parse_bytes(sizes[i].text, &bytes);
		assert_int_equal(taken, sizes[i].bytes > 0);
		assert_int_equal(taken ? bytes : 0, sizes[i].bytes);
	}
	for (size_t i = 0; i < sizeof cpus / sizeof cpus[0]; i++) {
		uint32_t milli = 0;
		bool taken = plan_parse_cpu(cpus[i].text, &milli);
		assert_int_equal(taken, cpus[i].milli > 0);
		assert_int_equal(taken ? milli : 0, cpus[i].milli);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_text_stays_the_text_it_is),
		cmocka_unit_test(long_texts_keep_every_byte),
		cmocka_unit_test(text_that_is_no_text_is_refused),
		cmocka_unit_test(both_platforms_run_the_same_commands),
		cmocka_unit_test(settings_fit_the_memory),
		cmocka_unit_test(data_in_memory_comes_on_top),
		cmocka_unit_test(a_database_gets_what_it_needs_to_start),
		cmocka_unit_test(only_databases_with_a_log_in_have_a_secret),
		cmocka_unit_test(the_most_workers_fit),
		cmocka_unit_test(sizes_have_the_units_of_both_platforms),
	};

	return cmocka_run_group_tests(tests, make_schema, remove_schema);
}
