// Empties Redis, opens an account and queues one job for it.
const { Queue } = require('bullmq');
const Redis = require('ioredis');

const redis = new Redis(process.env.REDIS_URL);
redis.flushall()
  .then(() => redis.set('total', 100))
  .then(() => new Queue('billing', { connection: redis }).add('charge', { account: 7 }));
