/* The catalog queries of each database. introspect_found.h says what their rows hold. */
#include "console/testing/load/drivers/introspect/introspect_found.h"

#include "common/mysql/marks.h"

/* clang-format off */

/* --- MySQL and MariaDB --- */

static const char mysql_tables[] =
	"SELECT table_name, table_comment FROM information_schema.tables"
	" WHERE table_schema = database() AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')"
	" ORDER BY 1";

/* MariaDB shows a missing default as the word NULL. */
static const char mysql_columns[] =
	"SELECT table_name, column_name, column_type, concat("
	"  if(is_nullable = 'YES', 'n', ''),"
	"  if(column_default <> 'NULL' OR extra LIKE '%on update%', 'd', ''),"
	"  if(extra LIKE '%auto_increment%', 'c', ''),"
	"  if(extra LIKE '%VIRTUAL%' OR extra LIKE '%STORED%', 'g', ''),"
	"  if(character_set_name NOT LIKE 'utf%', 'x', ''))"
	" FROM information_schema.columns WHERE table_schema = database() ORDER BY ordinal_position";

static const char mysql_indexes[] =
	"SELECT table_name, index_name, if(index_name = 'PRIMARY', 'p', if(non_unique, 'i', 'u')),"
	"  column_name,"
	"  if(index_type IN ('BTREE', 'HASH'), '', concat('is of type ', index_type)),"
	"  if(sub_part, 'prefix length', if(collation = 'D', 'descending order', ''))"
	"  /*!80013 , expression */"
	" FROM information_schema.statistics WHERE table_schema = database()"
	" ORDER BY index_name, seq_in_index";

/* MariaDB shows only key_column_usage to a user who may only read. */
static const char mysql_foreigns[] =
	"SELECT k.table_name, k.constraint_name, 'f', k.column_name, '', '', '',"
	"  if(k.referenced_table_schema = k.table_schema, k.referenced_table_name, ''),"
	"  k.referenced_column_name, r.delete_rule, r.update_rule"
	" FROM information_schema.key_column_usage k"
	" LEFT JOIN (SELECT * FROM information_schema.referential_constraints"
	"  WHERE constraint_schema = database()) r"
	"  ON r.table_name = k.table_name AND r.constraint_name = k.constraint_name"
	" WHERE k.table_schema = database() AND k.referenced_table_name IS NOT NULL"
	" ORDER BY k.constraint_name, k.ordinal_position";

static const char mysql_hidden[] =
	"SELECT '', 'whatever needs more than the SELECT privilege to be seen (CHECK constraints,"
	" JSON types, triggers, ON DELETE and ON UPDATE)' FROM dual"
	" WHERE EXISTS (SELECT 1 FROM information_schema.key_column_usage"
	"  WHERE table_schema = database())"
	" AND NOT EXISTS (SELECT 1 FROM information_schema.table_constraints"
	"  WHERE table_schema = database())";

/* Conditional comments: MariaDB runs the first, MySQL 8.0.16+ the second, MySQL 5.7 neither. */
static const char mysql_checks[] =
	"SELECT '', '' FROM dual WHERE false"
	" /*M! UNION ALL SELECT table_name, concat('CHECK (', check_clause, ')')"
	"  FROM information_schema.check_constraints WHERE constraint_schema = database() */"
	" /*!80016 UNION ALL SELECT t.table_name, concat('CHECK ', c.check_clause)"
	"  FROM information_schema.table_constraints t JOIN information_schema.check_constraints c"
	"  USING (constraint_schema, constraint_name)"
	"  WHERE constraint_schema = database() AND t.constraint_type = 'CHECK' */";

static const char mysql_triggers[] =
	"SELECT event_object_table, concat('trigger ', trigger_name)"
	" FROM information_schema.triggers WHERE trigger_schema = database()";

static const char mysql_partitions[] =
	"SELECT table_name, 'partitioning' FROM information_schema.tables"
	" WHERE table_schema = database() AND create_options LIKE '%partitioned%'";

static const char mysql_distant[] =
	"SELECT referenced_table_name, '', concat(table_schema, '.', table_name)"
	" FROM information_schema.key_column_usage"
	" WHERE referenced_table_schema = database() AND table_schema <> database()";

/* --- PostgreSQL --- */

#define PG_USER_TABLES \
	"pg_class t WHERE relkind IN ('r', 'p') AND NOT relispartition" \
	" AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$)'" \
	" AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = t.oid AND deptype = 'e'" \
	"  AND classid = 'pg_class'::regclass)"
#define PG_WITH \
	"WITH t AS (SELECT t.oid, relname, relkind FROM " PG_USER_TABLES \
	" AND pg_table_is_visible(t.oid)) "

static const char pg_tables[] =
	PG_WITH "SELECT relname, obj_description(oid, 'pg_class') FROM t ORDER BY 1";

/* A domain counts as its base type, and an enum is written as MySQL writes it. */
static const char pg_columns[] =
	PG_WITH "SELECT relname, attname, coalesce("
	"  (SELECT 'enum(' || string_agg('''' || replace(replace(enumlabel, chr(92), chr(92) ||"
	"   chr(92)), '''', '''''') || '''', ',' ORDER BY enumsortorder) || ')'"
	"   || CASE WHEN b.typcategory = 'A' THEN '[]' ELSE '' END"
	"   FROM pg_enum WHERE enumtypid IN (b.oid, b.typelem)),"
	"  format_type(b.oid, greatest(atttypmod, y.typtypmod))), concat("
	"  CASE WHEN NOT attnotnull AND NOT y.typnotnull THEN 'n' END,"
	"  CASE WHEN attgenerated <> '' THEN 'g'"
	"   WHEN attidentity <> '' OR pg_get_expr(adbin, adrelid) LIKE 'nextval(%' THEN 'c'"
	"   WHEN atthasdef THEN 'd' END)"
	" FROM t JOIN pg_attribute ON attrelid = t.oid JOIN pg_type y ON y.oid = atttypid"
	" JOIN pg_type b ON b.oid = CASE y.typtype WHEN 'd' THEN y.typbasetype ELSE y.oid END"
	" LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)"
	" WHERE attnum > 0 AND NOT attisdropped ORDER BY attnum";

static const char pg_indexes[] =
	PG_WITH "SELECT t.relname, x.relname,"
	"  CASE WHEN indisprimary THEN 'p' WHEN indisunique THEN 'u' ELSE 'i' END, attname,"
	"  CASE WHEN indpred IS NOT NULL THEN 'is partial'"
	"   WHEN indisexclusion THEN 'is an exclusion constraint'"
	"   WHEN amname <> 'btree' THEN 'is of type ' || amname END,"
	"  CASE WHEN indoption[k.place - 1] <> 0 THEN 'sort order'"
	"   WHEN indnatts > indnkeyatts THEN 'INCLUDE list' WHEN NOT indimmediate THEN 'deferral'"
	"   WHEN NOT opcdefault THEN 'operator class' END, pg_get_indexdef(indexrelid)"
	" FROM t JOIN pg_index ON indrelid = t.oid JOIN pg_class x ON x.oid = indexrelid"
	" JOIN pg_am m ON m.oid = x.relam CROSS JOIN unnest(indkey) WITH ORDINALITY k(n, place)"
	" JOIN pg_opclass o ON o.oid = indclass[k.place - 1]"
	" LEFT JOIN pg_attribute ON (attrelid, attnum) = (t.oid, k.n)"
	" WHERE k.place <= indnkeyatts ORDER BY 2, k.place";

#define PG_ACTION(column) \
	"CASE " column " WHEN 'c' THEN 'CASCADE' WHEN 'n' THEN 'SET NULL'" \
	" WHEN 'd' THEN 'SET DEFAULT' WHEN 'r' THEN 'RESTRICT' END"

static const char pg_foreigns[] =
	PG_WITH "SELECT t.relname, conname, 'f', a.attname, '',"
	"  CASE WHEN condeferrable THEN 'deferral' WHEN confmatchtype = 'f' THEN 'MATCH FULL' END,"
	"  '', p.relname, r.attname, " PG_ACTION("confdeltype") ", " PG_ACTION("confupdtype")
	" FROM t JOIN pg_constraint ON conrelid = t.oid LEFT JOIN t p ON p.oid = confrelid"
	" CROSS JOIN unnest(conkey, confkey) WITH ORDINALITY k(own, other, place)"
	" JOIN pg_attribute a ON (a.attrelid, a.attnum) = (conrelid, k.own)"
	" JOIN pg_attribute r ON (r.attrelid, r.attnum) = (confrelid, k.other)"
	" WHERE contype = 'f' AND conparentid = 0 ORDER BY 2, k.place";

static const char pg_others[] =
	PG_WITH "SELECT relname::text, pg_get_constraintdef(c.oid)"
	"  FROM t JOIN pg_constraint c ON conrelid = t.oid WHERE contype = 'c'"
	" UNION ALL SELECT relname, 'trigger ' || tgname"
	"  FROM t JOIN pg_trigger ON tgrelid = t.oid WHERE NOT tgisinternal"
	" UNION ALL SELECT relname, 'policy ' || polname FROM t JOIN pg_policy ON polrelid = t.oid"
	" UNION ALL SELECT relname, 'partitioning' FROM t WHERE relkind = 'p'"
	" UNION ALL SELECT relname, 'the domain ' || typname || ' of column ' || attname"
	"  FROM t JOIN pg_attribute ON attrelid = t.oid JOIN pg_type y ON y.oid = atttypid"
	"  WHERE typtype = 'd'"
	" UNION ALL SELECT DISTINCT '', 'schema ' || relnamespace::regnamespace::text"
	"  || ', which is not on the search path,'"
	"  FROM " PG_USER_TABLES " AND NOT pg_table_is_visible(t.oid)"
	" ORDER BY 1, 2";

/* --- drover --- */

/* A table that was defined in MySQL's dialect has that definition in a comment, with a line for
 * each column (common/mysql/schema/table.h). Its own indexes and triggers have a dot in their
 * names. */
#define DROVER_USER_TABLES \
	"sqlite_schema m JOIN pragma_table_list l ON l.name = m.name AND l.schema = 'main'" \
	" WHERE m.type = 'table' AND m.name NOT LIKE 'sqlite!_%' ESCAPE '!'" \
	" AND m.name NOT LIKE 'drover!_%' ESCAPE '!'"
#define DROVER_WITH \
	"WITH t AS (SELECT m.name, m.sql, " MARKS_HAS_NOTE " AS my FROM " \
	DROVER_USER_TABLES " AND l.type = 'table') "

static const char drover_tables[] =
	DROVER_WITH "SELECT name, iif(instr(sql, '" SQL_MARK "'), '" SQL_MARK "', '')"
	" FROM t ORDER BY 1";

static const char drover_columns[] =
	DROVER_WITH ", a AS (SELECT t.name AS tab, t.sql, x.*, char(10) || '  `' ||"
	"  replace(x.name, '`', '``') || '` ' AS head, my FROM t JOIN pragma_table_xinfo(t.name) x),"
	" b AS (SELECT *, iif(my AND instr(sql, head),"
	"  substr(sql, instr(sql, head) + length(head)), '') AS rest FROM a),"
	" c AS (SELECT *, substr(rest, 1, instr(rest, char(10)) - 1) AS line FROM b)"
	" SELECT tab, name, CASE WHEN line <> '' THEN rtrim(line, ',')"
	"  WHEN upper(type) = 'INTEGER' THEN 'bigint' WHEN upper(type) = 'REAL' THEN 'double'"
	"  ELSE type END,"
	"  iif(\"notnull\" OR pk OR line GLOB '* NOT NULL*', '', 'n') ||"
	"  iif(upper(dflt_value) <> 'NULL' OR line GLOB '* DEFAULT [^N]*', 'd', '') ||"
	"  iif(iif(my, line GLOB '* AUTO_INCREMENT*', pk AND sql LIKE '%AUTOINCREMENT%'), 'c', '') ||"
	"  iif(hidden OR line GLOB '* GENERATED ALWAYS *', 'g', '') ||"
	"  iif(line GLOB '* CHARACTER SET [^u]*', 'x', '') || iif(my, '', 'l')"
	" FROM c ORDER BY cid";

static const char drover_indexes[] =
	DROVER_WITH "SELECT t.name, 'PRIMARY', 'p', x.name, '', '', '', x.pk AS place"
	"  FROM t JOIN pragma_table_xinfo(t.name) x WHERE x.pk"
	" UNION ALL SELECT t.name, i.name, iif(i.\"unique\", 'u', 'i'), x.name,"
	"  iif(i.partial, 'is partial', ''), iif(x.\"desc\", 'descending order', ''),"
	"  (SELECT sql FROM sqlite_schema WHERE name = i.name), x.seqno"
	"  FROM t JOIN pragma_index_list(t.name) i JOIN pragma_index_xinfo(i.name) x"
	"  WHERE x.key AND i.origin <> 'pk' AND NOT (my AND i.name GLOB '*.*" MARK_COLLATED "')"
	" ORDER BY 2, 8";

static const char drover_foreigns[] =
	DROVER_WITH "SELECT t.name, 'to ' || x.\"table\" || ' #' || (x.id + 1), 'f', x.\"from\", '',"
	"  iif(sql LIKE '% DEFERRABLE INITIALLY DEFERRED%', 'deferral', ''), '',"
	"  x.\"table\", x.\"to\", x.on_delete, x.on_update"
	" FROM t JOIN pragma_foreign_key_list(t.name) x ORDER BY x.id DESC, x.seq";

static const char drover_others[] =
	DROVER_WITH "SELECT name, 'every CHECK constraint' FROM t WHERE iif(my,"
	"  sql GLOB '* CHECK (*', upper(replace(sql, ' (', '(')) GLOB '*[^A-Z0-9_]CHECK(*')"
	" UNION ALL SELECT name, 'every FULLTEXT or SPATIAL index' FROM t"
	"  WHERE my AND (sql GLOB '*  FULLTEXT KEY *' OR sql GLOB '*  SPATIAL KEY *')"
	" UNION ALL SELECT t.name, 'trigger ' || g.name FROM t JOIN sqlite_schema g"
	"  ON g.tbl_name = t.name WHERE g.type = 'trigger' AND NOT (my AND instr(g.name, '.'))"
	" UNION ALL SELECT '', 'the virtual table ' || m.name FROM " DROVER_USER_TABLES
	"  AND l.type = 'virtual'";

/* clang-format on */

const struct found_queries introspect_queries[] = {
	[SQL_OF_MYSQL] = {mysql_tables,
			  mysql_columns,
			  {mysql_indexes, mysql_foreigns},
			  {mysql_checks, mysql_triggers, mysql_partitions, mysql_hidden},
			  mysql_distant},
	[SQL_OF_POSTGRESQL] = {pg_tables, pg_columns, {pg_indexes, pg_foreigns}, {pg_others}, NULL},
	[SQL_OF_DROVER] = {drover_tables,
			   drover_columns,
			   {drover_indexes, drover_foreigns},
			   {drover_others},
			   NULL},
};
