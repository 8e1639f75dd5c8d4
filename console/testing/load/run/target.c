#include "console/testing/load/run/target.h"
#include "console/cli/cli.h"
#include "console/client/address.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

const struct source_kind *target_kind(const char *address)
{
	if (!address)
		return NULL;
	for (size_t i = 0; source_kinds[i]; i++) {
		const struct source_kind *k = source_kinds[i];
		if (address_is(address, k->name) || (k->other && address_is(address, k->other)))
			return k;
	}
	if (address_is(address, "mysql2"))
		return source_kind_find("mysql");
	if (address_has_keywords(address))
		return source_kind_find("postgresql");
	size_t n = strlen(address);
	bool ini = (n > 4 && strcmp(address + n - 4, ".ini") == 0) ||
		   strstr(address, ".ini?namespace=");
	return ini && !strstr(address, "://") ? source_kind_find("drover") : NULL;
}

static int find_kind(const struct cli *cli, struct load_target *t, struct err *e)
{
	const char *name = cli_text(cli, "source");
	char known[256] = "";

	t->kind = name ? source_kind_find(name) : target_kind(cli_text(cli, "connection-string"));
	if (t->kind)
		return 0;
	for (size_t i = 0; source_kinds[i]; i++) {
		size_t n = strlen(known);
		snprintf(known + n, sizeof known - n, "%s%s", i ? ", " : "", source_kinds[i]->name);
	}
	if (!name)
		return err_set(e, ERR_INVALID, "--source is missing; use one of %s", known);
	return err_set(e, ERR_INVALID, "unknown source '%.60s'; use one of %s", name, known);
}

/* The password comes from a file's first line, because arguments show in the process list. */
int target_read_password(struct load_target *t, const char *path, struct err *e)
{
	FILE *f = fopen(path, "re");

	if (!f)
		return err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno,
			       "cannot read --password-file %s", path);
	if (!fgets(t->password, sizeof t->password, f))
		t->password[0] = 0;
	fclose(f);
	size_t n = strcspn(t->password, "\r\n");
	if (n == sizeof t->password - 1)
		return err_set(e, ERR_INVALID, "the password in %s has more than %d characters",
			       path, TARGET_PASSWORD_MAX - 2);
	t->password[n] = 0;
	/* Some editors begin a file with a byte order mark. */
	t->source.password = t->password + (strncmp(t->password, "\xef\xbb\xbf", 3) == 0 ? 3 : 0);
	return 0;
}

/* MySQL and PostgreSQL have a default user. The others log in only if the address names one. */
static bool uses_password(const struct load_target *t, const char *address)
{
	if (t->kind->traits & SOURCE_FILES)
		return false;
	return strcmp(t->kind->name, "mysql") == 0 || strcmp(t->kind->name, "postgresql") == 0 ||
	       address_is(address, "mysql") || strchr(address, '@') ||
	       strstr(address, "sasl.username=");
}

static int read_source(const struct cli *cli, struct load_target *t, struct err *e)
{
	const char *address = cli_text(cli, "connection-string"),
		   *password = cli_text(cli, "password-file");
	uint64_t timeout_ms = cli_duration_ms(cli, "timeout");
	int rc = find_kind(cli, t, e);

	if (rc)
		return rc;
	if (!address || !address[0])
		return err_set(e, ERR_INVALID, "--connection-string is missing, such as %s",
			       t->kind->address);
	if (strlen(address) >= SOURCE_ADDRESS_MAX)
		return err_set(e, ERR_INVALID, "--connection-string has more than %d characters",
			       SOURCE_ADDRESS_MAX - 1);
	if (timeout_ms == 0 || timeout_ms > 3600000)
		return err_set(e, ERR_INVALID, "--timeout must be greater than 0 and at most 1h");
	if (password && !uses_password(t, address))
		fprintf(stderr,
			"Warning: --password-file is not used: the address names no user\n");
	t->kind = source_kind_at(t->kind, address);
	t->source.address = address;
	t->source.timeout_ms = (uint32_t)timeout_ms;
	return password ? target_read_password(t, password, e) : 0;
}

static int add_table(struct load_target *t, const char *name, struct err *e)
{
	int table = schema_find_table(t->schema, name);

	if (table < 0)
		return err_set(e, ERR_INVALID, "--tables: the schema has no table '%.60s'", name);
	for (uint32_t i = 0; i < t->tables_n; i++) {
		if (t->tables[i] == (uint32_t)table)
			return 0;
	}
	t->tables[t->tables_n++] = (uint32_t)table;
	return 0;
}

static int read_tables(const struct cli *cli, struct load_target *t, struct err *e)
{
	const char *list = cli_text(cli, "tables");
	int rc = 0;

	if (t->schema->tables_n > DEAL_TABLES_MAX)
		return err_set(e, ERR_LIMIT, "the schema has more than %d tables", DEAL_TABLES_MAX);
	if (!list) {
		for (uint32_t i = 0; i < t->schema->tables_n; i++)
			t->tables[t->tables_n++] = i;
		return 0;
	}
	while (*list && !rc) {
		size_t n = strcspn(list, ",");
		char name[SCHEMA_NAME_MAX];
		snprintf(name, sizeof name, "%.*s", (int)(n < 200 ? n : 200), list);
		rc = add_table(t, name, e);
		list += n + (list[n] == ',');
	}
	if (!rc && t->tables_n == 0)
		rc = err_set(e, ERR_INVALID, "--tables names no table");
	return rc;
}

static int make_empty_schema(struct load_target *t, struct err *e)
{
	t->schema = calloc(1, sizeof *t->schema);
	if (t->schema)
		t->schema->pool = calloc(1, sizeof *t->schema->pool);
	if (t->schema && t->schema->pool)
		return 0;
	free(t->schema);
	t->schema = NULL;
	return err_set(e, ERR_NOMEM, "no memory for a schema");
}

int target_read(const struct cli *cli, struct load_target *t, struct err *e)
{
	const char *schema = cli_text(cli, "schema");
	int64_t rows = 0, seed = 0;
	int rc = read_source(cli, t, e);

	if (!rc && !schema && (!t->schema_optional || cli_text(cli, "tables")))
		rc = err_set(e, ERR_INVALID,
			     "--schema is missing: a file that describes the tables");
	if (!rc)
		rc = cli_number_within(cli, "row-count", 1, (int64_t)ROWS_MAX, &rows, e);
	if (!rc)
		rc = cli_number_within(cli, "seed", 0, INT64_MAX, &seed, e);
	if (!rc)
		rc = schema ? schema_read(&t->schema, schema, e) : make_empty_schema(t, e);
	t->rows_n = (uint64_t)rows;
	t->seed = (uint64_t)seed;
	return rc ? rc : read_tables(cli, t, e);
}

void target_done(struct load_target *t)
{
	schema_free(t->schema);
	explicit_bzero(t->password, sizeof t->password);
}
