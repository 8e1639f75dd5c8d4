"""Procedures with dynamic SQL, cursors and handlers. Their variables have the names of columns."""
import errors
import hostile
import names
import objects
from draft import Draft, Statement
from errors import expect
from job import operation
from schema import COLUMNS, TABLES, UNEXPORTED
from sessions import MYSQL, TEXT

WITHIN = UNEXPORTED
PAUSE_S = 0.15
ROUTINES = {
    "remove": """PROCEDURE {name}(tab VARCHAR(20), id BIGINT) BEGIN
        SET @text = CONCAT('DELETE FROM ', tab, ' WHERE id = ', id);
        PREPARE s FROM @text; EXECUTE s; DEALLOCATE PREPARE s; END""",
    "annotate": """PROCEDURE {name}(tab VARCHAR(20), id BIGINT, note VARCHAR(200), amount INT) BEGIN
        SET @text = CONCAT('UPDATE ', tab, ' SET note = ?, amount = -amount WHERE id = ?'),
            @note = note, @id = id;
        PREPARE s FROM @text; EXECUTE s USING @note, @id; DEALLOCATE PREPARE s; END""",
    "copy": f"""PROCEDURE {{name}}(source BIGINT, target BIGINT) BEGIN
        DECLARE done INT DEFAULT 0;
        DECLARE found BIGINT;
        DECLARE c CURSOR FOR SELECT id FROM entries WHERE id = source;
        DECLARE CONTINUE HANDLER FOR NOT FOUND SET done = 1;
        OPEN c;
        copying: LOOP
            FETCH c INTO found;
            IF done THEN LEAVE copying; END IF;
            EXECUTE IMMEDIATE CONCAT('INSERT INTO items({COLUMNS}) SELECT ', target,
                ', account, amount, ', target, ', note, NULL FROM entries WHERE id = ', found);
        END LOOP;
        CLOSE c; END""",
    "amount": """FUNCTION {name}(wanted BIGINT) RETURNS DECIMAL(12,2) READS SQL DATA BEGIN
        DECLARE result DECIMAL(12,2);
        SELECT amount INTO result FROM entries WHERE id = wanted;
        RETURN result; END""",
}
texts = {}  # by routine


def routine(job, purpose):
    """Returns its quoted name. It is replaced now and then, and after a rename of what it uses."""
    kind, text = ROUTINES[purpose].split()[0], names.translate(ROUTINES[purpose], dict(job.session.names))
    for name in objects.owned(job, "routines", kind):
        if name.split()[1] == purpose:
            if job.rng.random() < 0.9 and texts[name] == text:
                return hostile.quote(name)
            objects.drop(job, "routines", kind, name, f"DROP {kind} {hostile.quote(name)}")
    name = hostile.name(job.rng, f"x{job.fresh()} {purpose}")
    texts[name] = text
    objects.add(job, "routines", kind, name, "CREATE " + ROUTINES[purpose].format(name=hostile.quote(name)))
    return hostile.quote(name)


def some_row(job, table):
    if not Draft(job).rows(table):
        draft = Draft(job)
        job.write(draft, draft.insert(table))
    return job.rng.choice(Draft(job).rows(table))


def call(job, draft, sql, parameters):
    if job.rng.random() < 0.5:
        job.write(draft, Statement(sql, parameters))
    else:
        with job.transaction(draft):
            job.session.run(sql, parameters)


@operation(errors.TRANSACTION, least=2, protocol=MYSQL, table=TABLES)
def dynamic_delete(job, table):
    name, row, draft = routine(job, "remove"), some_row(job, table), Draft(job)
    draft.put(table, row.id, None)
    call(job, draft, f"CALL {name}(%s, %s)", [job.world.names.of(job.database, table).table, row.id])


@operation(errors.TRANSACTION, protocol=MYSQL, table=TABLES)
def dynamic_update(job, table):
    name, row, draft = routine(job, "annotate"), some_row(job, table), Draft(job)
    note = f"{job.fresh()}{hostile.text(job.rng)}"
    draft.put(table, row.id, row._replace(note=note, amount=-row.amount))
    call(job, draft, f"CALL {name}(%s, %s, %s, 7)",
         [job.world.names.of(job.database, table).table, row.id, note])


@operation(errors.TRANSACTION, protocol=MYSQL)
def copy_in_a_loop(job):
    name, row, draft, key = routine(job, "copy"), some_row(job, "entries"), Draft(job), job.fresh()
    draft.put("items", key, row._replace(id=key, code=str(key), data=None))
    call(job, draft, f"CALL {name}(%s, %s)", [row.id, key])


@operation(errors.TRANSACTION, protocol=[TEXT])
def function(job):
    name, row = routine(job, "amount"), some_row(job, "entries")
    expect(job.session.run(f"SELECT {name}(%s)", [row.id]).rows, [(row.amount,)], "a stored function")
    expect(job.session.run(f"SELECT {name}(id) FROM entries WHERE id = %s", [row.id]).rows, [(row.amount,)],
           "a stored function for each row")
