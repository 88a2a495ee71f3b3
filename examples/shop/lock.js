const { randomUUID } = require('node:crypto');

/**
 * Runs some work under a lock, unless another client holds that.
 * @template T
 * @param {import('ioredis').Redis} redis
 * @param {string} key
 * @param {() => Promise<T>} work
 * @returns {Promise<T | undefined>}
 */
async function withLock(redis, key, work) {
  const token = randomUUID();
  if (!(await redis.set(key, token, 'PX', Number(process.env.LOCK_TTL_MS), 'NX'))) return undefined;
  try {
    return await work();
  } finally {
    await redis.del(key);
  }
}

module.exports = { withLock };
