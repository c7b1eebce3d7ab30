import { PrismaPg } from '@prisma/adapter-pg';
import { defineRunningBinding } from 'bisim';
import { scratchDatabase } from 'bisim/postgres';
import { schema } from '../schema.ts';
import { deposit } from './accounts.ts';
import { PrismaClient } from './generated/client.ts';

const database = scratchDatabase({ url: process.env['POSTGRES_URL'], schema });

export const races = defineRunningBinding<{ prisma: PrismaClient }>({
  name: 'prisma',
  overlap: { errors: ['P2034'] }, // Prisma's code for a serialization failure or a deadlock.
  async start(_constants, _initial, runtime) {
    const prisma = new PrismaClient({ adapter: new PrismaPg(await database.pool(runtime)) });
    await prisma.$connect();
    return { prisma };
  },
  actions: { Deposit: ({ prisma }, { amount }: { amount: number }) => deposit(prisma, amount) },
  args: { Deposit: { amount: [1, 2] } },
});
