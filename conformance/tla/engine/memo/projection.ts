// A projection is a function of the state, such as a variable, `pc[p]`, `Len(queue)` or
// `[pc EXCEPT ![p] = "b"]`. The memo describes what an evaluation reads, and the successors that it
// finds, as projections, so that it can apply them to other states.
//
// Invariant: `currentId` is the id of the projection's value in the state that its clock shows. It
// is computed at most once per tick, and not at all while the id of the parent stays the same.

import { EvaluationError } from '../errors.ts';
import type { Value } from '../value/value.ts';
import { itemAt, noId, setItemAt, Trie } from './trie.ts';
import type { ValueNumbering } from './valueNumbering.ts';

/**
 * Advances whenever a state or a variable changes. The projections of a single variable follow its
 * clock, so that they need no update while only other variables change.
 */
export class Clock {
  time = 0;
  /** The clock of the whole state, current or next. */
  readonly state: Clock;

  constructor(state?: Clock) {
    this.state = state ?? this;
  }
}

/** Computes a projection's id from that of its parent, if it has one. */
type Compute = (parentId: number) => number;

export class Projection {
  /** The type tag, which continues those of values. */
  readonly form = 3;
  /** The last recording that read this projection. */
  lastRecording = 0;
  /** The last path of a decision tree that was found to test this projection. */
  lastPath = 0;
  time = -1;
  id = noId;
  /** The parent's id when `id` was computed. */
  parentId = noId;

  constructor(
    /** The node of `Projections.trie` under which the children of this projection are listed. */
    readonly node: number,
    readonly clock: Clock,
    readonly parent: Projection | undefined,
    readonly compute: Compute,
  ) {}

  /** Returns `noId` if the value is lazy. */
  currentId(): number {
    return this.time === this.clock.time ? this.id : update(this);
  }

  /** Sets the value of a variable, whose clock must be its own. */
  assign(id: number): void {
    if (id === this.id) return;
    this.id = id;
    this.time = ++this.clock.time;
  }
}

function update(projection: Projection): number {
  const { parent } = projection;
  if (parent === undefined) projection.id = projection.compute(noId);
  else {
    const parentId = parent.currentId();
    if (parentId !== projection.parentId || parentId === noId) {
      projection.id = projection.compute(requireId(parentId));
      projection.parentId = parentId;
    }
  }
  projection.time = projection.clock.time;
  return projection.id;
}

export function requireId(id: number): number {
  if (id === noId) throw new EvaluationError('a state with a lazily evaluated value');
  return id;
}

export const isProjection = (operand: Value | Projection): operand is Projection =>
  typeof operand === 'object' && operand.form === 3;

/** Holds all projections of a memo, so that each exists only once. */
export class Projections {
  readonly trie = new Trie();
  readonly #byNode: (Projection | undefined)[] = [];
  #count = 0;

  constructor(readonly numbering: ValueNumbering) {}

  /** An estimate of the memory that the projections retain. */
  get bytes(): number {
    return 300 * this.#count + 40 * this.trie.size;
  }

  /** Returns the node that the ids of the values lead to, or `noNode` if one of them is lazy. */
  descend(node: number, values: readonly Value[]): number {
    let reached = node;
    for (let i = 0; i < values.length; i++)
      reached = this.trie.descend(reached, this.numbering.idOf(values[i]!));
    return reached;
  }

  at(node: number): Projection | undefined {
    return itemAt(this.#byNode, node);
  }

  /** Adds a projection that is computed again in each state. */
  addRoot(node: number, clock: Clock, compute: () => number): Projection {
    return this.#add(new Projection(node, clock, undefined, compute));
  }

  /** Adds a projection whose value depends on nothing but that of its parent. */
  addChild(node: number, parent: Projection, compute: Compute): Projection {
    return this.#add(new Projection(node, parent.clock, parent, compute));
  }

  #add(projection: Projection): Projection {
    this.#count++;
    return setItemAt(this.#byNode, projection.node, projection);
  }
}
