// Runs a job that outlasts the TTL, and saves its result unless the mutex reports that it was lost.
const { setTimeout: sleep } = require('node:timers/promises');
const Redis = require('ioredis');
const { Mutex } = require('redis-semaphore');

const redis = new Redis(process.env.REDIS_URL);

async function main() {
  const lost = new AbortController();
  const mutex = new Mutex(redis, 'index', {
    lockTimeout: 3000,
    acquireTimeout: 30000,
    retryInterval: 200,
    onLockLost: (error) => lost.abort(error),
  });
  await mutex.acquire();
  try {
    const generation = Number(await redis.get('index:generation'));
    for (let step = 0; step < 5; step++) {
      await sleep(1000, null, { signal: lost.signal });
    }
    await redis.set('index:generation', generation + 1);
  } finally {
    await mutex.release();
  }
}

main().finally(() => redis.disconnect());
