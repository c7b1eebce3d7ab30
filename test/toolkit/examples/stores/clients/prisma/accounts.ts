import type { PrismaClient } from './generated/client.ts';

export function deposit(prisma: PrismaClient, amount: number): Promise<number> {
  return prisma.$transaction(
    async (tx) => {
      const account = await tx.account.findUniqueOrThrow({ where: { id: 1 } });
      const balance = account.balance + amount;
      await tx.account.update({ where: { id: 1 }, data: { balance } });
      return balance;
    },
    { isolationLevel: 'Serializable' },
  );
}
