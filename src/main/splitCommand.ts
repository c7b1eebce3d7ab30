/** `triad split` hands part of a partition's key range over to a new replication group. */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { splitTable } from '../services/control/splits/splitTable.ts';
import type { SplitResult } from '../services/control/splits/splitter.ts';
import { regionSchema } from '../services/region/regionConfig.ts';
import { isSplitPoint } from '../services/requests/keyLayout.ts';
import { parseText, runReportingErrors } from './command.ts';
import { fetchFromControl, regionFlags, locateRegion } from './locateRegion.ts';
import type { RegionFlags } from './locateRegion.ts';

interface SplitFlags extends RegionFlags {
  /** The key hash at which the new partition starts. */
  readonly at?: string;
}

const parseKeyHash = (input: string): string => {
  if (isSplitPoint(input)) return input;
  throw new SyntaxError(
    `${input} is not a valid key hash: use up to 22 characters from - 0-9 A-Z _ a-z`,
  );
};

async function requestSplit(flags: SplitFlags, table: string): Promise<SplitResult> {
  const { address, keys, region: localConfig } = await locateRegion(flags);
  const region =
    localConfig ?? regionSchema.parse(await fetchFromControl(address, '/region', keys));
  return splitTable({ region, keys }, table, flags.at);
}

const formatSplitResult = ({ table, group, child, at }: SplitResult): string =>
  `Group ${group} of ${table} has split: group ${child} now owns the key hashes from ${at} on.\n`;

export const splitCommand = buildCommand<SplitFlags, [string], CommandContext>({
  docs: {
    brief: "Split a table's partition without downtime",
    fullDescription:
      'Partitions split automatically once they exceed `splitBytes`. This command splits the ' +
      "table's largest partition in half, or the partition that contains the key hash given by " +
      '--at. No data is copied. Exit codes: 0 split, 1 the region did not respond, 2 the split ' +
      'was refused.',
  },
  parameters: {
    flags: {
      ...regionFlags,
      at: {
        kind: 'parsed',
        placeholder: 'HASH',
        parse: parseKeyHash,
        brief:
          'Partition key hash, or a prefix such as V, at which the new partition ' +
          'starts (default: the middle of the largest partition)',
        optional: true,
      },
    },
    positional: {
      kind: 'tuple',
      parameters: [{ brief: 'Table to split', parse: parseText, placeholder: 'TABLE' }],
    },
  },
  func: (flags: SplitFlags, table: string) =>
    runReportingErrors('split', async () => {
      const result = await requestSplit(flags, table);
      process.stdout.write(flags.json ? `${JSON.stringify(result)}\n` : formatSplitResult(result));
    }),
});
