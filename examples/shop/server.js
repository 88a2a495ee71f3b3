// A shop that sells each product under a Redis lock. docs/guide/first-test.md finds its two bugs, and fixes them.
const { createHash, randomUUID } = require('node:crypto');
const express = require('express');
const { Redis } = require('ioredis');
const { Pool } = require('pg');
const { withLock } = require('./lock.js');

const redis = new Redis(process.env.REDIS_URL ?? 'redis://localhost');
const db = new Pool({ connectionString: process.env.DATABASE_URL });
db.on('error', (error) => console.error('an idle connection has failed:', error.message));
const app = express().use(express.json());

app.post('/login', async (request, response) => {
  const digest = createHash('sha256').update(String(request.body.password)).digest('hex');
  const { rows } = await db.query('SELECT id FROM customers WHERE email = $1 AND password_sha256 = $2', [request.body.email, digest]);
  if (rows.length === 0) return response.sendStatus(401);
  const session = randomUUID();
  await redis.set(`session:${session}`, rows[0].id, 'EX', 86400);
  return response.cookie('session', session, { httpOnly: true }).sendStatus(204);
});

app.post('/products/:id/orders', async (request, response) => {
  const session = /\bsession=([\w-]+)/.exec(request.get('cookie') ?? '');
  const customer = session && (await redis.get(`session:${session[1]}`));
  if (!customer) return response.sendStatus(401);
  const sold = await withLock(redis, `lock:product:${request.params.id}`, () => sell(request.params.id, customer));
  return response.sendStatus(sold ? 201 : 409);
});

app.post('/products/:id/restock', async (request, response) => {
  const added = await restock(request.params.id, request.body.count);
  return response.sendStatus(added ? 204 : 409);
});

app.get('/products', async (_, response) => {
  const { rows } = await db.query('SELECT id, name, stock FROM products ORDER BY id');
  return response.json(rows);
});

app.get('/sales', async (_, response) => {
  const { rows } = await db.query('SELECT product, count(*) FROM orders GROUP BY product ORDER BY product');
  return response.json(rows);
});

/**
 * @param {string} product
 * @param {string} customer
 * @returns {Promise<boolean>} whether the product was in stock
 */
async function sell(product, customer) {
  const { rows } = await db.query('SELECT stock FROM products WHERE id = $1', [product]);
  if (rows.length === 0 || rows[0].stock === 0) return false;
  await db.query('UPDATE products SET stock = $2 WHERE id = $1', [product, rows[0].stock - 1]);
  await db.query('INSERT INTO orders (customer, product) VALUES ($1, $2)', [customer, product]);
  return true;
}

/**
 * @param {string} product
 * @param {number} count
 * @returns {Promise<boolean>} whether the product exists
 */
async function restock(product, count) {
  const { rowCount } = await db.query('UPDATE products SET stock = stock + $2 WHERE id = $1', [product, count]);
  return rowCount === 1;
}

app.listen(Number(process.env.PORT));
