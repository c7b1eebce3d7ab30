/**
 * Decides session guarantees on a key where several writes could have served a read (that is,
 * produced its value), by a depth-first search for an order of the writes. Reads need no branching:
 * a pending read can only block later operations, so the earliest version that can serve it is
 * always the best choice.
 *
 * Ordering constraints form a graph. A node is done once it has been placed in the order, and ready
 * if it is not done but all its predecessors are.
 */
import type { Arc } from '../../../base/collections/components.ts';
import { canServe, endOf, type CandidateWriters, type Versions } from './versions.ts';

/** A read, a write, or a link node that only propagates an ordering constraint. */
interface Node {
  readonly id: number;
  readonly successors: Node[];
  /** The number of predecessors that are not done. */
  pendingPredecessors: number;
  done: boolean;
  access?: Access;
}

interface Access {
  readonly node: Node;
  /** Index into `Versions.operations`. */
  readonly op: number;
  readonly end: number;
  /** The writes that may have served this read. Undefined for a write. */
  readonly candidateWriters: CandidateWriters | undefined;
  /** Undefined for a write of a value that is never read. */
  readonly value: ValueAccesses | undefined;
}

/** The accesses to one value: writes ordered by call, reads by return. */
interface ValueAccesses {
  readonly writes: Access[];
  readonly reads: Access[];
  readonly readyReads: Set<Access>;
  /** All writes and reads before these indexes are done. */
  nextWrite: number;
  nextRead: number;
}

/** Ordering constraints on one key. Nodes 2n and 2n + 1 are the write and the read of `members[n]`. */
export interface KeyConstraints {
  readonly members: readonly number[];
  readonly size: number;
  readonly arcs: readonly Arc[];
}

/** Bounds the memory of the dead-end cache; beyond it the search only gets slower. */
const cachedCharactersMax = 50_000_000;

export class SessionSearch {
  readonly #versions: Versions;
  readonly #nodes: Node[];
  readonly #values = new Map<readonly number[], ValueAccesses>();
  readonly #readyWrites = new Set<Access>();
  /** The nodes that are done, in order. */
  readonly #doneNodes: Node[] = [];
  /** States known to have no solution, grouped by their number of done nodes. */
  readonly #deadEnds = new Map<number, Set<string>>();
  #cachedCharacters = 0;
  /**
   * The latest read that no write could serve in some attempted order. It is used in the report.
   */
  blockedRead = -1;

  constructor(versions: Versions, { members, size, arcs }: KeyConstraints) {
    this.#versions = versions;
    this.#nodes = Array.from({ length: size }, (_, id) => ({
      id,
      successors: [],
      pendingPredecessors: 0,
      done: false,
    }));
    for (const { from, to } of arcs) {
      this.#nodes[from]!.successors.push(this.#nodes[to]!);
      this.#nodes[to]!.pendingPredecessors += 1;
    }
    this.#addAccesses(members);
  }

  /** Skips reads whose `source` is -2, which means that no write can have produced their value. */
  #addAccesses(members: readonly number[]): void {
    const { operations, candidateWriters, source, writes } = this.#versions;
    const valueOfWrite = new Map<number, ValueAccesses>();
    for (const [index, op] of members.entries()) {
      const candidates = candidateWriters[op];
      if (candidates === undefined || source[op] === -2) continue;
      let value = this.#values.get(candidates.writers);
      if (value === undefined) {
        value = { writes: [], reads: [], readyReads: new Set(), nextWrite: 0, nextRead: 0 };
        this.#values.set(candidates.writers, value);
        for (const writer of candidates.writers) valueOfWrite.set(writer, value);
      }
      const node = this.#nodes[2 * index + 1]!;
      node.access = { node, op, end: endOf(operations[op]!), candidateWriters: candidates, value };
      value.reads.push(node.access);
    }
    for (const [index, op] of members.entries()) {
      if (writes[op] !== true) continue;
      const [node, value] = [this.#nodes[2 * index]!, valueOfWrite.get(op)];
      node.access = { node, op, end: endOf(operations[op]!), candidateWriters: undefined, value };
      value?.writes.push(node.access);
    }
    for (const { reads } of this.#values.values()) reads.sort((a, b) => a.end - b.end);
  }

  run(deadlineMs: number): 'ok' | 'violation' | 'unknown' {
    const roots = this.#nodes.filter(({ pendingPredecessors }) => pendingPredecessors === 0);
    for (const node of roots) this.#readySet(node)?.add(node.access!);
    this.#completeNodes(roots, ({ candidateWriters }) => candidateWriters?.isInitial === true);
    if ([...this.#values.values()].some((value) => this.#hasUnservableRead(value)))
      return 'violation';
    const frames: { readonly choice: number; readonly undo: () => void }[] = [];
    let choice = 0;
    while (this.#doneNodes.length < this.#nodes.length) {
      if (performance.now() >= deadlineMs) return 'unknown';
      const write = this.#candidateWrites()[choice];
      if (write === undefined) this.#recordDeadEnd();
      else {
        frames.push({ choice, undo: this.#placeWrite(write) });
        choice = 0;
        if (!this.#hasUnservableRead(write.value) && !this.#isDeadEnd()) continue;
      }
      const frame = frames.pop();
      if (frame === undefined) return 'violation';
      frame.undo();
      choice = frame.choice + 1;
    }
    return 'ok';
  }

  /**
   * Returns the writes to try next. Most histories are nearly linearizable, so the write with the
   * earliest deadline comes first.
   */
  #candidateWrites(): Access[] {
    const ready = [...this.#readyWrites];
    // If no remaining read needs a write's value, placing that write can only unblock other
    // operations, so no alternative has to be tried.
    const unneededWrites = ready.filter(({ value }) => value?.nextRead === value?.reads.length);
    if (unneededWrites.length > 0) return unneededWrites.slice(0, 1);
    const writesWithDeadlines = ready.flatMap((write) => {
      let deadline = write.end;
      for (const read of write.value!.readyReads) {
        if (read.end < deadline && this.#serves(write, read)) deadline = read.end;
      }
      // A write of unknown outcome that blocks nothing can wait until a read needs it.
      return deadline === Infinity && write.node.successors.length === 0
        ? []
        : [{ write, deadline }];
    });
    writesWithDeadlines.sort(
      (a, b) => a.deadline - b.deadline || a.write.end - b.write.end || a.write.op - b.write.op,
    );
    return writesWithDeadlines.map(({ write }) => write);
  }

  #serves(write: Access, read: Access): boolean {
    return (
      read.candidateWriters !== undefined &&
      read.value === write.value &&
      canServe(this.#versions.operations, write.op, read.op)
    );
  }

  /**
   * Makes `write` the next version and serves every read that it can. Returns a function that
   * undoes this.
   */
  #placeWrite(write: Access): () => void {
    const { value } = write;
    const doneCount = this.#doneNodes.length;
    const cursors = value && { nextRead: value.nextRead, nextWrite: value.nextWrite };
    const pending = [write, ...(value?.readyReads ?? [])].map(({ node }) => node);
    this.#completeNodes(pending, (access) => access === write || this.#serves(write, access));
    return () => {
      this.#rewind(doneCount);
      if (value !== undefined) Object.assign(value, cursors);
    };
  }

  #completeNodes(pending: Node[], canComplete: (access: Access) => boolean): void {
    for (const node of pending) {
      if (node.access !== undefined && !canComplete(node.access)) continue;
      node.done = true;
      this.#readySet(node)?.delete(node.access!);
      this.#doneNodes.push(node);
      for (const next of node.successors) {
        next.pendingPredecessors -= 1;
        if (next.pendingPredecessors > 0) continue;
        this.#readySet(next)?.add(next.access!);
        pending.push(next);
      }
    }
  }

  #rewind(doneCount: number): void {
    for (const node of this.#doneNodes.splice(doneCount).reverse()) {
      for (const next of node.successors) {
        next.pendingPredecessors += 1;
        this.#readySet(next)?.delete(next.access!);
      }
      node.done = false;
      this.#readySet(node)?.add(node.access!);
    }
  }

  #readySet({ access }: Node): Set<Access> | undefined {
    if (access === undefined) return undefined;
    return access.candidateWriters === undefined ? this.#readyWrites : access.value?.readyReads;
  }

  /**
   * Advances the cursors of `value`, and returns whether a pending read has no remaining write that
   * began early enough to serve it.
   */
  #hasUnservableRead(value: ValueAccesses | undefined): boolean {
    if (value === undefined) return false;
    while (value.writes[value.nextWrite]?.node.done === true) value.nextWrite += 1;
    while (value.reads[value.nextRead]?.node.done === true) value.nextRead += 1;
    const read = value.reads[value.nextRead];
    if (read === undefined || read.candidateWriters!.startedCount > value.nextWrite) return false;
    this.blockedRead = Math.max(this.blockedRead, read.op);
    return true;
  }

  /**
   * A cache key for the current state. The ready nodes suffice, as they determine which nodes are
   * done.
   */
  #stateKey(): string {
    const reads = [...this.#values.values()].flatMap(({ readyReads }) => [...readyReads]);
    return Int32Array.from([...this.#readyWrites, ...reads], ({ node }) => node.id)
      .sort()
      .join();
  }

  #isDeadEnd(): boolean {
    return this.#deadEnds.get(this.#doneNodes.length)?.has(this.#stateKey()) ?? false;
  }

  #recordDeadEnd(): void {
    if (this.#cachedCharacters > cachedCharactersMax) return;
    const [depth, state] = [this.#doneNodes.length, this.#stateKey()];
    this.#cachedCharacters += state.length;
    this.#deadEnds.set(depth, (this.#deadEnds.get(depth) ?? new Set<string>()).add(state));
  }
}
