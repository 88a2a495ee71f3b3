// The lock is correct. But a failed read counts as "no counter yet", so one error resets the counter.
const Redis = require('ioredis');

const release = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end";
const redis = new Redis();
const token = crypto.randomUUID();

async function count() {
  if (!(await redis.set('lock:calls', token, 'EX', 10, 'NX'))) return;
  const calls = await redis.get('calls').catch(() => null);
  await redis.set('calls', Number(calls) + 1);
  await redis.eval(release, 1, 'lock:calls', token);
}

count().finally(() => redis.disconnect());
