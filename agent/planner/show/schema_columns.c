/* The names and types of information_schema's columns, as MariaDB has them; those with a ! are
 * MySQL's or drover's. */
#include "agent/planner/show/schema.h"

#include "agent/planner/show/mysql_database.h"

#include <stdlib.h>
#include <string.h>

#define COLLATION_NAMES 33 /* utf8mb3_general_ci, of names */

static const struct schema_source tables[] = {
	{"TABLES",
	 "TABLE_CATALOG:v512 TABLE_SCHEMA:v64 TABLE_NAME:v64 TABLE_TYPE:v64 ENGINE:v64? "
	 "VERSION:u21? ROW_FORMAT:v10? TABLE_ROWS:u21? AVG_ROW_LENGTH:u21? "
	 "DATA_LENGTH:u21? MAX_DATA_LENGTH:u21? INDEX_LENGTH:u21? DATA_FREE:u21? "
	 "AUTO_INCREMENT:u21? CREATE_TIME:d? UPDATE_TIME:d? CHECK_TIME:d? "
	 "TABLE_COLLATION:v64? CHECKSUM:u21? CREATE_OPTIONS:v2048? TABLE_COMMENT:v2048 "
	 "MAX_INDEX_LENGTH:u21? TEMPORARY:v1?",
	 .of_table = schema_tables},
	{"COLUMNS",
	 "TABLE_CATALOG:v512 TABLE_SCHEMA:v64 TABLE_NAME:v64 COLUMN_NAME:v64 "
	 "ORDINAL_POSITION:u21 COLUMN_DEFAULT:t? IS_NULLABLE:v3 DATA_TYPE:v64 "
	 "CHARACTER_MAXIMUM_LENGTH:u21? CHARACTER_OCTET_LENGTH:u21? "
	 "NUMERIC_PRECISION:u21? NUMERIC_SCALE:u21? DATETIME_PRECISION:u21? "
	 "CHARACTER_SET_NAME:v32? COLLATION_NAME:v64? COLUMN_TYPE:t COLUMN_KEY:v3 "
	 "EXTRA:v80 PRIVILEGES:v80 COLUMN_COMMENT:v1024 IS_GENERATED:v6 "
	 "GENERATION_EXPRESSION:t? SRS_ID:n10?!",
	 .of_table = schema_columns},
	{"ST_GEOMETRY_COLUMNS",
	 "TABLE_CATALOG:v64 TABLE_SCHEMA:v64 TABLE_NAME:v64 COLUMN_NAME:v64? SRS_NAME:v80? "
	 "SRS_ID:w? GEOMETRY_TYPE_NAME:t?",
	 .of_table = schema_geometry_columns},
	{"STATISTICS",
	 "TABLE_CATALOG:v512 TABLE_SCHEMA:v64 TABLE_NAME:v64 NON_UNIQUE:i1 "
	 "INDEX_SCHEMA:v64 INDEX_NAME:v64 SEQ_IN_INDEX:n2 COLUMN_NAME:v64 COLLATION:v1? "
	 "CARDINALITY:i21? SUB_PART:i3? PACKED:v10? NULLABLE:v3 INDEX_TYPE:v16 "
	 "COMMENT:v16? INDEX_COMMENT:v1024 IGNORED:v3 IS_VISIBLE:v3! EXPRESSION:t?!",
	 .of_table = schema_statistics},
	{"KEY_COLUMN_USAGE",
	 "CONSTRAINT_CATALOG:v512 CONSTRAINT_SCHEMA:v64 CONSTRAINT_NAME:v64 "
	 "TABLE_CATALOG:v512 TABLE_SCHEMA:v64 TABLE_NAME:v64 COLUMN_NAME:v64 "
	 "ORDINAL_POSITION:i10 POSITION_IN_UNIQUE_CONSTRAINT:i10? "
	 "REFERENCED_TABLE_SCHEMA:v64? REFERENCED_TABLE_NAME:v64? "
	 "REFERENCED_COLUMN_NAME:v64?",
	 .of_table = schema_key_columns},
	{"TABLE_CONSTRAINTS",
	 "CONSTRAINT_CATALOG:v512 CONSTRAINT_SCHEMA:v64 CONSTRAINT_NAME:v64 "
	 "TABLE_SCHEMA:v64 TABLE_NAME:v64 CONSTRAINT_TYPE:v64 ENFORCED:v3!",
	 .of_table = schema_constraints},
	{"REFERENTIAL_CONSTRAINTS",
	 "CONSTRAINT_CATALOG:v512 CONSTRAINT_SCHEMA:v64 CONSTRAINT_NAME:v64 "
	 "UNIQUE_CONSTRAINT_CATALOG:v512 UNIQUE_CONSTRAINT_SCHEMA:v64 "
	 "UNIQUE_CONSTRAINT_NAME:v64? MATCH_OPTION:v64 UPDATE_RULE:v64 DELETE_RULE:v64 "
	 "TABLE_NAME:v64 REFERENCED_TABLE_NAME:v64?",
	 .of_table = schema_referential, .has_rows = schema_has_referential},
	{"CHECK_CONSTRAINTS",
	 "CONSTRAINT_CATALOG:v512 CONSTRAINT_SCHEMA:v64 TABLE_NAME:v64 "
	 "CONSTRAINT_NAME:v64 LEVEL:v6 CHECK_CLAUSE:t",
	 .of_table = schema_checks},
	{"VIEWS",
	 "TABLE_CATALOG:v512 TABLE_SCHEMA:v64 TABLE_NAME:v64 VIEW_DEFINITION:t "
	 "CHECK_OPTION:v8 IS_UPDATABLE:v3 DEFINER:v384 SECURITY_TYPE:v7 "
	 "CHARACTER_SET_CLIENT:v32 COLLATION_CONNECTION:v64 ALGORITHM:v10",
	 .of_table = schema_views},
	{"TRIGGERS",
	 "TRIGGER_CATALOG:v512 TRIGGER_SCHEMA:v64 TRIGGER_NAME:v64 EVENT_MANIPULATION:v6 "
	 "EVENT_OBJECT_CATALOG:v512 EVENT_OBJECT_SCHEMA:v64 EVENT_OBJECT_TABLE:v64 "
	 "ACTION_ORDER:i4 ACTION_CONDITION:t? ACTION_STATEMENT:t? ACTION_ORIENTATION:v9 "
	 "ACTION_TIMING:v6 ACTION_REFERENCE_OLD_TABLE:v64? "
	 "ACTION_REFERENCE_NEW_TABLE:v64? ACTION_REFERENCE_OLD_ROW:v3 "
	 "ACTION_REFERENCE_NEW_ROW:v3 CREATED:d2? SQL_MODE:v8192 DEFINER:v384? "
	 "CHARACTER_SET_CLIENT:v32 COLLATION_CONNECTION:v64 DATABASE_COLLATION:v64",
	 .of_table = schema_triggers},
	{"PARTITIONS",
	 "TABLE_CATALOG:v512 TABLE_SCHEMA:v64 TABLE_NAME:v64 PARTITION_NAME:v64? "
	 "SUBPARTITION_NAME:v64? PARTITION_ORDINAL_POSITION:u21? "
	 "SUBPARTITION_ORDINAL_POSITION:u21? PARTITION_METHOD:v18? "
	 "SUBPARTITION_METHOD:v12? PARTITION_EXPRESSION:t? SUBPARTITION_EXPRESSION:t? "
	 "PARTITION_DESCRIPTION:t? TABLE_ROWS:u21 AVG_ROW_LENGTH:u21 DATA_LENGTH:u21 "
	 "MAX_DATA_LENGTH:u21? INDEX_LENGTH:u21 DATA_FREE:u21 CREATE_TIME:d? "
	 "UPDATE_TIME:d? CHECK_TIME:d? CHECKSUM:u21? PARTITION_COMMENT:v80 NODEGROUP:v12 "
	 "TABLESPACE_NAME:v64?",
	 .of_table = schema_partitions},
	{"SCHEMATA",
	 "CATALOG_NAME:v512 SCHEMA_NAME:v64 DEFAULT_CHARACTER_SET_NAME:v32 "
	 "DEFAULT_COLLATION_NAME:v64 SQL_PATH:v512? SCHEMA_COMMENT:v1024 DEFAULT_ENCRYPTION:v3!",
	 .all = schema_schemata},
	{"CHARACTER_SETS",
	 "CHARACTER_SET_NAME:v32 DEFAULT_COLLATE_NAME:v64 DESCRIPTION:v60 MAXLEN:i3",
	 .all = schema_character_sets},
	{"COLLATIONS",
	 "COLLATION_NAME:v64 CHARACTER_SET_NAME:v32? ID:i11? IS_DEFAULT:v3? "
	 "IS_COMPILED:v3 SORTLEN:i3 PAD_ATTRIBUTE:v9!",
	 .all = schema_collations},
	{"COLLATION_CHARACTER_SET_APPLICABILITY",
	 "COLLATION_NAME:v64 CHARACTER_SET_NAME:v32 FULL_COLLATION_NAME:v64 ID:i11 "
	 "IS_DEFAULT:v3",
	 .all = schema_collation_sets},
	{"ENGINES", "ENGINE:v64 SUPPORT:v8 COMMENT:v160 TRANSACTIONS:v3? XA:v3? SAVEPOINTS:v3?",
	 .all = schema_engines},
	{"GLOBAL_VARIABLES", "VARIABLE_NAME:v64 VARIABLE_VALUE:v4096", .all = schema_variables},
	{"SESSION_VARIABLES", "VARIABLE_NAME:v64 VARIABLE_VALUE:v4096", .all = schema_variables},
	{"GLOBAL_STATUS", "VARIABLE_NAME:v64 VARIABLE_VALUE:v4096", .all = schema_status},
	{"SESSION_STATUS", "VARIABLE_NAME:v64 VARIABLE_VALUE:v4096", .all = schema_status},
	{"USER_PRIVILEGES", "GRANTEE:v385 TABLE_CATALOG:v512 PRIVILEGE_TYPE:v64 IS_GRANTABLE:v3",
	 .all = schema_user_grants},
	{"PROCESSLIST",
	 "ID:i4 USER:v128 HOST:v64 DB:v64? COMMAND:v16 TIME:n7 STATE:v64? INFO:t? "
	 "TIME_MS:m22.3 STAGE:n2 MAX_STAGE:n2 PROGRESS:m7.3 MEMORY_USED:i7 "
	 "MAX_MEMORY_USED:i7 EXAMINED_ROWS:n7 QUERY_ID:i4 INFO_BINARY:b? TID:i4",
	 .all = schema_processes},
	{"PLUGINS",
	 "PLUGIN_NAME:v64 PLUGIN_VERSION:v20 PLUGIN_STATUS:v16 PLUGIN_TYPE:v80 "
	 "PLUGIN_TYPE_VERSION:v20 PLUGIN_LIBRARY:v64? PLUGIN_LIBRARY_VERSION:v20? "
	 "PLUGIN_AUTHOR:v64? PLUGIN_DESCRIPTION:t? PLUGIN_LICENSE:v80 LOAD_OPTION:v64 "
	 "PLUGIN_MATURITY:v12 PLUGIN_AUTH_VERSION:v80?",
	 .all = schema_plugins},
	{"APPLICABLE_ROLES", "GRANTEE:v385 ROLE_NAME:v128 IS_GRANTABLE:v3 IS_DEFAULT:v3?",
	 .all = NULL},
	{"COLUMN_PRIVILEGES",
	 "GRANTEE:v385 TABLE_CATALOG:v512 TABLE_SCHEMA:v64 TABLE_NAME:v64 COLUMN_NAME:v64 "
	 "PRIVILEGE_TYPE:v64 IS_GRANTABLE:v3",
	 .all = NULL},
	{"ENABLED_ROLES", "ROLE_NAME:v128?", .all = NULL},
	{"EVENTS",
	 "EVENT_CATALOG:v64 EVENT_SCHEMA:v64 EVENT_NAME:v64 DEFINER:v384 TIME_ZONE:v64 "
	 "EVENT_BODY:v8 EVENT_DEFINITION:t EVENT_TYPE:v9 EXECUTE_AT:d? "
	 "INTERVAL_VALUE:v256? INTERVAL_FIELD:v18? SQL_MODE:v8192 STARTS:d? ENDS:d? "
	 "STATUS:v18 ON_COMPLETION:v12 CREATED:d LAST_ALTERED:d LAST_EXECUTED:d? "
	 "EVENT_COMMENT:v64 ORIGINATOR:i10 CHARACTER_SET_CLIENT:v32 "
	 "COLLATION_CONNECTION:v64 DATABASE_COLLATION:v64",
	 .of_routine = schema_event},
	{"FILES",
	 "FILE_ID:i4 FILE_NAME:v512? FILE_TYPE:v20 TABLESPACE_NAME:v64? TABLE_CATALOG:v64 "
	 "TABLE_SCHEMA:v64? TABLE_NAME:v64? LOGFILE_GROUP_NAME:v64? "
	 "LOGFILE_GROUP_NUMBER:i4? ENGINE:v64 FULLTEXT_KEYS:v64? DELETED_ROWS:i4? "
	 "UPDATE_COUNT:i4? FREE_EXTENTS:i4? TOTAL_EXTENTS:i4? EXTENT_SIZE:i4 "
	 "INITIAL_SIZE:u21? MAXIMUM_SIZE:u21? AUTOEXTEND_SIZE:u21? CREATION_TIME:d? "
	 "LAST_UPDATE_TIME:d? LAST_ACCESS_TIME:d? RECOVER_TIME:i4? "
	 "TRANSACTION_COUNTER:i4? VERSION:u21? ROW_FORMAT:v10? TABLE_ROWS:u21? "
	 "AVG_ROW_LENGTH:u21? DATA_LENGTH:u21? MAX_DATA_LENGTH:u21? INDEX_LENGTH:u21? "
	 "DATA_FREE:u21? CREATE_TIME:d? UPDATE_TIME:d? CHECK_TIME:d? CHECKSUM:u21? "
	 "STATUS:v20 EXTRA:v255?",
	 .all = NULL},
	{"INNODB_LOCKS",
	 "lock_id:v81 lock_trx_id:u21 lock_mode:v8 lock_type:v6 lock_table:v1024 "
	 "lock_index:v1024? lock_space:n11? lock_page:n11? lock_rec:n11? lock_data:v8192?",
	 .all = schema_locks},
	{"INNODB_LOCK_WAITS",
	 "requesting_trx_id:u21 requested_lock_id:v81 blocking_trx_id:u21 "
	 "blocking_lock_id:v81",
	 .all = schema_locks},
	{"INNODB_SYS_TABLES",
	 "TABLE_ID:u21 NAME:v655 FLAG:n11 N_COLS:n11 SPACE:n11 ROW_FORMAT:v10? "
	 "ZIP_PAGE_SIZE:n11 SPACE_TYPE:v6?",
	 .all = NULL},
	{"INNODB_SYS_TABLESPACES",
	 "SPACE:n11 NAME:v655 FLAG:n11 ROW_FORMAT:v22? PAGE_SIZE:n11 FILENAME:v512 "
	 "FS_BLOCK_SIZE:n11 FILE_SIZE:u21 ALLOCATED_SIZE:u21",
	 .all = NULL},
	{"INNODB_TABLES",
	 "TABLE_ID:u? NAME:v655 FLAG:n? N_COLS:n SPACE:i? ROW_FORMAT:v12? ZIP_PAGE_SIZE:w "
	 "SPACE_TYPE:v10? INSTANT_COLS:n? TOTAL_ROW_VERSIONS:n?",
	 .of_table = schema_innodb_tables},
	{"INNODB_TRX",
	 "trx_id:u21 trx_state:v13 trx_started:d trx_requested_lock_id:v81? "
	 "trx_wait_started:d? trx_weight:u21 trx_mysql_thread_id:u21 trx_query:v1024? "
	 "trx_operation_state:v64? trx_tables_in_use:u21 trx_tables_locked:u21 "
	 "trx_lock_structs:u21 trx_lock_memory_bytes:u21 trx_rows_locked:u21 "
	 "trx_rows_modified:u21 trx_concurrency_tickets:u21 trx_isolation_level:v16 "
	 "trx_unique_checks:n1 trx_foreign_key_checks:n1 trx_last_foreign_key_error:v256? "
	 "trx_is_read_only:n1 trx_autocommit_non_locking:n1 trx_node:v64! trx_user:v128?!",
	 .all = schema_locks},
	{"KEYWORDS", "WORD:v64? RESERVED:n?!", .all = schema_keywords},
	{"PARAMETERS",
	 "SPECIFIC_CATALOG:v512 SPECIFIC_SCHEMA:v64 SPECIFIC_NAME:v64 "
	 "ORDINAL_POSITION:n21 PARAMETER_MODE:v5? PARAMETER_NAME:v64? DATA_TYPE:v64 "
	 "CHARACTER_MAXIMUM_LENGTH:n21? CHARACTER_OCTET_LENGTH:n21? "
	 "NUMERIC_PRECISION:n21? NUMERIC_SCALE:n21? DATETIME_PRECISION:u21? "
	 "CHARACTER_SET_NAME:v64? COLLATION_NAME:v64? DTD_IDENTIFIER:t ROUTINE_TYPE:v9",
	 .of_routine = schema_parameters},
	{"PROFILING",
	 "QUERY_ID:n20 SEQ:n20 STATE:v30 DURATION:m9.6 CPU_USER:m9.6? CPU_SYSTEM:m9.6? "
	 "CONTEXT_VOLUNTARY:n20? CONTEXT_INVOLUNTARY:n20? BLOCK_OPS_IN:n20? "
	 "BLOCK_OPS_OUT:n20? MESSAGES_SENT:n20? MESSAGES_RECEIVED:n20? "
	 "PAGE_FAULTS_MAJOR:n20? PAGE_FAULTS_MINOR:n20? SWAPS:n20? SOURCE_FUNCTION:v30? "
	 "SOURCE_FILE:v20? SOURCE_LINE:n20?",
	 .all = NULL},
	{"ROUTINES",
	 "SPECIFIC_NAME:v64 ROUTINE_CATALOG:v512 ROUTINE_SCHEMA:v64 ROUTINE_NAME:v64 "
	 "ROUTINE_TYPE:v13 DATA_TYPE:v64 CHARACTER_MAXIMUM_LENGTH:n21? "
	 "CHARACTER_OCTET_LENGTH:n21? NUMERIC_PRECISION:n21? NUMERIC_SCALE:n21? "
	 "DATETIME_PRECISION:u21? CHARACTER_SET_NAME:v64? COLLATION_NAME:v64? "
	 "DTD_IDENTIFIER:t? ROUTINE_BODY:v8 ROUTINE_DEFINITION:t? EXTERNAL_NAME:v64? "
	 "EXTERNAL_LANGUAGE:v64? PARAMETER_STYLE:v8 IS_DETERMINISTIC:v3 "
	 "SQL_DATA_ACCESS:v64 SQL_PATH:v64? SECURITY_TYPE:v7 CREATED:d LAST_ALTERED:d "
	 "SQL_MODE:v8192 ROUTINE_COMMENT:t DEFINER:v384 CHARACTER_SET_CLIENT:v32 "
	 "COLLATION_CONNECTION:v64 DATABASE_COLLATION:v64",
	 .of_routine = schema_routine},
	{"SCHEMA_PRIVILEGES",
	 "GRANTEE:v385 TABLE_CATALOG:v512 TABLE_SCHEMA:v64 PRIVILEGE_TYPE:v64 "
	 "IS_GRANTABLE:v3",
	 .all = schema_database_grants},
	{"TABLESPACES",
	 "TABLESPACE_NAME:v64 ENGINE:v64 TABLESPACE_TYPE:v64? LOGFILE_GROUP_NAME:v64? "
	 "EXTENT_SIZE:u21? AUTOEXTEND_SIZE:u21? MAXIMUM_SIZE:u21? NODEGROUP_ID:u21? "
	 "TABLESPACE_COMMENT:v2048?",
	 .all = NULL},
	{"TABLE_PRIVILEGES",
	 "GRANTEE:v385 TABLE_CATALOG:v512 TABLE_SCHEMA:v64 TABLE_NAME:v64 "
	 "PRIVILEGE_TYPE:v64 IS_GRANTABLE:v3",
	 .all = schema_table_grants},
	{"COLUMN_STATISTICS", "SCHEMA_NAME:v64 TABLE_NAME:v64 COLUMN_NAME:v64 HISTOGRAM:t",
	 .all = NULL},
	{MYSQL_PREFIX "columns_priv",
	 "Host:v255 Db:v64 User:v128 Table_name:v64 Column_name:v64 Timestamp:s? Column_priv:v31",
	 .all = NULL},
	{MYSQL_PREFIX "db",
	 "Host:v255 Db:v64 User:v128 Select_priv:v1 Insert_priv:v1 Update_priv:v1 Delete_priv:v1 "
	 "Create_priv:v1 Drop_priv:v1 Grant_priv:v1 References_priv:v1 Index_priv:v1 Alter_priv:v1 "
	 "Create_tmp_table_priv:v1 Lock_tables_priv:v1 Create_view_priv:v1 Show_view_priv:v1 "
	 "Create_routine_priv:v1 Alter_routine_priv:v1 Execute_priv:v1 Event_priv:v1 "
	 "Trigger_priv:v1",
	 .all = schema_database_grants},
	{MYSQL_PREFIX "func", "name:v64 ret:n1 dl:v128 type:v9", .all = NULL},
	{MYSQL_PREFIX "help_topic",
	 "help_topic_id:n10 name:v64 help_category_id:n5 description:t example:t url:t",
	 .all = NULL},
	{MYSQL_PREFIX "plugin", "name:v64 dl:v128", .all = NULL},
	{MYSQL_PREFIX "procs_priv",
	 "Host:v255 Db:v64 User:v128 Routine_name:v64 Routine_type:v9 Grantor:v288 Proc_priv:v27 "
	 "Timestamp:s?",
	 .all = NULL},
	{MYSQL_PREFIX "tables_priv",
	 "Host:v255 Db:v64 User:v128 Table_name:v64 Grantor:v288 Timestamp:s? Table_priv:v98 "
	 "Column_priv:v31",
	 .all = schema_table_grants},
	{MYSQL_PREFIX "time_zone", "Time_zone_id:n10 Use_leap_seconds:v1", .all = schema_zones},
	{MYSQL_PREFIX "time_zone_name", "Name:v64 Time_zone_id:n10", .all = schema_zones},
	{MYSQL_PREFIX "user",
	 "Host:v255 User:v128 Select_priv:v1 Insert_priv:v1 Update_priv:v1 Delete_priv:v1 "
	 "Create_priv:v1 Drop_priv:v1 Reload_priv:v1 Shutdown_priv:v1 Process_priv:v1 File_priv:v1 "
	 "Grant_priv:v1 References_priv:v1 Index_priv:v1 Alter_priv:v1 Show_db_priv:v1 "
	 "Super_priv:v1 Create_tmp_table_priv:v1 Lock_tables_priv:v1 Execute_priv:v1 "
	 "Repl_slave_priv:v1 Repl_client_priv:v1 Create_view_priv:v1 Show_view_priv:v1 "
	 "Create_routine_priv:v1 Alter_routine_priv:v1 Create_user_priv:v1 Event_priv:v1 "
	 "Trigger_priv:v1 Create_tablespace_priv:v1 ssl_type:v9 ssl_cipher:b x509_issuer:b "
	 "x509_subject:b max_questions:n10 max_updates:n10 max_connections:n10 "
	 "max_user_connections:n10 plugin:v64 authentication_string:t? password_expired:v1 "
	 "password_last_changed:s? password_lifetime:n5? account_locked:v1 Create_role_priv:v1 "
	 "Drop_role_priv:v1 Password_reuse_history:n5? Password_reuse_time:n5? "
	 "Password_require_current:v1? User_attributes:j?",
	 .all = schema_user_grants},
};

static const char *name_of(const struct schema_source *t)
{
	return strchr(t->name, '.') ? t->name + strlen(MYSQL_PREFIX) : t->name;
}

static const char *database_of(const struct schema_source *t)
{
	return strchr(t->name, '.') ? "mysql" : "information_schema";
}

const struct schema_source *schema_source_named(struct slice name)
{
	for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
		if (slice_eq_nocase(slice_str(tables[i].name), name))
			return &tables[i];
	}
	return NULL;
}

static void put_own_columns(struct schema_rows *r, const struct schema_source *source)
{
	const struct scope_table *s = schema_scope(r->m, source, slice_str(""));
	struct my_column *columns = s ? emit_memory(r->m, s->columns_n * sizeof *columns) : NULL;
	struct catalog_table t = {
		.table = {.name = slice_str(name_of(source)), .columns = columns}};

	for (uint32_t i = 0; columns && i < s->columns_n; i++) {
		const struct scope_column *c = &s->columns[i];
		if (!(c->flags & MY_INVISIBLE))
			columns[t.table.columns_n++] = (struct my_column){
				.name = c->name, .type = c->type, .flags = c->flags};
	}
	r->database = slice_str(database_of(source));
	schema_columns(r, &t);
}

void schema_own_tables(struct schema_rows *r, const char *database)
{
	for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
		if (strcmp(database_of(&tables[i]), database) != 0 ||
		    !schema_admits_name(r, slice_str(name_of(&tables[i]))))
			continue;
		if (r->source->of_table == schema_columns)
			put_own_columns(r, &tables[i]);
		if (r->source->of_table != schema_tables)
			continue;
		schema_row(r);
		schema_word(r, "def");
		schema_word(r, database);
		schema_word(r, name_of(&tables[i]));
		schema_word(r, "SYSTEM VIEW");
		schema_word(r, "MEMORY");
		schema_number(r, 11);
		schema_word(r, "Fixed");
		if (schema_is_compat(r->m)) {
			schema_skip(r, 12);
			schema_word(r, ""); /* CREATE_OPTIONS */
			schema_word(r, ""); /* TABLE_COMMENT */
		}
	}
	schema_end(r);
}

static struct my_type type_of(const char *spec)
{
	static const struct {
		char letter;
		uint8_t base;
	} letters[] = {{'v', MY_VARCHAR},  {'t', MY_LONGTEXT},	{'b', MY_BLOB},
		       {'n', MY_INT},	   {'i', MY_BIGINT},	{'u', MY_BIGINT},
		       {'d', MY_DATETIME}, {'m', MY_DECIMAL},	{'f', MY_DOUBLE},
		       {'w', MY_INT},	   {'s', MY_TIMESTAMP}, {'j', MY_JSON},
		       {'z', MY_NULL}};
	size_t i = 0;
	char *end;

	while (letters[i].letter != spec[0])
		i++;
	struct my_type t = my_type((enum my_base)letters[i].base);
	unsigned long length = strtoul(spec + 1, &end, 10);
	if (my_type_moment(t))
		t.scale = (uint8_t)length;
	else if (length)
		t.length = (uint32_t)length;
	if (*end == '.')
		t.scale = (uint8_t)strtoul(end + 1, NULL, 10);
	t.is_unsigned = spec[0] == 'u' || spec[0] == 'w';
	if (my_type_text(t))
		t.collation = COLLATION_NAMES;
	return t;
}

static bool sorts_lower(struct slice column)
{
	static const char *const names[] = {
		"SCHEMA_NAME", "TABLE_SCHEMA",	  "TABLE_NAME",		  "COLUMN_NAME",
		"INDEX_NAME",  "CONSTRAINT_NAME", "REFERENCED_TABLE_NAME"};

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
		if (slice_is(column, names[i]))
			return true;
	return false;
}

struct scope_table *schema_scope(struct emit *m, const struct schema_source *t, struct slice alias)
{
	struct scope_table *s = emit_memory(m, sizeof *s);
	struct scope_column *columns = emit_memory(m, SCHEMA_COLUMNS_MAX * sizeof *columns);
	const struct schema_form form = schema_form_of(m, t);
	const char *at = form.columns;

	if (!s || !columns)
		return NULL;
	s->name = alias.n ? emit_keep(m, alias) : slice_str(name_of(t));
	s->database = slice_str(database_of(t));
	s->columns = columns;
	while (*at) {
		struct scope_column *c = &columns[s->columns_n++];
		size_t name = strcspn(at, ":"), n = strcspn(at, " ");
		c->name = slice_of(at, name);
		c->keeps_name = form.is_view;
		c->sorts_lower = form.is_view && sorts_lower(c->name);
		c->type = type_of(at + name + 1);
		c->flags = (memchr(at, '?', n) ? 0 : MY_NOT_NULL) |
			   (memchr(at, '!', n) ? MY_INVISIBLE : 0);
		at += n + (at[n] == ' ');
	}
	return s;
}
