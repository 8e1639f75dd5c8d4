/* The tree of a statement in MySQL's SQL, and the memory that it lives in.
 *
 * All nodes are one struct, in lists of children, so that one function can walk any tree. A node's
 * kind says what it is and which children it has, in the order of the table below; clauses that the
 * text does not have are missing, and are asked for by kind (ast_find).
 *
 * - `at` and `n` are the node's place in the text, its parentheses included: the text there is what
 *   MySQL calls a column without an alias.
 * - `text` is a value as it is meant: without quotes, escapes and doubled quotes. It points into
 *   the statement's text where nothing had to be changed, so that must live as long as the tree.
 *   \% and \_ stay as they are, as in MySQL, for LIKE.
 * - `word` is a keyword or an operator (words.h): it tells nodes of one kind apart.
 * - A tree is at most AST_HEIGHT_MAX high and has at most AST_NODES_MAX nodes, so a recursion over
 *   it ends. Long chains of AND, OR, || and UNION are one node with many children.
 *
 * Pure C; a tree belongs to whoever has its `struct ast_memory`.
 */
#ifndef DROVER_COMMON_MYSQL_PARSE_TREE_H
#define DROVER_COMMON_MYSQL_PARSE_TREE_H

#include "common/buf.h"
#include "common/mysql/parse/words.h"

#define AST_HEIGHT_MAX 1000
#define AST_NODES_MAX (2u << 20) /* 96 MiB */

/* [x]: may be missing; x…: any number of them. `query` is SELECT, VALUES, TABLE_QUERY or COMPOUND,
 * `x` an expression. Flags are named after a +. */
#define AST_KINDS(X)                                                                                 \
	/* --- expressions --- */                                                                    \
	X(INTEGER) /* text: digits, of any number */                                                 \
	X(DECIMAL) /* text: 1.50 */                                                                  \
	X(FLOAT)   /* text: 1e3 */                                                                   \
	X(TEXT)	   /* text; [TEXT…]: its parts, where 'a' 'b' was written for 'ab' */              \
	X(HEX)	   /* text: the digits; +QUOTED: x'1f', not 0x1f */                                  \
	X(BITS)	   /* text: the digits; +QUOTED: b'1', not 0b1 */                                    \
	X(NULL)                                                                                      \
	X(TRUE)                                                                                      \
	X(FALSE)                                                                                     \
	X(INTRODUCED) /* _latin1'a'. text: latin1; TEXT, HEX or BITS */                              \
	X(MOMENT)     /* DATE '2024-01-05'. word: DATE, TIME, TIMESTAMP; text */                     \
	X(PARAM)      /* number: how many come before it in the text that is parsed */               \
	X(COLUMN)     /* text: its name; [QUALIFIER] */                                              \
	X(QUALIFIER)  /* text: a table's or a database's name; [QUALIFIER]: the one before it */     \
	X(STAR)	      /* [QUALIFIER] */                                                              \
	X(VARIABLE)   /* @a. text */                                                                 \
	X(SYSTEM) /* @@a. text; word: GLOBAL, SESSION, PERSIST, PERSIST_ONLY, 0; [QUALIFIER] */      \
	X(ASSIGN) /* a := x, a = x in SET. COLUMN, VARIABLE or SYSTEM; x */                          \
	/* An operator, also LIKE (x, pattern, [escape]), BETWEEN, IN (x, LIST or SUBQUERY), IS      \
	 * (x, NULL, TRUE or FALSE), BINARY. word: the operator; x…: one or more; +NOT: x NOT LIKE \
	 * y. S_CONCAT is || where it joins texts. */                                                \
	X(OP)                                                                                        \
	X(LIST)	    /* x… */                                                                       \
	X(ANY)	    /* the right side of a comparison. word: ANY, ALL; query */                      \
	X(SUBQUERY) /* query */                                                                      \
	X(EXISTS)   /* query */                                                                      \
	X(ROW)	    /* x… */                                                                       \
	X(CASE)	    /* [OPERAND], WHEN…, [ELSE] */                                                 \
	X(OPERAND)  /* x */                                                                          \
	X(WHEN)	    /* x, the result (in a CASE statement: BLOCK) */                                 \
	X(ELSE)	    /* the same without a condition */                                               \
	X(INTERVAL) /* word: the unit; x */                                                          \
	X(UNIT)	    /* as an argument of EXTRACT, TIMESTAMPADD, GET_FORMAT. word */                  \
	X(CAST)	    /* CAST(x AS type). x, TYPE; +LOCAL: as a variable, +IGNORE: not strictly */     \
	X(COLLATE)  /* text: the collation; x */                                                     \
	X(MATCH)    /* word: BOOLEAN, NATURAL, 0; +EXPANSION; LIST of columns, x */                  \
	X(DEFAULT)  /* [COLUMN] */                                                                   \
	X(INSERTED) /* VALUES(a) in ON DUPLICATE KEY UPDATE. COLUMN */                               \
	/* text: its name as written; [QUALIFIER], x…, [STAR], then [ORDER], [SEPARATOR], [LIMIT], \
	 * [USING]; +DISTINCT. Special syntax is kept as plain arguments: EXTRACT(UNIT, x),          \
	 * POSITION(what, where), TRIM(x, [what]) with word: BOTH, LEADING, TRAILING. */             \
	X(CALL)                                                                                      \
	X(SEPARATOR)  /* text */                                                                     \
	X(USING)      /* text: a character set; in a join: NAME… */                                \
	X(OVER)	      /* text: a window's name; CALL, [WINDOW]; +IGNORE_NULLS */                     \
	X(WINDOW)     /* text: its name; [BASE], [PARTITION], [ORDER], [FRAME] */                    \
	X(BASE)	      /* text: the window that it extends */                                         \
	X(PARTITION)  /* x… */                                                                     \
	X(FRAME)      /* word: ROWS, RANGE, GROUPS; BOUND, [BOUND] */                                \
	X(BOUND)      /* word: PRECEDING, FOLLOWING, CURRENT; [x], without: unbounded */             \
	X(JSON_VALUE) /* x, path, [TYPE], [ON_EMPTY], [ON_ERROR] */                                  \
	X(ON_EMPTY)   /* word: NULL, ERROR, DEFAULT; [x] */                                          \
	X(ON_ERROR)                                                                                  \
	/* --- queries --- */                                                                        \
	/* [WITH], ITEMS, [INTO], [FROM], [WHERE], [GROUP], [HAVING], [WINDOW…], [ORDER], [LIMIT], \
	 * [LOCK…]; +DISTINCT, FOUND_ROWS, STRAIGHT, … */                                        \
	X(SELECT)                                                                                    \
	X(VALUES)      /* word: ROW, 0; [WITH], ROW…, [ORDER], [LIMIT] */                          \
	X(TABLE_QUERY) /* TABLE t. [WITH], TABLE, [ORDER], [LIMIT] */                                \
	X(COMPOUND)    /* [WITH], query, BRANCH…, [ORDER], [LIMIT], [INTO], [LOCK…] */           \
	X(BRANCH)      /* word: UNION, EXCEPT, INTERSECT; query; +ALL */                             \
	X(WITH)	       /* CTE…; +RECURSIVE */                                                      \
	X(CTE)	       /* text: its name; [NAMES], query */                                          \
	X(ITEMS)       /* x, STAR or ALIAS… */                                                     \
	X(ALIAS)       /* text; x. Of a table: text, [NAMES] */                                      \
	X(NAMES)       /* NAME… */                                                                 \
	X(NAME)	       /* text; [QUALIFIER] */                                                       \
	X(INTO)	       /* word: OUTFILE, DUMPFILE, 0; text, [FORMAT] or VARIABLE, NAME… */         \
	X(FROM)	       /* TABLE, DERIVED, JOIN, JSON_TABLE…: those between commas */               \
	X(TABLE)       /* text; [QUALIFIER], [PARTITIONS], [ALIAS], [HINT…] */                     \
	X(PARTITIONS)  /* NAME… */                                                                 \
	X(HINT)	       /* word: USE, FORCE, IGNORE; [PURPOSE], NAME… */                            \
	X(PURPOSE)     /* word: JOIN, ORDER, GROUP */                                                \
	X(DERIVED)     /* query, [ALIAS]; +LATERAL */                                                \
	/* word: JOIN, LEFT, RIGHT, STRAIGHT_JOIN, S_COMMA (parentheses only); +NATURAL; left,       \
	 * right, [ON] or [USING] */                                                                 \
	X(JOIN)                                                                                      \
	X(ON)	      /* x */                                                                        \
	X(JSON_TABLE) /* x, path, FIELDS, [ALIAS] */                                                 \
	X(FIELDS)     /* FIELD, FIELDS (NESTED PATH, text)… */                                     \
	X(FIELD)      /* text: its name; +ORDINALITY, EXISTS; [TYPE], [TEXT], [ON_EMPTY]… */       \
	X(WHERE)      /* x */                                                                        \
	X(GROUP)      /* BY…; +ROLLUP */                                                           \
	X(HAVING)     /* x */                                                                        \
	X(ORDER)      /* BY… */                                                                    \
	X(BY)	      /* x; +DESC */                                                                 \
	X(LIMIT)      /* the count, [the offset]; +TIES */                                           \
	X(LOCK)	      /* word: UPDATE, SHARE; +NOWAIT, SKIP_LOCKED; [WAIT], [NAMES] */               \
	X(WAIT)	      /* x: seconds */                                                               \
	/* --- changes of rows --- */                                                                \
	/* word: INSERT, REPLACE; TABLE, [NAMES of COLUMN], ROWS, SET or query, [ALIAS],             \
	 * [UPSERT], [RETURNING]; +IGNORE */                                                         \
	X(INSERT)                                                                                    \
	X(ROWS) /* ROW… */                                                                         \
	/* ASSIGN…; as a statement also OPTION (NAMES, CHARSET), ISOLATION. There a plain name is  \
	 * SYSTEM, in a trigger's body COLUMN. */                                                    \
	X(SET)                                                                                       \
	X(UPSERT)    /* ASSIGN… */                                                                 \
	X(RETURNING) /* as ITEMS */                                                                  \
	X(UPDATE)    /* [WITH], FROM, SET, [WHERE], [ORDER], [LIMIT]; +IGNORE */                     \
	X(DELETE)  /* [WITH], [TARGETS], FROM, [WHERE], [ORDER], [LIMIT], [RETURNING]; +IGNORE */    \
	X(TARGETS) /* TABLE…: with several tables, those that lose rows */                         \
	/* text: the file; word: DATA, XML; TABLE, [FORMAT], [LIST of COLUMN, VARIABLE], [SET];      \
	 * +LOCAL, IGNORE, REPLACE */                                                                \
	X(LOAD)                                                                                      \
	X(FORMAT) /* OPTION…: CHARSET, TERMINATED, ENCLOSED or OPTIONALLY, ESCAPED; +LINES */      \
	/* --- definitions --- */                                                                    \
	/* TABLE, then COLUMN_DEF, KEY, FOREIGN, CHECK, OPTION…, [PARTITIONED], [query] or         \
	 * [LIKE_TABLE]; +TEMPORARY, IF_NOT_EXISTS, OR_REPLACE, IGNORE, REPLACE */                   \
	X(CREATE_TABLE)                                                                              \
	X(LIKE_TABLE) /* TABLE */                                                                    \
	X(COLUMN_DEF) /* text: its name; TYPE, OPTION, GENERATED, CHECK, REFERENCES…, [PLACE] */   \
	/* word: the type's usual name (INTEGER: INT); INTEGER…: length, decimals; or TEXT…: the \
	 * values of ENUM, SET; [OPTION CHARSET, COLLATE]; +UNSIGNED, ZEROFILL, BINARY, NATIONAL     \
	 */                                                                                          \
	X(TYPE)                                                                                      \
	/* Of a column, key, table … word: the option's first word; NOT NULL is NULL +NOT, ON      \
	 * UPDATE is UPDATE, DEFAULT CHARACTER SET is CHARSET. [x, NAME or NAMES] */                 \
	X(OPTION)                                                                                    \
	X(GENERATED) /* word: STORED, VIRTUAL; x */                                                  \
	X(CHECK)     /* text: its name; x; +NOT_ENFORCED */                                          \
	X(KEY)	     /* word: PRIMARY, UNIQUE, KEY, FULLTEXT, SPATIAL; text; PART…, OPTION… */   \
	X(PART)	     /* x: a COLUMN mostly, [INTEGER: its length]; +DESC */                          \
	X(FOREIGN)   /* text: its name; NAMES, REFERENCES */                                         \
	X(REFERENCES) /* TABLE, [NAMES], ON_CHANGE… */                                             \
	X(ON_CHANGE) /* word: DELETE, UPDATE, MATCH; UNIT: CASCADE, RESTRICT, SET (NULL), DEFAULT,   \
		      * NO (ACTION), FULL, PARTIAL, SIMPLE */                                        \
	/* word: RANGE, LIST, HASH, KEY; x…, [OPTION PARTITIONS], [PARTITIONED],                   \
	 * SHARE…; +LINEAR, COLUMNS */                                                             \
	X(PARTITIONED)                                                                               \
	X(SHARE)       /* a partition. text; [LESS_THAN or IN_VALUES], OPTION…, SHARE… */        \
	X(LESS_THAN)   /* x… */                                                                    \
	X(IN_VALUES)   /* x… */                                                                    \
	X(ALTER_TABLE) /* TABLE, ADD, DROP, MODIFY, … and OPTION… in their order; +IGNORE */     \
	X(ADD)	       /* COLUMN_DEF…, KEY, FOREIGN, CHECK, SHARE… or OPTION */                  \
	X(DROP)	  /* word: COLUMN, PRIMARY, KEY, FOREIGN, CHECK, CONSTRAINT, PARTITION; text */      \
	X(MODIFY) /* COLUMN_DEF */                                                                   \
	X(CHANGE) /* text: the old name; COLUMN_DEF */                                               \
	X(ALTER_PART)	/* word: COLUMN, KEY, CHECK, …; text; OPTION (+NOT: DROP DEFAULT) */       \
	X(RENAME)	/* word: COLUMN, KEY, TABLE; text; NAME or TABLE */                          \
	X(PLACE)	/* word: FIRST, AFTER; text */                                               \
	X(CREATE_INDEX) /* KEY, TABLE, OPTION…; +IF_NOT_EXISTS, OR_REPLACE */                      \
	X(DROP_INDEX)	/* text; TABLE, OPTION…; +IF_EXISTS */                                     \
	/* [OPTION ALGORITHM, DEFINER, SQL], TABLE, [NAMES], query, [OPTION CHECK];                  \
	 * +OR_REPLACE, IF_NOT_EXISTS, ALTER */                                                      \
	X(CREATE_VIEW)                                                                               \
	/* text; word: BEFORE, AFTER; [QUALIFIER], [OPTION DEFINER], UNIT: INSERT, UPDATE, DELETE;   \
	 * TABLE, [PLACE: FOLLOWS, PRECEDES], a statement */                                         \
	X(CREATE_TRIGGER)                                                                            \
	/* text; word: PROCEDURE, FUNCTION; [QUALIFIER], [OPTION DEFINER], PARAMETER…, [TYPE: what \
	 * a function returns], OPTION…, a statement; +OR_REPLACE, IF_NOT_EXISTS */                \
	X(CREATE_ROUTINE)                                                                            \
	X(PARAMETER) /* text; word: IN, OUT, INOUT; TYPE */                                          \
	/* text; word: CREATE, ALTER; [QUALIFIER], OPTION… (parse_event.c) */                      \
	X(EVENT)                                                                                     \
	X(CREATE_DATABASE) /* text; OPTION…; +IF_NOT_EXISTS, OR_REPLACE */                         \
	X(ALTER_DATABASE)  /* text; OPTION… */                                                     \
	/* word: TABLE, VIEW, DATABASE, TRIGGER; TABLE…; +TEMPORARY, IF_EXISTS, CASCADE, RESTRICT  \
	 */                                                                                          \
	X(DROP_OBJECTS)                                                                              \
	X(RENAME_TABLES) /* TABLE, TABLE…: from, to */                                             \
	X(TRUNCATE)	 /* TABLE */                                                                 \
	/* --- what a trigger's or routine's body has besides other statements --- */                \
	X(BLOCK) /* text: its label; a statement… */                                               \
	X(IF)	 /* WHEN…, [ELSE], with BLOCK */                                                   \
	/* With the word FOR: NAME, two bounds (+DESC) or a COLUMN or SUBQUERY, BLOCK */             \
	X(LOOP)	   /* word: LOOP, WHILE, REPEAT; text: its label; [x], BLOCK */                      \
	X(JUMP)	   /* word: LEAVE, ITERATE, RETURN; text or x */                                     \
	X(DECLARE) /* word: 0, CURSOR, HANDLER, CONDITION; NAMES, …  */                            \
	X(CURSOR)  /* word: OPEN, FETCH, CLOSE; text; NAME… */                                     \
	X(SIGNAL)  /* word: SIGNAL, RESIGNAL; text: a name, or +QUOTED the SQLSTATE; ASSIGN… */    \
	/* GET DIAGNOSTICS. [x: which condition], ASSIGN: VARIABLE or NAME, NAME… */               \
	X(DIAGNOSTICS)                                                                               \
	/* --- the session --- */                                                                    \
	X(ISOLATION)   /* word: GLOBAL, SESSION, 0; OPTION ISOLATION, READ, WRITE… */              \
	X(BEGIN)       /* OPTION READ, WRITE, SNAPSHOT… */                                         \
	X(END)	       /* word: COMMIT, ROLLBACK; +CHAIN, RELEASE */                                 \
	X(SAVEPOINT)   /* word: SAVEPOINT, RELEASE, ROLLBACK; text */                                \
	X(LOCK_TABLES) /* TABLE, UNIT (READ, WRITE, …)… */                                       \
	X(UNLOCK)                                                                                    \
	X(USE)	  /* text */                                                                         \
	X(INVOKE) /* CALL. text: the procedure; [QUALIFIER], [LIST] */                               \
	X(DO)	  /* x… */                                                                         \
	/* word: TABLES, COLUMNS, KEY, CREATE, …; UNIT: what SHOW CREATE asks for; [TABLE or       \
	 * NAME], [LIKE] or [WHERE], [LIMIT]; +FULL, GLOBAL, ALL (COUNT(*)) */                       \
	X(SHOW)                                                                                      \
	X(LIKE)	      /* x */                                                                        \
	X(DESCRIBE)   /* TABLE, [NAME or TEXT] */                                                    \
	X(EXPLAIN)    /* [OPTION FORMAT], a statement; +ANALYZE, EXTENDED */                         \
	X(KILL)	      /* word: CONNECTION, QUERY; x */                                               \
	X(MAINTAIN)   /* word: ANALYZE, OPTIMIZE, CHECK, REPAIR, CHECKSUM; TABLE… */               \
	X(PREPARE)    /* text: its name; x */                                                        \
	X(EXECUTE)    /* text; x… */                                                               \
	X(DEALLOCATE) /* text */                                                                     \
	/* A statement that is known by its first words only: GRANT, CREATE USER, … word:          \
	 * the first one; [UNIT: the second one] */                                                  \
	X(OTHER)

enum ast_kind {
	AST_NONE,
#define X(name) AST_##name,
	AST_KINDS(X)
#undef X
};

enum ast_flag {
	AST_F_NOT = 1 << 0,
	AST_F_DISTINCT = 1 << 1,
	AST_F_ALL = 1 << 2,
	AST_F_IGNORE = 1 << 3,
	AST_F_IF_EXISTS = 1 << 4,
	AST_F_IF_NOT_EXISTS = 1 << 5,
	AST_F_OR_REPLACE = 1 << 6,
	AST_F_TEMPORARY = 1 << 7,
	AST_F_REPLACE = 1 << 8, /* CREATE TABLE … REPLACE SELECT, LOAD DATA … REPLACE */
	AST_F_DESC = 1 << 9,
	AST_F_QUOTED = 1 << 10,
	AST_F_LOCAL = 1 << 11,
	/* From here on, bits mean one thing in each kind of node. */
	AST_F_LIFTED = 1 << 12, /* PARAM: it was a literal (agent/planner/expr/lift.h) */
	AST_F_ARRAY = 1 << 12,	/* CAST(x AS type ARRAY) */
	/* CALL, TABLE: it calls a stored function that reads the table being written
	 * (agent/planner/dml/live.h). */
	AST_F_LIVE = 1 << 23,
	AST_F_VARIES = 1 << 15, /* CALL: of a stored function, which must not be repeated */
	AST_F_OUT = 1 << 15,	/* COLUMN: it is the argument for an OUT parameter */
	/* COLUMN, in an INSERT into a view: it does not mean the underlying table's column of that
	 * name. */
	AST_F_NOT_OF_ROW = 1 << 20,
	AST_F_EXPANSION = 1 << 12,    /* MATCH: WITH QUERY EXPANSION */
	AST_F_IGNORE_NULLS = 1 << 12, /* OVER */
	AST_F_RECURSIVE = 1 << 12,    /* WITH */
	AST_F_ROLLUP = 1 << 12,	      /* GROUP */
	AST_F_LATERAL = 1 << 12,      /* DERIVED */
	AST_F_NATURAL = 1 << 12,      /* JOIN */
	AST_F_TIES = 1 << 12,	      /* LIMIT: FETCH … WITH TIES */
	AST_F_NOWAIT = 1 << 12,	      /* LOCK */
	AST_F_SKIP_LOCKED = 1 << 13,  /* LOCK */
	AST_F_FOUND_ROWS = 1 << 12,   /* SELECT SQL_CALC_FOUND_ROWS */
	AST_F_STRAIGHT = 1 << 13,     /* SELECT STRAIGHT_JOIN */
	AST_F_UNSIGNED = 1 << 12,     /* TYPE; INTEGER: the value of such a variable */
	AST_F_ZEROFILL = 1 << 13,     /* TYPE */
	AST_F_BINARY = 1 << 14,	      /* TYPE: compared by its bytes */
	AST_F_NATIONAL = 1 << 15,     /* TYPE */
	AST_F_NOT_ENFORCED = 1 << 12, /* CHECK */
	AST_F_KEY_NAME = 1 << 12,     /* FOREIGN: the name follows FOREIGN KEY */
	AST_F_COMPAT = 1 << 14,	      /* CREATE_TABLE, ALTER_TABLE: under mysql_compat */
	AST_F_STORED = 1 << 15,	      /* CREATE_TABLE: it is a stored definition */
	AST_F_LINEAR = 1 << 12,	      /* PARTITIONED */
	AST_F_COLUMNS = 1 << 13,      /* PARTITIONED BY RANGE COLUMNS */
	AST_F_ORDINALITY = 1 << 12,   /* FIELD */
	AST_F_EXISTS = 1 << 13,	      /* FIELD */
	AST_F_LINES = 1 << 12,	      /* OPTION of LOAD: of its lines, not of its fields */
	AST_F_ALTER = 1 << 12,	      /* CREATE_VIEW; CREATE_ROUTINE, which then has only OPTIONs */
	AST_F_CASCADE = 1 << 12,      /* DROP_OBJECTS */
	AST_F_RESTRICT = 1 << 13,     /* DROP_OBJECTS */
	AST_F_CHAIN = 1 << 12,	      /* END */
	AST_F_NO_CHAIN = 1 << 13,     /* END */
	AST_F_RELEASE = 1 << 14,      /* END */
	AST_F_FULL = 1 << 12,	      /* SHOW */
	AST_F_GLOBAL = 1 << 13,	      /* SHOW */
	AST_F_ANALYZE = 1 << 12,      /* EXPLAIN ANALYZE */
	AST_F_EXTENDED = 1 << 13,     /* EXPLAIN EXTENDED */
};

struct ast {
	uint32_t kind : 8;   /* enum ast_kind */
	uint32_t flags : 24; /* AST_F_* */
	uint16_t word;	     /* enum word, 0: none */
	uint16_t height;     /* 0 without children */
	uint32_t at, n;
	union {
		struct slice text; /* .p is NULL if there is none */
		uint64_t number;
	};
	struct ast *first; /* child */
	struct ast *next;  /* of the same parent */
};

/* The arena for trees. Initially zeroed; ast_release frees all trees at once. */
struct ast_memory {
	struct ast_chunk *chunks;
	uint8_t *p, *end;
	uint32_t nodes_n;
};

/* NULL: no memory. Aligned for a node. */
void *ast_allocate(struct ast_memory *m, size_t size_bytes);
/* Copies a string into the memory. Without memory, the copy is empty and its .p is NULL. */
struct slice ast_keep(struct ast_memory *memory, struct slice text);
size_t ast_bytes(const struct ast_memory *m);
void ast_release(struct ast_memory *m);
/* The same, but keeps the memory of a short statement for the next one. */
void ast_clear(struct ast_memory *m);

/* Whether the tree, which may be NULL, has a node of this kind; with this name, in any case. */
bool ast_has(const struct ast *tree, enum ast_kind kind);
bool ast_has_named(const struct ast *tree, enum ast_kind kind, struct slice name);
/* The first child of this kind, or NULL. */
struct ast *ast_find(const struct ast *parent, enum ast_kind kind);
struct ast *ast_option(const struct ast *parent, enum word word); /* the last such OPTION */
uint32_t ast_count(const struct ast *parent);			  /* of its children */
bool ast_is_query(const struct ast *x);
/* The first child that is a query, or NULL. */
const struct ast *ast_find_query(const struct ast *parent);

#endif
