/**
 * Replay where the code's state holds more than the model's: pairs of a node and a code state, from
 * the initial ones on. One code state a node would miss bugs that depend on the path (measured).
 *
 * Invariants: a code state is expanded once at each node it can be at; equal keys are equal states.
 * States with private fields have no such key: several that look alike are expanded, with a warning.
 */
import { createHash } from 'node:crypto';
import { serialize } from 'node:v8';
import { Expansion } from './expansion.ts';
import { Thrown } from '../actionInvoker.ts';
import type { Place, Subject } from './subject.ts';
import type { PathEdge } from '../failureLocator.ts';

const defaultPairsMax = 5_000_000;
const progressEvery = 4096;
/** Of states with private fields: how many more that look like one are expanded, and how many in all. */
const alikeMax = 7;
const alikeInAllMax = 10_000;
const privateWarning =
  'code states have #private fields, which replay cannot compare, so some states may have been skipped. Give the binding a `key` that distinguishes them.';

export interface Explored {
  readonly pairs: number;
  /** Why not all were explored. */
  readonly reason?: string | undefined;
  readonly warning?: string | undefined;
}

export function exploreOfPairs<S>(subject: Subject<S>): Explored {
  const explorer = new PairReplay(subject);
  return { pairs: explorer.run(), reason: explorer.reason, warning: explorer.warning };
}

class PairReplay<S> {
  reason: string | undefined;
  warning: string | undefined;
  private readonly subject: Subject<S>;
  private readonly expansion: Expansion<S>;
  private readonly seen = new Set<string>();
  /** By the key of a state with private fields: how many more of that key were taken. */
  private readonly alike = new Map<string, number>();
  private alikeInAll = 0;
  /** Per pair: its node, its code state until it is expanded, and how it was reached. */
  private readonly nodes: number[] = [];
  private readonly states: (S | undefined)[] = [];
  private readonly parents: number[] = [];
  private readonly steps: (PathEdge | undefined)[] = [];
  private readonly atNode: Uint8Array;
  private current = -1;

  constructor(subject: Subject<S>) {
    this.subject = subject;
    this.atNode = new Uint8Array(subject.graph.nodeCount);
    this.expansion = new Expansion(subject, (edge, result, choice) =>
      this.reach(subject.graph.edgeTarget[edge]!, result, { edge, choice }),
    );
  }

  /** Explores everything; the number of pairs. */
  run(): number {
    const { subject } = this;
    const { onProgress, pairsMax = defaultPairsMax } = subject.options;
    for (const { state, node } of subject.compareInitial()) this.reach(node, state, undefined);
    const row = new Int32Array(subject.width).fill(-1);
    let at = 0;
    for (; at < this.nodes.length && !subject.stopped; at += 1) {
      if (at >= pairsMax) {
        this.reason = `limit reached after exploring ${pairsMax} pairs of a model state and a code state`;
        break;
      }
      this.current = at;
      const node = this.nodes[at]!;
      const state = this.states[at] as S;
      this.states[at] = undefined;
      if (at % progressEvery === 0) onProgress?.(at, this.nodes.length);
      if (subject.isLeaf(node)) continue;
      if (subject.readRow(state, row, this.place, node))
        this.expansion.expand(state, node, this.place);
    }
    onProgress?.(at, this.nodes.length);
    return at;
  }

  private readonly place: Place = () =>
    this.current < 0
      ? {}
      : this.subject.where.of(this.nodes[this.current]!, this.pathTo(this.current));

  private pathTo(pair: number): PathEdge[] {
    const path: PathEdge[] = [];
    for (let at = pair; at >= 0; at = this.parents[at]!) {
      const step = this.steps[at];
      if (step !== undefined) path.push(step);
    }
    return path.reverse();
  }

  private reach(node: number, state: S, step: PathEdge | undefined): void {
    let key: string;
    try {
      key = `${node} ${this.subject.binding.key?.(state) ?? contentKey(state)}`;
    } catch (error) {
      this.subject.threw(new Thrown('key', error), undefined, this.place);
      return;
    }
    if (!this.isNew(key, state)) return;
    if (this.atNode[node] === 0) {
      this.atNode[node] = 1;
      if (this.subject.isLeaf(node)) this.subject.leaves += 1;
    }
    this.nodes.push(node);
    this.states.push(state);
    this.parents.push(step === undefined ? -1 : this.current);
    this.steps.push(step);
  }

  private isNew(key: string, state: S): boolean {
    if (!this.seen.has(key)) {
      this.seen.add(key);
      if (this.subject.binding.key === undefined && hasPrivateFields(state)) this.alike.set(key, 0);
      return true;
    }
    const taken = this.alike.get(key);
    if (taken === undefined) return false;
    if (taken >= alikeMax || this.alikeInAll >= alikeInAllMax) {
      this.warning = privateWarning;
      return false;
    }
    this.alike.set(key, taken + 1);
    this.alikeInAll += 1;
    return true;
  }
}

/** All of a state that can be serialized: order of keys included, so at worst a state counts twice. */
function contentKey(state: unknown): string {
  let bytes: Buffer;
  try {
    bytes = serialize(state);
  } catch (error) {
    throw new TypeError('the code state cannot be serialized: give the binding a `key`', {
      cause: error,
    });
  }
  return createHash('sha256').update(bytes).digest('base64');
}

const byPrototype = new WeakMap<object, boolean>();

/** Whether a state has `#private` fields, which its serialized form does not show. */
function hasPrivateFields(state: unknown): boolean {
  const parts = new Set<object>();
  const add = (part: unknown): void => {
    if (typeof part === 'object' && part !== null) parts.add(part);
  };
  add(state);
  for (const part of parts) {
    if (keepsPrivate(Object.getPrototypeOf(part) as object | null)) return true;
    if (part instanceof Map) for (const key of part.keys()) add(key);
    if (part instanceof Map || part instanceof Set) part.forEach(add);
    else if (!ArrayBuffer.isView(part)) Object.values(part).forEach(add);
  }
  return false;
}

/** Only the source text of a class reveals them. */
function keepsPrivate(prototype: object | null): boolean {
  if (prototype === null || prototype === Object.prototype || prototype === Array.prototype)
    return false;
  let known = byPrototype.get(prototype);
  if (known === undefined) {
    known =
      /\.#[\p{L}_$]/u.test(String(prototype.constructor)) ||
      keepsPrivate(Object.getPrototypeOf(prototype) as object | null);
    byPrototype.set(prototype, known);
  }
  return known;
}
