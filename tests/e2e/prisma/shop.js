// Prisma's client on the tables of mysql_programs.t. Usage: node shop.js PORT
'use strict';
const assert = require('assert');
const { PrismaMariaDb } = require('@prisma/adapter-mariadb');
const { PrismaClient } = require('./client');

const port = Number(process.argv[2]);
const db = new PrismaClient({ adapter: new PrismaMariaDb({ host: '127.0.0.1', port, user: 'root', database: 'shop' }) });

async function main() {
	await db.item.create({ data: { name: 'Lamp', price: '1.10', sales: { create: [{ id: 2 }, { id: 3 }] } } });
	await assert.rejects(db.item.create({ data: { name: 'LAMP', price: 0 } }), { code: 'P2002' });
	await db.$transaction((tx) => tx.item.update({ where: { name: 'lamp' }, data: { price: { increment: '2.20' } } }));
	const lamp = await db.item.findFirst({ where: { name: { contains: 'AM' } }, include: { _count: true } });
	assert.deepStrictEqual([String(lamp.price), lamp._count.sales], ['3.3', 2]);
}

main().finally(() => db.$disconnect());
