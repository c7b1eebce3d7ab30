import { defineRunningBinding } from 'bisim';
import { Flags } from '../src/flags.js';

export const races = defineRunningBinding<{ flags: Flags; used: Set<string> }>({
  name: 'flags',
  overlap: { caller: [], faults: 1, recovers: true },
  start(_constants, _initial, runtime) {
    const used = new Set<string>();
    const api = runtime.interleave({
      enabledFlags: async () => ['search'],
      async markUsed(flag: string) {
        used.add(flag);
      },
    });
    return { used, flags: new Flags(api) };
  },
  actions: { Variant: ({ flags }, { flag }: { flag: string }) => flags.variant(flag) },
  args: { Variant: { flag: ['search', 'chat'] } },
  observe: ({ used }) => ({ used: new Set(used) }),
});
