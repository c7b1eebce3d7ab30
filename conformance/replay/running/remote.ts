/**
 * What replay needs of a running binding whose subjects are in another process. A round trip costs
 * far more than a step, so replay announces the calls it will make, and they are sent together.
 */
import type { ModelFacts, ModelGraph } from '../../check/modelGraph.ts';
import type { Failure } from '../failure.ts';
import type { ModelTraces } from '../modelTraces.ts';
import type { Call } from './calls.ts';

/** What is replayed: a graph, or traces. */
export interface Replayable {
  readonly facts: ModelFacts;
  readonly key: string;
  readonly model?: ModelGraph;
  readonly traces?: ModelTraces;
}

export interface Remote<S = unknown> {
  /** The argument of `--exec`. */
  readonly command: string;
  /** A process has crashed, hung or broken the protocol, so further paths are pointless. */
  readonly isBroken: boolean;
  /** Returns what to replay instead, with the arguments that the subjects need. */
  prepare(given: Replayable, signal: AbortSignal): Promise<Replayable>;
  /** The labels whose arguments exist at a node; undefined if all do. */
  offerable(node: number): Int32Array | undefined;
  /** Queues the disabled calls that will be offered next, and then the step, if there is one. */
  announce(subject: S, offers: readonly Call<S>[], step?: Call<S>): void;
  /** Ends all processes, so the next path gets a new one. Returns a failure at their exit. */
  restart(): Promise<Failure | undefined>;
}

export const remote = Symbol('remote');

export function remoteOf<S>(binding: object): Remote<S> | undefined {
  return (binding as { [remote]?: Remote<S> })[remote];
}
