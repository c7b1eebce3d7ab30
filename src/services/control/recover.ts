/**
 * What an operator has done for groups that have lost members for good. Where most are lost another node
 * copies what is left, and then the two of them go on as if that had been chosen; where most are left they
 * are told to wait no more. What must hold: nothing is forced before the copy is there, since a group needs
 * two members to lead and write.
 */
import { realClock, sleep } from '../../world/clock.ts';
import type { KeyRing } from '../../world/keys.ts';
import { securedWire } from '../../world/wire.ts';
import { nodeStatuses } from '../node/status/nodeStatus.ts';
import type { NodeStatus } from '../node/status/nodeStatus.ts';
import { fetchPage } from '../region/fetchPage.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import type { Change } from '../requests/requestCodec.ts';
import { CopyGrowth } from './copyGrowth.ts';
import { deedsOf } from './lostMembers.ts';
import type { LostMembers } from './lostMembers.ts';
import { NodeAsks } from './nodeAsks.ts';
import type { Recovery } from './recovery.ts';

const pause = (): Promise<void> => sleep(realClock, lookMs);

export interface Recovered {
  readonly group: number;
  /** Why it was not; undefined: it was. */
  readonly why?: string;
}

const askMs = 10_000;
const lookMs = 200;
/** Copies of which none has grown for so long come to nothing. */
const stillMs = 60_000;
const groupsMax = 8;

type Ask = (node: string, group: number, op: Change) => Promise<string | undefined>;

/** By all groups of one recovery. */
interface Shared {
  readonly keys: KeyRing | undefined;
  readonly leaseMs: number;
  readonly growth: CopyGrowth;
}

export function recover(
  region: RegionConfig,
  plans: readonly Recovery[],
  keys?: KeyRing,
): Promise<readonly Recovered[]> {
  const shared = { keys, leaseMs: region.leaseMs, growth: new CopyGrowth() };
  return each(region, keys, plans, (plan, ask) => recoverOne(plan, ask, shared));
}

/** A group is recovered once it serves. */
export async function proceedWithout(
  region: RegionConfig,
  plans: readonly LostMembers[],
  keys?: KeyRing,
): Promise<readonly Recovered[]> {
  const told = await each(region, keys, plans, async (plan, ask) => {
    for (const { node, group, op } of deedsOf(plan)) await ask(node, group, op);
  });
  const groups = told.flatMap(({ group, why }) => (why === undefined ? group : []));
  const open = await leaderless(region, groups, keys);
  const why = 'no leader was elected: check triad status and try again';
  return told.map((one) => (open.has(one.group) ? { ...one, why } : one));
}

/** Waits for these groups as long as more of them come to serve; gives the others. */
async function leaderless(
  region: RegionConfig,
  groups: readonly number[],
  keys: KeyRing | undefined,
): Promise<ReadonlySet<number>> {
  const open = new Set(groups);
  let atMs = realClock.nowMs();
  while (open.size > 0 && realClock.nowMs() - atMs < stillMs) {
    await pause();
    const all = (await nodeStatuses(region, keys)).flatMap((status) => status?.groups ?? []);
    for (const { group, serving } of all)
      if (serving && open.delete(group)) atMs = realClock.nowMs();
  }
  return open;
}

/** Carries out the plans, a few at a time. */
async function each<Plan extends { readonly group: number }>(
  region: RegionConfig,
  keys: KeyRing | undefined,
  plans: readonly Plan[],
  carryOut: (plan: Plan, ask: Ask) => Promise<void>,
): Promise<readonly Recovered[]> {
  const nodes = new NodeAsks({ region, wire: securedWire(keys), clock: realClock });
  const ask: Ask = async (node, group, op) => {
    const answer = await nodes.ask(node, group, op, askMs);
    if (typeof answer === 'string') throw new Error(`${node} does not answer`);
    if (answer.status !== 'ok') throw new Error(`${node} refused: ${answer.value ?? 'try again'}`);
    return answer.value ?? undefined;
  };
  const done: Recovered[] = [];
  const left = [...plans];
  const work = async (): Promise<void> => {
    for (let plan = left.shift(); plan !== undefined; plan = left.shift()) {
      const { group } = plan;
      const why = await carryOut(plan, ask).then(
        () => undefined,
        (error: Error) => error.message,
      );
      done.push({ group, ...(why !== undefined && { why }) });
    }
  };
  try {
    await Promise.all(Array.from({ length: groupsMax }, work));
  } finally {
    nodes.close();
  }
  return done.sort((a, b) => a.group - b.group);
}

async function recoverOne(plan: Recovery, ask: Ask, shared: Shared): Promise<void> {
  const { group, from, to, out, epoch, silent } = plan;
  const replica = await copied(
    plan,
    () => ask(to.id, group, { kind: 'build', source: from }),
    shared,
  );
  const storage = plan.storage.filter((member) => member !== out);
  const force: Change = {
    kind: 'force',
    epoch,
    lost: silent,
    members: plan.members.map((member) => (member === out ? replica : member)),
    storage: to.role === 'storage' ? [...storage, replica] : storage,
  };
  // Leases of the time before may still hold.
  const untilMs = realClock.nowMs() + 3 * shared.leaseMs;
  for (;;) {
    try {
      await ask(from, group, force);
      return;
    } catch (error) {
      if (realClock.nowMs() > untilMs) throw error;
      await pause();
    }
  }
}

/** Waits until the copy has what the other one knows to be chosen; gives its name. */
async function copied(
  { group, commit, to }: Recovery,
  build: () => Promise<string | undefined>,
  { keys, growth }: Shared,
): Promise<string> {
  const beganMs = realClock.nowMs();
  for (;;) {
    const replica = await build();
    const page = (await fetchPage(to.http, '/status', { keys })) as NodeStatus;
    const copy = page.groups.find((each) => each.group === group && each.replica === replica);
    growth.see(page, group, realClock.nowMs());
    if (replica !== undefined && copy !== undefined && copy.copied >= commit) return replica;
    if (realClock.nowMs() - Math.max(beganMs, growth.grownMs) > stillMs)
      throw new Error(`${to.id} did not receive a copy of the group`);
    await pause();
  }
}
