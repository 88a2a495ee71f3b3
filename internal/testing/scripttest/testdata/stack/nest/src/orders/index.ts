import { setTimeout as sleep } from 'node:timers/promises';
import { Controller, Param, Post } from '@nestjs/common';
import { LockService } from '@lock/lock.service';

@Controller('orders')
export class OrdersController {
  constructor(private readonly locks: LockService) {}

  @Post(':id/pay')
  pay(@Param('id') id: string): Promise<void> {
    return this.locks.exclusively(`lock:order:${id}`, async () => {
      await sleep(1000);
      await this.locks.redis.set(`paid:${id}`, 'yes');
    });
  }
}
