// A BullMQ processor locks an account and releases without an owner check, unless RELEASE=checked; producer.js adds the job.
const { Worker } = require('bullmq');
const Redis = require('ioredis');

const RELEASE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
const redis = new Redis(process.env.REDIS_URL, { maxRetriesPerRequest: null });
new Worker('billing', async job => {
  const key = `lock:account:${job.data.account}`, token = crypto.randomUUID();
  if (!(await redis.set(key, token, 'EX', 10, 'NX'))) throw new Error('busy');
  try {
    const total = Number(await redis.get('total'));
    await new Promise(done => setTimeout(done, 1000));
    await redis.set('total', total + 1);
  } finally {
    if (process.env.RELEASE === 'checked') await redis.eval(RELEASE, 1, key, token);
    else await redis.del(key);
  }
}, { connection: redis }).on('error', () => {});
