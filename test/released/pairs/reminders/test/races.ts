import { defineRunningBinding } from 'bisim';
import { Claims } from '../src/claims.js';
import { remind } from '../src/remind.js';

export const races = defineRunningBinding<{ claims: Claims; outbox: string[] }>({
  name: 'reminders',
  overlap: { faults: 0 },
  start: (_constants, _initial, runtime) => ({
    claims: runtime.interleave(new Claims()),
    outbox: [],
  }),
  actions: {
    Remind: ({ claims, outbox }, { invoice }: { invoice: string }) =>
      remind(claims, outbox, invoice),
  },
  args: { Remind: { invoice: ['A', 'B'] } },
  observe: ({ outbox }) => ({ outbox: [...outbox] }),
});
