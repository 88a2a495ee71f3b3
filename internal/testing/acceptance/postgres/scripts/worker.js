// Deposits money under an advisory lock. With the argument "buggy", it releases
// the lock through the pool.
const { setTimeout: sleep } = require('node:timers/promises');
const { Pool } = require('pg');

/** @param {import('pg').Pool} pool */
async function deposit(pool) {
  const client = await pool.connect();
  client.on('error', console.error);
  try {
    await client.query('SELECT pg_advisory_lock($1)', [42]);
    const { rows } = await client.query('SELECT balance FROM accounts WHERE id = 1');
    await sleep(1000);
    await client.query('UPDATE accounts SET balance = $1 WHERE id = 1', [Number(rows[0].balance) + 10]);
    const releaser = process.argv.includes('buggy') ? pool : client;
    await releaser.query('SELECT pg_advisory_unlock($1)', [42]); // BUG pooled-unlock
  } finally {
    client.release(true);
  }
}

const pool = new Pool().on('error', console.error);
deposit(pool).catch(console.error).finally(() => pool.end());
