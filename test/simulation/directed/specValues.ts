/** Typed access to the states and constants of Replication and Membership. */
import type { ModelBehaviour, ModelStep } from 'bisim';

type ByName<T> = Readonly<Record<string, T>>;

export interface SpecMessage {
  readonly type: string;
  readonly bal?: number;
  readonly from?: string;
  readonly to?: string;
  /** The remaining time of a lease renewal or grant, in ticks. */
  readonly left?: number;
}

/**
 * The fields mirror the specs' variables. Variables that only one of the two specs has are
 * optional.
 */
export interface SpecState {
  readonly msgs: ReadonlySet<SpecMessage>;
  readonly promised: ByName<number>;
  readonly logBallot: ByName<number>;
  readonly ballot: ByName<number>;
  readonly log: ByName<readonly string[]>;
  readonly phase: ByName<string>;
  readonly votes: ByName<ReadonlySet<SpecMessage>>;
  readonly acked: ByName<ByName<number>>;
  readonly held: ByName<ByName<number>>;
  readonly commit: ByName<number>;
  readonly calls?: ByName<{ readonly status: string }>;
  readonly unsynced?: ByName<readonly unknown[]>;
  readonly relinquished?: ByName<number>;
  readonly epoch?: ByName<number>;
  readonly kept?: ByName<number>;
  readonly first?: ByName<number>;
}

export interface SpecOperation {
  readonly kind: string;
  readonly key: string;
  readonly expected: string;
}

export interface SpecConstants {
  readonly Replica: ReadonlySet<string>;
  readonly Storage: ReadonlySet<string>;
  readonly Leader: string;
  readonly Lease: number;
  readonly Drift?: number;
  readonly AtomicFsync?: boolean;
  readonly Op?: ByName<SpecOperation>;
  readonly First?: ReadonlySet<string>;
  readonly Zone?: ByName<string>;
  readonly Rounds?: number;
  readonly Plan?: ByName<{ readonly epoch: number; readonly members: ReadonlySet<string> }>;
}

export interface SpecStep {
  readonly action: string;
  /** Names of replicas, calls and plans, and ballots as text. */
  readonly args: readonly string[];
  readonly before: SpecState;
  readonly after: SpecState;
}

/** The spec's `None`. */
export const none = 'none';

export function constantsOf({ constants }: ModelBehaviour): SpecConstants {
  return constants as unknown as SpecConstants;
}

export function stepsOf({ initial, steps }: ModelBehaviour): SpecStep[] {
  const typed = (state: ModelStep['state']): SpecState => state as unknown as SpecState;
  return steps.map(({ action, args, state }, index) => ({
    action,
    args: args.map((arg) => (typeof arg === 'string' ? arg : JSON.stringify(arg))),
    before: typed(steps[index - 1]?.state ?? initial),
    after: typed(state),
  }));
}

/** The elements of `after` that `before` lacks. */
export function added<T>(before: ReadonlySet<T>, after: ReadonlySet<T>): T[] {
  const text = (value: T): string => JSON.stringify(value);
  const old = new Set([...before].map(text));
  return [...after].filter((value) => !old.has(text(value)));
}

/** Returns the first name that the two functions map to different numbers. */
export function changedName(before: ByName<number>, after: ByName<number>): string | undefined {
  return Object.keys(after).find((name) => before[name] !== after[name]);
}
