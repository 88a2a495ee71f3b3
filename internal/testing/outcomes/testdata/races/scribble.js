// Changes some tables at random, in transactions that may be undone, and prints what they then hold.
const { Client } = require('pg');

let state = Number(process.argv[2]);

function draw(n) {
  state = (state * 48271) % 2147483647;
  return state % n;
}

const statements = [
  () => `INSERT INTO notes VALUES (${draw(8)}, 'n${draw(9)}') ON CONFLICT (id) DO UPDATE SET body = excluded.body`,
  () => `UPDATE notes SET body = body || 'x' WHERE id < ${draw(8)}`,
  () => `UPDATE notes SET id = id + 8 WHERE id = ${draw(8)} AND id + 8 NOT IN (SELECT id FROM notes)`,
  () => `DELETE FROM notes WHERE id = ${draw(16)}`,
  () => `INSERT INTO marks SELECT id, 'm' FROM notes WHERE id > ${draw(8)}`,
  () => `UPDATE marks SET body = 'm${draw(3)}' WHERE id = ${draw(8)}`,
  () => `DELETE FROM marks WHERE id = ${draw(16)}`,
];

async function main() {
  const db = new Client();
  const change = () => db.query(statements[draw(statements.length)]());
  await db.connect();
  for (let round = 0; round < 20; round++) {
    await change();
    await db.query('BEGIN');
    await change();
    await db.query('SAVEPOINT part');
    await change();
    if (draw(3) === 0) await db.query('ROLLBACK TO part');
    await db.query(draw(3) === 0 ? 'ROLLBACK' : 'COMMIT');
  }
  const dump = await db.query("SELECT 'notes', * FROM notes UNION ALL SELECT 'marks', * FROM marks");
  console.log(dump.rows.map((row) => Object.values(row).join(':')).join(' '));
  await db.end();
}

main();
