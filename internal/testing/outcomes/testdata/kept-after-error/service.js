// Each request works under a session lock. With the argument "bug" an error leaves that lock with the connection.
const http = require('node:http');
const { Client } = require('pg');

const db = new Client();

async function restock() {
  const { rows } = await db.query('SELECT pg_try_advisory_lock(7) AS granted');
  if (!rows[0].granted) return 409;
  try {
    await db.query('UPDATE stock SET units = units + 1 WHERE id = 1');
  } catch (error) {
    if (process.argv[2] === 'bug') throw error;
  }
  await db.query('SELECT pg_advisory_unlock(7)').catch(() => process.exit(1));
  return 200;
}

db.connect().then(() => http.createServer(async (_, res) => res.writeHead(await restock().catch(() => 500)).end()).listen(3000));
