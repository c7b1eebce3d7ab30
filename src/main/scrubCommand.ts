/** `triad scrub` compares the replicas of each group with each other and with the archive. */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { lostGroups, notAllKnown } from '../services/control/lostGroups.ts';
import { nodeStatuses, withPlaced } from '../services/node/status/nodeStatus.ts';
import { BadConfig, regionSchema } from '../services/region/regionConfig.ts';
import type { RegionConfig } from '../services/region/regionConfig.ts';
import { scrub } from '../services/scrub/scrub.ts';
import { scrubExitCode, scrubText } from '../services/scrub/scrubText.ts';
import type { KeyRing } from '../world/keys.ts';
import { until, whole } from './command.ts';
import { controlPage, regionFlags, whereOf } from './whereRegion.ts';
import type { RegionFlags } from './whereRegion.ts';

interface ScrubFlags extends RegionFlags {
  readonly group?: number;
  readonly mend: boolean;
}

const progressMs = 2_000;

/**
 * Adds the tables' groups to the config, including those of which no replica responds. The search
 * for those is skipped if `only` names a group that is already listed.
 */
async function withAllGroups(
  config: RegionConfig,
  only: number | undefined,
  keys: KeyRing | undefined,
): Promise<RegionConfig> {
  const region = withPlaced(config, await nodeStatuses(config, keys));
  const held = new Set(region.groups.map(({ number }) => number));
  if (only !== undefined && held.has(only)) return region;
  const { groups, isAll } = await lostGroups(config, keys);
  if (!isAll) process.stderr.write(`triad scrub: ${notAllKnown}\n`);
  const lost = groups.filter(({ number }) => !held.has(number));
  return { ...region, groups: [...region.groups, ...lost] };
}

async function scrubRegion(flags: ScrubFlags): Promise<void> {
  const { group, json, mend: mends } = flags;
  const { address, keys, region: known } = await whereOf(flags);
  const config = known ?? regionSchema.parse(await controlPage(address, '/region', keys));
  const region = await withAllGroups(config, group, keys);
  if (group !== undefined && !region.groups.some(({ number }) => number === group)) {
    throw new BadConfig(`the region has no group ${group}`);
  }
  const broken = new AbortController();
  const interrupt = (): void => broken.abort();
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  let said = `0 of ${region.groups.length}`;
  const told = setInterval(() => {
    process.stderr.write(`triad scrub: ${said} groups compared\n`);
  }, progressMs);
  try {
    const report = await scrub({
      region,
      keys,
      mends,
      ...(group !== undefined && { groups: [group] }),
      signal: broken.signal,
      unsaved: (number, error) =>
        process.stderr.write(
          `triad scrub: cannot archive a snapshot of group ${number}: ${String(error)}\n`,
        ),
      progress: (done, all) => (said = `${done} of ${all}`),
    });
    process.stdout.write(json ? `${JSON.stringify(report)}\n` : scrubText(report));
    process.exitCode = scrubExitCode(report);
  } catch (error) {
    if (!broken.signal.aborted) throw error;
    process.exitCode = 130;
  } finally {
    clearInterval(told);
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  }
}

export const scrubCommand = buildCommand<ScrubFlags, [], CommandContext>({
  docs: {
    brief: 'Detect corruption by comparing replicas with each other and with the archive',
    fullDescription:
      'For each replication group, reads all replicas at the same log position, compares them ' +
      'with a copy rebuilt from the log archive, and verifies the archive. Writes continue ' +
      'meanwhile. Exit codes: 0 all equal, 1 a difference was found, 3 the comparison was ' +
      'incomplete.\n\n' +
      'Example: triad scrub --data ./region',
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
        parse: whole,
        brief: 'Scrub only the replication group with this number (default: all)',
        optional: true,
      },
    },
  },
  func: (flags: ScrubFlags) => until('scrub', () => scrubRegion(flags)),
});
