/**
 * Memoizes functions of a code state by the parts that they take from it. A "slot" is one node, or
 * one other field of the state, and a "vector" is a state as one number per slot. A function runs
 * on a proxy that records which slots it takes, and its result is reused wherever those slots have
 * the same numbers.
 *
 * Invariants:
 * - A function cannot reach a slot's value without the slot becoming part of the key.
 * - A decoded value is numbered by identity, so the key covers all that is inside it, whether or
 *   not the spec or the view has it. Every numbered value is sealed.
 */
import { mapNodes, namesOf, nodeAt } from '../../../project/binding/declaration.ts';
import type { Nodes, UntypedNetwork } from '../../../project/binding/declaration.ts';
import { partsOfPlainData } from '../../../tla/value/frozen.ts';
import type { TlaValue } from '../../../tla/value/value.ts';
import { ValueStore } from '../../../tla/value/valueStore.ts';
import { seal } from './seal.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The state or the binding has a form that cannot be memoized. It is no fault of the code. */
export class UnsupportedError extends Error {}

/** The number of the messages' slot after a step, when they are no longer one array. */
export const unavailable = 0;

const { proxy: revokedProxy, revoke: revokeProxy } = Proxy.revocable({}, {});
revokeProxy();
/** The value that has the number `unavailable`. Any use of it throws. */
export const unavailableValue: unknown = revokedProxy;

/** A set of slots is a small integer with one bit for each. */
const slotsMax = 30;

function lowestSlot(mask: number): number {
  return 31 - Math.clz32(mask & -mask);
}

function throwWriteError(): never {
  throw new TypeError('the state is read-only');
}

/** A read-only proxy that reports each property that is read, until it is revoked. */
function observed(
  target: object,
  read: (key: string | symbol) => unknown,
): { proxy: object; revoke: () => void } {
  return Proxy.revocable(target, {
    get: (_, key) => read(key),
    getOwnPropertyDescriptor: (_, key) => {
      const property = Reflect.getOwnPropertyDescriptor(target, key);
      return property && { ...property, value: read(key) };
    },
    set: throwWriteError,
    defineProperty: throwWriteError,
    deleteProperty: throwWriteError,
  });
}

/** Assigns the slots of states that all have the same fields and nodes, and numbers their values. */
export class Slots {
  readonly nodeNames: readonly TlaValue[];
  /** The slots of the nodes come first, and then those of these fields. */
  private readonly fieldNames: readonly string[];
  private readonly nodesTemplate: Nodes<unknown>;
  private readonly stateTemplate: Fields;
  private readonly slotByField = new Map<string | symbol, number>();
  private readonly values: unknown[] = [unavailableValue];
  private readonly numberByValue = new Map<unknown, number>();
  private readonly numberByContent = new Map<number, number>();
  private readonly contents = new ValueStore();
  private readonly contentByValue = new Map<object, number>();
  private readonly setByMask = new Map<number, SlotSet>();
  /** Numbers the sequences of a mask and the numbers in its slots. */
  private readonly keys = new ValueStore();
  private readonly resultsByKey: unknown[][] = [];
  private readonly width: number;
  /** The state that was loaded, and the current one, which may be the result of a step from it. */
  private readonly loaded: Int32Array;
  private readonly vector: Int32Array;
  /** The slots in which the two differ. */
  changedMask = 0;
  /** The slots in which the loaded state differs from the one before it. */
  reloadedMask = 0;
  /** These count the calls of `load` and of `change`. */
  stateVersion = 0;
  changeVersion = 0;
  missCount = 0;
  /** The number of small objects that are retained. */
  size = 0;

  constructor(
    private readonly network: UntypedNetwork,
    example: unknown,
  ) {
    const nodes = (example as Fields)[network.nodes] as Nodes<unknown>;
    if (partsOfPlainData(example) === undefined || partsOfPlainData(nodes) === undefined)
      throw new UnsupportedError();
    this.nodeNames = namesOf(nodes);
    this.nodesTemplate = mapNodes(nodes, () => undefined);
    this.stateTemplate = { ...(example as Fields) };
    this.fieldNames = Object.keys(this.stateTemplate).filter((name) => name !== network.nodes);
    for (const [i, name] of this.fieldNames.entries())
      this.slotByField.set(name, this.nodeNames.length + i);
    this.width = this.nodeNames.length + this.fieldNames.length;
    if (this.width > slotsMax) throw new UnsupportedError();
    this.loaded = new Int32Array(this.width);
    this.vector = new Int32Array(this.width);
  }

  slotOfField(name: string): number {
    const slot = this.slotByField.get(name);
    if (slot === undefined) throw new UnsupportedError();
    return slot;
  }

  valueOf(number: number): unknown {
    return this.values[number];
  }

  numberOf(value: unknown): number {
    let number = this.numberByValue.get(value);
    if (number === undefined) {
      if (!seal(value)) throw new UnsupportedError();
      number = this.values.push(value) - 1;
      this.numberByValue.set(value, number);
      this.size += 1;
    }
    return number;
  }

  /**
   * Gives copies of plain data the same number. This is only for the results of steps, which are
   * viewed but never passed to another step.
   */
  numberOfResult(value: unknown): number {
    const known = this.numberByValue.get(value);
    if (known !== undefined) return known;
    const content = this.contentOf(value);
    if (!this.numberByContent.has(content)) this.numberByContent.set(content, this.numberOf(value));
    return this.numberByContent.get(content)!;
  }

  /** Returns an ID in `contents` that only copies of the same plain data have. */
  private contentOf(value: unknown): number {
    const { contents } = this;
    if (typeof value !== 'object' || value === null) return contents.integer(this.numberOf(value));
    let content = this.contentByValue.get(value);
    if (content !== undefined) return content;
    const parts = partsOfPlainData(value)?.map((part) => this.contentOf(part));
    if (parts === undefined) {
      content = contents.integer(this.numberOf(value));
    } else {
      contents.push(contents.integer(this.numberOf(value.constructor)));
      for (const part of parts) contents.push(part);
      content = contents.finishSequence(0);
    }
    // Only a sealed object is certain to keep its content.
    if (Object.isFrozen(value) && seal(value)) this.contentByValue.set(value, content);
    this.size += 1;
    return content;
  }

  /** Makes `state` the current vector. */
  load(state: unknown): void {
    this.restore();
    this.stateVersion += 1;
    this.reloadedMask = 0;
    const { nodeNames, fieldNames, network } = this;
    const nodes = (state as Fields)[network.nodes] as Nodes<unknown>;
    const names = namesOf(nodes);
    let slot = 0;
    if (names.length !== nodeNames.length) throw new UnsupportedError();
    for (; slot < names.length; slot += 1) {
      if (names[slot] !== nodeNames[slot]) throw new UnsupportedError();
      this.store(nodeAt(nodes, names[slot]!), slot);
    }
    for (const name in state as Fields) {
      if (name === network.nodes) continue;
      if (name !== fieldNames[slot - names.length]) throw new UnsupportedError();
      this.store((state as Fields)[name], slot++);
    }
    if (slot !== this.width) throw new UnsupportedError();
  }

  private store(value: unknown, slot: number): void {
    if (this.values[this.loaded[slot]!] === value) return;
    this.vector[slot] = this.loaded[slot] = this.numberOf(value);
    this.reloadedMask |= 1 << slot;
  }

  /** Changes the vector until `restore` is called. `writes` has pairs of a slot and a number. */
  change(writes: readonly number[]): void {
    this.changeVersion += 1;
    for (let i = 0; i < writes.length; i += 2) {
      const slot = writes[i]!;
      this.vector[slot] = writes[i + 1]!;
      if (writes[i + 1] !== this.loaded[slot]) this.changedMask |= 1 << slot;
    }
  }

  restore(): void {
    for (let rest = this.changedMask; rest !== 0; rest &= rest - 1)
      this.vector[lowestSlot(rest)] = this.loaded[lowestSlot(rest)]!;
    this.changedMask = 0;
  }

  /** Returns the one array that belongs to the current numbers of these slots. */
  resultsFor(mask: number): unknown[] {
    const { keys, resultsByKey } = this;
    keys.push(mask);
    for (let rest = mask; rest !== 0; rest &= rest - 1) keys.push(this.vector[lowestSlot(rest)]!);
    const key = keys.finishSequence(0);
    for (; resultsByKey.length <= key; this.size += 1) resultsByKey.push([]);
    return resultsByKey[key]!;
  }

  /** Calls `f` with the state of the vector. Returns its result and the slots that it took. */
  observe<R>(f: (state: unknown) => R): [R, SlotSet] {
    this.missCount += 1;
    let mask = 0;
    const take = (slot: number): unknown => {
      mask |= 1 << slot;
      return this.values[this.vector[slot]!];
    };
    // The proxies are new for each call, so that no cache in the binding can recognize them.
    let nodes: ReturnType<typeof observed> | undefined;
    const state = observed(this.stateTemplate, (key) => {
      if (key === this.network.nodes) return (nodes ??= this.observeNodes(take)).proxy;
      const slot = this.slotByField.get(key);
      return slot === undefined ? Reflect.get(this.stateTemplate, key) : take(slot);
    });
    try {
      const result = f(state.proxy);
      if (!this.setByMask.has(mask)) this.setByMask.set(mask, new SlotSet(this, mask));
      return [result, this.setByMask.get(mask)!];
    } finally {
      state.revoke();
      nodes?.revoke();
    }
  }

  private observeNodes(take: (slot: number) => unknown): ReturnType<typeof observed> {
    const { nodesTemplate: template, nodeNames } = this;
    const takeNode = (name: unknown): unknown => {
      const slot = nodeNames.indexOf(name as TlaValue);
      return slot < 0 ? undefined : take(slot);
    };
    return observed(template, (key) => {
      if (template instanceof Map) {
        if (key === 'get') return takeNode;
        if (key === 'set' || key === 'delete' || key === 'clear') return throwWriteError;
        const all = mapNodes(template, (_, name) => takeNode(name));
        const member: unknown = Reflect.get(all, key);
        return typeof member === 'function' ? member.bind(all) : member;
      }
      const name = Array.isArray(template) && typeof key === 'string' ? Number(key) + 1 : key;
      return takeNode(name) ?? Reflect.get(template, key);
    });
  }
}

/** Many functions take the same slots, so their results are looked up together, once per state. */
class SlotSet {
  functionCount = 0;
  private before: unknown[] = [];
  private beforeVersion = -1;
  private after: unknown[] = [];
  private afterVersion = -1;

  constructor(
    private readonly slots: Slots,
    /** One bit per slot. */
    readonly mask: number,
  ) {}

  /** The results of these functions for the current vector. */
  results(): unknown[] {
    const { slots, mask } = this;
    if ((mask & slots.changedMask) === 0) {
      if (this.beforeVersion !== slots.stateVersion) this.before = slots.resultsFor(mask);
      this.beforeVersion = slots.stateVersion;
      return this.before;
    }
    if (this.afterVersion !== slots.changeVersion) this.after = slots.resultsFor(mask);
    this.afterVersion = slots.changeVersion;
    return this.after;
  }
}

/** One memoized function of the current vector. Its results must not be undefined. */
export class Memoized<R, Raw = R> {
  /** The last result for a loaded state, which the next state or a step rarely affects. */
  private last: R | undefined = undefined;
  private lastMask = 0;
  private lastVersion = -2;
  /** Each set of slots that the function has taken, and the function's index in its results. */
  private readonly entries: { readonly set: SlotSet; readonly index: number }[] = [];

  /** `finish` converts the result of `compute`, after the proxies have been revoked. */
  constructor(
    private readonly slots: Slots,
    private readonly compute: (state: unknown) => Raw,
    private readonly finish?: (raw: Raw) => R,
  ) {}

  get(): R {
    const { slots, lastMask } = this;
    if ((lastMask & slots.changedMask) === 0) {
      const age = slots.stateVersion - this.lastVersion;
      if (age === 0 || (age === 1 && (lastMask & slots.reloadedMask) === 0)) {
        this.lastVersion = slots.stateVersion;
        return this.last as R;
      }
    }
    return this.lookUp();
  }

  private lookUp(): R {
    const { entries } = this;
    for (let i = 0; i < entries.length; i += 1) {
      const { set, index } = entries[i]!;
      const results = set.results();
      if (index < results.length && results[index] !== undefined)
        return this.remember(results[index] as R, set);
    }
    return this.add();
  }

  private remember(result: R, { mask }: SlotSet): R {
    if ((mask & this.slots.changedMask) !== 0) return result;
    this.last = result;
    this.lastMask = mask;
    this.lastVersion = this.slots.stateVersion;
    return result;
  }

  private add(): R {
    const [raw, set] = this.slots.observe(this.compute);
    const result = this.finish === undefined ? (raw as unknown as R) : this.finish(raw);
    let entry = this.entries.find((each) => each.set === set);
    if (entry === undefined) this.entries.push((entry = { set, index: set.functionCount++ }));
    const results = set.results();
    this.slots.size += 1 + (Math.max(0, entry.index - results.length) >> 4);
    while (results.length < entry.index) results.push(undefined);
    results[entry.index] = result;
    return this.remember(result, set);
  }
}
