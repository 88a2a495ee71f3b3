// Charges a fee for each job. It reads the balance before it has the lock, unless READ=late.
const { Worker } = require('bullmq');
const { redis, withLock } = require('./lock');

new Worker('fees', async ({ data: { account } }) => {
  const key = `balance:${account}`;
  const early = process.env.READ === 'late' ? null : await redis.get(key);
  await withLock(`lock:account:${account}`, async () => {
    await redis.set(key, Number(early ?? await redis.get(key)) - 1);
  });
}, { connection: redis }).on('error', () => {});
