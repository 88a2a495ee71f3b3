import type { Redis } from 'ioredis';
import { Expiry, RELEASE } from './settings';

export class Lock {
  constructor(private readonly redis: Redis, private readonly expiry: Expiry) {}

  async run(key: string, work: () => Promise<unknown>): Promise<void> {
    const token = crypto.randomUUID();
    const acquired = this.expiry === Expiry.Soon
      ? await this.redis.set(key, token, 'EX', 10, 'NX')
      : await this.redis.set(key, token, 'NX'); // bug
    if (!acquired) return;
    await work();
    await this.redis.eval(RELEASE, 1, key, token);
  }
}
