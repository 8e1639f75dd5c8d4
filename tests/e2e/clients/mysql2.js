// npm's mysql2 at a node: types, prepared statements, pools, transactions, TLS.
//   node mysql2.js PORT USER PASSWORD [CA]
// One line for each thing shown: "ok - what" or "not ok - what: why".
'use strict';

const assert = require('assert');
const fs = require('fs');
const mysql = require('mysql2/promise');

const [port, user, password, ca] = process.argv.slice(2);
const ssl = ca && { ca: fs.readFileSync(ca), verifyIdentity: true };
const options = { host: '127.0.0.1', port: Number(port), user, password, database: 'main', ssl };
const table = ca ? 'node_tls' : 'node_plain';

async function shows(what, run) {
	try {
		await run();
		console.log(`ok - ${what}`);
	} catch (e) {
		console.log(`not ok - ${what}: ${String(e.stack).split('\n').slice(0, 20).join(' | ')}`);
	}
}

async function types(c) {
	await c.query(`CREATE TABLE ${table} (id INT AUTO_INCREMENT PRIMARY KEY, n BIGINT, u BIGINT UNSIGNED,
		d DOUBLE, m DECIMAL(20,4), b TINYINT(1), s VARCHAR(100), x BLOB, at DATETIME, day DATE,
		j JSON) ENGINE=InnoDB`);
	const at = new Date(Date.UTC(2024, 1, 29, 12, 30, 15));
	const row = { n: -5, u: '9007199254740993', d: 0.1, m: '12345678901.5678', b: true, s: 'h\u00e9 \u{1f411}',
		x: Buffer.from([0, 255, 39]), at, day: '2024-02-29', j: JSON.stringify({ a: [1, null] }) };
	const [done] = await c.query(`INSERT INTO ${table} SET ?`, row);
	assert.deepStrictEqual([done.affectedRows, done.insertId], [1, 1]);
	for (const changed of [1, 0]) {
		const [update] = await c.query(`UPDATE ${table} SET n = ?`, [row.n * 2]);
		assert.deepStrictEqual([update.affectedRows, update.changedRows], [1, changed]);
	}
	await c.query(`UPDATE ${table} SET n = ?`, [row.n]);
	for (const how of ['query', 'execute']) {
		const [[got]] = await c[how](`SELECT * FROM ${table} WHERE id = ?`, [1]);
		assert.strictEqual(got.n, -5, how);
		assert.strictEqual(got.u, '9007199254740993', how);
		assert.strictEqual(got.d, 0.1, how);
		assert.strictEqual(got.m, '12345678901.5678', how);
		assert.strictEqual(got.b, 1, how);
		assert.strictEqual(got.s, row.s, how);
		assert.ok(Buffer.isBuffer(got.x) && got.x.equals(row.x), how);
		assert.strictEqual(got.at.getTime(), at.getTime(), how);
		assert.strictEqual(got.day.toISOString().slice(0, 10), '2024-02-29', how);
		assert.deepStrictEqual(got.j, { a: [1, null] }, how);
	}
}

async function prepared(c) {
	const at = new Date(Date.UTC(2031, 11, 31, 23, 59, 59));
	const insert = `INSERT INTO ${table} (n, d, s, x, at, b) VALUES (?, ?, ?, ?, ?, ?)`;
	for (let i = 0; i < 20; i++)
		await c.execute(insert, [i, i / 4, `row ${i}`, i % 2 ? Buffer.from([i]) : null, at, i % 3 === 0]);
	const [rows] = await c.execute(`SELECT n, d, s, x, at, b FROM ${table} WHERE d >= ? AND s LIKE ? ORDER BY id`,
		[1.5, 'row %']);
	assert.strictEqual(rows.length, 14);
	assert.deepStrictEqual([rows[1].n, rows[1].d, rows[1].s, [...rows[1].x], rows[1].b], [7, 1.75, 'row 7', [7], 0]);
	assert.strictEqual(rows[0].x, null);
	assert.strictEqual(rows[0].at.getTime(), at.getTime());
	const statement = await c.prepare('SELECT ? + ? AS sum, ? AS word');
	for (const n of [1, 2, 3]) {
		const [[got]] = await statement.execute([n, 10, 'x'.repeat(n)]);
		assert.deepStrictEqual([Number(got.sum), got.word], [n + 10, 'x'.repeat(n)]);
	}
	await statement.close();
	assert.deepStrictEqual((await c.execute('SELECT ? AS at', [at]))[0][0].at, at);
}

async function errors(c) {
	const refused = (sql, code, errno) => assert.rejects(c.query(sql), e => {
		assert.deepStrictEqual([e.code, e.errno], [code, errno]);
		return true;
	});
	await refused(`INSERT INTO ${table} (id) VALUES (1)`, 'ER_DUP_ENTRY', 1062);
	await refused('SELECT * FROM nowhere', 'ER_NO_SUCH_TABLE', 1146);
	await refused('SELEC 1', 'ER_PARSE_ERROR', 1064);
	await assert.rejects(c.execute('SELECT a FROM nowhere'), { errno: 1146 });
	await c.ping();
}

async function transactions(pool) {
	const [a, b] = [await pool.getConnection(), await pool.getConnection()];
	const read = async c => (await c.query(`SELECT s FROM ${table} WHERE id = 1`))[0][0].s;
	await a.beginTransaction();
	await a.query(`UPDATE ${table} SET s = 'mine' WHERE id = 1`);
	assert.strictEqual(await read(a), 'mine');
	assert.notStrictEqual(await read(b), 'mine');
	await a.rollback();
	assert.notStrictEqual(await read(a), 'mine');
	await a.beginTransaction();
	await b.beginTransaction();
	await read(b);
	await a.execute(`UPDATE ${table} SET s = ? WHERE id = ?`, ['first', 1]);
	await a.commit();
	await assert.rejects(b.query(`UPDATE ${table} SET s = 'second' WHERE id = 1`), { code: 'ER_LOCK_DEADLOCK' });
	await b.rollback();
	assert.strictEqual(await read(b), 'first');
	a.release();
	b.release();
}

async function many(pool) {
	const sums = await Promise.all(Array.from({ length: 300 }, async (_, i) => {
		const [[row]] = await pool[i % 2 ? 'execute' : 'query']('SELECT ? * 2 AS n', [i]);
		return Number(row.n) === 2 * i;
	}));
	assert.ok(sums.every(Boolean));
	const inserts = Array.from({ length: 60 }, (_, i) =>
		pool.execute(`INSERT INTO ${table} (s, n) VALUES ('pool', ?)`, [i]));
	const ids = new Set((await Promise.all(inserts)).map(([done]) => done.insertId));
	assert.strictEqual(ids.size, 60);
	const [[{ n }]] = await pool.query(`SELECT COUNT(*) AS n FROM ${table} WHERE s = 'pool'`);
	assert.strictEqual(n, 60);
}

async function large(c) {
	const word = 'sheep'.repeat(200000);
	const [[got]] = await c.query('SELECT ? AS word', [word]);
	assert.strictEqual(got.word, word);
	const [[{ x }]] = await c.query('SELECT hex(zeroblob(8500000)) AS x');
	assert.strictEqual(x.length, 17000000);
	const [rows] = await c.query(`WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < 50000)
		SELECT i, 'row number ' || i AS s FROM r`);
	assert.ok(rows.length === 50000 && rows.every((r, i) => r.i === i + 1 && r.s === `row number ${i + 1}`));
}

async function several() {
	const c = await mysql.createConnection({ ...options, multipleStatements: true });
	const [[one, done, two]] = await c.query(`SELECT 1 AS a; UPDATE ${table} SET n = 7 WHERE id = 1; SELECT 2 AS a`);
	assert.deepStrictEqual([one[0].a, done.affectedRows, two[0].a], [1, 1, 2]);
	await c.changeUser({ user, password, database: 'main' });
	const [[{ who }]] = await c.query('SELECT CURRENT_USER() AS who');
	assert.ok(who.startsWith(user));
	await c.end();
}

async function compressed() {
	const c = await mysql.createConnection({ ...options, compress: true });
	const words = Array.from({ length: 100000 }, (_, i) => i).join(' ');
	for (const n of [1, 60, words.length]) {
		const [[{ word }]] = await c.query('SELECT ? AS word', [words.slice(0, n)]);
		assert.strictEqual(word, words.slice(0, n));
	}
	const [rows] = await c.query(`SELECT a.id FROM ${table} a, ${table} b, ${table} c`);
	assert.ok(rows.length > 8000);
	assert.ok(c.connection.writeUncompressed, 'the node offers it');
	await c.end();
}

async function tracked() {
	const c = await mysql.createConnection(options);
	const told = async sql => (await c.query(sql))[0].stateChanges;
	assert.strictEqual((await told('USE information_schema')).schema, 'information_schema');
	assert.deepStrictEqual((await told('SET autocommit = 1, sql_notes = 0')).systemVariables, { autocommit: 'ON' });
	assert.strictEqual(await told('SET @a = 1'), undefined);
	await c.query("SET session_track_system_variables = '*', session_track_schema = 0");
	assert.deepStrictEqual((await told('SET sql_notes = 1')).systemVariables, { sql_notes: 'ON' });
	assert.strictEqual(await told('USE main'), undefined);
	const [{ info }] = await c.query(`UPDATE ${table} SET n = 1 WHERE id = 0`);
	assert.strictEqual(info, 'Rows matched: 0  Changed: 0  Warnings: 0');
	assert.strictEqual((await told('SET NAMES koi8r')).systemVariables.character_set_client, 'koi8r');
	const [[{ letters }]] = await c.query("SELECT CHAR_LENGTH('\u044f') AS letters");
	assert.strictEqual(letters, 1);
	await c.end();
}

async function kept() {
	const c = await mysql.createConnection(options);
	const count = `SELECT COUNT(*) AS n FROM ${table}`;
	const [before] = await c.execute(count);
	await c.query('USE information_schema');
	for (let i = 0; i < 1100; i++)
		await c.prepare(`DO ${i}`);
	assert.deepStrictEqual((await c.execute(count))[0], before);
	await assert.rejects(c.prepare(''), { code: 'ER_EMPTY_QUERY' });
	await c.end();
}

async function typed(c) {
	const at = new Date(Date.UTC(2020, 1, 29, 1, 2, 3, 456)), bytes = Buffer.from('ab');
	const one = async (what, ...values) => (await c.execute(`SELECT ${what} AS v`, values))[0][0].v;
	for (const value of ['ab', 'ab', 'ab', bytes, at, 1.5, null, 'ab'])
		assert.deepStrictEqual(await one('?', value), value);
	assert.deepStrictEqual(await one("COALESCE(?, 'c')", bytes), bytes);
	assert.strictEqual(await one('? / ?', 1, 3), 1 / 3);
	assert.strictEqual(await one('? * ?', 4e15, 4e15), 1.6e31);
	assert.strictEqual(await one("CONCAT('n', ?)", 7), 'n7');
	assert.deepStrictEqual(await one('? + INTERVAL ? DAY', at, 1), new Date(at.getTime() + 86400000));
	await c.query(`CREATE TABLE ${table}_kinds (e ENUM('a', 'bcd'), s SET('a', 'bc'), p POINT)`);
	await c.execute(`INSERT INTO ${table}_kinds VALUES (?, ?, ?)`, ['a', 'bc', null]);
	const [, fields] = await c.query(`SELECT * FROM ${table}_kinds`);
	assert.deepStrictEqual(fields.map(f => f.columnLength), [12, 16, 2 ** 32 - 1]);
}

async function main() {
	const c = await mysql.createConnection({ ...options, supportBigNumbers: true, timezone: 'Z' });
	const [[{ Value: cipher }]] = await c.query("SHOW STATUS LIKE 'Ssl_cipher'");
	await shows(ca ? 'encrypted' : 'in the clear', async () => assert.strictEqual(cipher !== '', Boolean(ca)));
	await shows('types go in and come back', () => types(c));
	await shows('prepared statements', () => prepared(c));
	await shows('prepared statements are many, and keep their database', kept);
	await shows('results have the types of parameters and columns', () => typed(c));
	await shows('errors have their names', () => errors(c));
	await shows('large values and results', () => large(c));
	await shows('a compressed connection', compressed);
	await shows('changes of the session are told', tracked);
	await shows('several statements in one text, and another user', several);
	await c.end();
	const pool = mysql.createPool({ ...options, connectionLimit: 8 });
	await shows('transactions', () => transactions(pool));
	await shows('a pool', () => many(pool));
	await pool.end();
	await shows('a wrong password is refused', () =>
		assert.rejects(mysql.createConnection({ ...options, password: 'wrong' }), { code: 'ER_ACCESS_DENIED_ERROR' }));
	console.log('end');
}

main().catch(e => {
	console.log(`not ok - it runs: ${e.stack}`);
	process.exit(1);
});
