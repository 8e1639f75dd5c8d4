/* alter_file FILE SQL: changes the database of a stopped node and keeps its checksums valid, as a
 * fault of the memory or of drover would. Only a comparison can find that. */
#include "agent/store/sqlite/layer.h"

#include <stdio.h>

int main(int argc, char **argv)
{
	sqlite3 *db = NULL;

	if (argc != 3) {
		fputs("usage: alter_file FILE SQL\n", stderr);
		return 2;
	}
	int rc = sqlite3_open_v2(argv[1], &db, SQLITE_OPEN_READWRITE, layer_vfs(NULL));
	if (rc == SQLITE_OK)
		rc = sqlite3_exec(db, argv[2], NULL, NULL, NULL);
	if (rc != SQLITE_OK)
		fprintf(stderr, "alter_file: %s\n", sqlite3_errmsg(db));
	sqlite3_close(db);
	return rc != SQLITE_OK;
}
