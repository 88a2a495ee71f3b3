// Takes a unit off a shelf. With the argument "bug", all requests use one connection.
const http = require('node:http');
const { Pool } = require('pg');

const pool = new Pool({ connectionString: process.env.DATABASE_URL });
pool.on('error', console.error);
pool.on('connect', (client) => client.on('error', console.error));
const shared = process.argv[2] === 'bug' ? pool.connect() : undefined;

async function take() {
  const client = await (shared ?? pool.connect());
  try {
    await client.query('BEGIN');
    const { rows } = await client.query('SELECT units FROM shelves WHERE id = 1 FOR UPDATE');
    await client.query('UPDATE shelves SET units = $1 WHERE id = 1', [rows[0].units - 1]);
    return await client.query('COMMIT');
  } finally {
    if (!shared) client.release(true);
  }
}

http.createServer(async (request, response) => {
  response.writeHead((await take().catch(() => false)) ? 200 : 500).end();
}).listen(3000);
