// Waits for a lock, and releases it in a finally block even if the acquire has failed. That is safe only with a token for each
// acquire, which the argument "fixed" turns on.
const { randomUUID } = require('node:crypto');
const http = require('node:http');
const { setTimeout: sleep } = require('node:timers/promises');
const Redis = require('ioredis');

const redis = new Redis();
const ofProcess = randomUUID();
const release = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end";

async function move() {
  const token = process.argv[2] === 'fixed' ? randomUUID() : ofProcess;
  try {
    while (!await redis.set('lock', token, 'EX', 10, 'NX')) await sleep(500);
    const moved = Number(await redis.get('moved'));
    await sleep(200);
    await redis.set('moved', moved + 1);
    return 200;
  } finally {
    await redis.eval(release, 1, 'lock', token);
  }
}

http.createServer(async (_, res) => res.writeHead(await move().catch(() => 500)).end()).listen(3000);
