import { Module } from '@nestjs/common';
import { ConfigModule } from '@nestjs/config';
import { LockService } from '@app/lock.service';
import { PrismaService } from '@app/prisma.service';
import { WithdrawalsController } from '@app/withdrawals.controller';
import { WithdrawalsService } from '@app/withdrawals.service';

@Module({
  imports: [ConfigModule.forRoot()],
  controllers: [WithdrawalsController],
  providers: [LockService, PrismaService, WithdrawalsService],
})
export class AppModule {}
