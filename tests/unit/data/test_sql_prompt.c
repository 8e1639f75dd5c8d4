/* The SQL prompt and scripts, against an executor that writes down what it is sent. */
#include "console/cluster/control/cleanup.h"
#include "console/data/sql/prompt.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

struct fake {
	char sent[4096];       /* requests in [], statements divided by | */
	const char *fail_text; /* the statement to fail at, and how */
	int status;
	int32_t offset;
	struct buf results;
};

static int fake_execute(void *ctx, const struct shell *s, const struct client_statement *statements,
			size_t n, struct buf *ret_body, struct sql_answer *ret_answer,
			struct err *e)
{
	struct fake *f = ctx;
	size_t len = strlen(f->sent);

	static const char *const steps[] = {"", "first", "next", "commit", "rollback"};

	(void)ret_body;
	len += (size_t)snprintf(f->sent + len, sizeof f->sent - len, "%s[", steps[s->step]);
	buf_clear(&f->results);
	for (size_t i = 0; i < n; i++) {
		len += (size_t)snprintf(f->sent + len, sizeof f->sent - len, "%s%.*s", i ? "|" : "",
					(int)statements[i].text.n,
					(const char *)statements[i].text.p);
		if (f->fail_text && slice_eq(statements[i].text, slice_str(f->fail_text))) {
			ret_answer->status = f->status;
			ret_answer->statement = (uint32_t)i;
			ret_answer->offset = f->offset;
			return err_set(e, f->status, "near \"x\": syntax error");
		}
		sql_result_done(&f->results, 1, (int64_t)i);
	}
	snprintf(f->sent + len, sizeof f->sent - len, "]");
	*ret_answer =
		(struct sql_answer){.results_n = (uint32_t)n, .results = buf_slice(&f->results)};
	return 0;
}

static struct fake fake;
static struct shell shell;
static char *out, *complaints;
static size_t out_n, complaints_n;

static int open_session(void **state)
{
	(void)state;
	fake = (struct fake){.offset = -1};
	buf_init(&fake.results, 65536);
	shell_init(&shell, fake_execute, &fake);
	shell.print.out = open_memstream(&out, &out_n);
	shell.errors = open_memstream(&complaints, &complaints_n);
	return 0;
}

static int close_session(void **state)
{
	(void)state;
	fclose(shell.print.out);
	fclose(shell.errors);
	shell_done(&shell);
	buf_done(&fake.results);
	free(out);
	free(complaints);
	return 0;
}

static const char *complained(void)
{
	fflush(shell.errors);
	return complaints;
}

static const char *printed(void)
{
	fflush(shell.print.out);
	return out;
}

static int run(const char *text)
{
	struct err e = {0};

	return shell_script(&shell, "s.sql", slice_str(text), &e);
}

static void statements_end_at_semicolons_outside_of_quotes_and_comments(void **state)
{
	(void)state;
	assert_int_equal(
		run("-- first; no\nINSERT INTO t VALUES('a;b', \"c;d\"); /* ; */ ;;"
		    "SELECT [x;y], `z;` FROM t -- ;\n WHERE a = 'it''s;'  ; DELETE FROM t"),
		0);
	assert_string_equal(fake.sent, "[INSERT INTO t VALUES('a;b', \"c;d\")]"
				       "[SELECT [x;y], `z;` FROM t -- ;\n WHERE a = 'it''s;']"
				       "[DELETE FROM t]");
}

static void a_trigger_is_one_statement(void **state)
{
	(void)state;
	assert_int_equal(run("CREATE TRIGGER a AFTER INSERT ON t BEGIN UPDATE u SET x = 1; "
			     "DELETE FROM v; END; SELECT 1;"),
			 0);
	assert_string_equal(fake.sent, "[CREATE TRIGGER a AFTER INSERT ON t BEGIN UPDATE u SET x = "
				       "1; DELETE FROM v; END][SELECT 1]");
}

static void a_transaction_is_one_request(void **state)
{
	(void)state;
	assert_int_equal(run("a; BEGIN IMMEDIATE; b; c; END TRANSACTION; d; begin; e; ROLLBACK; "
			     "begin; f; rollback to x; commit"),
			 0);
	assert_string_equal(fake.sent, "[a][b|c][d][f|rollback to x]");
}

static void a_script_that_ends_inside_of_a_transaction_sends_none_of_it(void **state)
{
	(void)state;
	assert_int_equal(run("BEGIN; a; b;"), ERR_INVALID);
	assert_string_equal(fake.sent, "");
	assert_non_null(strstr(complained(), "COMMIT is missing, none of its 2"));
}

static void transaction_words_out_of_place_are_refused_with_their_line(void **state)
{
	(void)state;
	assert_int_equal(run("a;\n\n COMMIT; b"), ERR_INVALID);
	assert_string_equal(fake.sent, "[a]");
	assert_non_null(strstr(complained(), "COMMIT without BEGIN\n  at s.sql:3:2"));
	assert_int_equal(run("BEGIN; BEGIN"), ERR_INVALID);
	assert_non_null(strstr(complained(), "BEGIN inside a transaction"));
}

static void an_error_stops_the_script_and_names_line_and_column(void **state)
{
	(void)state;
	fake.fail_text = "SELECT 'é' x\n  FORM t";
	fake.status = ERR_SQL;
	fake.offset = 16; /* the F of FORM; é has two bytes */
	assert_int_equal(run("a;\n  SELECT 'é' x\n  FORM t; b"), ERR_SQL);
	assert_string_equal(fake.sent, "[a][SELECT 'é' x\n  FORM t");
	assert_string_equal(complained(), "drover sql: near \"x\": syntax error\n"
					  "  at s.sql:3:3\n"
					  "      FORM t; b\n"
					  "      ^\n"
					  "  everything before s.sql:2:3 was applied\n");
}

static void the_caret_stands_under_wide_characters_place(void **state)
{
	(void)state;
	fake.fail_text = "SELECT '日本' x";
	fake.status = ERR_SQL;
	fake.offset = 16;
	assert_int_equal(run("SELECT '日本' x"), ERR_SQL);
	assert_non_null(strstr(complained(), "at s.sql:1:13\n    SELECT '日本' x\n"
					     "                  ^\n"));
}

static void a_transactions_error_names_the_failed_statement_and_says_all_is_undone(void **state)
{
	(void)state;
	fake.fail_text = "bad";
	fake.status = ERR_SQL;
	fake.offset = 0;
	assert_int_equal(run("BEGIN;\na;\n bad;\nb;\nCOMMIT;"), ERR_SQL);
	assert_non_null(strstr(complained(), "at s.sql:3:2\n     bad;\n     ^\n"));
	assert_non_null(strstr(complained(), "whole transaction was rolled back"));
	assert_non_null(strstr(complained(), "nothing in s.sql was applied"));
}

static void a_transaction_that_fails_is_not_among_what_is_done(void **state)
{
	(void)state;
	fake.fail_text = "bad";
	fake.status = ERR_SQL;
	assert_int_equal(run("a;\nb;\nBEGIN;\nc;\nbad;\nCOMMIT;"), ERR_SQL);
	assert_non_null(strstr(complained(), "everything before s.sql:3:1 was applied"));
}

static void what_a_dump_says_of_its_connection_is_heeded(void **state)
{
	(void)state;
	assert_int_equal(run("PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\na;\nCOMMIT;"), 0);
	assert_true(shell.no_foreign_keys);
	assert_int_equal(run("PRAGMA foreign_keys; PRAGMA main.journal_mode = 'wal';"), 0);
	assert_string_equal(fake.sent, "[a][SELECT 0 AS foreign_keys]");
	assert_non_null(strstr(complained(), "PRAGMA journal_mode is ignored"));
	assert_int_equal(run("pragma Foreign_Keys(1); PRAGMA foreign_keys"), 0);
	assert_false(shell.no_foreign_keys);
	assert_string_equal(fake.sent, "[a][SELECT 0 AS foreign_keys][PRAGMA foreign_keys]");
}

static void a_dump_with_virtual_tables_is_refused_whole(void **state)
{
	(void)state;
	assert_int_equal(run("BEGIN;\na;\nPRAGMA writable_schema=ON;\nb;\nCOMMIT;"),
			 ERR_UNSUPPORTED);
	assert_string_equal(fake.sent, "");
	assert_non_null(strstr(complained(), "virtual tables"));
	assert_non_null(strstr(complained(), "drover restore FILE"));
	assert_non_null(strstr(complained(), "at s.sql:3:1"));
}

static void letters_that_look_like_sql_are_pointed_at(void **state)
{
	(void)state;
	fake.fail_text = "SELECT '\u2019', \u2019x\u2019";
	fake.status = ERR_SQL;
	assert_int_equal(run("a;\nSELECT '\u2019', \u2019x\u2019"), ERR_SQL);
	assert_non_null(strstr(complained(), "line 2, column 13 has a typographic quote"));
}

static void what_is_typed_must_be_utf8(void **state)
{
	struct err e = {0};

	(void)state;
	assert_int_equal(shell_line(&shell, "INSERT INTO t VALUES('M\xfcller');"), SHELL_READY);
	assert_non_null(strstr(complained(), "byte 24 of the SQL (0xFC) is not UTF-8"));
	assert_int_equal(shell_script(&shell, NULL, slice_str("a; '\xfc'"), &e), ERR_INVALID);
	assert_string_equal(fake.sent, "");
}

/* What `drover sql -f` makes of a file with these bytes. */
static int run_bytes(const char *bytes, size_t n, const char *encoding, struct err *e)
{
	FILE *f = fmemopen((char *)(uintptr_t)bytes, n, "r");
	struct buf text;
	int rc = script_read(f, "s.sql", encoding, &text, e);

	fclose(f);
	if (rc)
		return rc;
	rc = shell_script(&shell, "s.sql", buf_slice(&text), e);
	buf_done(&text);
	return rc;
}
#define RUN_BYTES(text, encoding, e) run_bytes(text, sizeof(text) - 1, encoding, e)

static void line_ends_of_old_macs_end_comments(void **state)
{
	struct err e = {0};

	(void)state;
	assert_int_equal(
		RUN_BYTES("-- it's old\ra;\r/* it's */ b '\r';\rc\r-- x\rd;\x1a", NULL, &e), 0);
	assert_string_equal(fake.sent, "[a][b '\r'][c\n-- x\nd]");
}

static void a_file_that_is_no_script_is_called_what_it_is(void **state)
{
	struct err e = {0};

	(void)state;
	assert_int_equal(RUN_BYTES("SQLite format 3\0\x10\0", NULL, &e), ERR_INVALID);
	assert_non_null(strstr(e.text, "drover restore"));
	assert_int_equal(RUN_BYTES("a;\n'M\xfcller';", NULL, &e), ERR_INVALID);
	assert_non_null(strstr(e.text, "s.sql:2: byte 6 (0xFC) is not UTF-8"));
	assert_string_equal(fake.sent, "");
	assert_int_equal(RUN_BYTES("'M\xfcller \x80';", "windows-1252", &e), 0);
	assert_string_equal(fake.sent, "['Müller €']");
}

static void an_unknown_outcome_is_said_to_be_one(void **state)
{
	(void)state;
	fake.fail_text = "w";
	fake.status = ERR_UNKNOWN_OUTCOME;
	assert_int_equal(run("w;"), ERR_UNKNOWN_OUTCOME);
	assert_non_null(strstr(complained(), "may or may not have been applied"));
}

static void assert_prompt(const char *expected)
{
	char text[100];

	shell_prompt(&shell, text, sizeof text);
	assert_string_equal(text, expected);
}

static void typed_lines_are_joined_until_the_semicolon(void **state)
{
	(void)state;
	assert_int_equal(shell_line(&shell, "SELECT 1,"), SHELL_MORE);
	assert_prompt("   -> ");
	assert_int_equal(shell_line(&shell, "  ';"), SHELL_MORE);
	assert_int_equal(shell_line(&shell, "'; SELECT 2; SELECT"), SHELL_MORE);
	assert_string_equal(fake.sent, "[SELECT 1,\n  ';\n'][SELECT 2]");
	assert_int_equal(shell_line(&shell, "3;"), SHELL_READY);
	assert_prompt("main> ");
	assert_int_equal(shell_line(&shell, "-- nothing"), SHELL_READY);
	assert_string_equal(fake.sent, "[SELECT 1,\n  ';\n'][SELECT 2][SELECT\n3]");
}

static void a_typed_transaction_is_open_until_its_end(void **state)
{
	(void)state;
	shell_line(&shell, "begin; a;");
	assert_prompt("main*> ");
	assert_string_equal(fake.sent, "first[a]");
	assert_int_equal(shell_line(&shell, "b"), SHELL_MORE);
	assert_prompt("    -> ");
	shell_cancel_line(&shell);
	assert_prompt("main*> ");
	shell_line(&shell, "c;");
	shell_line(&shell, "commit;");
	assert_string_equal(fake.sent, "first[a]next[c]commit[]");
	assert_prompt("main> ");
	shell_line(&shell, "begin; rollback; begin; d;");
	shell_leave(&shell);
	assert_string_equal(fake.sent, "first[a]next[c]commit[]first[d]rollback[]");
	assert_non_null(strstr(complained(), "rolled back"));
}

static void a_conflict_ends_the_typed_transaction_and_other_errors_do_not(void **state)
{
	(void)state;
	fake.fail_text = "bad";
	fake.status = ERR_LOCKED;
	shell_line(&shell, "begin; bad;");
	assert_prompt("main*> ");
	assert_non_null(strstr(complained(), "still open"));
	fake.status = ERR_CONFLICT;
	shell_line(&shell, "bad;");
	assert_prompt("main> ");
	assert_non_null(strstr(complained(), "has ended"));
}

static void an_error_drops_the_rest_of_the_typed_line(void **state)
{
	(void)state;
	fake.fail_text = "bad";
	fake.status = ERR_SQL;
	assert_int_equal(shell_line(&shell, "bad; DELETE FROM t;"), SHELL_READY);
	assert_string_equal(fake.sent, "[bad");
	assert_int_equal(shell_line(&shell, "good;"), SHELL_READY);
	assert_string_equal(fake.sent, "[bad[good]");
}

static void backslash_commands_are_known(void **state)
{
	(void)state;
	assert_int_equal(shell_line(&shell, "\\use shop"), SHELL_READY);
	assert_prompt("shop> ");
	shell_line(&shell, "\\read linearizable");
	assert_int_equal(shell.level, SQL_LINEARIZABLE);
	shell_line(&shell, "\\read quickly");
	assert_non_null(strstr(complained(), "takes stale, session or linearizable"));
	shell_line(&shell, "\\l");
	assert_string_equal(fake.sent, "[SHOW NAMESPACES]");
	shell_line(&shell, "\\use");
	assert_non_null(strstr(complained(), "\\use needs NAMESPACE"));
	shell_line(&shell, "\\nonsense");
	assert_non_null(strstr(complained(), "unknown command \\nonsense; \\? lists them"));
	shell_line(&shell, "\\?");
	assert_non_null(strstr(printed(), "\\timing"));
	assert_int_equal(shell_line(&shell, "begin;"), SHELL_READY);
	shell_line(&shell, "\\use main");
	assert_prompt("shop*> ");
	assert_int_equal(shell_line(&shell, "  \\q "), SHELL_QUIT);
}

/* Sends what the line asks, whatever it was typed like. */
static const char *sent_by(const char *line)
{
	fake.sent[0] = 0;
	assert_int_equal(shell_line(&shell, line), SHELL_READY);
	return fake.sent;
}

static void people_from_elsewhere_are_understood(void **state)
{
	static const char *const tables[] = {"show tables;",	"SHOW  TABLES", "\\dt", ".tables",
					     " Show Tables ; ", "\\d",		"\\dt+"};
	static const char *const leave[] = {"exit", "EXIT;", "quit", "\\q", ".quit", " .exit"};
	static const char *const help[] = {"help", "HELP;", "\\?", ".help", "\\h"};
	char first[1000];

	(void)state;
	snprintf(first, sizeof first, "%s", sent_by("SHOW TABLES"));
	assert_non_null(strstr(first, "FROM sqlite_schema"));
	for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++)
		assert_string_equal(sent_by(tables[i]), first);
	assert_string_equal(sent_by("show databases"), "[SHOW NAMESPACES]");
	assert_string_equal(sent_by("SHOW NAMESPACES;"), "[SHOW NAMESPACES]");
	assert_non_null(strstr(sent_by("DESC `it's`;"), "pragma_table_info('it''s')"));
	assert_non_null(strstr(sent_by(".schema t"), "tbl_name = 't'"));
	shell_line(&shell, "use shop");
	assert_prompt("shop> ");
	shell_line(&shell, "USE `main`; SELECT 1;");
	assert_prompt("main> ");
	for (size_t i = 0; i < sizeof leave / sizeof leave[0]; i++)
		assert_int_equal(shell_line(&shell, leave[i]), SHELL_QUIT);
	for (size_t i = 0; i < sizeof help / sizeof help[0]; i++) {
		size_t before = strlen(printed());
		shell_line(&shell, help[i]);
		assert_non_null(strstr(printed() + before, "SHOW TABLES"));
	}
	shell_line(&shell, ".dump now");
	assert_non_null(strstr(complained(), "unknown command .dump; .help lists them"));
}

static void what_is_sql_stays_sql(void **state)
{
	(void)state;
	assert_string_equal(sent_by("SELECT * FROM help;"), "[SELECT * FROM help]");
	assert_int_equal(shell_line(&shell, "SELECT * FROM"), SHELL_MORE);
	assert_int_equal(shell_line(&shell, "exit"), SHELL_MORE);
	assert_non_null(strstr(complained(), "discard it with ^C"));
	assert_string_equal(sent_by(";"), "[SELECT * FROM\nexit]");
	assert_string_equal(sent_by("showing;"), "[showing]");
}

static void scripts_know_the_same_words(void **state)
{
	(void)state;
	shell.print.form = PRINT_JSON;
	assert_int_equal(run("help\n.timer on\nUSE shop;\nx; exit; y;"), 0);
	assert_string_equal(fake.sent, "[x]");
	assert_string_equal(shell.namespace, "shop");
	assert_string_equal(printed(), "{\"changes\":1,\"last_rowid\":0}\n");
	assert_int_equal(run("a;\n  .nothing\nb;"), ERR_INVALID);
	assert_non_null(strstr(complained(), "  at s.sql:2:3\n"));
	fake.fail_text = "SHOW NAMESPACES";
	fake.status = ERR_SQL;
	fake.offset = 11;
	assert_int_equal(run("a; \\l"), ERR_SQL);
	assert_non_null(strstr(complained(), "  at s.sql:1:4\n"));
}

static void a_script_that_runs_itself_comes_to_an_end(void **state)
{
	char name[] = "/tmp/test_sql_prompt.XXXXXX", text[64];
	int fd = mkstemp(name);
	int n = snprintf(text, sizeof text, "x;\n.read %s\n", name);

	(void)state;
	assert_int_equal(write(fd, text, (size_t)n), n);
	close(fd);
	assert_int_equal(run(text), ERR_LIMIT);
	unlink(name);
	assert_string_equal(fake.sent, "[x][x][x][x][x][x][x][x]");
	assert_non_null(strstr(complained(), "at most 8 deep"));
	assert_non_null(strstr(complained(), "everything before s.sql:2:1 was applied"));
}

static void a_file_is_run_from_the_prompt(void **state)
{
	char name[] = "/tmp/test_sql_prompt.XXXXXX", line[64];
	int fd = mkstemp(name);
	const char text[] = "\xef\xbb\xbfx;\ny;";

	(void)state;
	assert_true(fd >= 0);
	assert_int_equal(write(fd, text, sizeof text - 1), sizeof text - 1);
	close(fd);
	snprintf(line, sizeof line, "\\i %s", name);
	shell_line(&shell, line);
	unlink(name);
	assert_string_equal(fake.sent, "[x][y]");
	shell_line(&shell, line);
	assert_non_null(strstr(complained(), "No such file"));
}

static void results_of_statements_without_rows_are_told(void **state)
{
	(void)state;
	run("a; BEGIN; b; c; COMMIT");
	assert_string_equal(printed(), "ok, 1 row changed\nok, 1 row changed\nok, 1 row changed\n");
}

static void the_history_has_a_directory_of_its_owner_only(void **state)
{
	char directory[] = "/tmp/test_sql_prompt.XXXXXX", nested[64], path[256], expected[128];
	struct stat st;

	(void)state;
	assert_non_null(mkdtemp(directory));
	snprintf(nested, sizeof nested, "%s/not/there", directory);
	setenv("XDG_STATE_HOME", nested, 1);
	assert_true(prompt_history_path(path, sizeof path));
	snprintf(expected, sizeof expected, "%s/drover/history", nested);
	assert_string_equal(path, expected);
	snprintf(expected, sizeof expected, "%s/drover", nested);
	assert_int_equal(stat(expected, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0700);
	unsetenv("XDG_STATE_HOME");
	setenv("HOME", nested, 1);
	assert_true(prompt_history_path(path, sizeof path));
	assert_non_null(strstr(path, "/not/there/.local/state/drover/history"));
	unsetenv("HOME");
	assert_false(prompt_history_path(path, sizeof path));
	cleanup_remove(directory);
}

#define T(f) cmocka_unit_test_setup_teardown(f, open_session, close_session)

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(statements_end_at_semicolons_outside_of_quotes_and_comments),
		T(a_trigger_is_one_statement),
		T(a_transaction_is_one_request),
		T(a_script_that_ends_inside_of_a_transaction_sends_none_of_it),
		T(transaction_words_out_of_place_are_refused_with_their_line),
		T(an_error_stops_the_script_and_names_line_and_column),
		T(the_caret_stands_under_wide_characters_place),
		T(a_transactions_error_names_the_failed_statement_and_says_all_is_undone),
		T(a_transaction_that_fails_is_not_among_what_is_done),
		T(what_a_dump_says_of_its_connection_is_heeded),
		T(a_dump_with_virtual_tables_is_refused_whole),
		T(letters_that_look_like_sql_are_pointed_at),
		T(what_is_typed_must_be_utf8),
		T(line_ends_of_old_macs_end_comments),
		T(a_file_that_is_no_script_is_called_what_it_is),
		T(an_unknown_outcome_is_said_to_be_one),
		T(typed_lines_are_joined_until_the_semicolon),
		T(a_typed_transaction_is_open_until_its_end),
		T(a_conflict_ends_the_typed_transaction_and_other_errors_do_not),
		T(an_error_drops_the_rest_of_the_typed_line),
		T(backslash_commands_are_known),
		T(people_from_elsewhere_are_understood),
		T(what_is_sql_stays_sql),
		T(scripts_know_the_same_words),
		T(a_script_that_runs_itself_comes_to_an_end),
		T(a_file_is_run_from_the_prompt),
		T(results_of_statements_without_rows_are_told),
		cmocka_unit_test(the_history_has_a_directory_of_its_owner_only),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
