/** `triad split`: a group of a table leaves a part of its items to a new one. */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { NodeAsks } from '../services/control/nodeAsks.ts';
import { Splitter, SplitRefused } from '../services/control/splitter.ts';
import type { SplitDone } from '../services/control/splitter.ts';
import { nodeStatuses, withoutLeft } from '../services/node/status/nodeStatus.ts';
import { BadConfig, regionSchema } from '../services/region/regionConfig.ts';
import { connect, isUnanswered } from '../services/requests/client.ts';
import { ItemClient } from '../services/requests/itemClient.ts';
import { isPlace } from '../services/requests/keyLayout.ts';
import { realClock } from '../world/clock.ts';
import { securedWire } from '../world/wire.ts';
import { text, until } from './command.ts';
import { controlPage, regionFlags, whereOf } from './whereRegion.ts';
import type { RegionFlags } from './whereRegion.ts';

interface SplitFlags extends RegionFlags {
  readonly at?: string;
}

const place = (input: string): string => {
  if (isPlace(input)) return input;
  throw new SyntaxError(
    `${input} is not a valid key hash: use up to 22 characters from - 0-9 A-Z _ a-z`,
  );
};

/** Most groups have no leader while two storage nodes are down: nobody is made to wait long for that. */
const hopelessMs = 2_000;

/** `down`: the storage nodes that do not answer. */
function explained(error: unknown, down: readonly string[]): unknown {
  if (error instanceof SplitRefused) return new BadConfig(error.message, { cause: error });
  if (!isUnanswered(error) || down.length === 0) return error;
  const why = `a required group has no leader while these nodes are down: ${down.join(', ')}`;
  return new Error(`${why}. Start them; a split in progress will then resume.`, { cause: error });
}

async function split(flags: SplitFlags, table: string): Promise<SplitDone> {
  const { address, keys, region: known } = await whereOf(flags);
  const region = known ?? regionSchema.parse(await controlPage(address, '/region', keys));
  const to = { region, wire: securedWire(keys), clock: realClock };
  const groups = region.groups.length;
  const statuses = async () => withoutLeft(region, await nodeStatuses(region, keys));
  const seen = await statuses();
  const down = region.nodes
    .filter(({ role, leaving }) => role !== 'log' && leaving !== true)
    .flatMap(({ id }) => (seen.some((status) => status?.node === id) ? [] : id));
  const patience = down.length > 1 && { timeoutMs: hopelessMs };
  const client = connect(region.nodes, groups, { ...to, ...patience, region: region.region });
  const nodes = new NodeAsks(to);
  try {
    const items = new ItemClient(client, groups);
    const splitter = new Splitter({ items, nodes, statuses, clock: realClock });
    return await splitter.split(table, flags.at, seen);
  } catch (error) {
    throw explained(error, down);
  } finally {
    client.close();
    nodes.close();
  }
}

const doneText = ({ table, group, child, at }: SplitDone): string =>
  `Group ${group} of ${table} has split: group ${child} now owns the key hashes from ${at} on.\n`;

export const splitCommand = buildCommand<SplitFlags, [string], CommandContext>({
  docs: {
    brief: "Split a table's partition without downtime",
    fullDescription:
      'Partitions split automatically once they exceed `splitBytes`. This command splits the ' +
      "table's largest partition in half, or the partition that contains the key hash given by " +
      '--at. No data is copied. Exit codes: 0 split, 1 the region did not respond, 2 the split ' +
      'was refused.\n\n' +
      'Example: triad split music --data ./region',
  },
  parameters: {
    flags: {
      ...regionFlags,
      at: {
        kind: 'parsed',
        parse: place,
        brief:
          'Partition key hash, or a prefix such as V, at which the new partition ' +
          'starts (default: the middle of the largest partition)',
        optional: true,
      },
    },
    positional: {
      kind: 'tuple',
      parameters: [{ brief: 'Table to split', parse: text, placeholder: 'TABLE' }],
    },
  },
  func: (flags: SplitFlags, table: string) =>
    until('split', async () => {
      const done = await split(flags, table);
      process.stdout.write(flags.json ? `${JSON.stringify(done)}\n` : doneText(done));
    }),
});
