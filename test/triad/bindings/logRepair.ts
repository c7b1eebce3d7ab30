/**
 * Checks src/protocol/logRepair.ts, which replaces damaged log records with copies from peers,
 * against specs/repair/LogRepair.tla. The code decides which copies are accepted and when they are
 * written, and the binding simulates disks and restarts. In the actions, `r` is a replica, `p` a
 * peer and `s` a log position, counted from 1.
 */
import { crc32 } from 'node:zlib';
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import type { TlaValue } from '../../../conformance/tla/value/value.ts';
import { init, patch, receive, retire } from '../../../src/protocol/logRepair.ts';
import type { Copy, State } from '../../../src/protocol/logRepair.ts';

type Constants = Readonly<Record<string, TlaValue>>;
type RecordArgs = { readonly r: string; readonly s: number };
type ByReplica<T> = Readonly<Record<string, T>>;

interface Member {
  /** The value that the replica originally wrote at each position. */
  readonly written: readonly string[];
  /** The value that its disk holds now at each position. */
  readonly stored: readonly string[];
  /** The state of the code under test. Its `found` holds the valid copies received from peers. */
  readonly repair: State<string>;
  /** 'serving', 'quarantined' (stopped because of damage) or 'retired' (to be rebuilt). */
  readonly mode: string;
}

interface World {
  readonly members: ByReplica<Member>;
  readonly damages: number;
  readonly damageMax: number;
}

const [none, garbage] = ['none', 'garbage'];
const copyOf = (body: string): Copy<string> => ({ body, sum: crc32(body) });

/** Returns the repair state that a replica derives from its log at startup. */
function scanLog({ written, stored }: Pick<Member, 'written' | 'stored'>): State<string> {
  const damaged = written.flatMap((value, i) =>
    stored[i] === garbage ? [[i + 1, [crc32(value)]] as const] : [],
  );
  return init(new Map(damaged));
}

function worldOf(
  constants: Constants,
  damages: number,
  memberOf: (r: string, written: readonly string[]) => Member,
): World {
  const records = constants.Records as number;
  const members = [...(constants.Replicas as ReadonlySet<string>)].map((r) => {
    // A deposed leader's last record was never accepted by the others, and so differs from theirs.
    const isDeposed = (constants.Deposed as ReadonlySet<string>).has(r);
    const written = Array.from({ length: records }, (_, i) =>
      isDeposed && i === records - 1 ? 'unchosen' : 'chosen',
    );
    return [r, memberOf(r, written)] as const;
  });
  const damageMax = constants.DamageMax as number;
  return { members: Object.fromEntries(members), damages, damageMax };
}

function withMember(world: World, r: string, change: Partial<Member>): World {
  return { ...world, members: { ...world.members, [r]: { ...world.members[r]!, ...change } } };
}

const mapMembers = <T>({ members }: World, select: (member: Member) => T): ByReplica<T> =>
  Object.fromEntries(Object.entries(members).map(([r, member]) => [r, select(member)]));

/**
 * Returns the spec's `stored`. The damaged records are taken from the code's state, so that replay
 * also compares those. Damage that the code has missed appears as 'overlooked', which no state of
 * the spec contains.
 */
const storedView = ({ stored, repair }: Member): readonly string[] =>
  stored.map((value, i) => {
    if (repair.damaged.has(i + 1)) return garbage;
    return value === garbage ? 'overlooked' : value;
  });

export const logRepair = defineBinding<World>({
  name: 'logRepair',
  spec: 'specs/repair/LogRepair.tla',
  init: (constants) =>
    worldOf(constants, 0, (_, written) => {
      return { written, stored: written, repair: init(new Map()), mode: 'serving' };
    }),
  decode: (values, constants) =>
    worldOf(constants, values.damages as number, (r, written) => {
      const stored = (values.stored as ByReplica<readonly string[]>)[r]!;
      const found = (values.found as ByReplica<readonly string[]>)[r]!.flatMap((body, i) =>
        body === none ? [] : [[i + 1, copyOf(body)] as const],
      );
      const repair = { ...scanLog({ written, stored }), found: new Map(found) };
      return { written, stored, repair, mode: (values.mode as ByReplica<string>)[r]! };
    }),
  view: (world) => ({
    stored: mapMembers(world, storedView),
    found: mapMembers(world, ({ written, repair }) =>
      written.map((_, i) => repair.found.get(i + 1)?.body ?? none),
    ),
    mode: mapMembers(world, ({ mode }) => mode),
    damages: world.damages,
  }),
  actions: {
    Damage: (world, { r, s }: RecordArgs) => {
      const { written, stored: before } = world.members[r]!;
      if (world.damages >= world.damageMax || [none, garbage].includes(before[s - 1]!))
        return undefined;
      const stored = before.with(s - 1, garbage);
      const change = { stored, repair: scanLog({ written, stored }), mode: 'quarantined' };
      return { ...withMember(world, r, change), damages: world.damages + 1 };
    },
    Receive: (world, { r, s, p }: RecordArgs & { readonly p: string }) => {
      const copy = copyOf(world.members[p]!.stored[s - 1]!);
      const step = receive(world.members[r]!.repair, { position: s, copy });
      return step && withMember(world, r, { repair: step.state });
    },
    Patch: (world, { r, s }: RecordArgs) => {
      const member = world.members[r]!;
      const step = patch(member.repair, { position: s });
      if (step === undefined) return undefined;
      const stored = [...member.stored];
      for (const { position, copy } of step.outputs) stored[position - 1] = copy.body;
      return withMember(world, r, { stored, repair: step.state });
    },
    Restart: (world, { r }: Pick<RecordArgs, 'r'>) => {
      const member = world.members[r]!;
      if (member.mode !== 'quarantined') return undefined;
      const repair = scanLog(member);
      const mode = repair.damaged.size === 0 ? 'serving' : member.mode;
      return withMember(world, r, { repair, mode });
    },
    Retire: (world, { r }: Pick<RecordArgs, 'r'>) => {
      const { mode, stored, repair } = world.members[r]!;
      const isAnyRetired = Object.values(world.members).some((member) => member.mode === 'retired');
      if (mode !== 'quarantined' || isAnyRetired) return undefined;
      const change = { stored: stored.map(() => none), repair: retire(repair).state };
      return withMember(world, r, { ...change, mode: 'retired' });
    },
  },
});
