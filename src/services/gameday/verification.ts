/**
 * The final phase of a game day: waits for the region to settle, scrubs it, stops it, and verifies
 * its data folders.
 *
 * Invariant: the checks examine what the disks hold, not what a process reports about them.
 */
import { securedWire } from '../../world/wire.ts';
import type { RegionStatus } from '../control/regionStatus.ts';
import { nodeStatuses, withPlaced } from '../node/status/nodeStatus.ts';
import { connect } from '../requests/client.ts';
import { ItemClient } from '../requests/itemClient.ts';
import { scrub } from '../scrub/scrub.ts';
import { toldOf } from '../scrub/scrubText.ts';
import type { Findings } from './findings.ts';
import type { Machines } from './machines.ts';
import { statusOf, unsettled } from './standing.ts';
import type { Running } from './standing.ts';
import { StoredRegion } from './storedRegion.ts';
import type { Copies } from './storedRegion.ts';
import type { ItemsOf, Traffic } from './traffic.ts';
import type { Waiting } from './waiting.ts';

export interface Inventory {
  readonly tables: number;
  readonly items: number;
  readonly indexEntries: number;
  /** The database's internal records, and keys outside any table. */
  readonly otherRecords: number;
}

/** The knowledge about tables that only the API layer has; see src/api/validItems.ts. */
export interface TableRules {
  /** The key range in which groups queue the pending updates of global indexes. */
  readonly marks: { readonly from: string; readonly until: string };
  readonly verify: (
    stored: StoredRegion,
    findings: Findings,
  ) => Promise<{ readonly inventory: Inventory; readonly itemsOf: ItemsOf }>;
}

export interface VerificationOptions extends Running {
  readonly folder: string;
  readonly machines: Machines;
  readonly traffic: Traffic;
  readonly rules: TableRules;
  readonly waiter: Waiting;
  readonly findings: Findings;
  readonly signal: AbortSignal;
}

async function indexesFed(o: VerificationOptions): Promise<void> {
  const { region, keys, rules, waiter } = o;
  const groups = region.groups.length;
  const client = connect(region.nodes, groups, { region: region.region, wire: securedWire(keys) });
  const items = new ItemClient(client, groups);
  await waiter
    .until(async () => {
      for (const { group } of (await statusOf(o)).groups) {
        const ask = { ...rules.marks, group, isEventual: false, itemsMax: 1 };
        const page = await items.range(ask).catch(() => undefined);
        if (page?.items.length !== 0)
          return `global indexes have not caught up with group ${group}`;
      }
      return undefined;
    })
    .finally(() => client.close());
}

/** Checks that every log replica that substituted for a lost storage replica has been replaced. */
function incomplete({ region }: Running, { groups }: RegionStatus): string | undefined {
  const hasOwn = (group: number): boolean =>
    region.groups.some(
      ({ number, members }) => number === group && members.some(({ role }) => role === 'log'),
    );
  const short = groups.find(({ group, members }) => {
    return !hasOwn(group) && members.some(({ role }) => role === 'log');
  });
  return short && `a replica of group ${short.group} is missing`;
}

async function scrubbed(o: VerificationOptions): Promise<void> {
  const { keys, signal, findings } = o;
  const region = withPlaced(o.region, await nodeStatuses(o.region, keys));
  let left = region.groups.map(({ number }) => number);
  await o.waiter.until(async () => {
    const { groups } = await scrub({ region, keys, signal, groups: left });
    const open = groups.filter(
      ({ verdict }) => verdict === 'partial' && region.archive !== undefined,
    );
    for (const each of groups.filter((group) => !open.includes(group))) {
      findings.expect('copies', each.verdict !== 'differs', () => {
        return `group ${each.group}: ${toldOf(each).join('; ')}`;
      });
    }
    left = open.map(({ group }) => group);
    return open[0] && `group ${open[0].group} cannot be scrubbed: ${toldOf(open[0]).join('; ')}`;
  });
}

/** Stops all processes once no work is in progress, and returns which nodes store each group. */
async function broughtToRest(o: VerificationOptions): Promise<Copies> {
  const { machines, waiter } = o;
  await indexesFed(o);
  await machines.stop(['endpoint'], waiter);
  await waiter.until(async () => {
    const status = await statusOf(o);
    return unsettled(status) ?? incomplete(o, status);
  });
  await machines.stop(machines.services, waiter);
  await scrubbed(o);
  let groups: RegionStatus['groups'] = [];
  await waiter.until(async () => {
    const status = await statusOf(o);
    ({ groups } = status);
    // Ignore a copy that the control plane started just before it stopped: it will never become a
    // member.
    return unsettled({ ...status, groups: groups.map((group) => ({ ...group, copying: [] })) });
  });
  await machines.stop(
    o.region.nodes.map(({ id }) => id),
    waiter,
  );
  return new Map(
    groups.map(({ group, members }) => {
      return [group, members.flatMap(({ node, role }) => (role === 'storage' ? node : []))];
    }),
  );
}

export async function verify(o: VerificationOptions): Promise<Inventory & { groups: number }> {
  const copies = await broughtToRest(o);
  const stored = new StoredRegion(o.region, copies);
  try {
    await stored.open(o.folder, o.findings);
    const { inventory, itemsOf } = await o.rules.verify(stored, o.findings);
    await o.traffic.audit(itemsOf);
    return { ...inventory, groups: copies.size };
  } finally {
    await stored.close();
  }
}
