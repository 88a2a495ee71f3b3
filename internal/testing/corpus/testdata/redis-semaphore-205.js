// Sends batches of messages. The jobs share one Semaphore, which limits the senders of all workers.
const { setTimeout: sleep } = require('node:timers/promises');
const Redis = require('ioredis');
const { Semaphore } = require('redis-semaphore');

const redis = new Redis(process.env.REDIS_URL);
const senders = new Semaphore(redis, 'senders', 5, { lockTimeout: 3000, retryInterval: 200 });

async function send(message) {
  await senders.acquire();
  try {
    await sleep(500);
    await redis.rpush('sent', message);
  } finally {
    await senders.release();
  }
}

async function main() {
  for (const batch of [['a', 'b'], ['c', 'd']]) {
    await Promise.all(batch.map(send));
    await sleep(3000);
  }
}

main().finally(() => redis.disconnect());
