// Counts a visit through a small pool, in the way that the path names.
const { createServer } = require('node:http');
const { Pool } = require('pg');

const pool = new Pool({ max: 2 }).on('error', console.error);
const spare = new Pool({ max: 1 }).on('error', console.error);
const increment = 'UPDATE accounts SET balance = balance + 1 WHERE id = 1';

/** @typedef {import('pg').Pool | import('pg').PoolClient} Queryable */

/** @type {Record<string, (db: Queryable, other: Queryable) => Promise<void>>} */
const guards = {
  async transaction(db, other) {
    await db.query('BEGIN');
    await db.query('SAVEPOINT a');
    await other.query(increment);
    await db.query('COMMIT');
  },
  async lock(db, other) {
    const { rows } = await db.query('SELECT pg_try_advisory_lock(1) AS granted');
    if (rows[0].granted) await other.query(increment);
    await db.query('SELECT pg_advisory_unlock(1)');
  },
};

createServer(async (request, response) => {
  const [, guard, way] = String(request.url).split('/');
  const client = way === 'unpinned' ? undefined : await pool.connect();
  const db = client ?? pool;
  await guards[guard](db, { pool, spare }[way] ?? db);
  client?.release();
  response.end();
}).listen(80);
