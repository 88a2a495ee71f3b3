// Charges an account. It reads the balance before it has the lock, unless READ=late. With MIGRATE it first creates its tables.
const Redis = require('ioredis');
const { Client } = require('pg');

const balance = async db => (await db.query('SELECT balance FROM accounts WHERE id = 1')).rows[0].balance;

async function main() {
  const [db, redis] = [new Client(), new Redis()];
  await db.connect();
  if (process.env.MIGRATE) await require('./schema.js')(db);
  const fee = Number(await redis.get('fee') ?? process.env.FEE);
  const early = await balance(db);
  await db.query('SELECT pg_advisory_lock(1)');
  const known = process.env.READ === 'late' ? await balance(db) : early;
  await db.query('UPDATE accounts SET balance = $1 WHERE id = 1', [known - fee]);
  await db.query('SELECT pg_advisory_unlock(1)');
  redis.disconnect();
  await db.end();
}

main();
