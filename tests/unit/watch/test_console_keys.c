/* Nobody knows what is typed, clicked and resized, while the cluster lives on: the console must
 * neither fall over nor leave anything on the screen that it would not draw again.
 *
 * Needs: sampled */
#include "common/prng.h"
#include "console/watch/ui/keymap.h"
#include "tests/unit/kits/model_kit.h"
#include "tests/unit/kits/screen_kit.h"

#include <curses.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>
#include <cmocka.h>

#define KEYS 100000
#define KEYS_A_SCREEN 5000 /* then another theme, with or without UTF-8 */
#define SEED 1

static const unsigned functions[] = {
	KEY(KEY_UP),	KEY(KEY_DOWN),	KEY(KEY_LEFT), KEY(KEY_RIGHT),	KEY(KEY_HOME), KEY(KEY_END),
	KEY(KEY_PPAGE), KEY(KEY_NPAGE), KEY(KEY_BTAB), KEY(KEY_DC),	KEY(KEY_F(5)), KEY_WHEEL_UP,
	KEY_WHEEL_DOWN, KEY_ESCAPE,	KEY_RETURN,    KEY_DELETE_BACK, '\t',	       0xe9,
	0x4e2d,		0x1f40f,	KEY_ESCAPE,    KEY_ESCAPE,
};

struct fuzz {
	struct prng prng;
	struct model *m;
	struct model_kit k;
	struct ui *ui;
};

static unsigned below(struct fuzz *f, unsigned n)
{
	return (unsigned)prng_below(&f->prng, n);
}

/* Something happens in the cluster. */
static void live_on(struct fuzz *f)
{
	uint32_t id = 1 + below(f, 5);
	enum node_state state = f->k.all[id].state;

	switch (below(f, 12)) {
	case 0:
		if (state == NODE_UP)
			model_kit_kill(&f->k, id);
		break;
	case 1:
		if (state == NODE_DOWN)
			model_kit_start(&f->k, id);
		break;
	case 2:
		if (state == NODE_UP)
			model_kit_lead(&f->k, id);
		break;
	case 3:
		model_kit_cut(&f->k, id, 1 + id % 5, 3000);
		break;
	case 4:
		model_kit_heal(&f->k);
		break;
	case 5:
		model_kit_log(&f->k, id, "warn  net   \xe4\xb8\xad\xe6\x96\x87 \x1b[31m and more");
		break;
	default:
		model_kit_entry(&f->k, 1, below(f, 1000), "Ada");
	}
	model_kit_run(&f->k, 100 + below(f, 400));
}

static void press_or_click(struct fuzz *f)
{
	unsigned what = below(f, 100);

	if (what < 60)
		ui_press(f->ui, ' ' + below(f, 95));
	else if (what < 85)
		ui_press(f->ui, functions[below(f, sizeof functions / sizeof functions[0])]);
	else if (what < 90)
		ui_press(f->ui, 1 + below(f, 31));
	else
		ui_click(f->ui, (int)below(f, (unsigned)LINES + 2),
			 (int)below(f, (unsigned)COLS + 2));
}

static void show(struct fuzz *f)
{
	ui_tick(f->ui, f->k.at_us);
	ui_draw(f->ui);
	refresh();
}

/* What is there after many small changes is what a new drawing gives. */
static void is_whole(struct fuzz *f, unsigned key)
{
	show(f);
	char *left = screen_kit_look();
	clear();
	clearok(stdscr, true);
	show(f);
	char *anew = screen_kit_look();
	if (screen_kit_differ(anew, left))
		fail_msg("after key %u the screen was not what a new drawing gives", key);
	free(left);
	free(anew);
}

static void open_console(struct fuzz *f, unsigned round)
{
	static const char *const themes[] = {"dark", "light", "contrast", "mono"};
	const struct ui_options o = {.model = f->m, .read_only = round % 5 == 4};
	struct err e;

	screen_kit_open(24, 80, round % 2 == 0, themes[round % 4]);
	assert_int_equal(ui_new(&f->ui, &o, &e), 0);
}

static void random_keys_clicks_and_sizes_leave_the_screen_whole(void **state)
{
	const char *seed = getenv("DROVER_KEYS_SEED"), *keys = getenv("DROVER_KEYS");
	unsigned n = keys ? (unsigned)strtoul(keys, NULL, 0) : KEYS;
	static struct fuzz f;
	struct rlimit files, none;

	(void)state;
	f.prng.state = seed ? strtoull(seed, NULL, 0) : SEED;
	print_message("%u keys, DROVER_KEYS_SEED=%s\n", n, seed ? seed : "1");
	f.m = model_new();
	f.k.writes_per_s = 800;
	model_kit_begin(&f.k, f.m, 5, 2);
	/* Whatever file names are typed, nothing is written. */
	getrlimit(RLIMIT_NOFILE, &files);
	for (unsigned i = 0; i < n; i++) {
		if (i % KEYS_A_SCREEN == 0) {
			open_console(&f, i / KEYS_A_SCREEN);
			int next = dup(0);
			close(next);
			none = (struct rlimit){(rlim_t)next, files.rlim_max};
			setrlimit(RLIMIT_NOFILE, &none);
		}
		press_or_click(&f);
		f.ui->quit = false;
		if (below(&f, 8) == 0)
			show(&f);
		if (below(&f, 40) == 0)
			live_on(&f);
		if (below(&f, 400) == 0)
			screen_kit_resize(1 + (int)below(&f, 80), 1 + (int)below(&f, 250));
		if (below(&f, 500) == 0)
			is_whole(&f, i);
		if (i % KEYS_A_SCREEN == KEYS_A_SCREEN - 1 || i == n - 1) {
			ui_free(f.ui);
			screen_kit_close();
			setrlimit(RLIMIT_NOFILE, &files);
		}
	}
	model_free(f.m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(random_keys_clicks_and_sizes_leave_the_screen_whole),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
