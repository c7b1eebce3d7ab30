/**
 * Collects states and edges in any order and builds a `StateGraph` from them. An edge may refer to
 * a node before its state is added, but every node must have a state when `finish` is called.
 */
import { Int32List } from '../../base/collections/int32List.ts';
import type { ValueTable } from '../value/table.ts';
import type { EdgeLabel, StateGraph } from './graph.ts';
import { GraphError } from './graphError.ts';

const incompleteDumpAdvice = 'the dump is incomplete: free some disk space and run TLC again';

export class GraphBuilder {
  readonly values: ValueTable;
  readonly labels: EdgeLabel[] = [];
  readonly #variables: readonly string[];
  #rows: Int32Array;
  #hasState: Uint8Array = new Uint8Array(1024);
  #stateCount = 0;
  /** One more than the highest node index that an edge or a state has used. */
  #referencedCount = 0;
  readonly #initial = new Int32List(16);
  readonly #sources = new Int32List();
  readonly #targets = new Int32List();
  readonly #edgeLabels = new Int32List();
  readonly #labelIndexes = new Map<string, number>();

  constructor(variables: readonly string[], values: ValueTable) {
    this.#variables = variables;
    this.values = values;
    this.#rows = new Int32Array(1024 * variables.length);
  }

  /** Interns a label and returns its index. */
  label(label: EdgeLabel): number {
    const argumentIds = label.args.map((argument) => this.values.intern(argument));
    const key = JSON.stringify([label.action, ...argumentIds]);
    const existingIndex = this.#labelIndexes.get(key);
    if (existingIndex !== undefined) return existingIndex;
    const labelIndex = this.labels.length;
    const args = argumentIds.map((id) => this.values.value(id));
    this.labels.push(Object.freeze({ action: label.action, args: Object.freeze(args) }));
    this.#labelIndexes.set(key, labelIndex);
    return labelIndex;
  }

  addEdge(source: number, label: number, target: number): void {
    this.#sources.push(source);
    this.#edgeLabels.push(label);
    this.#targets.push(target);
    const referenced = (source > target ? source : target) + 1;
    if (referenced > this.#referencedCount) this.#referencedCount = referenced;
  }

  /** Sets the state of `node`. `row` holds its value IDs, in the order of the variables. */
  addState(node: number, row: Int32Array, isInitial: boolean): void {
    const width = this.#variables.length;
    if (node >= this.#hasState.length) this.#grow(node + 1);
    const start = node * width;
    if (this.#hasState[node] === 1) {
      for (let i = 0; i < width; i++)
        if (this.#rows[start + i] !== row[i]) this.#failFingerprintCollision(node);
      return;
    }
    for (let i = 0; i < width; i++) this.#rows[start + i] = row[i]!;
    this.#hasState[node] = 1;
    this.#stateCount++;
    if (node >= this.#referencedCount) this.#referencedCount = node + 1;
    if (isInitial) this.#initial.push(node);
  }

  finish(allowNoEdges = false): StateGraph {
    this.#checkComplete();
    const edges = this.#compressEdges();
    if (edges.edgeTarget.length === 0 && !allowNoEdges) {
      throw new GraphError(
        'no-edges',
        'the graph has no transitions: nothing would be tested',
        'check Next and the constraints of the cfg: no action is ever enabled, or the constraints exclude every step',
      );
    }
    const nodeCount = this.#stateCount;
    return {
      variables: Object.freeze([...this.#variables]),
      values: this.values,
      nodeCount,
      states: this.#rows.slice(0, nodeCount * this.#variables.length),
      initial: this.#initial.toArray(),
      ...edges,
      labels: Object.freeze(this.labels),
      edgeCount: edges.edgeTarget.length,
      rawEdgeCount: this.#sources.length,
    };
  }

  #grow(count: number): void {
    const hasState = new Uint8Array(
      Math.max(count, this.#hasState.length + (this.#hasState.length >> 1)),
    );
    hasState.set(this.#hasState);
    this.#hasState = hasState;
    const rows = new Int32Array(hasState.length * this.#variables.length);
    rows.set(this.#rows);
    this.#rows = rows;
  }

  #failFingerprintCollision(node: number): never {
    throw new GraphError(
      'duplicate-node',
      `two different states of the dump have the same fingerprint (node ${node})`,
      'run TLC with another -fp; with VIEW or SYMMETRY the graph is a quotient and cannot be replayed',
    );
  }

  #checkComplete(): void {
    if (this.#stateCount === 0) {
      throw new GraphError('no-states', 'the dump holds no states', incompleteDumpAdvice);
    }
    if (this.#referencedCount !== this.#stateCount) {
      const missing = this.#referencedCount - this.#stateCount;
      throw new GraphError(
        'undefined-node',
        `${missing} states appear in edges but are never defined`,
        incompleteDumpAdvice,
      );
    }
    if (this.#initial.length === 0) {
      throw new GraphError('no-initial', 'the dump has no initial state', incompleteDumpAdvice);
    }
    this.#checkStatesDistinct();
  }

  /**
   * Throws if equal states have different fingerprints, which means that TLC ran with a VIEW that
   * depends on more than the state.
   */
  #checkStatesDistinct(): void {
    const width = this.#variables.length;
    const rows = this.#rows;
    let size = 1024;
    while (size < this.#stateCount * 2) size *= 2;
    const slots = new Int32Array(size);
    for (let node = 0; node < this.#stateCount; node++) {
      const start = node * width;
      let hash = 0;
      for (let i = start; i < start + width; i++) {
        hash = Math.imul(hash ^ rows[i]!, 0x85ebca6b);
        hash ^= hash >>> 15;
      }
      let slot = hash & (size - 1);
      for (; slots[slot] !== 0; slot = (slot + 1) & (size - 1)) {
        const other = (slots[slot]! - 1) * width;
        let equalVariableCount = 0;
        while (
          equalVariableCount < width &&
          rows[other + equalVariableCount] === rows[start + equalVariableCount]
        )
          equalVariableCount++;
        if (equalVariableCount < width) continue;
        throw new GraphError(
          'duplicate-state',
          `one state appears in the dump under two fingerprints (nodes ${slots[slot]! - 1} and ${node})`,
          'remove VIEW from the cfg: its graph is not the graph of the spec',
        );
      }
      slots[slot] = node + 1;
    }
  }

  /** Groups the edges by source in insertion order, and removes duplicates. */
  #compressEdges(): Pick<StateGraph, 'edgeOffset' | 'edgeTarget' | 'edgeLabel'> {
    const count = this.#sources.length;
    const edgeOffset = new Int32Array(this.#stateCount + 1);
    const sources = this.#sources.items;
    for (let i = 0; i < count; i++) edgeOffset[sources[i]! + 1]!++;
    for (let n = 0; n < this.#stateCount; n++) edgeOffset[n + 1]! += edgeOffset[n]!;
    const cursor = edgeOffset.slice();
    const target = new Int32Array(count);
    const label = new Int32Array(count);
    for (let i = 0; i < count; i++) {
      const at = cursor[sources[i]!]!++;
      target[at] = this.#targets.items[i]!;
      label[at] = this.#edgeLabels.items[i]!;
    }
    const uniqueCount = removeDuplicateEdges(edgeOffset, target, label, this.labels.length);
    return {
      edgeOffset,
      edgeTarget: target.slice(0, uniqueCount),
      edgeLabel: label.slice(0, uniqueCount),
    };
  }
}

/**
 * Removes duplicate edges in place, adjusts the offsets, and returns the number of remaining edges.
 */
function removeDuplicateEdges(
  edgeOffset: Int32Array,
  target: Int32Array,
  label: Int32Array,
  labelCount: number,
): number {
  let uniqueCount = 0;
  for (let node = 0; node + 1 < edgeOffset.length; node++) {
    const from = edgeOffset[node]!;
    const to = edgeOffset[node + 1]!;
    const first = uniqueCount;
    // For a node with few edges, a linear scan finds duplicates faster than a set.
    const seen = to - from > 24 ? new Set<number>() : undefined;
    // This node's offset has been read and may be overwritten. The next offset is still needed.
    edgeOffset[node] = first;
    for (let i = from; i < to; i++) {
      const targetNode = target[i]!;
      const labelIndex = label[i]!;
      let isDuplicate = false;
      if (seen !== undefined) {
        const key = targetNode * labelCount + labelIndex;
        isDuplicate = seen.has(key);
        seen.add(key);
      } else {
        for (let j = first; j < uniqueCount && !isDuplicate; j++)
          isDuplicate = target[j] === targetNode && label[j] === labelIndex;
      }
      if (isDuplicate) continue;
      target[uniqueCount] = targetNode;
      label[uniqueCount++] = labelIndex;
    }
  }
  edgeOffset[edgeOffset.length - 1] = uniqueCount;
  return uniqueCount;
}
