/**
 * Checks src/protocol/tokenRing.ts against specs/admission/TokenRing.tla. Routers choose a table's token
 * server, and learn the region's servers from its answers. The binding plays the servers' configs and
 * the network.
 *
 * Invariant: Only the code decides which server a router contacts.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import type { TlaValue } from '../../../conformance/tla/value/value.ts';
import * as tokenRing from '../../../src/protocol/tokenRing.ts';
import type { Choice } from '../../../src/protocol/tokenRing.ts';

type Constants = Record<string, TlaValue>;
type Servers = ReadonlySet<number>;

interface System {
  /** All servers, as the table prefers them. */
  readonly order: readonly number[];
  readonly changing: number;
  readonly faultsMax: number;
  readonly members: Servers;
  /** The config of server `s` is at index `s - 1`. */
  readonly listed: readonly Servers[];
  readonly routers: Readonly<Record<string, Choice<number>>>;
  readonly cut: readonly (readonly [router: string, server: number])[];
  readonly faults: number;
}

type Link = Readonly<{ r: string; s: number }>;

interface ModelState extends Pick<System, 'members' | 'listed' | 'faults'> {
  readonly ring: Record<string, Servers>;
  readonly silent: Record<string, Servers>;
  readonly cut: ReadonlySet<System['cut'][number]>;
}

const ascending = (servers: Servers): number[] => [...servers].sort((a, b) => a - b);
const areEqual = (a: Servers, b: Servers): boolean => ascending(a).join() === ascending(b).join();

function initialSystem(constants: Constants): System {
  const members = constants.Servers as Servers;
  const order = ascending(members);
  const names = [...(constants.Routers as ReadonlySet<string>)];
  return {
    order,
    changing: constants.Changing as number,
    faultsMax: constants.FaultsMax as number,
    members,
    listed: order.map(() => members),
    routers: Object.fromEntries(names.map((r) => [r, tokenRing.init(members)])),
    cut: [],
    faults: 0,
  };
}

function decode(values: Record<string, TlaValue>, constants: Constants): System {
  const { ring, silent, cut, ...rest } = values as unknown as ModelState;
  const routers = Object.keys(ring).map(
    (r) => [r, { ring: ring[r]!, silent: silent[r]! }] as const,
  );
  return {
    ...initialSystem(constants),
    ...rest,
    routers: Object.fromEntries(routers),
    cut: [...cut],
  };
}

function change(system: System): System | undefined {
  const { order, changing, members, faults } = system;
  if (faults === system.faultsMax) return undefined;
  const next = members.has(changing) ? order.filter((s) => s !== changing) : order;
  return { ...system, members: new Set(next), faults: faults + 1 };
}

const otherCuts = ({ cut }: System, { r, s }: Link): System['cut'] =>
  cut.filter(([router, server]) => router !== r || server !== s);

const isCut = (system: System, link: Link): boolean =>
  otherCuts(system, link).length < system.cut.length;

function contact(system: System, { r, s: server }: Link): System {
  const before = system.routers[r]!;
  const config = system.listed[server - 1]!;
  const listed = areEqual(config, before.ring) ? undefined : config;
  const after =
    config.has(server) && !isCut(system, { r, s: server })
      ? tokenRing.receiveAnswer(before, { server, listed })
      : tokenRing.timeOut(before, { server });
  return { ...system, routers: { ...system.routers, [r]: after } };
}

function view({ members, listed, routers, cut, faults }: System): Record<string, TlaValue> {
  const mapRouters = (field: keyof Choice<number>): TlaValue =>
    Object.fromEntries(Object.entries(routers).map(([r, router]) => [r, router[field]]));
  return {
    members,
    listed,
    ring: mapRouters('ring'),
    silent: mapRouters('silent'),
    cut: new Set(cut),
    faults,
  };
}

export const tokenRingBinding = defineBinding<System>({
  name: 'tokenRing',
  spec: 'specs/admission/TokenRing.tla',
  init: initialSystem,
  decode,
  view,
  actions: {
    Ask: (system, { r }: { r: string }) => {
      const s = tokenRing.serverToAsk(system.routers[r]!, system.order);
      return s === undefined ? undefined : contact(system, { r, s });
    },
    Probe: (system, link: Link) =>
      tokenRing.serversToProbe(system.routers[link.r]!, system.order).includes(link.s)
        ? contact(system, link)
        : undefined,
    Change: change,
    RestartRouter: (system, { r }: { r: string }) => ({
      ...system,
      routers: { ...system.routers, [r]: tokenRing.init(system.members) },
    }),
    Reconfigure: (system, { s }: { s: number }) =>
      areEqual(system.listed[s - 1]!, system.members)
        ? undefined
        : { ...system, listed: system.listed.with(s - 1, system.members) },
    Cut: (system, link: Link) =>
      system.faults === system.faultsMax || isCut(system, link)
        ? undefined
        : { ...system, cut: [...system.cut, [link.r, link.s]], faults: system.faults + 1 },
    Heal: (system, link: Link) =>
      isCut(system, link) ? { ...system, cut: otherCuts(system, link) } : undefined,
  },
});
