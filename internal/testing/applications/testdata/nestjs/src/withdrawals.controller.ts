import { Body, Controller, Get, Param, ParseIntPipe, Post } from '@nestjs/common';
import { ApiProperty } from '@nestjs/swagger';
import { IsIBAN, IsInt, IsPositive } from 'class-validator';
import { WithdrawalsService } from '@app/withdrawals.service';

class WithdrawalRequest {
  @ApiProperty()
  @IsInt()
  @IsPositive()
  cents!: number;

  @ApiProperty()
  @IsIBAN()
  iban!: string;
}

@Controller('wallets/:id/withdrawals')
export class WithdrawalsController {
  constructor(private readonly withdrawals: WithdrawalsService) {}

  @Post()
  withdraw(@Param('id', ParseIntPipe) id: number, @Body() request: WithdrawalRequest) {
    return this.withdrawals.withdraw(id, request.cents, request.iban);
  }

  @Get()
  list(@Param('id', ParseIntPipe) id: number) {
    return this.withdrawals.list(id);
  }
}
