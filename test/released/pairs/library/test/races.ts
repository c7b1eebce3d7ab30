import { defineRunningBinding } from 'bisim';
import { borrow, giveBack, leaveDesk, renew, reserveDesk } from '../src/library.ts';
import { Store } from '../src/store.ts';

interface Call {
  member: string;
}

const ann = { member: ['ann'] };

export const races = defineRunningBinding<Store>({
  name: 'library',
  overlap: { caller: [], faults: 1, recovers: true },
  start: (_constants, _initial, runtime) => runtime.interleave(new Store()),
  actions: {
    Borrow: (store, { member }: Call) => borrow(store, member),
    Renew: (store, { member }: Call) => renew(store, member),
    GiveBack: (store, { member }: Call) => giveBack(store, member),
    ReserveDesk: (store, { member }: Call) => reserveDesk(store, member),
    LeaveDesk: (store, { member }: Call) => leaveDesk(store, member),
  },
  args: {
    Borrow: { member: ['ann', 'bob'] },
    Renew: ann,
    GiveBack: ann,
    ReserveDesk: ann,
    LeaveDesk: ann,
  },
  observe: (store) => ({ ...store.rows }),
});
