import { Redis } from 'ioredis';
import { Lock } from '~/lib/lock';
import { Release } from './lib/release.js';

const { key } = await import('./lib');
const redis = new Redis();
try {
  await new Lock(redis, process.env.FIXED ? Release.Checked : Release.Plain).run(key, () => redis.set('report', 'done'));
} finally {
  redis.disconnect();
}
