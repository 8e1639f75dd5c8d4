#include "console/text/terminal.h"

#include <assert.h>
#include <signal.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

/* Prepared in advance, because a signal handler can do very little. */
static struct {
	struct termios modes;
	bool known;
	char text[TERMINAL_TEXT_MAX];
	size_t n;
	volatile sig_atomic_t on;
} guarded;

static void give_back(void)
{
	if (!guarded.on)
		return;
	guarded.on = 0;
	/* If the terminal no longer exists, nothing needs to be restored. */
	ssize_t wrote = guarded.n ? write(STDOUT_FILENO, guarded.text, guarded.n) : 0;
	(void)wrote;
	if (guarded.known)
		tcsetattr(STDIN_FILENO, TCSANOW, &guarded.modes);
}

static void on_end(int number)
{
	give_back();
	signal(number, SIG_DFL);
	raise(number);
}

/* Repairs the modes. A shell never starts a program on a terminal without echo, so a program that
 * was killed must have left it like this. */
static void mend(struct termios *modes)
{
	if (modes->c_lflag & ICANON || modes->c_lflag & ECHO)
		return;
	modes->c_lflag |= ICANON | ECHO | ISIG;
	modes->c_iflag |= ICRNL;
	modes->c_oflag |= OPOST | ONLCR;
	if (modes->c_cc[VINTR] == _POSIX_VDISABLE)
		modes->c_cc[VINTR] = 'C' - '@';
	tcsetattr(STDIN_FILENO, TCSANOW, modes);
}

void terminal_remember(void)
{
	guarded.known = tcgetattr(STDIN_FILENO, &guarded.modes) == 0;
	if (guarded.known)
		mend(&guarded.modes);
}

void terminal_guard(const char *text, size_t n)
{
	static const int deadly[] = {SIGSEGV, SIGBUS,  SIGFPE,	SIGILL,
				     SIGABRT, SIGQUIT, SIGTERM, SIGHUP};
	const struct sigaction action = {.sa_handler = on_end, .sa_flags = (int)SA_RESETHAND};

	assert(n <= sizeof guarded.text);
	guarded.on = 0;
	if (n)
		memcpy(guarded.text, text, n);
	guarded.n = n;
	guarded.on = 1;
	for (size_t i = 0; i < sizeof deadly / sizeof deadly[0]; i++) {
		struct sigaction before;
		sigaction(deadly[i], NULL, &before);
		if (before.sa_handler == SIG_DFL)
			sigaction(deadly[i], &action, NULL);
	}
}

void terminal_release(void)
{
	guarded.on = 0;
}
