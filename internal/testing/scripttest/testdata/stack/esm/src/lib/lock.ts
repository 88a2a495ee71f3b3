import type { Redis } from 'ioredis';
import { Release, SCRIPT } from './release';

export class Lock {
  constructor(private readonly redis: Redis, private readonly release: Release) {}

  async run(key: string, work: () => Promise<unknown>): Promise<void> {
    const token = crypto.randomUUID();
    if (!(await this.redis.set(key, token, 'EX', 10, 'NX'))) return;
    await work();
    if (this.release === Release.Checked) await this.redis.eval(SCRIPT, 1, key, token);
    else await this.redis.del(key); // bug
  }
}
