#include "console/watch/ui/drawing/screen.h"

#include "console/text/output.h"
#include "console/text/terminal.h"
#include "console/watch/ui/drawing/pane.h"
#include "console/watch/ui/drawing/key.h"
#include "console/watch/ui/drawing/flow.h"
#include "common/clock.h"

#include <curses.h>
#include <locale.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <term.h>
#include <termios.h>
#include <unistd.h>

/* What to send to the terminal when the process is killed by a signal. */
static struct {
	char text[TERMINAL_TEXT_MAX];
	size_t n;
} farewell;

static volatile sig_atomic_t continued;
static bool lent;
static struct flow flow;

#define KEY_FLOW_ANSWER (KEY_MAX + 1024)
#define LAST_ANSWER_MS 5000
#define FIRST_ANSWER_MS 300

/* tmux and screen would answer themselves, and have their own flow control. */
static void ask_terminal(void)
{
	if (getenv("TMUX") || getenv("STY") || !flow_ask(&flow, clock_mono_ms()))
		return;
	fputs(FLOW_REQUEST, stdout);
	fflush(stdout);
}

/* An answer that is on its way must not reach the shell. */
static void await_answer(void)
{
	uint64_t until_ms = flow.asked_ms + (flow.answers ? LAST_ANSWER_MS : FIRST_ANSWER_MS);
	struct pollfd in = {.fd = STDIN_FILENO, .events = POLLIN};
	wint_t c;

	while (flow.awaits && clock_mono_ms() < until_ms && poll(&in, 1, 10) >= 0 &&
	       !(in.revents & ~POLLIN))
		if (get_wch(&c) == KEY_CODE_YES && c == KEY_FLOW_ANSWER)
			flow_answered(&flow, clock_mono_ms());
}

static void on_continue(int number)
{
	(void)number;
	continued = 1;
}

static void add_sequence(const char *name)
{
	const char *text = tigetstr(name);
	size_t n = text && text != (const char *)-1 ? strlen(text) : 0;

	if (farewell.n + n > sizeof farewell.text)
		return;
	memcpy(farewell.text + farewell.n, text ? text : "", n);
	farewell.n += n;
}

static void guard(void)
{
	static const char no_mouse[] = "\033[?1000l\033[?1006l";
	struct sigaction action = {.sa_handler = on_continue};

	farewell.n = sizeof no_mouse - 1;
	memcpy(farewell.text, no_mouse, farewell.n);
	add_sequence("sgr0");
	add_sequence("cnorm");
	add_sequence("rmkx");
	add_sequence("rmcup");
	terminal_guard(farewell.text, farewell.n);
	sigaction(SIGCONT, &action, NULL);
}

/* Makes ^C an ordinary key, because its effect depends on what is open. */
static void take_interrupt_key(void)
{
	struct termios modes;

	if (tcgetattr(STDOUT_FILENO, &modes))
		return;
	modes.c_cc[VINTR] = _POSIX_VDISABLE;
	tcsetattr(STDOUT_FILENO, TCSANOW, &modes);
	def_prog_mode();
}

int screen_open(const struct screen_options *o, struct err *e)
{
	const char *term = getenv("TERM");

	if (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO))
		return err_set(e, ERR_UNSUPPORTED,
			       "the console needs a terminal; commands work without one "
			       "(drover --help)");
	if (!term || !term[0] || strcmp(term, "dumb") == 0)
		return err_set(e, ERR_UNSUPPORTED,
			       "TERM is '%s': the console needs a terminal with cursor addressing",
			       term ? term : "");
	/* Numbers use the C format in every language. */
	setlocale(LC_CTYPE, "");
	terminal_remember();
	/* A short delay, because curses waits after Esc for the rest of a function key. */
	set_escdelay(25);
	if (!newterm(NULL, stdout, stdin))
		return err_set(e, ERR_UNSUPPORTED, "TERM is '%s': unknown terminal type", term);
	guard();
	cbreak();
	noecho();
	nonl();
	keypad(stdscr, true);
	nodelay(stdscr, true);
	take_interrupt_key();
	curs_set(0);
	mousemask(BUTTON1_PRESSED | BUTTON4_PRESSED | BUTTON5_PRESSED, NULL);
	mouseinterval(0);
	pane_set_utf8(!o->ascii && output_utf8());
	if (!style_use(o->theme)) {
		screen_close();
		return err_set(e, ERR_INVALID, "unknown theme '%s'; the themes are %s", o->theme,
			       style_themes);
	}
	define_key(FLOW_ANSWER, KEY_FLOW_ANSWER);
	ask_terminal();
	return 0;
}

void screen_close(void)
{
	await_answer();
	endwin();
	terminal_release();
}

void screen_lend(void)
{
	await_answer();
	def_prog_mode();
	endwin();
	terminal_release();
	lent = true;
}

void screen_take_back(void)
{
	lent = false;
	terminal_guard(farewell.text, farewell.n);
	reset_prog_mode();
	clearok(stdscr, true);
	refresh();
}

/* After SIGSTOP and SIGCONT: other programs may have written to the terminal and changed its modes
 * meanwhile. */
static void begin_again(void)
{
	continued = 0;
	endwin();
	clearok(stdscr, true);
	refresh();
}

static enum screen_input take_mouse(unsigned *ret_key, int *ret_y, int *ret_x)
{
	MEVENT event;

	if (getmouse(&event) != OK)
		return SCREEN_NOTHING;
	*ret_y = event.y;
	*ret_x = event.x;
	if (event.bstate & BUTTON1_PRESSED)
		return SCREEN_CLICK;
	*ret_key = event.bstate & BUTTON4_PRESSED ? KEY_WHEEL_UP : KEY_WHEEL_DOWN;
	return SCREEN_KEY;
}

enum screen_input screen_read(unsigned *ret_key, int *ret_y, int *ret_x)
{
	wint_t c;

	if (continued && !lent) {
		begin_again();
		return SCREEN_RESIZED;
	}
	int rc = get_wch(&c);
	for (; rc == KEY_CODE_YES && c == KEY_FLOW_ANSWER; rc = get_wch(&c))
		flow_answered(&flow, clock_mono_ms());

	if (rc == ERR)
		return SCREEN_NOTHING;
	if (rc == KEY_CODE_YES) {
		if (c == KEY_RESIZE) {
			/* ncurses repaints only if the size differs, but a terminal that has shrunk
			 * and grown again has lost its content too. */
			clearok(curscr, true);
			return SCREEN_RESIZED;
		}
		if (c == KEY_MOUSE)
			return take_mouse(ret_key, ret_y, ret_x);
		*ret_key = c == KEY_ENTER	? KEY_RETURN
			   : c == KEY_BACKSPACE ? KEY_DELETE_BACK
						: KEY(c);
		return SCREEN_KEY;
	}
	*ret_key = c == '\n' ? KEY_RETURN : c == CTRL('h') ? KEY_DELETE_BACK : (unsigned)c;
	return SCREEN_KEY;
}

void screen_show(void)
{
	refresh();
	ask_terminal();
}

bool screen_is_free(void)
{
	return flow_is_free(&flow, clock_mono_ms());
}
