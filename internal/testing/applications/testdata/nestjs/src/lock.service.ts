import { randomUUID } from 'node:crypto';
import { ConflictException, Injectable, OnApplicationShutdown } from '@nestjs/common';
import { ConfigService } from '@nestjs/config';
import Redis from 'ioredis';

const TTL_SECONDS = 10;
const RELEASE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";

/** With BUG=two-step-release, a pause between the comparison and the deletion frees the next holder's lock. */
@Injectable()
export class LockService implements OnApplicationShutdown {
  private readonly redis: Redis;
  private readonly releasesInTwoSteps: boolean;

  constructor(config: ConfigService) {
    this.redis = new Redis(config.getOrThrow<string>('REDIS_URL'));
    this.releasesInTwoSteps = config.get('BUG') === 'two-step-release';
  }

  async withLock<T>(key: string, work: () => Promise<T>): Promise<T> {
    const token = randomUUID();
    if (!(await this.redis.set(key, token, 'EX', TTL_SECONDS, 'NX'))) throw new ConflictException('the wallet is busy');
    try {
      return await work();
    } finally {
      if (!this.releasesInTwoSteps) await this.redis.eval(RELEASE, 1, key, token);
      else if ((await this.redis.get(key)) === token) await this.redis.del(key);
    }
  }

  async onApplicationShutdown(): Promise<void> {
    await this.redis.quit();
  }
}
