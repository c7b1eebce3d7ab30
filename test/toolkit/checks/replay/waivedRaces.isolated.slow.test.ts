/** Tests a waived race in the schedules that have a fault or an overlap which the binding does not declare. */
import { defineRunningBinding } from 'bisim';
import { expect, it } from 'vitest';
import { replayBinding } from '../../../../conformance/ui/library/replayBinding.ts';
import { SourceTree } from '../../base/userCode/sourceTree.ts';

const files = {
  'Counter.tla': String.raw`---- MODULE Counter ----
EXTENDS Naturals
VARIABLES count
Init == count = 0
AddOne == count' = (count + 1) % 5
AddTwo == count' = (count + 2) % 5
Next == AddOne \/ AddTwo
====`,
  'Counter.cfg': 'INIT Init NEXT Next',
};

class Store {
  count = 0;
  get = async (): Promise<number> => this.count;
  set = async (count: number): Promise<void> => void (this.count = count % 5);
  add = async (amount: number): Promise<void> => void (this.count = (this.count + amount) % 5);
}

type AddTwo = (store: Store) => Promise<void>;

const atOnce: AddTwo = (store) => store.add(2);
const inTwoSteps: AddTwo = (store) => store.add(1).then(() => store.add(1));

/** Waives the lost update of AddOne, and returns the gaps that then prevent a pass. */
async function blockingGaps(addTwo: AddTwo): Promise<string[]> {
  const tree = new SourceTree(files);
  const bind = (AddTwo: AddTwo) =>
    defineRunningBinding<{ rows: Store; store: Store }>({
      name: 'counter',
      spec: tree.path('Counter.tla'),
      model: tree.path('Counter.cfg'),
      deterministic: true,
      start(_constants, _initial, runtime) {
        const rows = new Store();
        return { rows, store: runtime.interleave(rows) };
      },
      actions: {
        async AddOne({ store }) {
          const count = await store.get();
          await store.set(count + 1);
        },
        AddTwo: ({ store }) => AddTwo(store),
      },
      observe: ({ rows }) => ({ count: rows.count }),
    });
  const options = { checker: 'engine', mode: 'overlap', steps: 500, gaps: {} } as const;
  const first = await replayBinding(bind(atOnce), { ...options, save: tree.path('saved') });
  const waivers = { [first.report.failures[0]!.saved!]: 'a known bug' };
  const { report } = await replayBinding({ ...bind(addTwo), waivers }, options);
  expect(report.failures).toEqual([]);
  return report.gaps!.filter(({ isFatal }) => isFatal).map(({ id, name }) => `${id} ${name}`);
}

it('is not blamed on a fault', async () => {
  expect(await blockingGaps(atOnce)).toEqual([]);
});

it('does not hide a fault that spoils the same variable', async () => {
  expect(await blockingGaps(inTwoSteps)).toEqual(['undeclared-fault AddTwo']);
});
