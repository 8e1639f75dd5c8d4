#include "console/testing/load/drivers/source.h"

#include "console/testing/load/drivers/files/csv.h"
#include "console/testing/load/drivers/drover.h"
#include "console/testing/load/drivers/files/jsonl.h"
#include "console/testing/load/drivers/kafka.h"
#include "console/testing/load/drivers/mongodb.h"
#include "console/testing/load/drivers/mysql/mysql.h"
#include "console/testing/load/drivers/neo4j.h"
#include "console/testing/load/drivers/postgresql/postgresql.h"

#include <strings.h>

const struct source_kind *const source_kinds[] = {
	&source_mysql, &source_postgresql, &source_mongodb, &source_neo4j, &source_kafka,
	&source_csv,   &source_jsonl,	   &source_drover,  NULL,
};

const struct source_kind *source_kind_find(const char *name)
{
	for (size_t i = 0; source_kinds[i]; i++) {
		const struct source_kind *k = source_kinds[i];
		if (strcasecmp(k->name, name) == 0 || (k->other && strcasecmp(k->other, name) == 0))
			return k;
	}
	return NULL;
}

const struct source_kind *source_kind_at(const struct source_kind *k, const char *address)
{
	return k == &source_drover && address_is(address, "mysql") ? &source_drover_mysql : k;
}

int source_check(const struct source_kind *k, const struct data_table *t, uint32_t batch,
		 struct err *e)
{
	bool binary = cell_kind_of(t->columns[t->key].type.kind) == CELL_BYTES;
	const char *what = t->keyless	      ? "a table without a primary key"
			   : t->primary.n > 1 ? "a composite primary key"
			   : binary	      ? "a binary primary key"
			   : t->indexes_n     ? "'indexes'"
			   : t->foreigns_n    ? "'foreign_keys'; 'references' needs no constraint"
					      : NULL;

	if (what && !(k->traits & SOURCE_ANY_KEY))
		return err_set(e, ERR_INVALID, "table '%s': a load test of %s does not support %s",
			       t->name, k->text, what);
	return k->check(t, batch, e);
}

int source_kind_check_mixed(const struct source_kind *k, struct err *e)
{
	if (k->traits & SOURCE_SINGLE_ROWS)
		return 0;
	return err_set(e, ERR_INVALID, "%s cannot read and update single rows; omit --duration",
		       k->text);
}

bool source_is_untrusted(const struct err *e)
{
	return strstr(e->text, "certificate") || strstr(e->text, "verification failed");
}

int source_nothing_to_finish(struct source *s, const struct data_table *t, struct err *e)
{
	(void)s, (void)t, (void)e;
	return 0;
}

int source_no_row(const struct data_table *t, uint64_t row, struct err *e)
{
	return err_set(e, ERR_NOT_FOUND, "table '%s' has no row %llu", t->name,
		       (unsigned long long)row);
}
