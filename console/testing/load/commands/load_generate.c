/* drover load generate */
#include "console/cluster/control/quote.h"
#include "console/cluster/make_kubernetes.h"
#include "console/testing/load/deploy/databases.h"
#include "console/testing/load/deploy/plan_files.h"
#include "console/testing/load/deploy/plan_flags.h"
#include "console/testing/load/run/mix_flags.h"
#include "console/testing/load/workload/sql_workload.h"
#include "console/cli/cli.h"

#include <string.h>

static const struct flag flags[] = {
	PLAN_FLAGS,
	{"warm-up", 0, FLAG_DURATION, "TIME", NULL, "unmeasured time before --duration"},
	{"platform", 'p', FLAG_TEXT, "NAME", "docker-compose",
	 "docker-compose, kubernetes or both"},
	{"output-dir", 0, FLAG_TEXT, "DIR", PLAN_NAME, "output directory"},
	{"namespace", 0, FLAG_TEXT, "NAME", NULL,
	 "an existing Kubernetes namespace (default: create " PLAN_NAME ")"},
	{0},
};

static int read_platforms(const struct cli *cli, unsigned *ret_platforms, struct err *e)
{
	static const struct {
		const char *name;
		unsigned platforms;
	} rows[] = {{"docker-compose", PLAN_COMPOSE},
		    {"kubernetes", PLAN_KUBERNETES},
		    {"both", PLAN_COMPOSE | PLAN_KUBERNETES}};

	for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
		if (strcmp(rows[i].name, cli_text(cli, "platform")) == 0) {
			*ret_platforms = rows[i].platforms;
			return 0;
		}
	}
	return err_set(e, ERR_INVALID,
		       "--platform must be docker-compose, kubernetes or both, not '%.80s'",
		       cli_text(cli, "platform"));
}

static int read_namespace(const struct cli *cli, unsigned platforms, struct plan_options *o,
			  struct err *e)
{
	o->namespace = cli_text(cli, "namespace");
	if (o->namespace && !(platforms & PLAN_KUBERNETES))
		return err_set(e, ERR_INVALID, "--namespace needs --platform kubernetes or both");
	return kubernetes_check_namespace(o->namespace, e);
}

/* Checks the options of the mixed phase now, so that the workers do not reject them later. */
static int check_mix(const struct cli *cli, const struct deploy_plan *p, struct err *e)
{
	const struct plan_options *o = &p->options;
	struct sql_workload *workload = NULL;
	struct data_schema *schema = NULL;
	struct worker_mix mix;
	int rc = mix_flags_read(cli, &mix, e);

	if (rc || !o->workload)
		return rc;
	rc = schema_parse(&schema, p->files[0].text, o->schema, e);
	if (rc == 0)
		rc = sql_workload_read(&workload, o->workload, schema, source_kind_find(o->source),
				       database_find(o->source)->address, e);
	sql_workload_free(workload);
	schema_free(schema);
	return rc;
}

/* --- what is said --- */

static json_t *list_files(struct buf *names)
{
	json_t *files = json_array();

	for (const char *name = buf_str(names); *name;) {
		size_t n = strcspn(name, "\n");
		json_array_append_new(files, json_stringn(name, n));
		name += n + (name[n] == '\n');
	}
	return files;
}

static void print_json(const struct cli *cli, const struct deploy_plan *p, struct buf *names)
{
	const struct plan_options *o = &p->options;
	json_t *notes = json_array();

	for (size_t i = 0; i < p->notes_n; i++)
		json_array_append_new(notes, json_string(p->notes[i]));
	output_json(stdout,
		    json_pack("{s:s,s:s,s:s,s:s,s:i,s:f,s:I,s:b,s:I,s:I,s:i,s:I,s:s,s:o,s:o}",
			      "output_dir", cli_text(cli, "output-dir"), "platform",
			      cli_text(cli, "platform"), "source", o->source, "preset",
			      cli_text(cli, "preset"), "workers", (int)o->workers, "cpu_limit",
			      o->cpu_milli / 1000.0, "memory_limit", (json_int_t)o->memory_bytes,
			      "tmpfs", o->tmpfs, "tmpfs_size",
			      (json_int_t)(o->tmpfs ? o->tmpfs_bytes : 0), "row_count",
			      (json_int_t)o->rows, "batch_size", (int)o->batch, "seed",
			      (json_int_t)o->seed, "image", o->image, "files", list_files(names),
			      "notes", notes));
}

/* A path in the directory, as a word for a shell. */
static void put_path(struct buf *b, const char *dir, const char *file)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
				    "/._-+:,@%";
	struct buf path;

	buf_init(&path, 1u << 16);
	buf_printf(&path, "%s/%s", dir, file);
	const char *text = buf_str(&path);
	if (text[strspn(text, plain)])
		quote_word(b, text);
	else
		buf_printf(b, "%s", text);
	buf_done(&path);
}

static void print_compose(const char *dir, const struct deploy_plan *p)
{
	static const char *const steps[][2] = {{"begin ", "up -d"},
					       {"follow", "logs -f aggregator"},
					       {"verify", "run --rm verify"},
					       {"remove", "down --volumes"}};
	struct buf file;

	buf_init(&file, 1u << 16);
	put_path(&file, dir, PLAN_COMPOSE_FILE);
	printf("\nWith Compose:\n");
	for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
		if (!p->options.workload || strcmp(steps[i][0], "verify") != 0)
			printf("  %s  docker compose -f %s %s\n", steps[i][0], buf_str(&file),
			       steps[i][1]);
	}
	buf_done(&file);
}

static void print_kubernetes(const char *dir, const struct deploy_plan *p)
{
	const char *namespace = plan_namespace(p);
	struct buf b;

	buf_init(&b, 1u << 18);
	buf_printf(&b, "\nOn Kubernetes:\n  begin   kubectl apply -f ");
	put_path(&b, dir, "kubernetes/");
	buf_printf(&b, "\n  follow  kubectl logs -f -n %s job/" PLAN_NAME "-aggregator\n",
		   namespace);
	buf_printf(&b, "  fetch   kubectl cp -n %s " PLAN_KEEPER "-0:/results ", namespace);
	put_path(&b, dir, "results");
	buf_printf(&b, "\n  report  drover load aggregate --workers %u --results-dir ",
		   p->options.workers);
	put_path(&b, dir, "results");
	if (plan_volume_find(p, "data")) {
		buf_printf(&b, "\n  files   kubectl cp -n %s " PLAN_KEEPER "-0:/data ", namespace);
		put_path(&b, dir, "data");
	}
	if (!p->options.duration && !p->options.workload) {
		buf_printf(&b, "\n  verify  kubectl apply -f ");
		put_path(&b, dir, PLAN_VERIFY_FILE);
	}
	printf("%s\n  remove  kubectl delete -n %s -l app.kubernetes.io/name=" PLAN_NAME
	       " job,statefulset,service,configmap,secret,pvc\n",
	       buf_str(&b), namespace);
	buf_done(&b);
}

static void print_next(const struct cli *cli, const struct deploy_plan *p, unsigned platforms)
{
	const char *dir = cli_text(cli, "output-dir");

	if (platforms & PLAN_COMPOSE)
		print_compose(dir, p);
	if (!(platforms & PLAN_KUBERNETES))
		return;
	print_kubernetes(dir, p);
	if (p->options.duration && !p->options.workload)
		fprintf(stderr, "drover load generate: updates can only be verified with Compose, "
				"where all workers' journals are in one place\n");
	if (!cli_given(cli, "image"))
		fprintf(stderr,
			"drover load generate: every Kubernetes machine needs the workers' image "
			"%s; use --image to name one in a registry\n",
			p->options.image);
}

static void print_made(const struct cli *cli, const struct deploy_plan *p, unsigned platforms,
		       struct buf *names)
{
	const struct plan_options *o = &p->options;

	if (cli->output == OUTPUT_JSON) {
		print_json(cli, p, names);
		return;
	}
	for (size_t i = 0; i < p->notes_n; i++)
		fprintf(stderr, "drover load generate: %s\n", p->notes[i]);
	printf("%s %s: %u worker%s, %s, %llu rows per table\n",
	       cli->dry_run ? "Would create" : "Created", cli_text(cli, "output-dir"), o->workers,
	       o->workers == 1 ? "" : "s", o->source, (unsigned long long)o->rows);
	if (cli->dry_run)
		printf("%s", buf_str(names));
	else
		print_next(cli, p, platforms);
}

static int run_generate(struct cli *cli)
{
	struct plan_options options;
	struct err *e = &cli->err;
	struct deploy_plan *p = NULL;
	unsigned platforms = 0;
	struct buf names;
	int rc = read_platforms(cli, &platforms, e);

	buf_init(&names, 1u << 20);
	if (rc == 0)
		rc = plan_flags_read(cli, &options, e);
	if (rc == 0)
		rc = read_namespace(cli, platforms, &options, e);
	if (rc == 0)
		rc = plan_make(&p, &options, e);
	if (rc == 0)
		rc = check_mix(cli, p, e);
	if (rc == 0)
		rc = plan_files_write(p, cli_text(cli, "output-dir"), platforms, cli->dry_run,
				      &names, e);
	if (rc == 0)
		print_made(cli, p, platforms, &names);
	plan_free(p);
	buf_done(&names);
	if (rc == 0)
		return EXIT_DONE;
	int code = cli_fail(cli, e);
	return rc == ERR_EXISTS ? EXIT_REFUSED : code;
}

const struct command command_load_generate = {
	.name = "load generate",
	.traits = COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "write the files for a load test in containers",
	.details = "Writes Compose or Kubernetes files for a database, its workers and an "
		   "aggregator of their results. 'drover load run' also starts them, with Compose. "
		   "See drover-load-containers(7).",
	.flags = flags,
	.run = run_generate,
};
