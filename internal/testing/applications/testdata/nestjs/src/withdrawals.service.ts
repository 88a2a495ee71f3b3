import { Injectable, NotFoundException, UnprocessableEntityException } from '@nestjs/common';
import type { Withdrawal } from '@app/generated/client';
import { LockService } from '@app/lock.service';
import { PrismaService } from '@app/prisma.service';

@Injectable()
export class WithdrawalsService {
  constructor(
    private readonly locks: LockService,
    private readonly prisma: PrismaService,
  ) {}

  withdraw(walletId: number, cents: number, iban: string): Promise<Withdrawal> {
    return this.locks.withLock(`lock:wallet:${walletId}`, () =>
      this.prisma.$transaction(async tx => {
        const wallet = await tx.wallet.findUnique({ where: { id: walletId } });
        if (!wallet) throw new NotFoundException();
        if (wallet.balance < cents) throw new UnprocessableEntityException('the balance is too low');
        await tx.wallet.update({ where: { id: walletId }, data: { balance: wallet.balance - cents } });
        return tx.withdrawal.create({ data: { walletId, cents, iban } });
      }),
    );
  }

  list(walletId: number): Promise<Withdrawal[]> {
    return this.prisma.withdrawal.findMany({ where: { walletId }, orderBy: { createdAt: 'desc' } });
  }
}
