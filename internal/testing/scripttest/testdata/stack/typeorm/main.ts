import 'reflect-metadata';
import { DataSource } from 'typeorm';
import type { Counter } from './counter.entity';

// Nothing imports the entity: TypeORM finds its file.
const source = new DataSource({ type: 'postgres', url: process.env.DATABASE_URL, entities: [`${__dirname}/*.entity.ts`] });

async function main(): Promise<void> {
  await source.initialize();
  await source.transaction(async manager => {
    const counters = manager.getRepository<Counter>('Counter');
    if (process.env.FIXED) await manager.query('SELECT pg_advisory_xact_lock(7)');
    const { total } = await counters.findOneByOrFail({ id: 1 }); // bug
    if (!process.env.FIXED) await manager.query('SELECT pg_advisory_xact_lock(7)');
    await counters.update(1, { total: total + 1 });
  });
}

main().catch(error => console.error(error.message)).finally(() => source.isInitialized && source.destroy());
