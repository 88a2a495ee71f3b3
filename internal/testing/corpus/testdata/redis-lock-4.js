// Waits for the lock, then adds to a cart.
const { setTimeout: sleep } = require('node:timers/promises');
const Redis = require('ioredis');
const redisLock = require('redis-lock');

const redis = new Redis(process.env.REDIS_URL);
const lock = redisLock(redis);

lock('cart', 10000, async (done) => {
  try {
    const items = Number(await redis.get('cart:items'));
    await sleep(500);
    await redis.set('cart:items', items + 1);
  } finally {
    done(() => redis.disconnect());
  }
});
