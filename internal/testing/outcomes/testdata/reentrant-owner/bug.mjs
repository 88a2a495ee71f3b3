// Handles two concurrent orders in one process under a re-entrant lock.
import os from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL);
redis.defineCommand('enter', { numberOfKeys: 1, lua: `
  if redis.call('exists', KEYS[1]) == 1 and redis.call('hexists', KEYS[1], ARGV[1]) == 0 then return 0 end
  redis.call('hincrby', KEYS[1], ARGV[1], 1)
  redis.call('pexpire', KEYS[1], ARGV[2])
  return 1` });
redis.defineCommand('leave', { numberOfKeys: 1, lua: `
  if redis.call('hexists', KEYS[1], ARGV[1]) == 0 then return 0 end
  if redis.call('hincrby', KEYS[1], ARGV[1], -1) <= 0 then redis.call('del', KEYS[1]) end
  return 1` });

async function withLock(owner, fn) {
  for (let attempt = 0; !(await redis.enter('lock:points', owner, 10_000)); attempt++) {
    if (attempt === 20) throw new Error('lock:points is busy');
    await sleep(200 + Math.random() * 200);
  }
  try {
    return await fn();
  } finally {
    await redis.leave('lock:points', owner);
  }
}

async function handleOrder(points) {
  const owner = `${os.hostname()}:${process.pid}`;
  await withLock(owner, async () => {
    const total = Number(await redis.get('points'));
    await sleep(400);
    await withLock(owner, () => redis.set('points', total + points));
  });
}

for (const r of await Promise.allSettled([handleOrder(5), handleOrder(7)])) if (r.reason) console.error(r.reason.message);
redis.disconnect();
