// An Express service with its lock in Redis and its stock in MongoDB. With BUG=1 it reads the stock before it has the lock.
const { randomUUID } = require('node:crypto');
const express = require('express');
const Redis = require('ioredis');
const mongoose = require('mongoose');

const RELEASE = 'if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) else return 0 end';
const Item = mongoose.model('Item', new mongoose.Schema({ sku: { type: String, unique: true }, left: Number }, { timestamps: true }));

async function sell(redis) {
  const early = process.env.BUG && (await Item.findOne({ sku: 'pen' }));
  const token = randomUUID();
  const deadline = performance.now() + 9000;
  if (!(await redis.set('lock:pen', token, 'EX', 10, 'NX'))) return 409;
  try {
    const item = early || (await Item.findOne({ sku: 'pen' }));
    if (performance.now() > deadline) return 503;
    item.left -= 1;
    await item.save();
    return 200;
  } finally {
    await redis.eval(RELEASE, 1, 'lock:pen', token);
  }
}

async function main() {
  await mongoose.connect('mongodb://localhost/shop', { user: 'clerk', pass: 'n0t:secret', authMechanism: 'SCRAM-SHA-1' });
  await Item.init();
  if (process.argv[2] === 'seed') {
    await Item.create({ sku: 'pen', left: 100 });
    await mongoose.disconnect();
    return;
  }
  const redis = new Redis();
  express().post('/sell', async (_, res) => res.sendStatus(await sell(redis))).listen(3000);
}
main();
