/**
 * `triad scrub` compares the replicas of each replication group with each other and with the
 * archive.
 */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { findLostGroups, incompleteListWarning } from '../services/control/recovery/lostGroups.ts';
import { fetchNodeStatuses, withRuntimeGroups } from '../services/node/status/nodeStatus.ts';
import { BadConfig, regionSchema } from '../services/region/regionConfig.ts';
import type { RegionConfig } from '../services/region/regionConfig.ts';
import { scrub } from '../services/scrub/scrub.ts';
import { scrubExitCode, formatScrubReport } from '../services/scrub/scrubText.ts';
import type { KeyRing } from '../platform/keys.ts';
import { runReportingErrors, parseWholeNumber } from './command.ts';
import { fetchFromControl, regionFlags, locateRegion } from './locateRegion.ts';
import type { RegionFlags } from './locateRegion.ts';

interface ScrubFlags extends RegionFlags {
  readonly group?: number;
  /** Repair the differences that are found. */
  readonly mend: boolean;
}

const progressMs = 2_000;

/**
 * Returns the config extended with the groups that were created for tables at run time, including
 * groups of which no replica responds. Searching for unresponsive groups is skipped if `onlyGroup` names
 * a group that is already listed.
 */
async function withAllGroups(
  config: RegionConfig,
  onlyGroup: number | undefined,
  keys: KeyRing | undefined,
): Promise<RegionConfig> {
  const region = withRuntimeGroups(config, await fetchNodeStatuses(config, keys));
  const listedGroups = new Set(region.groups.map(({ number }) => number));
  if (onlyGroup !== undefined && listedGroups.has(onlyGroup)) return region;
  const { groups, isComplete } = await findLostGroups(config, keys);
  if (!isComplete) process.stderr.write(`triad scrub: ${incompleteListWarning}\n`);
  const unresponsiveGroups = groups.filter(({ number }) => !listedGroups.has(number));
  return { ...region, groups: [...region.groups, ...unresponsiveGroups] };
}

async function scrubRegion(flags: ScrubFlags): Promise<void> {
  const { group, json, mend: shouldRepair } = flags;
  const { address, keys, region: localConfig } = await locateRegion(flags);
  const config =
    localConfig ?? regionSchema.parse(await fetchFromControl(address, '/region', keys));
  const region = await withAllGroups(config, group, keys);
  if (group !== undefined && !region.groups.some(({ number }) => number === group)) {
    throw new BadConfig(`the region has no group ${group}`);
  }
  const abortController = new AbortController();
  const interrupt = (): void => abortController.abort();
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  let progressText = `0 of ${region.groups.length}`;
  const progressTimer = setInterval(() => {
    process.stderr.write(`triad scrub: ${progressText} groups compared\n`);
  }, progressMs);
  try {
    const report = await scrub({
      region,
      keys,
      shouldRepair,
      ...(group !== undefined && { groups: [group] }),
      signal: abortController.signal,
      onSaveFailed: (number, error) =>
        process.stderr.write(
          `triad scrub: cannot archive a snapshot of group ${number}: ${String(error)}\n`,
        ),
      progress: (done, total) => (progressText = `${done} of ${total}`),
    });
    process.stdout.write(json ? `${JSON.stringify(report)}\n` : formatScrubReport(report));
    process.exitCode = scrubExitCode(report);
  } catch (error) {
    if (!abortController.signal.aborted) throw error;
    process.exitCode = 130;
  } finally {
    clearInterval(progressTimer);
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  }
}

export const scrubCommand = buildCommand<ScrubFlags, [], CommandContext>({
  docs: {
    brief: 'Compare replicas and the archive to find corruption',
    fullDescription:
      'For each replication group, reads all replicas at the same log position, compares them ' +
      'with a copy rebuilt from the log archive, and verifies the archive. Writes continue ' +
      'meanwhile. Exit codes: 0 all equal, 1 a difference was found, 3 the comparison was ' +
      'incomplete.',
  },
  parameters: {
    flags: {
      ...regionFlags,
      mend: {
        kind: 'boolean',
        brief: 'Repair corrupt data from healthy copies, then scrub again',
        default: false,
      },
      group: {
        kind: 'parsed',
        placeholder: 'N',
        parse: parseWholeNumber,
        brief: 'Scrub only the replication group with this number (default: all)',
        optional: true,
      },
    },
  },
  func: (flags: ScrubFlags) => runReportingErrors('scrub', () => scrubRegion(flags)),
});
