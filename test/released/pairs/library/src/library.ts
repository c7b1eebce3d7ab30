import type { Store } from './store.ts';

export const borrow = (store: Store, member: string): Promise<boolean> =>
  store.swap('book', undefined, member);

export async function renew(store: Store, member: string): Promise<boolean> {
  if ((await store.get('book')) !== member) return false;
  return store.swap('book', member, `${member}, renewed`);
}

export async function giveBack(store: Store, member: string): Promise<boolean> {
  if (await store.swap('book', member, undefined)) return true;
  return store.swap('book', `${member}, renewed`, undefined);
}

export const reserveDesk = (store: Store, member: string): Promise<boolean> =>
  store.swap('desk', undefined, member);

export const leaveDesk = (store: Store, member: string): Promise<boolean> =>
  store.swap('desk', member, undefined);
