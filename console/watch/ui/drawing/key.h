/* Key codes, and the tables that give each key its function, hint and help text.
 *
 * A code is a Unicode character, a control character (CTRL('r')), or a function key of curses such
 * as KEY(KEY_UP). Each key is described by one row of one table, which is used for the hint bar,
 * its mouse buttons and the help page.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_DRAWING_KEY_H
#define DROVER_CONSOLE_WATCH_UI_DRAWING_KEY_H

#define KEY_FUNCTION 0x40000000u
#define KEY(code) (KEY_FUNCTION | (unsigned)(code))
#define CTRL(c) ((unsigned)(c)&0x1fu)
/* The mouse wheel, treated as keys. */
#define KEY_WHEEL_UP (KEY_FUNCTION | 0x10000u)
#define KEY_WHEEL_DOWN (KEY_FUNCTION | 0x10001u)
#define KEY_ESCAPE 27u
#define KEY_RETURN 13u	     /* also for newline and the keypad's Enter */
#define KEY_DELETE_BACK 127u /* also for ^H and KEY_BACKSPACE */

struct ui;

enum key_traits {
	KEY_ACTS = 1, /* changes the cluster: disabled with --read-only and in a replay */
};

struct key {
	unsigned code;
	const char *name; /* "Enter"; NULL: the character itself */
	const char *hint; /* one or two words for the hint bar; NULL: only in the help */
	const char *help; /* one line */
	void (*press)(struct ui *ui, void *state);
	bool (*works)(const struct ui *ui, const void *state); /* NULL: always works */
	unsigned traits;
};

/* "Enter", "^R", "F5", "x" */
const char *key_label(const struct key *k, char *ret_name, unsigned size);

#endif
