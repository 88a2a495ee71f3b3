// A transfer takes two lease rows with one function. With the argument "bug" it leaves the inner one behind.
const { setTimeout: sleep } = require('node:timers/promises');
const { Client } = require('pg');

const db = new Client();
const me = crypto.randomUUID();

async function acquire(name) {
  const take = `INSERT INTO holds VALUES ($1, $2, now(), now() + interval '10 s')
    ON CONFLICT (name) DO UPDATE SET owner = $2, ends = excluded.ends WHERE holds.ends < now()`;
  while ((await db.query(take, [name, me])).rowCount === 0) await sleep(500);
}

const release = (name) => db.query('DELETE FROM holds WHERE name = $1 AND owner = $2', [name, me]);

async function transfer() {
  await db.connect();
  await acquire('left');
  await acquire('right');
  const { rows } = await db.query('SELECT units FROM stock WHERE id = 1');
  await sleep(1000);
  await db.query('UPDATE stock SET units = $1 WHERE id = 1', [rows[0].units + 1]);
  if (process.argv[2] !== 'bug') await release('right');
  await release('left');
}

transfer().finally(() => db.end());
