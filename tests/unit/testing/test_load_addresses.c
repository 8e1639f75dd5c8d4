/* The address forms of each driver, with the parsers of the real libraries. Nothing connects.
 * Needs: mongodb postgresql */
#include "common/url.h"
#include "console/client/mysql_address.h"
#include "console/testing/load/drivers/mongodb_address.h"
#include "console/testing/load/drivers/postgresql/postgresql_address.h"
#include "console/testing/load/run/target.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#define COUNT(list) (sizeof(list) / sizeof *(list))

static struct err e;
static char password[ADDRESS_VALUE_MAX]; /* that the last address had; not known for MongoDB */

static int parse_as(const char *kind, const char *address)
{
	const struct connect_options o = {.address = address, .timeout_ms = 1000};
	int rc;

	e = (struct err){0};
	if (strcmp(kind, "mysql") == 0) {
		struct mysql_address a;
		rc = mysql_address_parse(&a, &o, &e);
		strcpy(password, a.url.password);
	} else if (strcmp(kind, "postgresql") == 0) {
		struct pg_address a;
		rc = pg_address_parse(&a, &o, &e);
		for (size_t i = 0; rc == 0 && a.names[i]; i++) {
			if (strcmp(a.names[i], "password") == 0 && a.values[i])
				strcpy(password, a.values[i]);
		}
		if (rc == 0)
			pg_address_done(&a);
	} else {
		struct mongodb_address a;
		struct mongo_client *client;
		rc = mongodb_address_open(&a, &o, &client, &e);
		if (rc == 0)
			mongo.client_destroy(client);
	}
	return rc;
}

static void the_addresses_of_applications_are_accepted(void **state)
{
	static const char *const cases[][2] = {
		{"mysql", "mysql+pymysql://u:p@h/d?charset=utf8mb4&connect_timeout=5"},
		{"mysql", "jdbc:mysql://a,b:3307/"
			  "d?user=u&password=p&useUnicode=true&characterEncoding=UTF-8&"
			  "serverTimezone=UTC&allowPublicKeyRetrieval=true&connectTimeout=1500"},
		{"mysql", "mysql2://u@/d?socket=/run/mysqld/mysqld.sock&encoding=utf8mb4"},
		{"mysql", "MariaDB://h"},
		{"postgresql",
		 "postgres://u:p@a:1,[::1]:2/d?target_session_attrs=read-write&application_name=x"},
		{"postgresql", "postgresql+psycopg2://u@/d?host=/run/postgresql"},
		{"postgresql", "PostgreSQL://u:p@ss@%2Frun%2Fpostgresql:5433/d"},
		{"postgresql", "jdbc:postgresql://h/d?user=u@azure&password=p"},
		{"postgresql", " host = h port=5 dbname='my shop' options='-c search_path=a'"},
		{"postgresql", "hostaddr=127.0.0.1"},
		{"mongodb",
		 "mongodb://u:p@a,b:2/d?replicaSet=rs&w=majority&retryWrites=true&appName=x"},
		{"mongodb", "mongodb://h?directConnection=true&readPreference=secondaryPreferred"},
		{"mongodb", "mongodb://u:p@ss@[::1]/d?tls=true&tlsCAFile=/ca.pem&authSource=admin"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		if (parse_as(cases[i][0], cases[i][1]))
			fail_msg("%s: %s", cases[i][1], e.text);
		assert_ptr_equal(target_kind(cases[i][1]), source_kind_find(cases[i][0]));
	}
	assert_int_equal(parse_as("postgresql", "u@h:5/d"), 0);
	assert_ptr_equal(target_kind("mongodb+srv://db.example.test"), source_kind_find("mongodb"));
	assert_ptr_equal(target_kind("c/cluster.ini?namespace=n"), source_kind_find("drover"));
	assert_null(target_kind("http://h/cluster.ini"));
	assert_null(target_kind("data"));
}

static void what_would_have_no_effect_is_rejected(void **state)
{
	static const char *const cases[][3] = {
		{"mysql", "mysql:///d", "no host"},
		{"mysql", "mysql://u:p@/d", "no host"},
		{"mysql", "mysql+ssl://h", "does not match"},
		{"mysql", "h?parseTime=true", "'parseTime' is not supported"},
		{"mysql", "h?charset=latin1", "supported: utf8mb4"},
		{"mysql", "h?ssl-mode=on", "supported: disabled, preferred"},
		{"mysql", "h?useSSL=false&sslMode=REQUIRED", "turns TLS off"},
		{"mysql", "h?ssl-key=k", "no ssl-cert"},
		{"mysql", "h?connect_timeout=5s", "seconds"},
		{"postgresql", "", "empty"},
		{"postgresql", "postgresql://", "no host"},
		{"postgresql", "postgresql://:5432/d", "no host"},
		{"postgresql", "postgresql://a,/d", "no host"},
		{"postgresql", "postgresql://h/d?host=", "no host"},
		{"postgresql", "dbname=d", "no host"},
		{"postgresql", "host=a,,b", "no host"},
		{"postgresql", "host=h port=x", "port"},
		{"postgresql", "host=h service=s", "'service'"},
		{"postgresql", "host=h client_encoding=LATIN1", "UTF8"},
		{"postgresql", "postgresql://h/d?sslmod=require", "\"sslmod\""},
		{"postgresql", "jdbc:postgresql://h/d?ssl=true", "verify-full"},
		{"mongodb", "mongodb://", "no host"},
		{"mongodb", "mongodb://u:p@:27017/d", "no host"},
		{"mongodb", "mongodb://a,/d", "no host"},
		{"mongodb", "mongodb://h/d?tsl=true", "\"tsl\""},
		{"mongodb", "mongodb://h/d?tls=maybe", "tls"},
		{"mongodb", "mongodb://h/d?tls=true&tls=false", "tls"},
		{"mongodb", "mongodb://h/d?tls=true&ssl=false", "tls"},
		{"mongodb", "mongodb://h/d?readPreference=any", "any"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		if (parse_as(cases[i][0], cases[i][1]) != ERR_INVALID ||
		    !strstr(e.text, cases[i][2]))
			fail_msg("%s: %s", cases[i][1], e.code ? e.text : "accepted");
	}
}

static void the_strictest_tls_option_of_mysql_applies(void **state)
{
	static const struct {
		const char *address;
		enum mysql_tls tls;
	} cases[] = {
		{"h", MYSQL_TLS_DISABLED},
		{"h?useSSL=false", MYSQL_TLS_DISABLED},
		{"h?tls=preferred&requireSSL=false", MYSQL_TLS_PREFERRED},
		{"h?sslmode=require&ssl-mode=PREFERRED", MYSQL_TLS_REQUIRED},
		{"h?useSSL=true&verifyServerCertificate=false", MYSQL_TLS_REQUIRED},
		{"h?ssl_cert=c", MYSQL_TLS_REQUIRED},
		{"h?useSSL=true&verifyServerCertificate=true", MYSQL_TLS_VERIFY_CA},
		{"h?ssl-mode=REQUIRED&ssl-ca=c", MYSQL_TLS_VERIFY_CA},
		{"h?ssl-ca=c", MYSQL_TLS_VERIFY_IDENTITY},
		{"h?tls=true", MYSQL_TLS_VERIFY_IDENTITY},
		{"h?sslaccept=strict", MYSQL_TLS_VERIFY_IDENTITY},
		{"jdbc:mariadb://h?useSsl=true", MYSQL_TLS_VERIFY_IDENTITY},
	};
	struct mysql_address a;

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		int rc = mysql_address_parse(
			&a, &(struct connect_options){.address = cases[i].address}, &e);
		if (rc || a.tls != cases[i].tls)
			fail_msg("%s: %s", cases[i].address, rc ? e.text : "another mode");
	}
}

/* Only passwords have a Z. Encoded, a password arrives as it is. Pasted as it is, or in an address
 * with a mistake, no part of it is shown. */
static void random_passwords_arrive_and_are_never_shown(void **state)
{
	static const char *const forms[][3] = {
		{"mysql", "mysql://u:", "@h:1/d"},
		{"mysql", "mysql://h:1/d?password=", ""},
		{"postgresql", "postgresql://u:", "@h:1/d"},
		{"postgresql", "postgresql://h:1/d?password=", ""},
		{"mongodb", "mongodb://u:", "@h:1/d"},
		{"mongodb", "mongodb://h:1/d?tlsCertificateKeyFilePassword=", ""},
		{"postgresql", "host=h password=", ""},
	};
	static const char *const mistakes[] = {"", "", "?x", "&x=%", "?tls=1&y=\"", " x"};
	/* After a separator, "name=" is another option for all that anybody knows. */
	static const char *const alphabets[] = {"ZZZZZ:/?@%&#[], '\"\\", "ZZZZZ:/@%#[],='\"\\"};
	unsigned seed = (unsigned)default_seed();
	char secret[12], shown[256];
	struct buf b;

	(void)state;
	print_message("seed %u\n", seed);
	buf_init(&b, 256);
	for (int i = 0; i < 30000; i++) {
		size_t f = (size_t)i % COUNT(forms),
		       n = 1 + (size_t)rand_r(&seed) % (sizeof secret - 1);
		const char *alphabet = alphabets[rand_r(&seed) % 2];
		bool encoded = rand_r(&seed) % 4 == 0 && strstr(forms[f][1], "://");
		for (size_t k = 0; k < n; k++)
			secret[k] = k ? alphabet[(size_t)rand_r(&seed) % strlen(alphabet)] : 'Z';
		secret[n] = 0;
		buf_clear(&b);
		buf_put_text(&b, forms[f][1]);
		(encoded ? url_encode : buf_put_text)(&b, secret);
		buf_printf(&b, "%s%s", forms[f][2],
			   encoded ? "" : mistakes[(size_t)rand_r(&seed) % COUNT(mistakes)]);
		int rc = parse_as(forms[f][0], buf_str(&b));
		address_redact(buf_str(&b), shown, sizeof shown);
		if (strchr(e.text, 'Z') || strchr(shown, 'Z'))
			fail_msg("%s is shown as %s: %s", buf_str(&b), shown, e.text);
		if (encoded &&
		    (rc || (strcmp(forms[f][0], "mongodb") != 0 && strcmp(password, secret) != 0)))
			fail_msg("%s: %s", buf_str(&b), rc ? e.text : password);
	}
	buf_done(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_addresses_of_applications_are_accepted),
		cmocka_unit_test(what_would_have_no_effect_is_rejected),
		cmocka_unit_test(the_strictest_tls_option_of_mysql_applies),
		cmocka_unit_test(random_passwords_arrive_and_are_never_shown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
