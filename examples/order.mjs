// Places an order exactly once with mysql2, even if a node fails.
// The argument is the order's ID. docs/applications/connecting.md creates the database.
import mysql from "mysql2/promise";
import { setTimeout } from "node:timers/promises";

const nodes = ["127.0.0.1:3307", "127.0.0.1:3308", "127.0.0.1:3309"];
const retry = [1105, 1205, 1213, 1290];

for (let attempt = 0; ; attempt++) {
  const node = nodes[attempt % nodes.length];
  let db;
  const run = (sql, values) => db.query({ sql, values, timeout: 15000 });
  try {
    db = await mysql.createConnection(`mysql://app:s3cret@${node}/shop?connectTimeout=2000`);
    await run("BEGIN");
    await run("INSERT INTO orders VALUES(?)", [process.argv[2]]);
    await run("UPDATE stock SET n=n-1");
    await run("COMMIT");
    break;
  } catch (e) {
    if (e.errno === 1062) break;
    if ((e.sqlState && !retry.includes(e.errno)) || attempt === 9) throw e;
    await setTimeout(100 * attempt);
  } finally {
    db?.destroy();
  }
}
process.exit(); // do not wait for the timer of a lost query
