/**
 * Checks src/protocol/admission/tokenFleet.ts against specs/admission/TokenFleet.tla. Several servers each keep a
 * level of one table's bucket, grant from it, and report their grants to each other. The binding
 * delivers the reports, and keeps the spec's counters of faults and of granted and unheard tokens.
 *
 * Invariant: The counters are updated only from the code's states and outputs.
 */
import { defineBinding } from '../../../../conformance/project/binding/binding.ts';
import type { TlaValue } from '../../../../conformance/tla/value/value.ts';
import { advance } from '../../../../src/protocol/admission/globalAdmission.ts';
import * as fleet from '../../../../src/protocol/admission/tokenFleet.ts';
import type { FleetServer, Setup } from '../../../../src/protocol/admission/tokenFleet.ts';
import {
  deliver,
  loseReport,
  mapServers,
  withFault,
  type System,
} from './tokenFleet/environment.ts';

type Constants = Record<string, TlaValue>;

interface ModelState extends Pick<System, 'faults' | 'spent' | 'unheard'> {
  readonly level: Record<string, number>;
  readonly unreported: Record<string, number>;
  readonly isGranter: Record<string, boolean>;
  readonly isLearning: Record<string, boolean>;
}

function initialSystem(constants: Constants): System {
  const setup: Setup = {
    rate: constants.Rate as number,
    bucketCap: constants.BucketCap as number,
    chunk: constants.Chunk as number,
    reportAt: constants.ReportAt as number,
    overdraftMax: constants.OverdraftMax as number,
    // These concern only routers.
    lowWater: 1,
    lifetime: 1,
    askInterval: 1,
    restartBudget: 0,
    lastNumber: 0,
  };
  const names = [...(constants.Servers as ReadonlySet<string>)];
  const servers = Object.fromEntries(names.map((s) => [s, fleet.init(setup)]));
  const faultsMax = constants.FaultsMax as number;
  return { setup, faultsMax, servers, faults: 0, spent: 0, unheard: 0 };
}

function decode(values: Record<string, TlaValue>, constants: Constants): System {
  const { level, unreported, isGranter, isLearning, ...counters } = values as unknown as ModelState;
  const system = initialSystem(constants);
  const servers = mapServers(system, (server, s) => ({
    ...server,
    bucket: level[s]!,
    unreported: unreported[s]!,
    isGranter: isGranter[s]!,
    isLearning: isLearning[s]!,
  }));
  return { ...system, ...counters, servers };
}

const withServer = (system: System, s: string, state?: FleetServer): System | undefined =>
  state && { ...system, servers: { ...system.servers, [s]: state } };

function grant(system: System, s: string): System | undefined {
  const message = { type: 'Request', router: 'r', number: 1 } as const;
  const step = fleet.grant(system.servers[s]!, { message }, system.setup);
  const spent = system.spent + (step?.message.tokens ?? 0);
  return withServer({ ...system, spent }, s, step?.state);
}

const overdrawsTooFar = ({ servers, setup }: System, s: string): boolean =>
  Object.entries(servers).some(
    ([t, { bucket }]) => t !== s && bucket - servers[s]!.unreported < -setup.overdraftMax,
  );

function stopLearning(system: System, s: string): System | undefined {
  const { setup, servers } = system;
  const isLevelKept = Object.values(servers).some(
    (server) => !server.isLearning && fleet.report(server, setup) === undefined,
  );
  const unheard = system.unheard + (isLevelKept ? 0 : setup.bucketCap + setup.overdraftMax);
  return withServer({ ...system, unheard }, s, fleet.stopLearning(servers[s]!));
}

function passTime(system: System): System {
  const { setup } = system;
  const servers = mapServers(system, (server) => ({
    ...server,
    ...advance(server, { elapsed: 1 }, setup).state,
  }));
  return { ...system, servers, spent: Math.max(0, system.spent - setup.rate) };
}

export const tokenFleet = defineBinding<System>({
  name: 'tokenFleet',
  spec: 'specs/admission/TokenFleet.tla',
  init: initialSystem,
  decode,
  view: (system) => ({
    level: mapServers(system, ({ bucket }) => bucket),
    unreported: mapServers(system, ({ unreported }) => unreported),
    isGranter: mapServers(system, ({ isGranter }) => isGranter),
    isLearning: mapServers(system, ({ isLearning }) => isLearning),
    faults: system.faults,
    spent: system.spent,
    unheard: system.unheard,
  }),
  actions: {
    Grant: (system, { s }: { s: string }) => grant(system, s),
    Observe: (system, { s, seen }: { s: string; seen: number }) =>
      withServer(system, s, fleet.observe(system.servers[s]!, { seen })),
    Report: (system, { s }: { s: string }) => {
      const counted = overdrawsTooFar(system, s) ? withFault(system, s) : system;
      return counted && deliver(counted, s);
    },
    LoseReport: (system, { s, t }: { s: string; t: string }) => loseReport(system, s, t),
    Restart: (system, { s }: { s: string }) => {
      const faulty = withFault(system, s);
      return faulty && withServer(faulty, s, fleet.restart(system.setup));
    },
    StopLearning: (system, { s }: { s: string }) => stopLearning(system, s),
    Advance: passTime,
  },
});
