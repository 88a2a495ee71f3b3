// A hotel's API of 30 routes. With the argument "bug" it has three races, each on a line that says so.
// All but the first five are there again under /w1, /w2 and so on, each wing with tables and keys of its own.
const { randomUUID } = require('node:crypto');
const http = require('node:http');
const { text } = require('node:stream/consumers');
const Redis = require('ioredis');
const { Pool } = require('pg');

const bug = process.argv[2] === 'bug';
const redis = new Redis();
const db = new Pool().on('error', console.error);
const RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end";
const REFUSED = { status: 409 };

async function locked(key, work) {
  const token = randomUUID();
  if (!(await redis.set(key, token, 'PX', 10000, 'NX'))) return { status: 423 };
  try {
    return await work();
  } finally {
    await redis.eval(RELEASE, 1, key, token);
  }
}

async function row(sql, ...values) {
  return (await db.query(sql, values)).rows[0];
}

const open = {
  'GET /health': () => ({}),
  'POST /register': async ({ name, password }) =>
    (await row('INSERT INTO users VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING name', name, password)) ?? REFUSED,
  'POST /login': async ({ name, password }) => {
    if (!(await row('SELECT name FROM users WHERE name = $1 AND password = $2', name, password))) return { status: 401 };
    const token = randomUUID();
    await redis.set(`session:${token}`, name, 'EX', 86400);
    return { token };
  },
};

async function setPhone({ user, phone }) {
  await row('SELECT * FROM users WHERE name = $1', user);
  return await row('UPDATE users SET phone = $1, last_seen = now() WHERE name = $2 RETURNING phone', phone, user);
}

const account = {
  'GET /me': ({ user }) => row('SELECT phone FROM users WHERE name = $1', user),
  'PUT /me': setPhone,
};

async function settle(w, id, state) {
  const booking = await row(`SELECT state FROM ${w}bookings WHERE id = $1`, id);
  if (booking.state !== 'open') return REFUSED;
  return await row(`UPDATE ${w}bookings SET state = $1 WHERE id = $2 RETURNING state`, state, id);
}

function pay(w, user, cents) {
  return locked(`${w}wallet:${user}`, async () => {
    const wallet = await row(`SELECT cents FROM ${w}wallets WHERE owner = $1`, user);
    if (!wallet || wallet.cents < cents) return REFUSED;
    return await row(`UPDATE ${w}wallets SET cents = $1 WHERE owner = $2 RETURNING cents`, wallet.cents - cents, user);
  });
}

async function redeem({ w, id, user }) {
  const remaining = `SELECT remaining FROM ${w}vouchers WHERE code = $1`;
  const early = await row(remaining, id); // race: the check comes before the lock
  return await locked(`${w}voucher:${id}`, async () => {
    if ((bug ? early : await row(remaining, id)).remaining < 1) return REFUSED;
    await row(`UPDATE ${w}vouchers SET remaining = remaining - 1 WHERE code = $1`, id);
    return await row(`INSERT INTO ${w}gifts (guest) VALUES ($1) RETURNING guest`, user);
  });
}

async function restock({ w, id }) {
  return await row(`UPDATE ${w}supplies SET units = units + 5 WHERE name = $1 RETURNING name`, id); // race: no lock
}

async function take({ w, id }) {
  const supply = await row(`SELECT units FROM ${w}supplies WHERE name = $1`, id);
  return await row(`UPDATE ${w}supplies SET units = $1 WHERE name = $2 RETURNING name`, supply.units - 1, id);
}

async function invoice({ w, user }) {
  const last = await row(`SELECT coalesce(max(number), 0) AS number FROM ${w}invoices`);
  return await row(`INSERT INTO ${w}invoices VALUES ($1, $2) RETURNING number`, last.number + 1, user);
}

async function price({ w, id }) {
  const cached = await redis.get(`${w}price:${id}`);
  if (cached) return JSON.parse(cached);
  const room = await row(`SELECT price FROM ${w}rooms WHERE id = $1`, id);
  await redis.set(`${w}price:${id}`, JSON.stringify(room), 'EX', 60);
  return room;
}

const wing = {
  'POST /wallet': async ({ w, user }) => (await row(`INSERT INTO ${w}wallets VALUES ($1) ON CONFLICT DO NOTHING RETURNING cents`, user)) ?? REFUSED,
  'GET /wallet': ({ w, user }) => row(`SELECT cents FROM ${w}wallets WHERE owner = $1`, user),
  'POST /deposit': ({ w, user, cents }) => pay(w, user, -cents),
  'POST /withdraw': ({ w, user, cents }) => pay(w, user, cents),
  'POST /bookings': ({ w, user }) => row(`INSERT INTO ${w}bookings VALUES ($1, $2) RETURNING id`, randomUUID(), user),
  'GET /bookings/:id': ({ w, id }) => row(`SELECT state FROM ${w}bookings WHERE id = $1`, id),
  'POST /bookings/:id/confirm': ({ w, id }) => locked(`${w}booking:${id}`, () => settle(w, id, 'confirmed')), // race: two keys
  'POST /bookings/:id/cancel': ({ w, id }) => locked(`${w}booking${bug ? 's' : ''}:${id}`, () => settle(w, id, 'cancelled')), // race: two keys
  'GET /rooms/:id': ({ w, id }) => row(`SELECT clean FROM ${w}rooms WHERE id = $1`, id),
  'GET /rooms/:id/price': price,
  'POST /rooms/:id/clean': ({ w, id }) => row(`UPDATE ${w}rooms SET clean = true WHERE id = $1 RETURNING clean`, id),
  'POST /rooms/:id/views': async ({ w, id }) => ({ views: await redis.incr(`${w}views:${id}`) }),
  'GET /vouchers/:id': ({ w, id }) => row(`SELECT remaining FROM ${w}vouchers WHERE code = $1`, id),
  'POST /vouchers/:id/redeem': redeem,
  'GET /supplies/:id': ({ w, id }) => row(`SELECT units FROM ${w}supplies WHERE name = $1`, id),
  'POST /supplies/:id/take': (call) => locked(`${call.w}supply:${call.id}`, () => take(call)),
  'POST /supplies/:id/restock': (call) => (bug ? restock(call) : locked(`${call.w}supply:${call.id}`, () => restock(call))),
  'POST /invoices': (call) => locked(`${call.w}numbering`, () => invoice(call)),
  'GET /invoices': ({ w }) => row(`SELECT count(*) FROM ${w}invoices`),
  'POST /reviews': ({ w, words }) => row(`INSERT INTO ${w}reviews (text) VALUES ($1) RETURNING id`, words),
  'GET /reviews/:id': ({ w, id }) => row(`SELECT text, likes FROM ${w}reviews WHERE id = $1`, id),
  'POST /reviews/:id/likes': ({ w, id }) => row(`UPDATE ${w}reviews SET likes = likes + 1 WHERE id = $1 RETURNING likes`, id),
  'DELETE /reviews/:id': ({ w, id }) => row(`DELETE FROM ${w}reviews WHERE id = $1 RETURNING id`, id),
  'POST /repairs': ({ w }) => row(`INSERT INTO ${w}repairs DEFAULT VALUES RETURNING id`),
  'POST /repairs/:id/claim': ({ w, id, user }) => row(`UPDATE ${w}repairs SET worker = $1 WHERE id = $2 AND worker IS NULL RETURNING id`, user, id),
};

async function answer(request) {
  const [, w, noun, id, verb = ''] = request.url.match(/^(?:\/(w\d+))?(\/\w*)(?:\/([^/]+))?(.*)/);
  const route = `${request.method} ${noun}${id ? '/:id' : ''}${verb}`;
  const handler = open[route] ?? account[route] ?? wing[route];
  if (!handler) return undefined;
  const body = JSON.parse((await text(request)) || '{}');
  const user = open[route] ? 'anyone' : await redis.get(`session:${request.headers.authorization?.replace('Bearer ', '')}`);
  return user ? await handler({ ...body, user, id, w: w ? `${w}_` : '' }) : { status: 401 };
}

http.createServer(async (request, response) => {
  const result = (await answer(request).catch(() => ({ status: 500 }))) ?? { status: 404 };
  response.writeHead(result.status ?? 200).end(JSON.stringify(result));
}).listen(3000);
