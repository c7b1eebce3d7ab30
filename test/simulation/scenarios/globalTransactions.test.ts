/** Transactions on global tables, also while replicas are added and deleted. */
import { expect, it, vi } from 'vitest';
import type { Step } from '../../../src/services/transactions/steps.ts';
import {
  ask,
  create,
  described,
  itemOf,
  itemsOf,
  keyOf,
  replicate,
  TableName,
  untilActive,
  untilEqual,
  updatesOf,
} from '../globalCalls.ts';
import { inRegions } from '../severalRegions.ts';
import type { SeveralRegions, Site } from '../severalRegions.ts';

/**
 * Starts one transaction for each kind of step. It puts an item named after the step, and pauses
 * before that step. Returns a function for each transaction that resumes it and resolves to its
 * error, if any.
 */
async function heldAt(
  world: SeveralRegions,
  { endpoints }: Site,
  kinds: readonly Step['is'][],
): Promise<readonly (() => Promise<string | undefined>)[]> {
  for (const { context } of endpoints.all)
    vi.spyOn(context.transactions.sweep, 'pass').mockResolvedValue();
  const endpoint = endpoints.all[0]!;
  const { steps } = endpoint.context.transactions;
  const send = steps.ask.bind(steps);
  const held: (() => void)[] = [];
  vi.spyOn(steps, 'ask').mockImplementation(async (step, group) => {
    if (step.is === kinds[held.length]) await new Promise<void>((goOn) => held.push(goOn));
    return send(step, group);
  });
  const errors: Promise<string | undefined>[] = [];
  for (const kind of kinds) {
    const request = { TransactItems: [{ Put: itemOf(kind, 'written') }] };
    errors.push(endpoint.ask('TransactWriteItems', request).then(({ error }) => error));
    await world.until(() => held.length === errors.length);
  }
  return held.map((goOn, i) => () => {
    goOn();
    return errors[i]!;
  });
}

it('finishes transactions before a table becomes strongly consistent, and prepares none afterwards', () =>
  inRegions(['east', 'west', 'north'], async (world, east, west, north) => {
    await create(east);
    const [release, prepare] = await heldAt(world, east, ['release', 'prepare']);
    await replicate(world, east, [west, north], { MultiRegionConsistency: 'STRONG' });
    expect(await itemsOf(west)).toEqual({ release: 'written' });
    expect(await release!()).toBeUndefined();
    expect(await prepare!()).toBe('Validation');
    expect(await itemsOf(east)).toEqual({ release: 'written' });
  }));

it('hands over the transactions of a deleted replica, and prepares none afterwards', () =>
  inRegions(['east', 'west'], async (world, east, west) => {
    await create(east);
    await replicate(world, east, [west]);
    const [release, prepare] = await heldAt(world, west, ['release', 'prepare']);
    await ask(east, 'UpdateTable', { TableName, ReplicaUpdates: updatesOf('Delete', west) });
    // The partition keeps the replica in the middle of its deletion.
    world.cutOff(west);
    await world.seconds(3);
    expect(await prepare!()).toBe('ResourceNotFound');
    world.cuts.clear();
    await world.until(async () => (await described(west)) === undefined);
    expect(await release!()).toBeUndefined();
    await untilActive(world, [east]);
    expect(await itemsOf(east)).toEqual({ release: 'written' });
  }));

it('lets a transaction win even if it changes nothing in its own region, except for condition checks', () =>
  inRegions(['east', 'west'], async (world, east, west) => {
    await create(east);
    await ask(east, 'PutItem', itemOf('same', 'east'));
    await replicate(world, east, [west]);
    world.cutOff(west);
    for (const k of ['same', 'absent', 'checked']) await ask(west, 'PutItem', itemOf(k, 'west'));
    await world.seconds(5);
    await ask(east, 'TransactWriteItems', {
      TransactItems: [
        { Put: itemOf('same', 'east') },
        { Delete: keyOf('absent') },
        { ConditionCheck: { ...keyOf('checked'), ConditionExpression: 'attribute_not_exists(k)' } },
      ],
    });
    world.cuts.clear();
    expect(await untilEqual(world, [east, west])).toEqual({ same: 'east', checked: 'west' });
  }));
