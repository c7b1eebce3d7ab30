import { EntitySchema, type DataSource } from 'typeorm';

export const Account = new EntitySchema<{ id: number; balance: number }>({
  name: 'account',
  columns: { id: { type: 'int', primary: true }, balance: { type: 'int' } },
});

export function deposit(source: DataSource, amount: number): Promise<number> {
  return source.transaction(async (manager) => {
    const account = await manager.findOneOrFail(Account, {
      where: { id: 1 },
      lock: { mode: 'pessimistic_write' },
    });
    account.balance += amount;
    await manager.update(Account, 1, { balance: account.balance });
    return account.balance;
  });
}
