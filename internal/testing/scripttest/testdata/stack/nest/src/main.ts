import 'reflect-metadata';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { LockService } from '@lock/lock.service';
import { OrdersController } from './orders';

@Module({ controllers: [OrdersController], providers: [LockService] })
class AppModule {}

async function main(): Promise<void> {
  const app = await NestFactory.create(AppModule);
  await app.listen(3000);
}

void main();
