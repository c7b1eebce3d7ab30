/** The interface through which a search of schedules takes over the decisions of a runtime. */
import type { CallbackReply } from './callbackReply.ts';
import type { CallSite } from './callSites.ts';
import type { StoreChoice } from './storeHost.ts';

/** One call of a method of an object that `interleave` wraps. */
export interface StoreCall {
  readonly method: string;
  readonly args: readonly unknown[];
  /** Holds the caller's stack, if the controller asks for call sites. */
  readonly site: CallSite;
  /** Store calls with the same connection get their replies in order. */
  readonly connection?: object | undefined;
  /** Whether the method is that of an object which the store handed out, or of which kind of store. */
  readonly target?: 'handle' | 'external' | 'memory';
  /** If it is made through the argument of a callback: the running store calls that have the callback. */
  readonly within?: readonly StoreCall[] | undefined;
  /** Repeats it with another callback. Absent if the binding has set `callbacks`. */
  probe?: (callback: () => unknown) => Promise<unknown>;
  /** Present if one of its arguments is a function, through which the store may answer. */
  readonly callbackReply?: CallbackReply | undefined;
  /** The `tableID.columnID` of each column whose values come from a sequence. */
  serialFields?: readonly string[];
  /** Absent until the method has returned or thrown. */
  result?: { readonly value: unknown } | { readonly error: unknown };
  /** What it does to the data, if the store has reads that may be stale. */
  readonly access?: 'read' | 'eventual-read' | 'write';
  /** The other answers that the store may give now. The search sets `chosen` as it ends the first pause. */
  readonly choices?: () => readonly StoreChoice[];
  chosen?: StoreChoice | undefined;
}

/** A place at which the code waits to be resumed. */
export type Pause =
  | { readonly kind: 'before' | 'after'; readonly storeCall: StoreCall }
  /** The store has run the call, but others cannot see its writes yet. Only other calls can intervene. */
  | { readonly kind: 'commit'; readonly storeCall: StoreCall }
  | { readonly kind: 'pause' }
  | { readonly kind: 'message'; readonly route: string };

/** Whether it belongs to a store call, and the code would learn that this has failed. */
export const canFailAt = (pause: Pause): boolean =>
  'storeCall' in pause && pause.storeCall.callbackReply?.canFail !== false;

export interface Controller {
  /** Resolves when the code may continue. A rejection makes the store call fail. */
  hold(pause: Pause): Promise<void>;
  /** Reports a store call that has begun without a pause. A lazy one will not pause at all. */
  noteUnpaused(storeCall: StoreCall, isLazy: boolean): void;
  /** Reports that a store call waits for the connections on which `holders` were made. */
  noteBlocked(storeCall: StoreCall, holders: readonly StoreCall[]): void;
  /** The call whose code is running now. It owns the timers that this code sets. */
  runningCall(): unknown;
  /** Reports that the running code has asked to advance time. */
  onAdvance(): void;
  /** False while a request to advance time must wait for the effects of the last timer. */
  readonly mayAdvance: boolean;
  /** Whether a call has neither returned nor paused. */
  readonly isCallWaiting: boolean;
  /** Whether the schedule may switch from the running code to another call. */
  readonly mayPreempt: boolean;
  /** Whether several calls are in progress. */
  readonly hasOverlap: boolean;
  /** The latest time to which the clock may move by itself for a waiting call. */
  readonly timeLimitMs: number;
  /** Capturing a stack is slow, so it is done only for a run that will be displayed. */
  readonly wantsCallSites: boolean;
}

/** The error of a store call that the search made fail. */
export class InjectedFault extends Error {
  override readonly name = 'InjectedFault';
}
