import { ConflictException, Controller, Module, Param, Post } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Locks } from '@app/locks';

@Controller('orders')
class Orders {
  constructor(private readonly locks: Locks) {}

  @Post(':id/pay')
  async pay(@Param('id') id: string): Promise<void> {
    const { redis } = this.locks;
    const count = async () => redis.set(`paid:${id}`, Number(await redis.get(`paid:${id}`)) + 1);
    if (!(await this.locks.guard(`lock:order:${id}`, count))) throw new ConflictException();
  }
}

@Module({ controllers: [Orders], providers: [Locks] })
class Shop {}

void NestFactory.create(Shop).then(app => app.listen(3000));
