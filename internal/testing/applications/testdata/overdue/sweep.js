// Expires the orders that are open after five minutes. That may hit one that has just been paid, unless UPDATE=conditional.
const { Pool } = require('pg');

const pool = new Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
const condition = process.env.UPDATE === 'conditional' ? "AND state = 'open'" : '';

async function sweep() {
  const { rows } = await pool.query("SELECT id FROM orders WHERE id >= 7 AND state = 'open' AND placed < now() - interval '5 min'");
  for (const { id } of rows) await pool.query(`UPDATE orders SET state = 'expired' WHERE id = $1 ${condition}`, [id]);
}

(async () => {
  for (;;) {
    await sweep().catch(console.error);
    await new Promise(done => setTimeout(done, 120_000));
  }
})();
