/* drover load schema */
#include "console/cli/cli.h"
#include "console/client/address.h"
#include "console/testing/load/drivers/drover.h"
#include "console/testing/load/drivers/introspect/introspect.h"
#include "console/testing/load/run/target.h"

#include <errno.h>
#include <stdlib.h>

/* Opens the source. If a mysql:// server is drover, reopens it to use drover's richer catalog. */
static int connect(struct load_target *t, struct source **ret_source, struct err *e)
{
	const char *address = t->source.address;
	char version[100];

	t->kind = address_is(address, "http") || address_is(address, "https")
			  ? &source_drover
			  : target_kind(address);
	if (!t->kind || !t->kind->sql)
		return err_set(e, ERR_INVALID,
			       "the address must be that of MySQL, PostgreSQL or drover, such as "
			       "mysql://root@127.0.0.1:3306/shop, "
			       "postgresql://postgres@127.0.0.1:5432/shop or cluster.ini");
	int rc = t->kind->open(ret_source, &t->source, e);
	if (rc || t->kind == &source_drover)
		return rc;
	t->kind->version(*ret_source, version, sizeof version);
	if (!slice_begins(slice_str(version), "drover"))
		return 0;
	t->kind->close(*ret_source);
	*ret_source = NULL;
	t->kind = source_kind_at(&source_drover, address);
	return t->kind->open(ret_source, &t->source, e);
}

static int read_database(const struct cli *cli, struct found_database **ret_database, struct err *e)
{
	const char *password = cli_text(cli, "password-file");
	uint64_t timeout_ms = cli_duration_ms(cli, "timeout");
	struct load_target *t = calloc(1, sizeof *t);
	struct source *s = NULL;
	int rc = 0;

	if (!t)
		return err_set(e, ERR_NOMEM, "out of memory");
	t->source = (struct connect_options){.address = cli->argv[0],
					     .timeout_ms = (uint32_t)timeout_ms};
	if (timeout_ms == 0 || timeout_ms > 3600000)
		rc = err_set(e, ERR_INVALID, "--timeout must be greater than 0 and at most 1h");
	if (!rc && password)
		rc = target_read_password(t, password, e);
	if (!rc)
		rc = connect(t, &s, e);
	if (!rc)
		rc = introspect_read(ret_database, s, e);
	if (s)
		t->kind->close(s);
	target_done(t);
	free(t);
	return rc;
}

/* An existing file may hold the user's edits. */
static int save(const struct cli *cli, struct slice text, struct err *e)
{
	const char *path = cli_text(cli, "file");
	FILE *f = path ? fopen(path, cli_flag(cli, "force") ? "we" : "wxe") : stdout;

	if (!f && errno == EEXIST)
		return err_set(e, ERR_REFUSED, "%s already exists; --force overwrites it", path);
	bool written = f && fwrite(text.p, 1, text.n, f) == text.n && fflush(f) == 0;
	if (f && path && fclose(f))
		written = false;
	return written ? 0
		       : err_sys(e, ERR_IO, errno, "cannot write %s", path ? path : "the schema");
}

static int run_schema(struct cli *cli)
{
	const char *path = cli_text(cli, "file");
	struct found_database *d = NULL;
	struct buf file, notes;
	struct err e = {0};

	if (cli_flag(cli, "force") && !path)
		return cli_usage(cli, "--force needs --file");
	buf_init(&file, SCHEMA_BYTES_MAX);
	buf_init(&notes, SCHEMA_BYTES_MAX);
	int rc = read_database(cli, &d, &e);
	if (!rc)
		rc = introspect_write(d, cli_text(cli, "tables"), path ? path : "output", &file,
				      &notes, &e);
	if (file.len && (!rc || rc == ERR_UNSUPPORTED)) {
		int unsaved = save(cli, buf_slice(&file), &e);
		if (!unsaved && notes.len)
			fprintf(stderr, "The schema differs from the database:\n%s",
				buf_str(&notes));
		rc = unsaved ? unsaved : rc;
	}
	introspect_free(d);
	buf_done(&file);
	buf_done(&notes);
	return rc ? cli_fail(cli, &e) : EXIT_DONE;
}

static const struct flag schema_flags[] = {
	{"tables", 0, FLAG_TEXT, "LIST", NULL, "only these tables and those they refer to"},
	{"file", 0, FLAG_TEXT, "FILE", NULL, "write to FILE, not to standard output"},
	{"force", 0, FLAG_BOOL, NULL, NULL, "overwrite an existing file"},
	{"password-file", 0, FLAG_TEXT, "FILE", NULL, "read the password from FILE, not the URL"},
	{"timeout", 0, FLAG_DURATION, "TIME", "30s", "time limit for connecting"},
	{0},
};

const struct command command_load_schema = {
	.name = "load schema",
	.arguments = "URL",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_READS,
	.help = "write a schema file from the tables of a database",
	.details = "URL is the address of a MySQL, PostgreSQL or drover database, as for "
		   "--connection-string. Only definitions are read, no rows. The file has the "
		   "columns, primary keys, indexes and foreign keys, and 'drover load run' can "
		   "fill the existing tables with it or create them elsewhere.\n\n"
		   "What the file cannot express, such as CHECK constraints and triggers, is "
		   "listed on standard error and in its comments. The exit code is 1 if the file "
		   "was written but must be edited before use. See drover-load-schemas(7).",
	.flags = schema_flags,
	.run = run_schema,
};
