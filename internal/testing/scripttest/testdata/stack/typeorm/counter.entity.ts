import { Column, Entity, PrimaryColumn } from 'typeorm';

@Entity('counters')
export class Counter {
  @PrimaryColumn() id!: number;
  @Column() total!: number;
}
