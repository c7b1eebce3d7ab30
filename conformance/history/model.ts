/**
 * What a sequential object does. `Model` is what a user writes; `Machine` is the same for one
 * partition of one history with states and effects as integers, which the engine searches.
 * A model gets its machine from stepMachine.ts, or from kvMachine.ts where it is one of registers.
 */
import type { Columns } from './columns.ts';
import type { Operation } from './operation.ts';
import type { Turns } from './turns.ts';

/** What a model looks at to say whether an operation is one of its own. */
export type Shape = Pick<Operation, 'op' | 'value' | 'result' | 'status'>;

/**
 * The sequential specification of a data type with state `S`, which histories are checked against.
 */
export interface Model<S = unknown> {
  readonly name: string;
  /** The supported operation names. Any other operation is an error. */
  readonly operations: readonly string[];
  /** The initial state. */
  readonly init: S;
  /**
   * Returns the next state, or undefined if the operation's result is impossible in `state`. Must
   * not read the result of an `info` operation. Must be deterministic and leave `state` unchanged,
   * because results are cached.
   */
  step(state: S, operation: Operation): S | undefined;
  /** Operations in different partitions are checked independently. Default: one partition. */
  partition?(operation: Operation): unknown;
  /**
   * Returns true for read-only operations, which speeds up the search. If a state is a set of
   * possibilities, such an operation may narrow it.
   */
  pure?(operation: Operation): boolean;
  /**
   * Hashes a state; required for class instances. Without `equal`, states with the same hash are
   * treated as equal.
   */
  hash?(state: S): string | number;
  /** Compares two states that have the same hash. */
  equal?(a: S, b: S): boolean;
  /** The fields that an operation must have in a file; `result` applies only if it completed. */
  requires?(op: string): readonly ('key' | 'value' | 'result')[];
  /** Validates an operation's fields. Returns an error message, or undefined if they are valid. */
  refuses?(operation: Shape): string | undefined;
  /** Formats an operation for reports. */
  describe?(operation: Operation): string;
  /** Formats a state for reports. */
  describeState?(state: S): string;
  /** Explains, for reports, why `step` rejects the operation in this state. */
  whyNot?(state: S, operation: Operation): string;
  /** Builds a custom {@link Machine} for the search to use instead of `step`. */
  compile?(columns: Columns, partition: Partition): Turns<Machine>;
  /** For the built-in models of registers, whose values are searched as integers. */
  readonly registers?: Registers;
  /** For built-in models: the transition function on interned values. */
  valueSteps?(columns: Columns): ValueSteps;
  /** For built-in models: the interned partition ID of each row. */
  partitionColumn?(columns: Columns): Int32Array;
}

export type RegisterKind = 'get' | 'put' | 'append' | 'cas' | 'delete';

export interface Registers {
  /** What the names of the operations mean. */
  readonly kinds: Readonly<Record<string, RegisterKind>>;
  /** The first value of each. */
  readonly init: unknown;
  /** What delete leaves. */
  readonly missing: unknown;
}

/** Operations by their row, states as interned values. */
export interface ValueSteps {
  readonly initial: number;
  /** True where the operation changes no state. */
  reads(row: number): boolean;
  /** The state after the operation, or -1 where it is impossible. */
  after(state: number, row: number): number;
}

/** How a machine begins, where it is asked for a part of a history. */
export interface Start {
  /** The state before the first operation, instead of the model's own. */
  readonly init?: unknown;
  /** Every operation does what it does, also where that leads nowhere: to show how far it gets. */
  readonly plain?: boolean;
}

/** The operations of one key in event order. Local operation numbers are 0..size-1. */
export interface Partition {
  /** Interned partition id. */
  readonly key: number;
  /** Local operation -> row; first the definite ones in call order, then info in call order. */
  readonly rows: Int32Array;
  readonly definite: number;
  /** Entries 0..2*definite-1 are the calls and returns in time order. */
  readonly callEntry: Int32Array;
  readonly returnEntry: Int32Array;
  /** The operation of a call entry; ~operation for a return entry. */
  readonly entryOp: Int32Array;
  /** By info operation (from 0): how many entries come before its call. */
  readonly infoAt: Int32Array;
}

/** A model compiled for one partition, with states and effects represented as integers. */
export interface Machine {
  readonly initial: number;
  /**
   * Each operation's effect (its precondition and update, regardless of process and time), or -1.
   */
  readonly effect: Int32Array;
  /** By effect: 1 where it never changes a state. */
  readonly pure: Uint8Array;
  /** The state after the effect, or -1 where it is impossible. */
  next(state: number, effect: number): number;
  /** The value of a state, for reports. */
  show(state: number): string;
  /** Static information about the effects; absent for models that only define `step`. */
  readonly known?: KnownEffects;
}

/** Facts about the effects of register-like models, which the shortcuts of the engine use. */
export interface KnownEffects {
  /** How many states there are. */
  readonly states: number;
  /** The state that stands for all values nothing looks for. */
  readonly unread: number;
  /** By effect: the one state it is legal in, or -1. */
  readonly needs: Int32Array;
  /** By effect: the state it always leaves, or -1. */
  readonly sets: Int32Array;
  /** By effect: 1 where it is legal in all states but one (failed cas). */
  readonly observes: Uint8Array;
  /** By effect: the states it may leave (but the unread one), as made[offset[e]] up to made[offset[e + 1]]. */
  readonly offset: Int32Array;
  readonly made: Int32Array;
  /** Beside `made`: the state it leaves that one from, or -1 for any. */
  readonly madeFrom: Int32Array;
}
