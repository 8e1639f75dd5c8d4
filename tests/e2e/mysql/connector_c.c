/* MariaDB's Connector/C at a node: types both ways, prepared statements, transactions, several
 * results, both password exchanges, TLS.
 *
 *   connector_c PORT USER PASSWORD [CA]
 *
 * One line for each thing shown: "ok - what" or "not ok - what: why".
 */
#include <mariadb/mysql.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *port, *user, *password, *authority, *table = "c_plain";

static void shows(const char *what, bool right, MYSQL *c)
{
	if (right)
		printf("ok - %s\n", what);
	else
		printf("not ok - %s: %u %s\n", what, mysql_errno(c), mysql_error(c));
}

static MYSQL *reach(const char *exchange, const char *secret)
{
	MYSQL *c = mysql_init(NULL);
	my_bool verify = 1;

	if (authority) {
		mysql_ssl_set(c, NULL, NULL, authority, NULL, NULL);
		mysql_options(c, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verify);
	}
	if (exchange)
		mysql_options(c, MYSQL_DEFAULT_AUTH, exchange);
	mysql_real_connect(c, "127.0.0.1", user, secret, "main", (unsigned)atoi(port), NULL,
			   CLIENT_MULTI_STATEMENTS);
	return c;
}

/* The only value of the only row. */
static bool gives(MYSQL *c, const char *sql, const char *wanted)
{
	MYSQL_RES *r = mysql_query(c, sql) == 0 ? mysql_store_result(c) : NULL;
	MYSQL_ROW row = r ? mysql_fetch_row(r) : NULL;
	bool same = row && row[0] && strcmp(row[0], wanted) == 0;

	mysql_free_result(r);
	return same;
}

static void log_in(void)
{
	static const char *const exchanges[] = {"mysql_native_password", "caching_sha2_password"};
	char what[80];

	for (size_t i = 0; i < sizeof exchanges / sizeof exchanges[0]; i++) {
		MYSQL *c = reach(exchanges[i], password);
		snprintf(what, sizeof what, "logs in with %s", exchanges[i]);
		shows(what,
		      (mysql_get_ssl_cipher(c) != NULL) == (authority != NULL) &&
			      gives(c, "SELECT 1", "1"),
		      c);
		mysql_close(c);
		c = reach(exchanges[i], "wrong");
		snprintf(what, sizeof what, "and not with a wrong password, by %s", exchanges[i]);
		shows(what, mysql_errno(c) == 1045, c);
		mysql_close(c);
	}
}

struct row {
	long long n;
	double d;
	char s[40];
	unsigned long s_n;
	MYSQL_TIME at;
	my_bool no_s;
};

static void bind(struct row *r, MYSQL_BIND *b)
{
	memset(b, 0, 4 * sizeof *b);
	b[0] = (MYSQL_BIND){.buffer_type = MYSQL_TYPE_LONGLONG, .buffer = &r->n};
	b[1] = (MYSQL_BIND){.buffer_type = MYSQL_TYPE_DOUBLE, .buffer = &r->d};
	b[2] = (MYSQL_BIND){.buffer_type = MYSQL_TYPE_STRING,
			    .buffer = r->s,
			    .buffer_length = sizeof r->s,
			    .length = &r->s_n,
			    .is_null = &r->no_s};
	b[3] = (MYSQL_BIND){.buffer_type = MYSQL_TYPE_DATETIME, .buffer = &r->at};
}

static bool insert_all(MYSQL_STMT *s)
{
	char sql[200];
	MYSQL_BIND b[4];
	struct row r = {.at = {.year = 2024, .month = 2, .day = 29, .hour = 12, .second = 1}};

	snprintf(sql, sizeof sql, "INSERT INTO %s (n, d, s, at) VALUES (?, ?, ?, ?)", table);
	if (mysql_stmt_prepare(s, sql, strlen(sql)) || mysql_stmt_param_count(s) != 4)
		return false;
	bind(&r, b);
	if (mysql_stmt_bind_param(s, b))
		return false;
	for (int i = 1; i <= 20; i++) {
		r.n = 1ll << (3 * i);
		r.d = i / 8.0;
		r.no_s = i % 5 == 0;
		r.s_n = (unsigned long)snprintf(r.s, sizeof r.s, "row %d", i);
		if (mysql_stmt_execute(s) || mysql_stmt_affected_rows(s) != 1 ||
		    mysql_stmt_insert_id(s) != (unsigned)i)
			return false;
	}
	return true;
}

static bool read_all(MYSQL_STMT *s)
{
	char sql[200];
	MYSQL_BIND b[4];
	struct row r = {0};
	int i = 0;

	snprintf(sql, sizeof sql, "SELECT n, d, s, at FROM %s ORDER BY id", table);
	bind(&r, b);
	if (mysql_stmt_prepare(s, sql, strlen(sql)) || mysql_stmt_field_count(s) != 4 ||
	    mysql_stmt_execute(s) || mysql_stmt_bind_result(s, b))
		return false;
	while (mysql_stmt_fetch(s) == 0) {
		char text[40];
		snprintf(text, sizeof text, "row %d", ++i);
		if (r.n != 1ll << (3 * i) || r.d != i / 8.0 || r.no_s != (i % 5 == 0) ||
		    (!r.no_s && strcmp(r.s, text) != 0) || r.at.day != 29 || r.at.hour != 12 ||
		    r.at.second != 1)
			return false;
	}
	return i == 20;
}

static void use_prepared(MYSQL *c)
{
	char sql[300];
	MYSQL_STMT *s = mysql_stmt_init(c);

	snprintf(sql, sizeof sql,
		 "CREATE TABLE %s (id INT UNSIGNED AUTO_INCREMENT PRIMARY KEY, n BIGINT, d DOUBLE, "
		 "s VARCHAR(40), at DATETIME)",
		 table);
	shows("makes a table", mysql_query(c, sql) == 0, c);
	if (!insert_all(s))
		printf("not ok - inserts by a prepared statement: %s\n", mysql_stmt_error(s));
	else if (!read_all(s))
		printf("not ok - reads by a prepared statement: %s\n", mysql_stmt_error(s));
	else
		printf("ok - prepared statements write and read what they are bound to\n");
	mysql_stmt_close(s);
}

static void use_transactions(MYSQL *c)
{
	char sql[200], count[100];

	snprintf(sql, sizeof sql, "DELETE FROM %s", table);
	snprintf(count, sizeof count, "SELECT COUNT(*) FROM %s", table);
	shows("a transaction is rolled back",
	      mysql_autocommit(c, 0) == 0 && mysql_query(c, sql) == 0 &&
		      mysql_affected_rows(c) == 20 && gives(c, count, "0") &&
		      mysql_rollback(c) == 0 && gives(c, count, "20") && mysql_commit(c) == 0 &&
		      mysql_autocommit(c, 1) == 0,
	      c);
	/* What a pool does between two of its users. */
	shows("a connection begins anew",
	      mysql_query(c, "SET @a = 5") == 0 && mysql_reset_connection(c) == 0 &&
		      gives(c, "SELECT @a IS NULL", "1") &&
		      mysql_change_user(c, user, password, "main") == 0 && gives(c, count, "20"),
	      c);
}

static void use_several(MYSQL *c)
{
	unsigned rows = 0, results = 0;

	if (mysql_query(c, "SELECT 1; SELECT 2 UNION ALL SELECT 3; SET @a = 1; SELECT 4") == 0) {
		do {
			MYSQL_RES *r = mysql_use_result(c);
			while (r && mysql_fetch_row(r))
				rows++;
			mysql_free_result(r);
			results++;
		} while (mysql_next_result(c) == 0);
	}
	shows("several results come one after the other", rows == 4 && results == 4, c);
}

int main(int argc, char **argv)
{
	if (argc < 4)
		return 2;
	port = argv[1];
	user = argv[2];
	password = argv[3];
	if (argc > 4) {
		authority = argv[4];
		table = "c_tls";
	}
	log_in();
	MYSQL *c = reach(NULL, password);
	use_prepared(c);
	use_transactions(c);
	use_several(c);
	mysql_close(c);
	mysql_library_end();
	printf("end\n");
	return 0;
}
