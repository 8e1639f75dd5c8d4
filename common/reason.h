/* Why an operation has failed, more exactly than its ERR_* code says (common/err.h).
 *
 * A reason exists if some code acts on it, or if MySQL has an error number for it. Its position in
 * the table is its number on the wire, so new ones go at the end.
 */
#ifndef DROVER_COMMON_REASON_H
#define DROVER_COMMON_REASON_H

/* Name; MySQL's number and SQLSTATE, or 0 if the ERR_* code decides; MySQL's message with %s for
 * the error's object, or NULL if the error keeps its own. Comments name other fields that are set.
 */
/* clang-format off */
#define REASON_TABLE(X) \
	X(NONE, 0, "", NULL) \
	/* Constraints */ \
	X(DUPLICATE, 1062, "23000", "Duplicate entry for key '%s'") /* "t.a, t.b" or "index 'i'" */ \
	X(NOT_NULL, 1048, "23000", "Column '%s' cannot be null") \
	X(FOREIGN_KEY, 1452, "23000", "Cannot add or update a child row: a foreign key constraint fails") \
	X(CHECK, 4025, "23000", "CONSTRAINT `%s` failed") \
	X(COUNTER_RANGE, 167, "22003", "Out of range value for column '%s' at row 1") \
	X(KEY_TYPE, 1366, "HY000", "Incorrect integer value for a key") \
	/* Names */ \
	X(NO_TABLE, 1146, "42S02", NULL) /* object */ \
	X(NO_VIEW, 1051, "42S02", "Unknown table '%s'") \
	X(NO_COLUMN, 1054, "42S22", "Unknown column '%s' in 'field list'") \
	X(NO_INDEX, 1091, "42000", "Can't DROP '%s'; check that it exists") \
	X(NO_TRIGGER, 1360, "HY000", "Trigger does not exist") \
	X(NO_FUNCTION, 1305, "42000", "FUNCTION %s does not exist") \
	X(NO_WINDOW, 4009, "HY000", "Window specification with name %s is not defined") \
	X(NO_SAVEPOINT, 1305, "42000", "SAVEPOINT %s does not exist") \
	X(NO_NAMESPACE, 1049, "42000", "Unknown database '%s'") \
	X(NO_USER, 1396, "HY000", NULL) \
	X(NO_GRANT, 1141, "42000", NULL) \
	X(NO_VARIABLE, 1193, "HY000", NULL) \
	X(TABLE_EXISTS, 1050, "42S01", "Table '%s' already exists") \
	X(COLUMN_EXISTS, 1060, "42S21", "Duplicate column name '%s'") \
	X(INDEX_EXISTS, 1061, "42000", "Duplicate key name '%s'") \
	X(TRIGGER_EXISTS, 1359, "HY000", "Trigger already exists") \
	X(NAMESPACE_EXISTS, 1007, "HY000", "Can't create database '%s'; database exists") \
	X(USER_EXISTS, 1396, "HY000", NULL) \
	X(AMBIGUOUS_COLUMN, 1052, "23000", "Column '%s' is ambiguous") \
	/* Statements that SQLite cannot compile */ \
	X(SYNTAX, 1064, "42000", NULL) \
	X(VIEW_READ_ONLY, 1471, "HY000", "The target table is not insertable-into") \
	X(ARGUMENT_COUNT, 1582, "42000", "Incorrect parameter count in the call to native function '%s'") \
	X(VALUE_COUNT, 1136, "21S01", "Column count doesn't match value count") \
	X(SUBQUERY_WIDTH, 1241, "21000", NULL) \
	X(ROW_VALUE, 1241, "21000", "Operand should contain 1 column(s)") \
	X(AGGREGATE_MISUSE, 1111, "HY000", "Invalid use of group function") \
	X(ORDER_POSITION, 1054, "42S22", NULL) \
	X(NONDETERMINISTIC, 1901, "HY000", "Non-deterministic functions cannot be used in the GENERATED ALWAYS AS clause") \
	X(PRIMARY_KEYS, 1068, "42000", "Multiple primary key defined") \
	X(FOREIGN_KEY_MISMATCH, 0, "", NULL) \
	X(CTE_EXISTS, 4004, "HY000", "Duplicate query name `%s` in WITH clause") \
	X(CTE_CYCLE, 4005, "HY000", "No anchors for recursive WITH element '%s'") \
	X(CTE_RECURSION, 4008, "HY000", NULL) \
	X(WINDOW_FRAME, 4014, "HY000", "Unacceptable combination of window frame bound specifications") \
	X(WINDOW_RANGE, 4019, "HY000", "RANGE-type frame requires ORDER BY clause with single sort key") \
	X(WINDOW_MISUSE, 4015, "HY000", "Window function is allowed only in SELECT list and ORDER BY clause") \
	X(WINDOW_UNSUPPORTED, 1235, "42000", NULL) \
	X(TOO_DEEP, 1104, "42000", "The statement is too complex: its queries, calls and stored functions are nested too " \
				   "deeply for SQLite. Put inner queries into a WITH, or split it") \
	X(TOO_LARGE_EXPRESSION, 1104, "42000", NULL) \
	X(TOO_MANY_ARGUMENTS, 1104, "42000", "The statement is too complex: %s has more than 127 arguments") \
	X(TOO_MANY_TERMS, 1104, "42000", "The statement is too complex: it has more than 500 terms in a compound SELECT") \
	X(TOO_MANY_COLUMNS, 1117, "HY000", "Too many columns %s: the limit is 2000") \
	/* Values */ \
	X(INTEGER_RANGE, 1690, "22003", "BIGINT value is out of range") \
	X(DOUBLE_RANGE, 1690, "22003", NULL) \
	X(TOO_LONG, 1406, "22001", "Data too long for column") \
	X(BAD_STRING, 1366, "22007", NULL) \
	X(ESCAPE, 1210, "HY000", NULL) \
	X(NTILE, 4024, "HY000", "Argument of NTILE must be greater than 0") \
	X(REGEX, 1139, "42000", NULL) \
	X(REGEX_POSITION, 3686, "HY000", NULL) \
	/* Execution. Frameworks look for MySQL's words on a deadlock before they retry. */ \
	X(DEADLOCK, 1213, "40001", "Deadlock found when trying to get lock; try restarting transaction") \
	X(BLOCKED, 0, "", NULL) /* id: the blocker in system.transactions */ \
	X(TIME_LIMIT, 0, "", NULL) /* id: the limit in ms */ \
	X(REDEFINED, 1412, "HY000", "Table definition has changed, please retry transaction") \
	X(SCHEMA_CHANGE_RUNNING, 0, "", NULL) /* it continues while the client repeats the request */ \
	X(FILE_SYSTEM, 0, "", NULL) /* the namespace is a file system */ \
	X(PRECONDITION, 0, "", NULL) /* the statement has called precondition_failed() */ \
	X(USER_SHARD, 0, "", NULL) /* object: the shard in which the transaction has to begin */ \
	X(ACCESS, 3989, "HY000", NULL) /* the namespace is READ_ONLY or LOADING */ \
	/* These stay within a process. */ \
	X(UNSUPPORTED_GENERATED, 0, "", NULL) \
	X(UNSUPPORTED_KEY, 0, "", NULL) \
	X(UNSUPPORTED_IN_TRIGGER, 0, "", NULL) \
	X(UNKNOWN_NODE, 0, "", NULL) /* the client has no address for it */ \
	X(UNTRUSTED, 0, "", NULL) /* the peer has rejected our key */ \
	X(DAMAGED, 0, "", NULL) /* object: a file that no longer holds what was written */ \
	X(SLOW_INDEX, 0, "", NULL) /* a restore could not create it in time */
/* clang-format on */

enum reason {
#define X(name, number, state, message) REASON_##name,
	REASON_TABLE(X)
#undef X
		REASONS_END
};

#endif
