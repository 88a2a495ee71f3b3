import { Redis } from 'ioredis';
import { Lock } from '~/lib/lock';
import { Expiry } from './lib/settings.js';

const { key } = await import('./lib');
const redis = new Redis();
try {
  await new Lock(redis, process.env.FIXED ? Expiry.Soon : Expiry.Never).run(key, () => redis.set('report', 'done'));
} finally {
  redis.disconnect();
}
