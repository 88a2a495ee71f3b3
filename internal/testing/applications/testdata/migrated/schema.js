// A migration as the usual tools run it: once, with a record that it is done.
module.exports = async db => {
  await db.query('CREATE TABLE IF NOT EXISTS migrations (name text PRIMARY KEY)');
  if ((await db.query("SELECT FROM migrations WHERE name = 'accounts'")).rowCount > 0) return;
  await db.query('CREATE TABLE accounts (id serial PRIMARY KEY, balance integer NOT NULL)');
  await db.query('INSERT INTO accounts (balance) VALUES ($1)', [100]);
  await db.query("INSERT INTO migrations VALUES ('accounts')");
};
