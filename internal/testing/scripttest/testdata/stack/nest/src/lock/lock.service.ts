import { randomUUID } from 'node:crypto';
import { ConflictException, Injectable } from '@nestjs/common';
import Redis from 'ioredis';

const RELEASE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";

@Injectable()
export class LockService {
  readonly redis = new Redis();

  async exclusively(key: string, work: () => Promise<void>): Promise<void> {
    const token = randomUUID();
    const acquired = process.env.FIXED
      ? await this.redis.set(key, token, 'EX', 10, 'NX')
      : await this.redis.set(key, token, 'NX'); // bug
    if (!acquired) throw new ConflictException();
    try {
      await work();
    } finally {
      await this.redis.eval(RELEASE, 1, key, token);
    }
  }
}
