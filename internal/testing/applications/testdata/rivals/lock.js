const { setTimeout: sleep } = require('node:timers/promises');
const Redis = require('ioredis');

const RELEASE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
const redis = new Redis(process.env.REDIS_URL, { maxRetriesPerRequest: null }).on('error', () => {});

async function withLock(key, work) {
  const token = crypto.randomUUID();
  while (!(await redis.set(key, token, 'EX', 10, 'NX'))) await sleep(500);
  try {
    return await work();
  } finally {
    await redis.eval(RELEASE, 1, key, token);
  }
}

module.exports = { redis, withLock };
