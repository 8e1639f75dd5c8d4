#include "console/data/restore/restore_into.h"

#include "common/proto/user_shard.h"
#include "console/data/backup/copy_rows.h"
#include "console/data/backup/restore_files.h"
#include "console/data/backup/target.h"
#include "console/text/output.h"
#include "console/cli/cli.h"
#include "console/text/text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* Numbers for one table, before and after. */
struct counts {
	uint64_t rows, missing, different;
};

struct into {
	const struct restore_into *o;
	struct copy_rows m;
	struct counts *before;
	bool written, once;
	bool has_gaps; /* something is missing, or may be, that the counts do not show */
};

/* Other clients can make a count rise meanwhile. */
static uint64_t decrease(uint64_t before, uint64_t after)
{
	return before > after ? before - after : 0;
}

static uint64_t sum_missing(const struct into *i)
{
	uint64_t n = 0;

	for (size_t k = 0; k < i->m.tables_n; k++)
		n += i->m.tables[k].missing;
	return n;
}

static uint64_t sum_different(const struct into *i)
{
	uint64_t n = 0;

	for (size_t k = 0; k < i->m.tables_n; k++)
		n += i->m.tables[k].different;
	return n;
}

static void put_list(const struct texts *t, char *ret_text, size_t size)
{
	size_t at = 0;

	ret_text[0] = 0;
	for (size_t i = 0; i < t->n && at < size; i++)
		at += (size_t)snprintf(ret_text + at, size - at, "%s%s", i ? ", " : "", t->at[i]);
}

/* SQLite allows NULL in a primary key, and then the key does not tell rows apart. Returns 1 if the
 * table has such rows, 0 if not, or ERR_*. */
static int find_ambiguous_keys(sqlite3 *db, const struct copy_rows_table *t, struct err *e)
{
	int64_t found = 0;

	if (!t->keys_n || t->is_gone)
		return 0;
	sqlite3_str *s = sqlite3_str_new(db);
	sqlite3_str_appendf(s, "SELECT 1 FROM \"%w\"", t->file_name);
	for (size_t k = 0; k < t->keys_n; k++)
		sqlite3_str_appendf(s, " %s \"%w\" IS NULL", k ? "OR" : "WHERE",
				    t->file_columns.at[t->keys[k]]);
	for (size_t k = 0; k < t->keys_n; k++)
		sqlite3_str_appendf(s, "%s \"%w\"", k ? "," : " GROUP BY",
				    t->file_columns.at[t->keys[k]]);
	sqlite3_str_appendall(s, " HAVING count(*) > 1");
	char *sql = sqlite3_str_finish(s);
	int rc = sql ? db_int(db, sql, &found, e) : err_set(e, ERR_NOMEM, "out of memory");
	sqlite3_free(sql);
	return rc ? rc : (int)found;
}

static void warn_of_gaps(struct into *i)
{
	char names[300];

	i->has_gaps = i->m.virtual_tables.n || i->m.lost_views.n;
	for (size_t k = 0; k < i->m.tables_n; k++) {
		const struct copy_rows_table *t = &i->m.tables[k];
		struct err why;
		int ambiguous = find_ambiguous_keys(i->m.o.db, t, &why);
		put_list(&t->dropped, names, sizeof names);
		if (t->dropped.n)
			fprintf(stderr,
				"drover restore: warning: dropped columns of %s are not compared "
				"or restored: %s; -d restores them in another namespace\n",
				t->name, names);
		if ((t->retype || t->has_unknown_changes) && (t->missing || t->different))
			fprintf(stderr,
				"drover restore: warning: the history of %s since the file was "
				"made is not known, so values go directly to the current types, "
				"and may differ from what a series of ALTER TABLE gave\n",
				t->name);
		if (ambiguous < 0)
			fprintf(stderr,
				"drover restore: warning: cannot check the keys of %s, so some "
				"rows may stay missing: %s; -d restores them in another "
				"namespace\n",
				t->name, why.text);
		if (ambiguous > 0)
			fprintf(stderr,
				"drover restore: warning: rows of %s with NULL in their key cannot "
				"be told apart, so some may stay missing; -d restores them in "
				"another namespace\n",
				t->name);
		i->has_gaps |= t->dropped.n || ambiguous || t->is_gone;
	}
}

/* Tells the user what to know about the tables that will change. */
static void tell_names(const struct copy_rows_table *t)
{
	if (strcmp(t->name, t->file_name) != 0)
		fprintf(stderr, "drover restore: table %s is now called %s\n", t->file_name,
			t->name);
	for (size_t c = 0; c < t->columns.n; c++)
		if (strcasecmp(t->columns.at[c], t->file_columns.at[c]) != 0)
			fprintf(stderr, "drover restore: column %s of %s is now called %s\n",
				t->file_columns.at[c], t->name, t->columns.at[c]);
	if (t->is_uncertain)
		fprintf(stderr,
			"drover restore: the columns of %s have changed, and are matched by name, "
			"because the file does not show which were renamed\n",
			t->name);
	for (size_t r = 0; r < t->references_n; r++)
		if (t->references[r].is_uncertain)
			fprintf(stderr,
				"drover restore: warning: the columns of %s have changed, and the "
				"file does not show which were renamed; check that the foreign key "
				"of %s refers to the right ones\n",
				t->references[r].parent, t->name);
}

static void tell_notes(const struct into *i)
{
	char names[300];

	for (size_t k = 0; k < i->m.tables_n; k++) {
		const struct copy_rows_table *t = &i->m.tables[k];
		if (t->is_gone)
			fprintf(stderr,
				"drover restore: table %s no longer exists and %s be recreated\n",
				t->name, i->o->cli->dry_run ? "would" : "will");
		tell_names(t);
		if (t->missing == 0)
			continue;
		put_list(&t->added, names, sizeof names);
		if (t->added.n)
			fprintf(stderr,
				"drover restore: table %s has new columns: %s; restored rows get "
				"their initial values, so repeat any migration that has filled "
				"them\n",
				t->name, names);
		if (!t->is_gone && t->keys_n == 0)
			fprintf(stderr,
				"drover restore: table %s has no key, so whole rows are compared: "
				"a row changed since the backup is restored next to its new "
				"version\n",
				t->name);
	}
	put_list(&i->m.virtual_tables, names, sizeof names);
	if (names[0])
		fprintf(stderr,
			"drover restore: full-text and other virtual tables are not compared or "
			"restored: %s\n",
			names);
	put_list(&i->m.lost_views, names, sizeof names);
	if (names[0])
		fprintf(stderr,
			"drover restore: dropped views and routines are not restored: %s; -d "
			"restores them in another namespace\n",
			names);
}

/* Asks only about effects that may be unintended. */
static bool confirm(const struct into *i)
{
	struct cli *cli = i->o->cli;
	uint64_t missing = sum_missing(i), different = sum_different(i);
	char names[300];

	if (i->m.o.names_n == 0 && missing &&
	    !cli_confirm(cli,
			 "Rows of all tables would be restored, %" PRIu64
			 " in total, including those deleted on purpose. --table selects one.",
			 missing))
		return false;
	if (i->m.o.overwrite && different &&
	    !cli_confirm(cli,
			 "%" PRIu64 " row%s changed since the backup would be overwritten from %s.",
			 different, text_plural(different), i->o->shown))
		return false;
	for (size_t k = 0; k < i->m.tables_n; k++) {
		const struct copy_rows_table *t = &i->m.tables[k];
		put_list(&t->dropped, names, sizeof names);
		if (t->dropped.n && t->missing &&
		    !cli_confirm(cli,
				 "Table %s no longer has the column%s %s: those values would be "
				 "omitted.",
				 t->name, text_plural(t->dropped.n), names))
			return false;
		put_list(&t->indexing, names, sizeof names);
		if (t->indexing.n && !i->m.o.run_triggers &&
		    (t->missing || (i->m.o.overwrite && t->different)) &&
		    !cli_confirm(
			    cli,
			    "Without --run-triggers, a full-text or other index would lack the "
			    "restored rows of %s, because %s would not run.",
			    t->name, names))
			return false;
	}
	return true;
}

static void print_json(const struct into *i)
{
	json_t *tables = json_array();

	for (size_t k = 0; k < i->m.tables_n; k++) {
		const struct copy_rows_table *t = &i->m.tables[k];
		const struct counts *b = &i->before[k];
		json_array_append_new(
			tables,
			json_pack("{s:s,s:I,s:I,s:I,s:I,s:I}", "table", t->name, "rows",
				  (json_int_t)b->rows, "missing", (json_int_t)b->missing,
				  "different", (json_int_t)b->different, "restored",
				  (json_int_t)decrease(b->missing, t->missing), "overwritten",
				  (json_int_t)decrease(b->different, t->different)));
		json_t *dropped = json_array();
		for (size_t c = 0; c < t->dropped.n; c++)
			json_array_append_new(dropped, json_string(t->dropped.at[c]));
		json_object_set_new(json_array_get(tables, k), "dropped_columns", dropped);
	}
	output_json(stdout, json_pack("{s:s,s:s,s:b,s:o}", "namespace", i->o->namespace, "file",
				      i->o->shown, "one_transaction", i->written && i->once,
				      "tables", tables));
}

static void print_table(const struct into *i)
{
	static const struct column columns[] = {
		{"table", "TABLE", ALIGN_LEFT},	       {"rows", "IN FILE", ALIGN_RIGHT},
		{"missing", "MISSING", ALIGN_RIGHT},   {"different", "DIFFERENT", ALIGN_RIGHT},
		{"restored", "PUT BACK", ALIGN_RIGHT}, {"overwritten", "OVERWRITTEN", ALIGN_RIGHT},
	};
	struct cli *cli = i->o->cli;
	bool brief = cli->output == OUTPUT_TABLE && !i->written;
	struct output_table *t = table_new(columns, brief ? 4 : 6);

	for (size_t k = 0; t && k < i->m.tables_n; k++) {
		const struct copy_rows_table *at = &i->m.tables[k];
		const struct counts *b = &i->before[k];
		table_cell(t, TINT_PLAIN, "%s", at->name);
		table_cell(t, TINT_PLAIN, "%" PRIu64, b->rows);
		table_cell(t, b->missing ? TINT_WARN : TINT_DIM, "%" PRIu64, b->missing);
		table_cell(t, b->different ? TINT_WARN : TINT_DIM, "%" PRIu64, b->different);
		if (brief)
			continue;
		table_cell(t, TINT_PLAIN, "%" PRIu64, decrease(b->missing, at->missing));
		table_cell(t, TINT_PLAIN, "%" PRIu64, decrease(b->different, at->different));
	}
	if (t)
		table_print(t, stdout, cli->output, cli->color, "\n");
	table_free(t);
}

static void tell_left(const struct into *i)
{
	for (size_t k = 0; k < i->m.tables_n; k++) {
		const struct copy_rows_table *t = &i->m.tables[k];
		if (i->m.o.overwrite && t->different)
			fprintf(stderr,
				"drover restore: %" PRIu64 " row%s of %s still differ%s: the "
				"file's values violate a key or another constraint now, or %s "
				"changed them again; -d restores the file in another namespace "
				"for comparison\n",
				t->different, text_plural(t->different), t->name,
				t->different == 1 ? "s" : "",
				i->m.o.run_triggers ? "triggers or other clients"
						    : "other clients");
		if (!t->missing)
			continue;
		fprintf(stderr,
			"drover restore: %" PRIu64 " row%s of %s could not be restored: another "
			"row now has their unique value",
			t->missing, text_plural(t->missing), t->name);
		for (size_t r = 0; r < t->references_n; r++)
			fprintf(stderr, "%s%s", r ? ", " : ", or they refer to rows missing from ",
				t->references[r].parent);
		fprintf(stderr, "%s\n",
			t->references_n ? " (add that table with another --table)" : "");
	}
}

static void print_end(const struct into *i, uint64_t missing, uint64_t different)
{
	uint64_t back = decrease(missing, sum_missing(i)), left = sum_different(i);
	uint64_t replaced = decrease(different, left);
	char newer[80] = "newer writes were kept";

	if (i->m.o.overwrite && different)
		snprintf(newer, sizeof newer, "%" PRIu64 " changed row%s overwritten", replaced,
			 replaced == 1 ? " was" : "s were");

	if (!i->written && missing + different == 0 && i->has_gaps)
		printf("No rows were found to restore into %s, but see the notes above\n",
		       i->o->namespace);
	else if (!i->written && missing + different == 0)
		printf("%s already has every row that the tables above have in %s%s%s\n",
		       i->o->namespace, i->o->shown, i->o->as_of[0] ? " as of " : "", i->o->as_of);
	else if (!i->written && !missing)
		printf("Nothing was changed. Every key exists in %s, but possibly for a newer "
		       "row\n",
		       i->o->namespace);
	else if (!i->written)
		printf("Nothing was changed. Without -n %" PRIu64
		       " row%s would be restored into %s\n",
		       missing, text_plural(missing), i->o->namespace);
	else
		printf("%" PRIu64 " row%s restored into %s%s; %s\n", back,
		       back == 1 ? " was" : "s were", i->o->namespace,
		       i->once ? ", in one transaction" : "", newer);
	if (left && !(i->written && i->m.o.overwrite))
		printf("%" PRIu64 " row%s different from %s and %s\n", left,
		       left == 1 ? " is" : "s are", i->o->shown,
		       i->m.o.overwrite ? "would be overwritten"
		       : i->written	? "left unchanged: --overwrite would replace them"
					: "would be kept: --overwrite would replace them");
}

static int compare(struct into *i, struct err *e)
{
	int rc = copy_rows_compare(&i->m, e);

	i->before = calloc(i->m.tables_n + 1, sizeof *i->before);
	if (!rc && !i->before)
		rc = err_set(e, ERR_NOMEM, "out of memory for the counts");
	for (size_t k = 0; k < i->m.tables_n && !rc; k++) {
		const struct copy_rows_table *t = &i->m.tables[k];
		i->before[k] = (struct counts){t->rows, t->missing, t->different};
	}
	progress_end(i->o->progress);
	return rc;
}

static int work(struct into *i, int *ret_code, struct err *e)
{
	int rc = compare(i, e);

	if (rc)
		return rc;
	uint64_t missing = sum_missing(i), different = sum_different(i);
	bool gone = false;
	for (size_t k = 0; k < i->m.tables_n; k++)
		gone |= i->m.tables[k].is_gone;
	tell_notes(i);
	warn_of_gaps(i);
	if (!i->o->cli->dry_run && (missing || gone || (i->m.o.overwrite && different))) {
		if (!confirm(i)) {
			*ret_code = EXIT_REFUSED;
			return 0;
		}
		rc = copy_rows_write(&i->m, &i->once, e);
		if (!rc)
			rc = copy_rows_compare(&i->m, e);
		progress_end(i->o->progress);
		i->written = true;
	}
	if (rc)
		return rc;
	if (i->o->cli->output == OUTPUT_JSON)
		print_json(i);
	else
		print_table(i);
	if (i->o->cli->output == OUTPUT_TABLE)
		print_end(i, missing, different);
	fflush(stdout);
	if (i->written && (sum_missing(i) || (i->m.o.overwrite && sum_different(i)))) {
		tell_left(i);
		*ret_code = EXIT_FAILED;
	}
	return 0;
}

static int reject_file_system(const struct restore_into *o, struct err *e)
{
	struct files_counters counters;
	int rc = restore_files_counters(o->cli->client, o->namespace, &counters, e);

	if (rc || !counters.next_inode)
		return rc;
	return err_set(e, ERR_REFUSED,
		       "%s is a file system, and --into is for tables; restore it under another "
		       "name with -d, and copy the files from there",
		       o->namespace);
}

/* What a --table flag means in this file of a namespace with user shards, or NULL: nothing. The
 * parent has the definition of notes@alice, and reports a name that is unknown. The caller frees
 * the result with sqlite3_free. */
static char *name_in_file(const struct restore_into *o, sqlite3 *db, const char *name)
{
	struct slice owner = user_shard_owner(slice_str(name));
	unsigned shard = user_shard_number(o->namespace);
	char *definition = sqlite3_mprintf("%.*s@", (int)strcspn(name, "@"), name);

	if (!shard && owner.n)
		return definition;
	bool here =
		!shard || (owner.n ? user_shard_of(owner, o->user_shards) == shard
				   : sqlite3_table_column_metadata(db, NULL, definition, NULL, NULL,
								   NULL, NULL, NULL, NULL) == 0);
	sqlite3_free(definition);
	return here ? sqlite3_mprintf("%s", name) : NULL;
}

/* Collects the names of the --table flags that concern this file. */
static size_t take_names(const struct restore_into *o, sqlite3 *db, char **names)
{
	size_t at = 0, n = 0;

	for (const char *name; db && (name = cli_next(o->cli, "table", &at));) {
		names[n] = o->user_shards ? name_in_file(o, db, name) : sqlite3_mprintf("%s", name);
		n += names[n] != NULL;
	}
	return n;
}

int restore_into(const struct restore_into *o, int *ret_code, struct err *e)
{
	struct into i = {.o = o};
	char *names[COMMAND_GIVEN_MAX + 1];
	struct restore_target target;
	sqlite3 *db = NULL;
	int rc = db_open_read(o->path, &db, e);

	if (!rc)
		rc = target_look(o->cli->client, o->namespace, &target, e);
	if (!rc && !target.exists)
		rc = err_set(e, ERR_NOT_FOUND,
			     "namespace %s does not exist; 'drover restore -d %s' creates it from "
			     "the whole file",
			     o->namespace, o->namespace);
	if (!rc && !o->cli->dry_run)
		rc = reject_file_system(o, e);
	const struct copy_rows_options mo = {
		.client = o->cli->client,
		.namespace = o->namespace,
		.db = db,
		.names = (const char *const *)names,
		.names_n = take_names(o, db, names),
		.overwrite = cli_flag(o->cli, "overwrite"),
		.run_triggers = cli_flag(o->cli, "run-triggers"),
		.is_altered = o->is_altered,
		.interrupted = cli_interrupted,
		.on_progress = o->on_progress,
		.ctx = o->ctx,
	};
	if (!rc && (mo.names_n || !cli_given(o->cli, "table")) &&
	    (rc = copy_rows_open(&i.m, &mo, e)) == 0) {
		rc = work(&i, ret_code, e);
		copy_rows_done(&i.m);
	}
	for (size_t k = 0; k < mo.names_n; k++)
		sqlite3_free(names[k]);
	free(i.before);
	sqlite3_close(db);
	return rc;
}
