// Drizzle at a node: a migration as drizzle-kit writes it, and queries of related rows.
//   node drizzle.js PORT DIRECTORY
// The migration is written to DIRECTORY. One line for each thing shown: "ok - what" or "not ok - what: why".
'use strict';

const assert = require('assert');
const fs = require('fs');
const mysql = require('mysql2/promise');
const { eq, gt, relations, sum } = require('drizzle-orm');
const { drizzle } = require('drizzle-orm/mysql2');
const { migrate } = require('drizzle-orm/mysql2/migrator');
const { bigint, decimal, int, json, mysqlTable, serial, timestamp, varchar } = require('drizzle-orm/mysql-core');

const [port, directory] = process.argv.slice(2);

const writer = mysqlTable('writer', { id: serial('id').primaryKey(), name: varchar('name', { length: 60 }).notNull().unique() });
const volume = mysqlTable('volume', {
	id: int('id').autoincrement().primaryKey(),
	title: varchar('title', { length: 100 }),
	price: decimal('price', { precision: 9, scale: 2 }),
	notes: json('notes'),
	made: timestamp('made').defaultNow(),
	writerId: bigint('writer_id', { mode: 'number', unsigned: true }),
});
const schema = { writer, volume,
	ofWriter: relations(writer, ({ many }) => ({ volumes: many(volume) })),
	ofVolume: relations(volume, ({ one }) => ({ writer: one(writer, { fields: [volume.writerId], references: [writer.id] }) })) };

const migration = `CREATE TABLE \`writer\` (
	\`id\` serial AUTO_INCREMENT NOT NULL,
	\`name\` varchar(60) NOT NULL,
	CONSTRAINT \`writer_id\` PRIMARY KEY(\`id\`),
	CONSTRAINT \`writer_name_unique\` UNIQUE(\`name\`)
);
--> statement-breakpoint
CREATE TABLE \`volume\` (
	\`id\` int AUTO_INCREMENT NOT NULL,
	\`title\` varchar(100),
	\`price\` decimal(9,2),
	\`notes\` json,
	\`made\` timestamp DEFAULT (now()),
	\`writer_id\` bigint unsigned,
	CONSTRAINT \`volume_id\` PRIMARY KEY(\`id\`)
);
--> statement-breakpoint
ALTER TABLE \`volume\` ADD CONSTRAINT \`volume_writer_id_writer_id_fk\` FOREIGN KEY (\`writer_id\`) REFERENCES \`writer\`(\`id\`) ON DELETE cascade ON UPDATE no action;
`;

async function shows(what, run) {
	try {
		await run();
		console.log(`ok - ${what}`);
	} catch (e) {
		console.log(`not ok - ${what}: ${String(e.cause || '')} ${String(e.stack).split('\n').slice(0, 20).join(' | ')}`);
	}
}

async function migrates(db) {
	fs.mkdirSync(`${directory}/meta`, { recursive: true });
	fs.writeFileSync(`${directory}/0000_first.sql`, migration);
	fs.writeFileSync(`${directory}/meta/_journal.json`, JSON.stringify({ version: '7', dialect: 'mysql',
		entries: [{ idx: 0, version: '5', when: 1700000000000, tag: '0000_first', breakpoints: true }] }));
	await migrate(db, { migrationsFolder: directory });
	await migrate(db, { migrationsFolder: directory });
}

async function relates(db) {
	const [{ id }] = await db.insert(writer).values({ name: 'Ann' }).$returningId();
	await db.insert(volume).values([1, 2, 3].map((page) => ({ title: `Sheep ${page}`, price: `${page}.10`, notes: { page }, writerId: id })));
	assert.deepStrictEqual(await db.query.writer.findMany({ columns: { name: true }, with: { volumes: { columns: { title: true }, limit: 2 } } }),
		[{ name: 'Ann', volumes: [{ title: 'Sheep 1' }, { title: 'Sheep 2' }] }]);
	assert.deepStrictEqual(await db.query.volume.findFirst({ columns: { price: true, notes: true }, with: { writer: true }, where: gt(volume.id, 1) }),
		{ price: '2.10', notes: { page: 2 }, writer: { id, name: 'Ann' } });
	assert.deepStrictEqual(await db.select({ name: writer.name, all: sum(volume.price) }).from(volume)
		.innerJoin(writer, eq(writer.id, volume.writerId)).groupBy(writer.name), [{ name: 'Ann', all: '6.30' }]);
}

async function main() {
	const pool = mysql.createPool({ host: '127.0.0.1', port: Number(port), user: 'root', database: 'drizzle' });
	// Its other mode needs LATERAL.
	const db = drizzle(pool, { schema, mode: 'planetscale' });
	await shows('a migration, once', () => migrates(db));
	await shows('related rows', () => relates(db));
	await pool.end();
	console.log('end');
}

main();
