/**
 * `triad backup` copies a stopped region, and `triad restore` recreates a region from a backup or
 * an archive.
 */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { backUp } from '../services/backup/backup.ts';
import { restore } from '../services/backup/restore.ts';
import { formatList, formatTime } from '../services/backup/restoreFindings.ts';
import { archiveLagMs } from '../services/backup/restorePlan.ts';
import { restoreTo } from '../services/backup/restoreTo.ts';
import { withFreePorts } from '../services/local/withFreePorts.ts';
import { BadConfig } from '../services/region/regionConfig.ts';
import { wallMs } from '../platform/clock.ts';
import { parseText, runReportingErrors, parseWholeNumber } from './command.ts';

interface BackupFlags {
  readonly data: string;
  readonly to: string;
}

export const backupCommand = buildCommand<BackupFlags, [], CommandContext>({
  docs: {
    brief: 'Back up a stopped region, including its archive and exports',
    fullDescription:
      'Copies the data of every node whose folder is next to region.json. If the region spans ' +
      'several machines, stop all nodes, run this on each machine, and merge the backups into ' +
      'one folder. Restart the nodes only after the last copy has finished. A node cannot ' +
      'start while its folder is being copied.',
  },
  parameters: {
    flags: {
      data: {
        kind: 'parsed',
        placeholder: 'DIR',
        parse: parseText,
        brief: 'Data folder of the region to back up (contains region.json)',
      },
      to: {
        kind: 'parsed',
        placeholder: 'DIR',
        parse: parseText,
        brief: 'Folder to write the backup to; must be new or empty',
      },
    },
  },
  func: ({ data, to }: BackupFlags) =>
    runReportingErrors('backup', async () => {
      const { nodes, missing } = await backUp({ data, backup: to });
      const missingNodesNote =
        missing.length > 0
          ? ` These nodes are not on this machine and still need a backup: ${missing.join(', ')}.`
          : '';
      process.stdout.write(`Copied ${nodes.join(', ')} to ${to}.${missingNodesNote}\n`);
    }),
});

function formatMissingNodes(missingNodes: readonly string[]): string {
  if (missingNodes.length === 0) return '';
  const notice =
    ` Not in the backup: ${missingNodes.join(', ')}. Start those that are still ` +
    'members with empty folders, and they will be rebuilt.';
  // The affected replication groups cannot be named here: only the nodes' logs record which groups
  // exist and where their replicas are.
  return missingNodes.length === 1
    ? notice
    : `${notice} A group that had two replicas on those nodes may lack acknowledged ` +
        'writes and stays unavailable: see triad status.';
}

/**
 * A partial restore has its own exit code, so that a script can tell it from a complete or a failed
 * one.
 */
const partialRestoreExitCode = 3;

interface RestoreFlags {
  readonly from: string;
  readonly data: string;
  readonly to?: number;
  readonly group?: number;
  readonly allowPartial?: boolean;
}

/** Parses a timestamp, which must include a time zone to be unambiguous. */
function parseTimestamp(input: string): number {
  if (input === 'latest') return Infinity;
  const atMs = /(Z|[+-]\d\d:?\d\d)$/.test(input) ? Date.parse(input) : NaN;
  // Date.parse accepts February 30 as a day in March, so check that the date survives a round trip.
  const day = /^\d{4}-\d\d-\d\d/.exec(input)?.[0];
  if (Number.isNaN(atMs) || (day !== undefined && !formatTime(Date.parse(day)).startsWith(day))) {
    throw new SyntaxError(
      `${input} is not a valid timestamp with a time zone, such as 2026-03-01T09:30:00Z, or "latest"`,
    );
  }
  return atMs;
}

async function restoreAsOf(flags: RestoreFlags, atMs: number): Promise<void> {
  const { from, data, group, allowPartial } = flags;
  if (atMs !== Infinity && atMs > wallMs() - archiveLagMs) {
    throw new BadConfig(
      `${formatTime(atMs)} is not archived yet: choose a time at least ${archiveLagMs / 1000} s ago, ` +
        'or pass --to latest',
    );
  }
  const progress = (restoredGroup: number): void => {
    process.stderr.write(`triad restore: restored group ${restoredGroup}\n`);
  };
  const request = { atMs, group, allowPartial };
  const restored = await restoreTo({
    from,
    data,
    assignAddresses: withFreePorts,
    progress,
    ...request,
  });
  // The restored region is known to include every write that was acknowledged before `provenMs`.
  const { groups, provenMs, warnings, missing: missingFromArchive } = restored;
  for (const warning of warnings) process.stderr.write(`triad restore: warning: ${warning}\n`);
  if (missingFromArchive.length > 0) {
    process.stderr.write(
      'triad restore: warning: this restore is partial, so items may be missing and transactions ' +
        `incomplete. The archive lacks:\n${formatList(missingFromArchive)}`,
    );
    process.exitCode = partialRestoreExitCode;
  }
  const groupCount = groups.length === 1 ? '1 group' : `${groups.length} groups`;
  const scope = `${missingFromArchive.length > 0 ? 'part of ' : ''}${group === undefined ? groupCount : `group ${group}`}`;
  const isAtArchiveEnd = provenMs > 0 && restored.atMs < atMs;
  const archiveEndNote = isAtArchiveEnd
    ? ', the last time that the archive has for all groups'
    : '';
  const timeNote = restored.atMs > 0 ? ` as of ${formatTime(restored.atMs)}${archiveEndNote}` : '';
  const completenessNote =
    provenMs > 0 && provenMs < restored.atMs
      ? ` It has every write acknowledged before ${formatTime(provenMs)}; later ones were selected ` +
        'by their timestamps.'
      : '';
  process.stdout.write(
    `Restored ${scope} in ${data}${timeNote}.${completenessNote} Start ` +
      'all nodes without --fresh. A single-machine region has been given new ports; otherwise, ' +
      'change the addresses in region.json.\n',
  );
}

export const restoreCommand = buildCommand<RestoreFlags, [], CommandContext>({
  docs: {
    brief: 'Restore a region from a backup, or to a point in time',
    fullDescription:
      "Verifies the backup's checksums and writes a new data folder with region.json and one " +
      "folder per node. If nodes run on separate machines, copy region.json and the node's " +
      'folder to each. Start all restored nodes without --fresh, and keep the original ' +
      "region's nodes stopped.\n\n" +
      'With --to, restores a consistent state of the whole region from its archive and prints ' +
      'the time of that state. If the archive lacks anything, the command names it, exits with ' +
      '2 and writes nothing.',
  },
  parameters: {
    flags: {
      from: {
        kind: 'parsed',
        placeholder: 'DIR',
        parse: parseText,
        brief: "Backup folder to restore from; with --to, the source region's data folder",
      },
      data: {
        kind: 'parsed',
        placeholder: 'DIR',
        parse: parseText,
        brief: 'Data folder to restore into; must be new or empty',
      },
      to: {
        kind: 'parsed',
        placeholder: 'TIME',
        parse: parseTimestamp,
        brief:
          'Restore from the log archive to this time, such as 2026-03-01T09:30:00Z, or "latest"',
        optional: true,
      },
      group: {
        kind: 'parsed',
        placeholder: 'N',
        parse: parseWholeNumber,
        brief: 'Restore only the replication group with this number (requires --to)',
        optional: true,
      },
      allowPartial: {
        kind: 'boolean',
        brief:
          'Restore an incomplete archive, which can lose items and tear transactions, and exit with 3 (requires --to)',
        optional: true,
        withNegated: false,
      },
    },
  },
  func: (flags: RestoreFlags) =>
    runReportingErrors('restore', async () => {
      const { from, data } = flags;
      if (flags.to !== undefined) return restoreAsOf(flags, flags.to);
      if (flags.group !== undefined) throw new BadConfig('--group requires --to');
      if (flags.allowPartial === true) throw new BadConfig('--allow-partial requires --to');
      const { nodes, missing } = await restore({ data, backup: from });
      process.stdout.write(
        `Restored ${nodes.join(', ')} in ${data}.${formatMissingNodes(missing)}\n`,
      );
    }),
});
