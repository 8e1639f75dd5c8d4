#include "common/library.h"

#include <dlfcn.h>
#include <pthread.h>
#include <string.h>

static pthread_mutex_t loading = PTHREAD_MUTEX_INITIALIZER;

static int load(struct library *l, struct err *e)
{
	bool linked = l->may_be_linked && dlsym(RTLD_DEFAULT, l->symbols[0].name);
	void *handle = dlopen(linked ? NULL : l->file, RTLD_NOW | RTLD_LOCAL);

	if (!handle) {
		const char *why = dlerror();
		/* Tell a missing library from one that is installed but fails to load. */
		if (!why || strstr(why, "No such file"))
			return err_set(e, ERR_NOT_FOUND,
				       "%s (%s) is not installed; try apt-get install %s", l->text,
				       l->file, l->package);
		return err_set(e, ERR_UNSUPPORTED, "%s cannot be loaded: %s", l->text, why);
	}
	for (const struct library_symbol *s = l->symbols; s->name; s++) {
		void *address = dlsym(handle, s->name);
		if (!address) {
			dlclose(handle);
			return err_set(e, ERR_UNSUPPORTED,
				       "%s (%s) has no function %s; install a newer version of %s",
				       l->text, l->file, s->name, l->package);
		}
		memcpy(s->function, &address, sizeof address);
	}
	l->loaded = true;
	return 0;
}

int library_load(struct library *l, struct err *e)
{
	pthread_mutex_lock(&loading);
	int rc = l->loaded ? 0 : load(l, e);
	pthread_mutex_unlock(&loading);
	return rc;
}
