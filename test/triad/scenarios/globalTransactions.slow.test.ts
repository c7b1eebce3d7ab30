/**
 * Transactions on global tables, also while replicas are added and deleted. A site is one region
 * with its endpoints.
 *
 * A transaction locks its items in a `prepare` step, and applies its writes in a `release` step
 * after it has committed.
 */
import { expect, it, vi } from 'vitest';
import type { Step } from '../../../src/services/transactions/steps.ts';
import {
  ask,
  create,
  describeSharedTable,
  itemOf,
  itemsOf,
  keyOf,
  replicate,
  TableName,
  untilActive,
  untilEqual,
  updatesOf,
} from '../../simulation/globalCalls.ts';
import { inRegions } from '../../simulation/multiRegion.ts';
import type { MultiRegionSimulation, Site } from '../../simulation/multiRegion.ts';

/**
 * Starts one transaction for each kind of step. Each puts an item named after that kind, and pauses
 * before a step of that kind. Returns a function for each transaction that resumes it and resolves
 * to its error, if any.
 */
async function pauseTransactionsAt(
  simulation: MultiRegionSimulation,
  { endpoints }: Site,
  kinds: readonly Step['kind'][],
): Promise<readonly (() => Promise<string | undefined>)[]> {
  // Disable the recovery sweep, which would finish the paused transactions.
  for (const { context } of endpoints.all)
    vi.spyOn(context.transactions.sweep, 'pass').mockResolvedValue();
  const endpoint = endpoints.all[0]!;
  const { steps } = endpoint.context.transactions;
  const send = steps.ask.bind(steps);
  const resumeCallbacks: (() => void)[] = [];
  vi.spyOn(steps, 'ask').mockImplementation(async (step, group) => {
    if (step.kind === kinds[resumeCallbacks.length])
      await new Promise<void>((resume) => resumeCallbacks.push(resume));
    return send(step, group);
  });
  const errors: Promise<string | undefined>[] = [];
  for (const kind of kinds) {
    const request = { TransactItems: [{ Put: itemOf(kind, 'written') }] };
    errors.push(endpoint.ask('TransactWriteItems', request).then(({ error }) => error));
    await simulation.until(() => resumeCallbacks.length === errors.length);
  }
  return resumeCallbacks.map((resume, i) => () => {
    resume();
    return errors[i]!;
  });
}

it('finishes transactions before a table becomes strongly consistent, and prepares none afterwards', () =>
  inRegions(['east', 'west', 'north'], async (simulation, east, west, north) => {
    await create(east);
    const [resumeRelease, resumePrepare] = await pauseTransactionsAt(simulation, east, [
      'release',
      'prepare',
    ]);
    await replicate(simulation, east, [west, north], { MultiRegionConsistency: 'STRONG' });
    expect(await itemsOf(west)).toEqual({ release: 'written' });
    expect(await resumeRelease!()).toBeUndefined();
    expect(await resumePrepare!()).toBe('Validation');
    expect(await itemsOf(east)).toEqual({ release: 'written' });
  }));

it(
  'hands over the transactions of a deleted replica, and prepares none afterwards',
  { tags: 'full' },
  () =>
    inRegions(['east', 'west'], async (simulation, east, west) => {
      await create(east);
      await replicate(simulation, east, [west]);
      const [resumeRelease, resumePrepare] = await pauseTransactionsAt(simulation, west, [
        'release',
        'prepare',
      ]);
      await ask(east, 'UpdateTable', { TableName, ReplicaUpdates: updatesOf('Delete', west) });
      // The network partition keeps the replica in the middle of its deletion.
      simulation.cutOff(west);
      await simulation.seconds(3);
      expect(await resumePrepare!()).toBe('ResourceNotFound');
      simulation.cuts.clear();
      await simulation.until(async () => (await describeSharedTable(west)) === undefined);
      expect(await resumeRelease!()).toBeUndefined();
      await untilActive(simulation, [east]);
      expect(await itemsOf(east)).toEqual({ release: 'written' });
    }),
);

it(
  'the puts and deletes of a transaction override earlier remote writes even if they change nothing locally, but its condition checks do not',
  { tags: 'full' },
  () =>
    inRegions(['east', 'west'], async (simulation, east, west) => {
      await create(east);
      await ask(east, 'PutItem', itemOf('same', 'east'));
      await replicate(simulation, east, [west]);
      simulation.cutOff(west);
      for (const k of ['same', 'absent', 'checked']) await ask(west, 'PutItem', itemOf(k, 'west'));
      await simulation.seconds(5);
      await ask(east, 'TransactWriteItems', {
        TransactItems: [
          { Put: itemOf('same', 'east') },
          { Delete: keyOf('absent') },
          {
            ConditionCheck: { ...keyOf('checked'), ConditionExpression: 'attribute_not_exists(k)' },
          },
        ],
      });
      simulation.cuts.clear();
      expect(await untilEqual(simulation, [east, west])).toEqual({ same: 'east', checked: 'west' });
    }),
);
