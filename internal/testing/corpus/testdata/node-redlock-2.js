// Extends the lock between the two halves of a job.
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');
const Redis = require('ioredis');
const Redlock = require('redlock');

const redis = new Redis(process.env.REDIS_URL);
const options = { retryCount: 50, retryDelay: 200 };
// The order of the constructor's arguments changed between the two versions.
const redlock = Redlock.length === 1 ? new Redlock(options, redis) : new Redlock([redis], options);
const call = (method, ...args) => promisify(redlock[method]).apply(redlock, args);

async function main() {
  let lock = await call('lock', 'locks:feed', 5000);
  try {
    const revision = Number(await redis.get('feed:revision'));
    await sleep(1000);
    lock = await call('extend', lock, 5000);
    await sleep(1000);
    await redis.set('feed:revision', revision + 1);
  } finally {
    await call('unlock', lock);
  }
}

main().finally(() => redis.disconnect());
