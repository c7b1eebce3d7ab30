/** All groups of a node share one log, whose files go in their order. */
import { expect, it } from 'vitest';
import { bankTable as TableName, createBank } from '../bankCalls.ts';
import { inCalmRegion } from '../calmRegion.ts';

it.each(['n1', 'n2', 'n1 n2 n3'])(
  'keeps no file of a log for groups at rest, after a new start of %s',
  (hosts) =>
    inCalmRegion(async ({ region, endpoints, seconds }) => {
      await endpoints.insist('CreateTable', createBank);
      await endpoints.insist('Scan', { TableName });
      await seconds(10);
      for (const host of hosts.split(' ')) region.powerOff(host);
      region.startAll();
      // Leaders may move after 30 s, and an election's barrier is archived 30 s later.
      await seconds(90);
      const replicas = [...region.machines.values()].flatMap(({ node }) => [
        ...node!.replicas.values(),
      ]);
      expect(replicas.map(({ records, state }) => records.kept(state).archived)).toEqual(
        replicas.map(({ state }) => state.log.length),
      );
    }),
);
