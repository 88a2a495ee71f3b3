// Keeps the session of each locked page, and forgets it once the unlock has been answered, unless FORGET=early.
// If the next holder's grant overtakes that answer, its session is the one forgotten, and it never unlocks.
const http = require('node:http');
const { Pool } = require('pg');

const pool = new Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
pool.on('connect', session => session.on('error', () => {}));
const sessions = new Map();

async function unlock(page) {
  const session = sessions.get(page), early = process.env.FORGET === 'early';
  if (!session) return;
  if (early) sessions.delete(page);
  await session.query('SELECT pg_advisory_unlock(hashtext($1))', [page]);
  if (!early) sessions.delete(page);
  session.release();
}

async function revise(page) {
  const session = await pool.connect();
  try {
    await session.query('SELECT pg_advisory_lock(hashtext($1))', [page]);
    sessions.set(page, session);
    const { rows: [{ revision }] } = await session.query('SELECT revision FROM pages WHERE name = $1', [page]);
    await session.query('UPDATE pages SET revision = $2 WHERE name = $1', [page, revision + 1]);
    await unlock(page);
  } catch (error) {
    session.release(true);
    throw error;
  }
}

http.createServer(async (req, res) => {
  res.statusCode = await revise(req.url.slice(1)).then(() => 200, () => 503);
  res.end();
}).listen(3000);
