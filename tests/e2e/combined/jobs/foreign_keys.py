"""Child rows, cascades and orphans. In the MySQL table a child may spell its parent's key differently."""
import errors
from draft import Draft, Statement, insert_statement
from job import operation
from schema import CHILD, ENTRIES, TABLES
from sessions import THREE

PAUSE_S = 0.2


def family(job, table):
    """Returns a parent and its children, whose note is the parent's id."""
    if not Draft(job).rows(table):
        draft = Draft(job)
        parent = draft.new_row()
        codes = [parent.code, parent.code.replace(" é", " E") if table == ENTRIES else parent.code]
        children = [draft.new_row(code=code, note=str(parent.id)) for code in codes]
        job.write(draft, draft.insert(table, parent), draft.insert(CHILD[table], *children))
    parent = Draft(job).rows(table)[0]
    return parent, [row for row in Draft(job).rows(CHILD[table]) if row.note == str(parent.id)]


@operation(errors.TRANSACTION, protocol=THREE, table=TABLES)
def cascade_delete(job, table):
    (parent, children), draft = family(job, table), Draft(job)
    for child in children:
        draft.put(CHILD[table], child.id, None)
    job.write(draft, draft.delete(table, parent))


@operation(errors.TRANSACTION, protocol=THREE, table=TABLES)
def cascade_update(job, table):
    (parent, children), draft = family(job, table), Draft(job)
    code = draft.new_row().code
    for name, row in [(table, parent)] + [(CHILD[table], child) for child in children]:
        draft.put(name, row.id, row._replace(code=code))
    job.write(draft, Statement(f"UPDATE {table} SET code = %s WHERE id = %s", [code, parent.id], 1))


@operation(errors.WRITE, protocol=THREE, table=TABLES)
def orphan(job, table):
    statement = insert_statement(CHILD[table], [Draft(job).new_row()])
    job.must_fail(errors.NO_PARENT, lambda: job.execute(statement))
