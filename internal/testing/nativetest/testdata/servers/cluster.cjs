// The counter of app.py, in a cluster. Only the primary knows the name of the lock.
'use strict';
const cluster = require('node:cluster');
const { randomUUID } = require('node:crypto');
const { once } = require('node:events');
const http = require('node:http');
const net = require('node:net');

const RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end";

async function count(lock) {
  const redis = net.connect(6379, 'localhost'), token = randomUUID();
  const call = async (...words) => {
    redis.write(`*${words.length}\r\n${words.map(word => `$${word.length}\r\n${word}\r\n`).join('')}`);
    return String(await once(redis, 'data')).split('\r\n');
  };
  const [granted] = await call('SET', lock, token, 'NX', 'EX', '10');
  if (granted !== '+OK') return 409;
  const [, n] = await call('GET', 'n');
  await call('SET', 'n', String(Number(n) + 1));
  if (process.env.BUG) await call('DEL', lock); // BUG releases-foreign-lock
  else await call('EVAL', RELEASE, '1', lock, token);
  return 200;
}

if (cluster.isPrimary) {
  for (let i = 0; i < 2; i++) cluster.fork({ LOCK: 'lock:n' });
} else {
  http.createServer(async (request, response) => {
    response.writeHead(request.method === 'POST' ? await count(process.env.LOCK) : 405).end();
  }).listen(8000, () => process.send(`worker ${cluster.worker.id} is ready`));
}
