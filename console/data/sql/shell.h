/* The core of `drover sql`: splits a text into statements, sends them, and prints the results.
 *
 * Each statement is a request of its own. In a script, however, the statements from BEGIN to COMMIT
 * are collected and sent as one request, which is executed completely or not at all; their results
 * are printed at COMMIT. ROLLBACK discards them. At the prompt, statements between BEGIN and COMMIT
 * are sent and answered at once, as steps of a transaction (common/proto/sql.h), unless `collects`
 * is set.
 *
 * A script that stops half-way reports how far it has been executed. Text that is not UTF-8 is
 * refused before any of it is sent. The shell itself implements PRAGMA foreign_keys=OFF, with which
 * SQLite's dumps begin: it applies to the requests that follow (console/data/sql/pragma.h).
 *
 * The input is either a whole script (shell_script, which stops at the first error) or single lines
 * as they are typed (shell_line, which continues after an error). Both accept the commands of
 * console/data/sql/commands.h. Requests are sent through `execute`, so that the shell can be tested
 * without a cluster.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_SQL_SHELL_H
#define DROVER_CONSOLE_DATA_SQL_SHELL_H

#include "common/client.h"
#include "console/data/sql/print.h"
#include "console/data/sql/script.h"

#define SHELL_STATEMENTS_MAX 100000 /* in one transaction */
#define SHELL_DEPTH_MAX 8	    /* nesting of scripts that run scripts */

struct shell;

/* Sends one request. Returns 0 or the answer's status with *e filled, like client_wait. *ret_answer
 * is filled if an answer arrived; otherwise its `statement` is 0 and its `offset` is -1. */
typedef int shell_execute(void *ctx, const struct shell *s,
			  const struct client_statement *statements, size_t n, struct buf *ret_body,
			  struct sql_answer *ret_answer, struct err *e);

/* The same for the answer after a part (sql_answer.stream); with `cancel`, for an early end. */
typedef int shell_fetch(void *ctx, struct sql_stream stream, bool cancel, struct buf *ret_body,
			struct sql_answer *ret_answer, struct err *e);

struct shell_item;

struct shell {
	shell_execute *execute;
	shell_fetch *fetch; /* NULL: `execute` never asks for a stream */
	void *ctx;
	struct print_options print;
	FILE *errors;	    /* receives errors and notes */
	const char *source; /* the script's name in messages; NULL: typed input */
	char namespace[SQL_NAMESPACE_MAX];
	enum sql_level level;
	uint32_t node; /* 0: any */
	bool timing;
	/* Collect the statements from BEGIN to COMMIT into one request for typed input too. This is
	 * for callers whose requests are independent of each other. */
	bool collects;
	bool no_foreign_keys; /* PRAGMA foreign_keys=OFF: `execute` sends SQL_NO_FOREIGN_KEYS */
	bool left;	      /* the user has asked to leave */
	unsigned depth;	      /* number of nested scripts that are running */
	/* Private: */
	enum sql_step step; /* role of the current request in the typed transaction */
	bool in_transaction;
	bool begun;	     /* a step of the transaction has been sent */
	struct slice script; /* the running script; p is NULL for typed input */
	struct buf typed;    /* lines of an incomplete statement */
	struct buf asked;    /* the SQL of a command */
	struct buf texts;    /* the collected statements, back to back */
	struct shell_item *items;
	size_t items_n;
	size_t done_to; /* offset in the script of the first statement that has not been executed */
	bool done_some;
	struct buf body;
};

void shell_init(struct shell *s, shell_execute *execute, void *ctx);
void shell_done(struct shell *s);

/* Runs a whole script. Returns 0, or the error that stopped it, which has been printed on
 * s->errors. */
int shell_script(struct shell *s, const char *source, struct slice script, struct err *e);

enum shell_state {
	SHELL_READY, /* nothing is incomplete */
	SHELL_MORE,  /* a statement is not complete */
	SHELL_QUIT,
};
/* Processes one typed line, without its newline. */
enum shell_state shell_line(struct shell *s, const char *line);
/* For ^C: discards the lines of the incomplete statement; the transaction stays. */
void shell_cancel_line(struct shell *s);

/* "main> ", "main*> " inside a transaction, "   -> " after an incomplete statement. */
void shell_prompt(const struct shell *s, char *ret_text, size_t size);

/* Number of collected statements of a transaction; 0 outside of one. */
size_t shell_collected(const struct shell *s);

/* Rolls back an open transaction. Call it when there is no more typed input. */
void shell_leave(struct shell *s);

const char *sql_level_name(enum sql_level level);
bool sql_level_parse(const char *text, enum sql_level *ret_level);

#endif
