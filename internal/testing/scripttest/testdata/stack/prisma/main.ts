import { PrismaPg } from '@prisma/adapter-pg';
import { PrismaClient } from './generated/client';

const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: process.env.DATABASE_URL }) });

prisma.$transaction(async tx => {
  if (process.env.FIXED) await tx.$executeRaw`SELECT pg_advisory_xact_lock(7)`;
  const { total } = await tx.counter.findUniqueOrThrow({ where: { id: 1 } }); // bug
  if (!process.env.FIXED) await tx.$executeRaw`SELECT pg_advisory_xact_lock(7)`;
  await tx.counter.update({ where: { id: 1 }, data: { total: total + 1 } });
}).catch(error => console.error(error.message)).finally(() => prisma.$disconnect());
