/**
 * `triad recover` forces the recovery of groups that have permanently lost members and cannot make
 * progress.
 */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { lostGroups, notAllKnown } from '../services/control/lostGroups.ts';
import type { LostMembers } from '../services/control/lostMembers.ts';
import { proceedWithout, realWorld, recover } from '../services/control/recover.ts';
import type { Recovered } from '../services/control/recover.ts';
import { noCopy } from '../services/control/recovery.ts';
import type { Recovery, Stuck } from '../services/control/recovery.ts';
import { toRecover } from '../services/control/toRecover.ts';
import type { ToRecover } from '../services/control/toRecover.ts';
import { nodeStatuses, withPlaced } from '../services/node/status/nodeStatus.ts';
import { BadConfig, regionSchema } from '../services/region/regionConfig.ts';
import type { RegionConfig } from '../services/region/regionConfig.ts';
import type { KeyRing } from '../world/keys.ts';
import { text, until, whole } from './command.ts';
import { controlPage, regionFlags, whereOf } from './whereRegion.ts';
import type { RegionFlags } from './whereRegion.ts';

interface RecoverFlags extends RegionFlags {
  readonly group?: number;
  readonly lost?: string;
}

const shownMax = 20;

function listed<T>(all: readonly T[], line: (one: T) => string): string[] {
  const more = all.length > shownMax ? [`  … and ${all.length - shownMax} more groups`] : [];
  return [...all.slice(0, shownMax).map((one) => `  ${line(one)}`), ...more];
}

const stuckText = ({ group, why }: Stuck): string => `group ${group}: ${why}`;

function ofGroup(all: ToRecover, only: number | undefined): ToRecover {
  const isMeant = ({ group }: { readonly group: number }): boolean => group === (only ?? group);
  const { plans, waiting, stuck } = all;
  return {
    plans: plans.filter(isMeant),
    waiting: waiting.filter(isMeant),
    stuck: stuck.filter(isMeant),
  };
}

const lostIn = (plans: readonly { readonly lost: readonly string[] }[]): string[] =>
  [...new Set(plans.flatMap((plan) => plan.lost))].sort();

function plansText(plans: readonly Recovery[]): string[] {
  if (plans.length === 0) return [];
  return [
    'These groups have lost their quorum and would be recovered from the surviving replica:',
    ...listed(plans, ({ group, from, slot, to }) => {
      return `group ${group}: ${from} has data up to slot ${slot}, which ${to.id} will copy`;
    }),
    `Data that only ${lostIn(plans).join(' and ')} had will be lost: ` +
      'acknowledged writes that reached neither the',
    'surviving replica nor the archive. Unacknowledged writes may appear.',
  ];
}

function waitingText(waiting: readonly LostMembers[]): string[] {
  if (waiting.length === 0) return [];
  return [
    'These groups are waiting for all their members, because a power failure truncated a log:',
    ...listed(waiting, ({ group, left, lost }) => {
      return `group ${group}: ${left.join(' and ')} would continue without ${lost.join(' and ')}`;
    }),
    'This loses no data, unless a surviving disk has lost synced writes.',
  ];
}

/** Describes what the recovery would do, and what it would lose. */
function foundText({ plans, waiting }: ToRecover, lost: readonly string[]): string {
  return [
    ...plansText(plans),
    ...waitingText(waiting),
    `Make sure that ${lost.join(' and ')} will never start again with the data they had. Then:`,
    `  triad recover --lost ${lost.join(',')}`,
  ].join('\n');
}

function doneText(done: readonly Recovered[], failed: readonly Stuck[]): string {
  if (done.length + failed.length === 0) return 'Every group has a quorum.';
  const count = done.filter(({ why }) => why === undefined).length;
  return [`${count} groups recovered.`, ...listed(failed, stuckText)].join('\n');
}

/** Returns the groups that have no replica left. If `only` is given, considers only that group. */
async function withoutCopy(
  config: RegionConfig,
  only: number | undefined,
  keys: KeyRing | undefined,
): Promise<readonly Stuck[]> {
  const { groups, isAll } = await lostGroups(config, keys);
  if (!isAll) process.stderr.write(`triad recover: ${notAllKnown}\n`);
  const meant = groups.filter(({ number }) => number === (only ?? number));
  if (only !== undefined && meant.length === 0) {
    throw new BadConfig(`the region has no group ${only}`);
  }
  return meant.map(({ number }) => ({ group: number, why: noCopy }));
}

async function recoverRegion(flags: RecoverFlags): Promise<void> {
  const { address, keys, region: known } = await whereOf(flags);
  const config: RegionConfig =
    known ?? regionSchema.parse(await controlPage(address, '/region', keys));
  const seen = await nodeStatuses(config, keys);
  if (seen.every((each) => each === undefined)) throw new Error('no node of the region answers');
  const region = withPlaced(config, seen);
  const found = ofGroup(toRecover(config, seen), flags.group);
  const { plans, waiting } = found;
  const lost = lostIn([...plans, ...waiting]);
  const told = flags.lost?.split(',').filter((node) => node !== '');
  if (lost.length > 0 && told === undefined) {
    process.stdout.write(`${flags.json ? JSON.stringify(found) : foundText(found, lost)}\n`);
    process.exitCode = 1;
    return;
  }
  const unnamed = lost.filter((node) => told?.includes(node) !== true);
  if (unnamed.length > 0) {
    throw new BadConfig(
      `--lost must also name ${unnamed.join(', ')}, whose data is unavailable too`,
    );
  }
  const recovered = [
    ...(await recover(region, plans, realWorld(keys))),
    ...(await proceedWithout(region, waiting, realWorld(keys))),
  ];
  // Look for lost groups last, because the table records that list them may have just been
  // recovered.
  const isHeld = region.groups.some(({ number }) => number === flags.group);
  const stuck = [...found.stuck, ...(isHeld ? [] : await withoutCopy(config, flags.group, keys))];
  const failed = [...stuck, ...recovered.flatMap(({ group, why }) => (why ? { group, why } : []))];
  const said = flags.json ? JSON.stringify({ recovered, stuck }) : doneText(recovered, failed);
  process.stdout.write(`${said}\n`);
  process.exitCode = failed.length > 0 ? 1 : 0;
}

export const recoverCommand = buildCommand<RecoverFlags, [], CommandContext>({
  docs: {
    brief: 'Force recovery after permanent quorum loss (may lose writes)',
    fullDescription:
      'Without --lost this is a dry run: it shows which replication groups can be recovered, ' +
      'from which replica, and what may be lost. Start the replacement nodes first, with empty ' +
      'folders and without --fresh. Exit codes: 0 nothing is left to recover, 1 some groups ' +
      'still need recovery.\n\n' +
      'Example: triad recover --data ./region --lost n2,n3',
  },
  parameters: {
    flags: {
      ...regionFlags,
      group: {
        kind: 'parsed',
        parse: whole,
        brief: 'Recover only the replication group with this number (default: all)',
        optional: true,
      },
      lost: {
        kind: 'parsed',
        parse: text,
        brief:
          'Confirm that these nodes (such as n2,n3) are permanently lost, and ' +
          'recover without them. May lose acknowledged writes',
        optional: true,
      },
    },
  },
  func: (flags: RecoverFlags) => until('recover', () => recoverRegion(flags)),
});
