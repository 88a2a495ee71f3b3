// PUT places an order, and POST pays it.
const http = require('node:http');
const { Pool } = require('pg');

const pool = new Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});

async function handle(method) {
  if (method === 'PUT') {
    await pool.query("INSERT INTO orders VALUES (7, 'open', now()) ON CONFLICT DO NOTHING");
    return 201;
  }
  const { rowCount } = await pool.query("UPDATE orders SET state = 'paid' WHERE id = 7 AND state = 'open'");
  return rowCount ? 200 : 409;
}

http.createServer(async (req, res) => {
  res.statusCode = await handle(req.method).catch(() => 503);
  res.end();
}).listen(3000);
