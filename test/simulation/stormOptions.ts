/** What one seed runs with, beside all that it draws, and what comes of it. */
import type { Deviation, ModelBehaviour } from 'bisim';
import type { Operation } from '../../conformance/history.ts';
import type { Flight, Said } from './diagram.ts';
import type { DisasterKind } from './disasters/kinds.ts';
import type { Ambush, Fault, FaultKind } from './faults.ts';
import type { HeldSteps } from './heldSteps.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';
import type { TrafficWatch } from './traffic/trafficWatch.ts';

export interface StormOptions {
  readonly seed: number;
  /** Of the seed's faults, by their places: those that happen; all unless given. */
  readonly only?: readonly number[];
  readonly clients?: number;
  /** Clients of DynamoDB are there too. */
  readonly tables?: boolean;
  /** Or those of a bank, with transactions: these are held to their spec, see transactionStep. */
  readonly transactions?: boolean;
  /** Their table has groups for itself, which split. */
  readonly splits?: boolean;
  /** Each step of a replica is checked against the specs, and all traffic against the chosen logs. */
  readonly held?: boolean;
  /** Before its faults the region goes through close calls; see drills/closeCalls.ts, and laterIndex.ts for tables. */
  readonly aimed?: boolean;
  /** Runs disasters/disasters.ts instead, which takes no other option. */
  readonly disasters?: boolean;
  /** The region starts by following this behaviour of Replication or Membership. */
  readonly behaviour?: ModelBehaviour;
  /** A short run with lowered thresholds: faults last this long, and there are no drills. */
  readonly briefUs?: number;
  /** Clients write batches of large items, and read them back in pages. */
  readonly bulk?: boolean;
  /** Only these faults happen, to any node or the leader. Default: a subset chosen by the seed. */
  readonly faultKinds?: readonly FaultKind[];
  /** The seed's faults are preceded by short ones that wait for certain messages. */
  readonly ambush?: Ambush;
  /** The mean pause between two calls of a native client. Default: chosen by the seed. */
  readonly restUs?: number;
  /** The size of the native clients' values. Default: chosen by the seed, at most 2 KB. */
  readonly valueBytes?: number;
  /** Called before the nodes start. Negative controls use it to plant a fault. */
  readonly prepare?: (region: SimulatedRegion) => void;
  /** Told of every frame. */
  readonly flew?: (flight: Flight) => void;
}

export interface StormResult {
  readonly seed: number;
  /** What must not be; undefined: all is as it should be. */
  readonly failure: string | undefined;
  /** When that was seen. */
  readonly failedUs: number;
  /** Of all that happened. */
  readonly digest: string;
  readonly simulatedMs: number;
  readonly events: number;
  readonly faults: readonly Fault[];
  /** Of the faults, those that befell anybody. */
  readonly happened: readonly (FaultKind | DisasterKind)[];
  readonly leaders: number;
  /** Of members. */
  readonly changes: number;
  readonly splits: number;
  /** From the end of the faults until every key was served again. */
  readonly servedMs: number;
  /** And until every node was ready. */
  readonly readyMs: number;
  /** Steps that were held to each spec. */
  readonly held: HeldSteps['counts'];
  /** What the checks of the traffic covered, if steps were checked too. */
  readonly traffic?: TrafficWatch['counts'] | undefined;
  /** How often each check of storage/storageWatch.ts was made. */
  readonly checks?: Readonly<Record<string, number>> | undefined;
  /** The first step of the behaviour that the nodes did not take. */
  readonly deviation?: Deviation | undefined;
  readonly history: readonly Operation[];
  readonly said: readonly Said[];
}
