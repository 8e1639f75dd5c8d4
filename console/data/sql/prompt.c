#include "console/data/sql/prompt.h"

#include "console/cli/cli.h"
#include "console/cli/home.h"
#include "console/text/terminal.h"
#include "console/text/words.h"

#include <histedit.h>
#include <locale.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static volatile sig_atomic_t interrupted;

bool prompt_interrupted(void)
{
	return interrupted != 0;
}

static void on_interrupt(int number)
{
	(void)number;
	interrupted = 1;
}

struct prompt {
	struct shell *shell;
	EditLine *el;
	History *history;
	HistEvent event;
	char history_path[1024];
	char text[SQL_NAMESPACE_MAX + 8];
	bool cancelled; /* ^C was pressed while the line was edited */
};

bool prompt_history_path(char *ret_path, size_t size)
{
	return home_state("history", ret_path, size) && home_make_dir(ret_path);
}

static char *prompt_text(EditLine *el)
{
	struct prompt *p;

	el_get(el, EL_CLIENTDATA, &p);
	shell_prompt(p->shell, p->text, sizeof p->text);
	return p->text;
}

static unsigned char cancel_line(EditLine *el, int ch)
{
	struct prompt *p;

	(void)ch;
	el_get(el, EL_CLIENTDATA, &p);
	p->cancelled = true;
	return CC_EOF;
}

static void history_open(struct prompt *p)
{
	p->history = history_init();
	if (!p->history)
		return;
	history(p->history, &p->event, H_SETSIZE, PROMPT_HISTORY_MAX);
	history(p->history, &p->event, H_SETUNIQUE, 1);
	if (prompt_history_path(p->history_path, sizeof p->history_path))
		history(p->history, &p->event, H_LOAD, p->history_path);
	else
		p->history_path[0] = 0;
	el_set(p->el, EL_HIST, history, p->history);
}

static void history_close(struct prompt *p)
{
	if (!p->history)
		return;
	if (p->history_path[0]) {
		/* The history may contain secrets. */
		mode_t before = umask(077);
		history(p->history, &p->event, H_SAVE, p->history_path);
		umask(before);
	}
	history_end(p->history);
}

static int editor_open(struct prompt *p, struct err *e)
{
	p->el = el_init("drover", stdin, stdout, stderr);
	if (!p->el)
		return err_set(e, ERR_IO,
			       "the terminal does not support line editing; use -e or -f");
	el_set(p->el, EL_CLIENTDATA, p);
	el_set(p->el, EL_PROMPT, prompt_text);
	el_set(p->el, EL_EDITOR, "emacs");
	el_set(p->el, EL_SIGNAL, 0);
	history_open(p);
	/* While a line is edited, ^C arrives as a key, so that it discards only that line. */
	el_set(p->el, EL_ADDFN, "drover-cancel", "Discard the line", cancel_line);
	el_set(p->el, EL_BIND, "^C", "drover-cancel", NULL);
	el_set(p->el, EL_BIND, "^R", "em-inc-search-prev", NULL);
	el_set(p->el, EL_SETTY, "-d", "intr=", NULL);
	return 0;
}

/* Returns false at the end of the input. */
static bool take_line(struct prompt *p)
{
	int n = 0;
	const char *line;

	p->cancelled = false;
	interrupted = 0;
	line = el_gets(p->el, &n);
	/* ^C arrives as a key, or on some terminals as a signal. */
	if (p->cancelled || (!line && interrupted)) {
		fputs("^C\n", stdout);
		el_reset(p->el);
		shell_cancel_line(p->shell);
		return true;
	}
	if (!line || n <= 0) {
		putchar('\n'); /* what follows begins its own line */
		return false;
	}
	if (strspn(line, " \t\n") < (size_t)n && p->history && !words_have_password(line))
		history(p->history, &p->event, H_ENTER, line);
	char *copy = strndup(line, strcspn(line, "\n"));
	if (!copy)
		return false;
	interrupted = 0;
	enum shell_state state = shell_line(p->shell, copy);
	free(copy);
	return state != SHELL_QUIT;
}

int prompt_run(struct shell *s, struct err *e)
{
	struct prompt p = {.shell = s};
	struct sigaction on = {.sa_handler = on_interrupt}, before;
	int rc;

	setlocale(LC_CTYPE, "");
	terminal_remember();
	terminal_guard("", 0);
	rc = editor_open(&p, e);
	if (rc)
		return rc;
	sigaction(SIGINT, &on, &before);
	printf("Statements end with a semicolon. Type help for commands, exit to quit.\n");
	/* SIGTERM may have come while a statement ran, and have a handler (cli_catch_end). */
	while (!cli_interrupted() && take_line(&p))
		;
	shell_leave(s);
	sigaction(SIGINT, &before, NULL);
	history_close(&p);
	el_end(p.el);
	terminal_release();
	return 0;
}
