// The postgres package reads its replies through the onread option of a socket.
const sql = require('postgres').default(process.env.DATABASE_URL);

sql.begin(async tx => {
  if (process.env.FIXED) await tx`SELECT pg_advisory_xact_lock(7)`;
  const [row] = await tx`SELECT total FROM counters WHERE id = 1`; // bug
  if (!process.env.FIXED) await tx`SELECT pg_advisory_xact_lock(7)`;
  await tx`UPDATE counters SET total = ${row.total + 1} WHERE id = 1`;
}).catch(error => console.error(error.message)).finally(() => sql.end());
