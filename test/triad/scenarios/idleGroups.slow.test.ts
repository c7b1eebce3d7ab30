/**
 * All groups of a node share one log, whose segment files are deleted in order. An idle group with
 * unarchived slots would therefore pin every later file.
 */
import { expect, it } from 'vitest';
import { bankTable as TableName, createBank } from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';

it.each(['n1', 'n2', 'n1 n2 n3'])(
  'archives every slot of idle groups after a restart of %s, so that they retain no log file',
  (hosts) =>
    withRegionFixture(async ({ region, endpoints, seconds }) => {
      await endpoints.askUntilDone('CreateTable', createBank);
      await endpoints.askUntilDone('Scan', { TableName });
      await seconds(10);
      for (const host of hosts.split(' ')) region.powerOff(host);
      region.startAll();
      // Leaders may move after 30 s, and the first entry that a new leader appends is archived 30 s
      // later.
      await seconds(90);
      const replicas = [...region.machines.values()].flatMap(({ node }) => [
        ...node!.replicas.values(),
      ]);
      expect(replicas.map(({ records, state }) => records.retention(state).archived)).toEqual(
        replicas.map(({ state }) => state.log.length),
      );
    }),
);
