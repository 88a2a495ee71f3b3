import { Injectable } from '@nestjs/common';
import Redis from 'ioredis';

const RELEASE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";

/** Its release compares and deletes in two steps, unless RELEASE=atomic. */
@Injectable()
export class Locks {
  readonly redis = new Redis();

  /** Runs the work under a lock, and reports whether that was free. */
  async guard(key: string, work: () => Promise<unknown>): Promise<boolean> {
    const token = crypto.randomUUID();
    if (!(await this.redis.set(key, token, 'EX', 10, 'NX'))) return false;
    try {
      await work();
    } finally {
      if (process.env.RELEASE === 'atomic') await this.redis.eval(RELEASE, 1, key, token);
      else if ((await this.redis.get(key)) === token) await this.redis.del(key);
    }
    return true;
  }
}
