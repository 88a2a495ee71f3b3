// Holds a seat for a minute. A timer expires the hold; with the argument "buggy", also one that has just been paid.
// With "timeout", each hold sets a timer of its own.
const { createServer } = require('node:http');
const { setTimeout: sleep } = require('node:timers/promises');
const { Pool } = require('pg');

const pool = new Pool({ ssl: { rejectUnauthorized: false } }).on('error', console.error);
const ifHeld = " AND owner = 'held'";

async function sweep() {
  const { rows } = await pool.query(`SELECT name FROM leases WHERE expires_at < now()${ifHeld}`);
  const condition = process.argv.includes('buggy') ? '' : ifHeld;
  for (const { name } of rows) {
    await pool.query(`UPDATE leases SET owner = 'expired' WHERE name = $1${condition}`, [name]); // BUG blind-expiry
  }
}

/** @type {Record<string, () => Promise<import('pg').QueryResult>>} */
const routes = {
  '/hold': () => pool.query("INSERT INTO leases VALUES ('seat', 'held', now() + interval '1 min') ON CONFLICT DO NOTHING"),
  '/pay': () => pool.query(`UPDATE leases SET owner = 'paid' WHERE name = 'seat'${ifHeld}`),
  '/join': () => withRetry("INSERT INTO leaders VALUES ('ann', 'member', now())"),
};

/** @param {string} statement */
function withRetry(statement) {
  return pool.query(statement).catch(() => sleep(100).then(() => pool.query(statement)));
}

const setsTimeouts = process.argv.includes('timeout');
if (!setsTimeouts) setInterval(() => sweep().catch(console.error), 60_000);
createServer(async (request, response) => {
  const result = await routes[String(request.url)]?.().catch(console.error);
  if (setsTimeouts && request.url === '/hold' && result?.rowCount) setTimeout(() => sweep().catch(console.error), 300_000);
  response.writeHead(result?.rowCount ? 200 : 409).end();
}).listen(80);
