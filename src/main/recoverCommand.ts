/**
 * `triad recover` forces the recovery of replication groups that have permanently lost members and
 * cannot make progress. It sorts such groups into three lists:
 * - `plans`: groups that have lost their quorum, and can continue from a surviving replica.
 * - `waiting`: groups that cannot vote until they hear from a lost member, and can be told to
 *   continue without it.
 * - `stuck`: groups that cannot be recovered now.
 */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { findLostGroups, incompleteListWarning } from '../services/control/recovery/lostGroups.ts';
import type { LostMembers } from '../services/control/recovery/lostMembers.ts';
import {
  proceedWithout,
  realRecoveryPlatform,
  recover,
} from '../services/control/recovery/recoverGroups.ts';
import type { RecoveryResult } from '../services/control/recovery/recoverGroups.ts';
import { noReplicaReason } from '../services/control/recovery/forcedRecoveryPlan.ts';
import type {
  RecoveryPlan,
  UnrecoverableGroup,
} from '../services/control/recovery/forcedRecoveryPlan.ts';
import { whyTooOld } from '../services/region/releases.ts';
import { findGroupsToRecover } from '../services/control/recovery/pendingRecoveries.ts';
import type { GroupsToRecover } from '../services/control/recovery/pendingRecoveries.ts';
import { fetchNodeStatuses, withRuntimeGroups } from '../services/node/status/nodeStatus.ts';
import { BadConfig, regionSchema } from '../services/region/regionConfig.ts';
import type { RegionConfig } from '../services/region/regionConfig.ts';
import type { KeyRing } from '../platform/keys.ts';
import { parseText, runReportingErrors, parseWholeNumber } from './command.ts';
import { fetchFromControl, regionFlags, locateRegion } from './locateRegion.ts';
import type { RegionFlags } from './locateRegion.ts';

interface RecoverFlags extends RegionFlags {
  readonly group?: number;
  /** The nodes that the operator confirms to be permanently lost, separated by commas. */
  readonly lost?: string;
}

const listedGroupsMax = 20;

function formatGroupList<T>(entries: readonly T[], formatLine: (entry: T) => string): string[] {
  const overflowLine =
    entries.length > listedGroupsMax
      ? [`  … and ${entries.length - listedGroupsMax} more groups`]
      : [];
  return [
    ...entries.slice(0, listedGroupsMax).map((entry) => `  ${formatLine(entry)}`),
    ...overflowLine,
  ];
}

const formatStuckGroup = ({ group, why: reason }: UnrecoverableGroup): string =>
  `group ${group}: ${reason}`;

function filterByGroup(groups: GroupsToRecover, onlyGroup: number | undefined): GroupsToRecover {
  const isSelected = ({ group }: { readonly group: number }): boolean =>
    group === (onlyGroup ?? group);
  const { plans, waiting, stuck } = groups;
  return {
    plans: plans.filter(isSelected),
    waiting: waiting.filter(isSelected),
    stuck: stuck.filter(isSelected),
  };
}

const lostNodesOf = (plans: readonly { readonly lost: readonly string[] }[]): string[] =>
  [...new Set(plans.flatMap((plan) => plan.lost))].sort();

function formatPlans(plans: readonly RecoveryPlan[]): string[] {
  if (plans.length === 0) return [];
  return [
    'These groups have lost their quorum and would be recovered from the surviving replica:',
    ...formatGroupList(plans, ({ group, from: sourceNode, slot, to: newMember }) => {
      return `group ${group}: ${sourceNode} has data up to slot ${slot}, which ${newMember.id} will copy`;
    }),
    `Data that only ${lostNodesOf(plans).join(' and ')} had will be lost: ` +
      'acknowledged writes that reached neither the',
    'surviving replica nor the archive. Unacknowledged writes may appear.',
  ];
}

function formatWaitingGroups(waiting: readonly LostMembers[]): string[] {
  if (waiting.length === 0) return [];
  return [
    'These groups are waiting for all their members, because a power failure truncated a log:',
    ...formatGroupList(waiting, ({ group, left: survivors, lost }) => {
      return `group ${group}: ${survivors.join(' and ')} would continue without ${lost.join(' and ')}`;
    }),
    'This loses no data, unless a surviving disk has lost synced writes.',
  ];
}

/** Describes what the recovery would do, and what it would lose. */
function formatDryRun({ plans, waiting }: GroupsToRecover, lostNodes: readonly string[]): string {
  return [
    ...formatPlans(plans),
    ...formatWaitingGroups(waiting),
    `Make sure that ${lostNodes.join(' and ')} will never start again with the data they had. Then:`,
    `  triad recover --lost ${lostNodes.join(',')}`,
  ].join('\n');
}

function formatOutcome(
  results: readonly RecoveryResult[],
  failed: readonly UnrecoverableGroup[],
): string {
  if (results.length + failed.length === 0) return 'Every group has a quorum.';
  // A result has a reason only if the recovery failed.
  const recoveredCount = results.filter(({ why: reason }) => reason === undefined).length;
  return [`${recoveredCount} groups recovered.`, ...formatGroupList(failed, formatStuckGroup)].join(
    '\n',
  );
}

/** Returns the groups that have no replica left. If `onlyGroup` is given, considers only that group. */
async function findGroupsWithoutReplica(
  config: RegionConfig,
  onlyGroup: number | undefined,
  keys: KeyRing | undefined,
): Promise<readonly UnrecoverableGroup[]> {
  const { groups, isComplete } = await findLostGroups(config, keys);
  if (!isComplete) process.stderr.write(`triad recover: ${incompleteListWarning}\n`);
  const selected = groups.filter(({ number }) => number === (onlyGroup ?? number));
  if (onlyGroup !== undefined && selected.length === 0) {
    throw new BadConfig(`the region has no group ${onlyGroup}`);
  }
  return selected.map(({ number }) => ({ group: number, why: noReplicaReason }));
}

async function recoverRegion(flags: RecoverFlags): Promise<void> {
  const { address, keys, region: localConfig } = await locateRegion(flags);
  const config: RegionConfig =
    localConfig ?? regionSchema.parse(await fetchFromControl(address, '/region', keys));
  const statuses = await fetchNodeStatuses(config, keys);
  if (statuses.every((each) => each === undefined))
    throw new Error('no node of the region answers');
  for (const status of statuses) {
    const tooOld = status && whyTooOld(status.node, status.version);
    if (tooOld !== undefined) throw new Error(tooOld);
  }
  const region = withRuntimeGroups(config, statuses);
  const groupsToRecover = filterByGroup(findGroupsToRecover(config, statuses), flags.group);
  const { plans, waiting } = groupsToRecover;
  const lostNodes = lostNodesOf([...plans, ...waiting]);
  const confirmedLost = flags.lost?.split(',').filter((node) => node !== '');
  if (lostNodes.length > 0 && confirmedLost === undefined) {
    process.stdout.write(
      `${flags.json ? JSON.stringify(groupsToRecover) : formatDryRun(groupsToRecover, lostNodes)}\n`,
    );
    process.exitCode = 1;
    return;
  }
  const unconfirmedNodes = lostNodes.filter((node) => confirmedLost?.includes(node) !== true);
  if (unconfirmedNodes.length > 0) {
    throw new BadConfig(
      `--lost must also name ${unconfirmedNodes.join(', ')}, whose data is unavailable too`,
    );
  }
  const recovered = [
    ...(await recover(region, plans, realRecoveryPlatform(keys))),
    ...(await proceedWithout(region, waiting, realRecoveryPlatform(keys))),
  ];
  // Look for groups without any replica last, because the table records that list them may have
  // only just been recovered.
  const hasReplica = region.groups.some(({ number }) => number === flags.group);
  const stuck = [
    ...groupsToRecover.stuck,
    ...(hasReplica ? [] : await findGroupsWithoutReplica(config, flags.group, keys)),
  ];
  const failed = [
    ...stuck,
    ...recovered.flatMap(({ group, why: reason }) => (reason ? { group, why: reason } : [])),
  ];
  const output = flags.json
    ? JSON.stringify({ recovered, stuck })
    : formatOutcome(recovered, failed);
  process.stdout.write(`${output}\n`);
  process.exitCode = failed.length > 0 ? 1 : 0;
}

export const recoverCommand = buildCommand<RecoverFlags, [], CommandContext>({
  docs: {
    brief: 'Force recovery after quorum loss, which may lose writes',
    fullDescription:
      'Without --lost this is a dry run: it shows which replication groups can be recovered, ' +
      'from which replica, and what may be lost. Start the replacement nodes first, with empty ' +
      'folders and without --fresh. Exit codes: 0 nothing is left to recover, 1 some groups ' +
      'still need recovery.',
  },
  parameters: {
    flags: {
      ...regionFlags,
      group: {
        kind: 'parsed',
        placeholder: 'N',
        parse: parseWholeNumber,
        brief: 'Recover only the replication group with this number (default: all)',
        optional: true,
      },
      lost: {
        kind: 'parsed',
        placeholder: 'NODES',
        parse: parseText,
        brief:
          'Confirm that these nodes (such as n2,n3) are permanently lost, and ' +
          'recover without them. May lose acknowledged writes',
        optional: true,
      },
    },
  },
  func: (flags: RecoverFlags) => runReportingErrors('recover', () => recoverRegion(flags)),
});
