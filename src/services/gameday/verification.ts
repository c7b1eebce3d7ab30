/**
 * The end of a game day: the region comes to rest, is scrubbed and stopped, and its folders are read.
 * What must hold: what is judged is what the disks hold, not what a process says of it.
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
  /** The store's own, and keys outside of tables. */
  readonly otherRecords: number;
}

/** What is known of tables alone where DynamoDB's operations are: see src/api/validItems.ts. */
export interface TableRules {
  /** Where groups keep what global indexes have still to follow. */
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
  readonly waiting: Waiting;
  readonly findings: Findings;
  readonly signal: AbortSignal;
}

async function indexesFed(o: VerificationOptions): Promise<void> {
  const { region, keys, rules, waiting } = o;
  const groups = region.groups.length;
  const client = connect(region.nodes, groups, { region: region.region, wire: securedWire(keys) });
  const items = new ItemClient(client, groups);
  await waiting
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

/** Log replicas that stand for lost copies have made way for new ones. */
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
  await o.waiting.until(async () => {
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

/** Ends all processes, once nothing is under way; tells who has which copies then. */
async function broughtToRest(o: VerificationOptions): Promise<Copies> {
  const { machines, waiting } = o;
  await indexesFed(o);
  await machines.stop(['endpoint'], waiting);
  await waiting.until(async () => {
    const status = await statusOf(o);
    return unsettled(status) ?? incomplete(o, status);
  });
  await machines.stop(machines.services, waiting);
  await scrubbed(o);
  let groups: RegionStatus['groups'] = [];
  await waiting.until(async () => {
    const status = await statusOf(o);
    ({ groups } = status);
    // A copy that the control plane began in its last moment becomes no member any more.
    return unsettled({ ...status, groups: groups.map((group) => ({ ...group, copying: [] })) });
  });
  await machines.stop(
    o.region.nodes.map(({ id }) => id),
    waiting,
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
