import { defineRunningBinding } from 'bisim';
import { connect, Mailbox, reconnect, Store } from './mailbox.js';

const ageOf = ({ startedAt }) => (Date.now() - startedAt) / 1_000;

export const binding = defineRunningBinding({
  name: 'mailbox',
  spec: 'Mailbox.tla',
  deterministic: true,
  start(_constants, _initial, runtime) {
    const rows = new Store();
    const store = runtime.interleave(rows);
    return { ...connect(store), mailbox: new Mailbox(store), rows, runtime, startedAt: Date.now() };
  },
  actions: {
    Write: ({ mailbox }) => mailbox.write(),
    Reconnect: (subject) => reconnect(subject),
    async Restart(subject) {
      await subject.mailbox.close();
      subject.mailbox = new Mailbox(subject.store);
    },
    Tick: (subject) => ageOf(subject) < 1 && subject.runtime.advance(1_000),
  },
  observe: (subject) => ({
    queued: subject.rows.queued,
    sent: subject.rows.sent,
    age: ageOf(subject),
  }),
});
