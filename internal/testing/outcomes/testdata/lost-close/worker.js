// Holds an advisory lock. If a query times out, it closes the connection and works on.
const { setTimeout: sleep } = require('node:timers/promises');
const { Client } = require('pg');

async function main() {
  const db = new Client({ query_timeout: 2000 }).on('error', console.error);
  await db.connect();
  try {
    const { rows } = await db.query('SELECT pg_try_advisory_lock(7) AS won');
    if (!rows[0].won) return;
    await sleep(1000);
    await db.query('SELECT 1').catch((error) => {
      if (/timeout/.test(error.message)) db.connection.stream.destroy();
      else throw error;
    });
    await sleep(60_000);
    await fetch('http://reports/daily', { method: 'PUT', body: process.env.NAME });
  } finally {
    db.connection.stream.destroy();
  }
}

main().catch(console.error);
