import { defineRunningBinding } from 'bisim';
import { Disk, Journal } from './journal.ts';

export const races = defineRunningBinding<{ journal: Journal; disk: Disk }>({
  name: 'races',
  overlap: { errors: [/reopened/] },
  start(_constants, _initial, runtime) {
    const disk = new Disk();
    return { journal: new Journal(runtime.interleave(disk)), disk };
  },
  actions: { Add: ({ journal }) => journal.add(), Clear: ({ journal }) => journal.clear() },
  observe: ({ disk }) => ({ n: disk.count }),
});
