// Withdraws under GET_LOCK with prepared statements. With "bug" it lets the pool choose the connection for the release.
const mysql = require('mysql2/promise');

async function main() {
  const pool = mysql.createPool(process.env.DATABASE_URL);
  const held = await pool.getConnection();
  const [[{ acquired }]] = await held.execute('SELECT GET_LOCK(?, ?) AS acquired', ['account', 1]);
  if (acquired === 1) {
    const [[{ balance }]] = await held.execute('SELECT balance FROM accounts a WHERE a.id = ?', [1]);
    await held.execute('UPDATE accounts SET balance = ? WHERE id = ?', [balance - 10, 1]);
    await (process.argv[2] === 'bug' ? pool : held).execute('SELECT RELEASE_LOCK(?)', ['account']); // the release
  }
  held.release();
  await pool.end();
}

main();
