/**
 * The final phase of a game day (a power-failure drill): waits for the region to settle, scrubs it
 * (compares each group's replicas with each other and the archive), stops it, and verifies its data
 * folders.
 *
 * Invariant: the checks examine what the disks hold, not what a process reports about them.
 */
import { securedWire } from '../../platform/wire.ts';
import type { RegionStatus } from '../control/status/regionStatus.ts';
import { fetchNodeStatuses, withRuntimeGroups } from '../node/status/nodeStatus.ts';
import { connect } from '../requests/client.ts';
import { ItemClient } from '../requests/itemClient.ts';
import { scrub } from '../scrub/scrub.ts';
import { describeProblems } from '../scrub/scrubText.ts';
import type { Findings } from './findings.ts';
import type { Machines } from './machines.ts';
import { fetchRegionStatus, whyNotSettled } from './readiness.ts';
import type { RunningRegion } from './readiness.ts';
import { StoredRegion } from './storedRegion.ts';
import type { NodesByGroup } from './storedRegion.ts';
import type { ItemsOf, Traffic } from './traffic.ts';
import type { Waiter } from './waiter.ts';

export interface Inventory {
  readonly tables: number;
  readonly items: number;
  readonly indexEntries: number;
  /** The database's internal records, and keys outside any table. */
  readonly otherRecords: number;
}

/** The knowledge about tables that only the API layer has; see src/api/verifyStoredTables.ts. */
export interface TableRules {
  /** The key range in which groups queue the pending updates of global indexes. */
  readonly indexQueueRange: { readonly from: string; readonly until: string };
  readonly verify: (
    stored: StoredRegion,
    findings: Findings,
  ) => Promise<{ readonly inventory: Inventory; readonly itemsOf: ItemsOf }>;
}

export interface VerificationOptions extends RunningRegion {
  readonly folder: string;
  readonly machines: Machines;
  readonly traffic: Traffic;
  readonly rules: TableRules;
  readonly waiter: Waiter;
  readonly findings: Findings;
  readonly signal: AbortSignal;
}

async function waitForIndexes(options: VerificationOptions): Promise<void> {
  const { region, keys, rules, waiter } = options;
  const groups = region.groups.length;
  const client = connect(region.nodes, groups, { region: region.region, wire: securedWire(keys) });
  const items = new ItemClient(client, groups);
  await waiter
    .until(async () => {
      for (const { group } of (await fetchRegionStatus(options)).groups) {
        const request = { ...rules.indexQueueRange, group, isEventual: false, itemsMax: 1 };
        const page = await items.range(request).catch(() => undefined);
        if (page?.items.length !== 0)
          return `global indexes have not caught up with group ${group}`;
      }
      return undefined;
    })
    .finally(() => client.close());
}

/** Checks that every log replica that substituted for a lost storage replica has been replaced. */
function whyUnderReplicated(
  { region }: RunningRegion,
  { groups }: RegionStatus,
): string | undefined {
  const hasConfiguredLogReplica = (group: number): boolean =>
    region.groups.some(
      ({ number, members }) => number === group && members.some(({ role }) => role === 'log'),
    );
  const underReplicated = groups.find(({ group, members }) => {
    return !hasConfiguredLogReplica(group) && members.some(({ role }) => role === 'log');
  });
  return underReplicated && `a replica of group ${underReplicated.group} is missing`;
}

async function scrubAllGroups(options: VerificationOptions): Promise<void> {
  const { keys, signal, findings } = options;
  const region = withRuntimeGroups(options.region, await fetchNodeStatuses(options.region, keys));
  let remaining = region.groups.map(({ number }) => number);
  await options.waiter.until(async () => {
    const { groups } = await scrub({ region, keys, signal, groups: remaining });
    const unfinished = groups.filter(
      ({ verdict }) => verdict === 'partial' && region.archive !== undefined,
    );
    for (const result of groups.filter((group) => !unfinished.includes(group))) {
      findings.expect('copies', result.verdict !== 'differs', () => {
        return `group ${result.group}: ${describeProblems(result).join('; ')}`;
      });
    }
    remaining = unfinished.map(({ group }) => group);
    return (
      unfinished[0] &&
      `group ${unfinished[0].group} cannot be scrubbed: ${describeProblems(unfinished[0]).join('; ')}`
    );
  });
}

/** Stops all processes once no work is in progress, and returns which nodes store each group. */
async function settleAndStop(options: VerificationOptions): Promise<NodesByGroup> {
  const { machines, waiter } = options;
  await waitForIndexes(options);
  await machines.stop(['endpoint'], waiter);
  await waiter.until(async () => {
    const status = await fetchRegionStatus(options);
    return whyNotSettled(status) ?? whyUnderReplicated(options, status);
  });
  await machines.stop(machines.services, waiter);
  await scrubAllGroups(options);
  let groups: RegionStatus['groups'] = [];
  await waiter.until(async () => {
    const status = await fetchRegionStatus(options);
    ({ groups } = status);
    // Ignore a copy that the control plane started just before it stopped: it will never become a
    // member.
    return whyNotSettled({ ...status, groups: groups.map((group) => ({ ...group, copying: [] })) });
  });
  await machines.stop(
    options.region.nodes.map(({ id }) => id),
    waiter,
  );
  return new Map(
    groups.map(({ group, members }) => {
      return [group, members.flatMap(({ node, role }) => (role === 'storage' ? node : []))];
    }),
  );
}

export async function verify(
  options: VerificationOptions,
): Promise<Inventory & { groups: number }> {
  const nodesByGroup = await settleAndStop(options);
  const stored = new StoredRegion(options.region, nodesByGroup);
  try {
    await stored.open(options.folder, options.findings);
    const { inventory, itemsOf } = await options.rules.verify(stored, options.findings);
    await options.traffic.audit(itemsOf);
    return { ...inventory, groups: nodesByGroup.size };
  } finally {
    await stored.close();
  }
}
