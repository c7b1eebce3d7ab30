/**
 * Checks a decoded state of a message-passing binding (see `defineNetwork`) against its node of the
 * graph, from memoized steps and views. A model with many states has few different steps of a
 * single node, so nearly all of the work is on integers.
 *
 * This only ever confirms a state. A mismatch is left to `Expansion`, which runs the code again and
 * reports it.
 */
import { declarationOf, nodeAt } from '../../../project/binding/declaration.ts';
import type {
  FieldDeclaration,
  Nodes,
  SetDeclaration,
} from '../../../project/binding/declaration.ts';
import type { UntypedChange, UntypedNetwork } from '../../../project/binding/declaration.ts';
import type { TlaValue } from '../../../tla/value/value.ts';
import { getOwn } from '../actionInvoker.ts';
import { FunctionInterner } from './functionInterner.ts';
import type { PureReplayContext } from './pureReplayContext.ts';
import { Memoized, Slots, unavailable, unavailableValue, UnsupportedError } from './slots.ts';

type Fields = Readonly<Record<string, unknown>>;

/** A change, with numbers in place of its values. */
interface Effect {
  /** Pairs of a slot and its new number. */
  readonly writes: readonly number[];
  readonly remove: readonly Message[];
  readonly send: readonly Message[];
}

/** One call of an action: a label and a choice. Its effect is null if the code refuses it. */
interface Step {
  readonly label: number;
  readonly effect: Memoized<Effect | null, UntypedChange | undefined>;
}

type StepList = Memoized<readonly Step[], readonly unknown[]>;

interface Message {
  readonly value: unknown;
  readonly isKept: Memoized<boolean>;
  /** The ID of its view. */
  readonly id: Memoized<number>;
  readonly isEqualTo: Map<Message, boolean>;
  readonly deliveries: StepList;
}

/** A label whose choices are the messages that pass a test. */
interface Delivery {
  readonly label: number;
  readonly canDeliver: (state: unknown, message: unknown) => boolean;
}

/** Returns the binding's network, if it asks for the memo and all of its actions belong to it. */
export function memoizedNetworkOf({
  binding,
  options,
}: PureReplayContext<unknown>): UntypedNetwork | undefined {
  if (options.memoizeSteps === false) return undefined;
  const networks = Object.values(binding.actions).map((action) => {
    const declaration = declarationOf(action);
    return declaration?.kind === 'action' ? declaration.network : undefined;
  });
  const [network] = networks;
  const isMemoized = network?.memoizeSteps === true && networks.every((each) => each === network);
  return isMemoized ? network : undefined;
}

/** The constructor and `confirm` throw whatever the binding throws, or `UnsupportedError`. */
export class StepMemo {
  readonly slots: Slots;
  /** The labels without choices, with messages as choices, and with other choices. */
  private readonly plainSteps: Step[] = [];
  private readonly deliveries: Delivery[] = [];
  private readonly choiceSteps: StepList[] = [];
  private readonly messageByValue = new Map<unknown, Message>();
  /** The three kinds of variables: the network's, those over its nodes, and all others. */
  private messagesVariable: (SetDeclaration & { readonly column: number }) | undefined;
  /** Whether that variable still consists of the messages. It is checked even if there are none. */
  private readonly viewsMessages: Memoized<boolean>;
  private readonly nodeVariables: FieldDeclaration[] = [];
  private readonly nodeColumns: number[] = [];
  private readonly otherVariables: { readonly column: number; readonly id: Memoized<number> }[] =
    [];
  /** For each node, the ID of each of `nodeVariables` at that node. */
  private readonly nodeViews: readonly Memoized<Int32Array>[];
  private readonly functions: FunctionInterner;
  private readonly onView: (() => void) | undefined;
  /** The write that makes the array of messages unavailable to the views and to `keeps`. */
  private readonly hideMessages: readonly number[];
  /** The state that is being checked. */
  private node = 0;
  /** The number of its steps for which the code ran. */
  private runCount = 0;
  private messageCount = 0;
  private readonly messages: Message[] = [];
  private readonly baseNodeViews: (Int32Array | undefined)[];
  private baseMessageIds: readonly number[] = [];
  private readonly baseRow: Int32Array;
  /** Scratch space for the state after a step. */
  private readonly nextMessages: Message[] = [];
  private readonly nextNodeViews: Int32Array[] = [];
  private readonly row: Int32Array;
  private readonly ids: Int32Array;
  private readonly messageIds: number[] = [];
  private readonly isMatched: boolean[] = [];
  /** The number of steps that were looked up in all states so far. */
  stepCount = 0;

  constructor(
    private readonly context: PureReplayContext<unknown>,
    private readonly network: UntypedNetwork,
    example: unknown,
  ) {
    const { graph, ignored, width } = context;
    this.slots = new Slots(network, example);
    const { nodeNames } = this.slots;
    this.hideMessages = [this.slots.slotOfField(network.messages), unavailable];
    this.row = new Int32Array(width);
    this.baseRow = new Int32Array(width).fill(-1);
    this.ids = new Int32Array(nodeNames.length);
    this.functions = new FunctionInterner(graph.values, nodeNames);
    this.baseNodeViews = nodeNames.map(() => undefined);
    this.onView = declarationOf(context.binding.view)?.onStart;
    this.addVariables(example as Fields);
    this.viewsMessages = this.memoizeView(
      (state) => this.messagesVariable!.elementsOf(state) === unavailableValue,
    );
    this.nodeViews = nodeNames.map((name) =>
      this.memoizeView((state) => this.viewNode(state, name)),
    );
    for (let label = 0; label < graph.labels.length; label += 1)
      if (ignored[label] === 0) this.addLabel(label);
  }

  private memoizeView<R>(compute: (state: unknown) => R): Memoized<R> {
    return new Memoized(this.slots, (state) => {
      this.onView?.();
      return compute(state);
    });
  }

  private intern(value: unknown): number {
    return this.context.graph.values.intern(value as TlaValue);
  }

  private addVariables(example: Fields): void {
    const { binding, graph, reader } = this.context;
    const view = declarationOf(binding.view);
    if (view?.kind !== 'view') throw new UnsupportedError();
    for (const column of reader.columns) {
      const variable = view.variables[graph.variables[column]!]!;
      const declared = declarationOf(variable);
      if (declared?.kind === 'field' && declared.nodesOf(example) === example[this.network.nodes]) {
        this.nodeVariables.push(declared);
        this.nodeColumns.push(column);
      } else if (
        declared?.kind === 'set' &&
        this.messagesVariable === undefined &&
        declared.elementsOf(example) === example[this.network.messages]
      ) {
        this.messagesVariable = { ...declared, column };
      } else {
        const id = this.memoizeView((state) => this.intern(variable(state)));
        this.otherVariables.push({ column, id });
      }
    }
  }

  private viewNode(state: unknown, name: TlaValue): Int32Array {
    const nodes = (state as Fields)[this.network.nodes] as Nodes<unknown>;
    const node = nodeAt(nodes, name) as Record<PropertyKey, unknown>;
    return Int32Array.from(this.nodeVariables, ({ nodesOf, field, convert, inputs }) => {
      if (nodesOf(state) !== nodes) throw new UnsupportedError();
      return this.intern(convert(node[field], ...inputs.map((input) => input(state, name))));
    });
  }

  private viewMessage(state: unknown, message: unknown): number {
    const { convert, inputs } = this.messagesVariable!;
    return this.intern(convert(message, ...inputs.map((input) => input(state))));
  }

  private messageOf(value: unknown): Message {
    let message = this.messageByValue.get(value);
    if (message === undefined) {
      const { keeps } = this.network;
      // Seals the message, and counts it towards the memo's size.
      this.slots.numberOf(value);
      message = {
        value,
        isKept: new Memoized(
          this.slots,
          (state) => keeps === undefined || Boolean(keeps(state, value)),
        ),
        id: this.memoizeView((state) => this.viewMessage(state, value)),
        isEqualTo: new Map(),
        deliveries: this.memoizeSteps(
          (state) => this.deliveries.filter(({ canDeliver }) => canDeliver(state, value)),
          ({ label }) => this.createStep(label, value),
        ),
      };
      this.messageByValue.set(value, message);
    }
    return message;
  }

  private addLabel(label: number): void {
    const { binding, graph, invoker, options } = this.context;
    const args = invoker.argsOf(label);
    const choices = getOwn(binding.choices ?? {}, graph.labels[label]!.action);
    const declared = declarationOf(choices);
    if (choices === undefined) {
      this.plainSteps.push(this.createStep(label, undefined));
    } else if (declared?.kind === 'delivery' && declared.network === this.network) {
      const canDeliver = (state: unknown, message: unknown): boolean => {
        declared.onStart?.();
        return declared.canDeliver(state, args, message);
      };
      this.deliveries.push({ label, canDeliver });
    } else {
      const list = (state: unknown): unknown[] => [...choices(state, args, options.constants)];
      this.choiceSteps.push(this.memoizeSteps(list, (choice) => this.createStep(label, choice)));
    }
  }

  /** Memoizes a list, with one step for each distinct element. */
  private memoizeSteps<T>(
    list: (state: unknown) => T[],
    createStep: (element: T) => Step,
  ): StepList {
    const stepByElement = new Map<unknown, Step>();
    const stepOf = (element: unknown): Step => {
      if (!stepByElement.has(element)) stepByElement.set(element, createStep(element as T));
      return stepByElement.get(element)!;
    };
    return new Memoized<readonly Step[], readonly unknown[]>(this.slots, list, (all) =>
      all.map(stepOf),
    );
  }

  private createStep(label: number, choice: unknown): Step {
    const { binding, graph, invoker, options } = this.context;
    const action = declarationOf(binding.actions[graph.labels[label]!.action]);
    if (action?.kind !== 'action') throw new UnsupportedError();
    // Seals the choice.
    this.slots.numberOf(choice);
    const compute = (state: unknown): UntypedChange | undefined => {
      action.onStart?.();
      this.runCount += 1;
      return action.step(state, invoker.argsOf(label), choice, options.constants);
    };
    const finish = (change: UntypedChange | undefined): Effect | null =>
      change === undefined ? null : this.effectOf(change);
    return { label, effect: new Memoized(this.slots, compute, finish) };
  }

  private effectOf({ node, remove = [], send = [], set = {} }: UntypedChange): Effect {
    const { slots } = this;
    const writes = [...this.hideMessages];
    if (node !== undefined) {
      const slot = slots.nodeNames.indexOf(node[0]);
      if (slot < 0) throw new UnsupportedError();
      writes.push(slot, slots.numberOfResult(node[1]));
    }
    for (const [name, value] of Object.entries(set)) {
      if (name === this.network.messages) throw new UnsupportedError();
      writes.push(slots.slotOfField(name), slots.numberOfResult(value));
    }
    return {
      writes,
      remove: remove.map((value) => this.messageOf(value)),
      send: send.map((value) => this.messageOf(slots.valueOf(slots.numberOfResult(value)))),
    };
  }

  /**
   * Returns whether `state` has the view of `node` and exactly its steps. If so, it records the
   * edges as covered and the steps as called.
   */
  confirm(state: unknown, node: number): boolean {
    const { context, isMatched, stepCount } = this;
    const { edgeOffset, edgeLabel, edgeTarget, states } = context.graph;
    const [first, end] = [edgeOffset[node]!, edgeOffset[node + 1]!];
    this.load(state);
    if (!context.matchesNode(this.baseRow, node)) return false;
    this.node = node;
    this.runCount = 0;
    for (let edge = first; edge < end; edge += 1) isMatched[edge - first] = false;
    if (!this.confirmAllSteps() || !this.isUnchanged(state)) return false;
    for (let edge = first; edge < end; edge += 1) {
      if (isMatched[edge - first] || context.ignored[edgeLabel[edge]!] === 1) continue;
      const { reader, width } = context;
      if (!reader.isControlOnly(states, node * width, edgeTarget[edge]! * width)) return false;
    }
    for (let edge = first; edge < end; edge += 1)
      if (context.ignored[edgeLabel[edge]!] === 0) context.coverage.cover(edge);
    context.invoker.callCount += this.stepCount - stepCount;
    context.reusedStepCount += this.stepCount - stepCount - this.runCount;
    return true;
  }

  /** Sealing does not stop the code from changing a private field, so its view is read again. */
  private isUnchanged(state: unknown): boolean {
    if (this.runCount === 0) return true;
    const { context, row, node } = this;
    context.reader.readBaseState(state, row, context.graph.states, node * context.width);
    return context.matchesNode(row, node);
  }

  private load(state: unknown): void {
    const { slots, messages, nextMessages } = this;
    slots.load(state);
    const values = (state as Fields)[this.network.messages] as readonly unknown[];
    for (let i = 0; i < values.length; i += 1)
      nextMessages[i] = messages[i] = this.messageOf(values[i]);
    this.messageCount = values.length;
    slots.change(this.hideMessages);
    this.readRow(values.length);
    slots.restore();
    this.baseRow.set(this.row);
    this.baseMessageIds = this.messageIds.slice(0, values.length);
    for (let n = 0; n < this.nodeViews.length; n += 1)
      this.baseNodeViews[n] = this.nextNodeViews[n];
  }

  private confirmAllSteps(): boolean {
    const { choiceSteps, messages } = this;
    for (let i = 0; i < choiceSteps.length; i += 1)
      if (!this.confirmSteps(choiceSteps[i]!.get())) return false;
    for (let i = 0; i < this.messageCount; i += 1)
      if (!this.confirmSteps(messages[i]!.deliveries.get())) return false;
    return this.confirmSteps(this.plainSteps);
  }

  private confirmSteps(steps: readonly Step[]): boolean {
    this.stepCount += steps.length;
    for (let i = 0; i < steps.length; i += 1) {
      const effect = steps[i]!.effect.get();
      if (effect !== null && !this.confirmEffect(effect, steps[i]!.label)) return false;
    }
    return true;
  }

  private confirmEffect(effect: Effect, label: number): boolean {
    const { context, node, slots } = this;
    slots.change(effect.writes);
    this.readRow(this.collectMessages(effect));
    slots.restore();
    const { edgeOffset, edgeLabel, edgeTarget } = context.graph;
    const first = edgeOffset[node]!;
    let isEdge = false;
    for (let edge = first; edge < edgeOffset[node + 1]!; edge += 1) {
      if (edgeLabel[edge] !== label || !context.matchesNode(this.row, edgeTarget[edge]!)) continue;
      this.isMatched[edge - first] = isEdge = true;
    }
    return isEdge;
  }

  /** Writes the messages after a step to `nextMessages`, and returns their number. */
  private collectMessages({ remove, send }: Effect): number {
    const { messages, nextMessages } = this;
    let count = 0;
    for (let i = 0; i < this.messageCount; i += 1)
      if (remove.length === 0 || !remove.includes(messages[i]!))
        nextMessages[count++] = messages[i]!;
    for (let s = 0; s < send.length; s += 1) {
      let i = 0;
      while (i < count && !this.areEqual(nextMessages[i]!, send[s]!)) i += 1;
      if (i === count) nextMessages[count++] = send[s]!;
    }
    let keptCount = 0;
    for (let i = 0; i < count; i += 1)
      if (nextMessages[i]!.isKept.get()) nextMessages[keptCount++] = nextMessages[i]!;
    return keptCount;
  }

  private areEqual(inFlight: Message, sent: Message): boolean {
    let isEqual = sent.isEqualTo.get(inFlight);
    if (isEqual === undefined) {
      sent.isEqualTo.set(inFlight, (isEqual = this.network.equal(inFlight.value, sent.value)));
      this.slots.size += 1;
    }
    return isEqual;
  }

  /** Writes the view of the current vector and the first `messageCount` of `nextMessages` to `row`. */
  private readRow(messageCount: number): void {
    const { row, otherVariables, messagesVariable, messageIds, baseMessageIds } = this;
    row.set(this.baseRow);
    for (let i = 0; i < otherVariables.length; i += 1)
      row[otherVariables[i]!.column] = otherVariables[i]!.id.get();
    this.readNodeVariables();
    if (messagesVariable === undefined) return;
    if (!this.viewsMessages.get()) throw new UnsupportedError();
    let isSame = messageCount === baseMessageIds.length && row[messagesVariable.column]! >= 0;
    for (let i = 0; i < messageCount; i += 1) {
      messageIds[i] = this.nextMessages[i]!.id.get();
      isSame &&= messageIds[i] === baseMessageIds[i];
    }
    if (isSame) return;
    const { store } = this.context.graph.values;
    const start = store.stackTop;
    for (let i = 0; i < messageCount; i += 1) store.push(messageIds[i]!);
    row[messagesVariable.column] = store.finishSet(start);
  }

  private readNodeVariables(): void {
    const { row, nodeColumns, nextNodeViews, ids } = this;
    for (let n = 0; n < ids.length; n += 1) nextNodeViews[n] = this.nodeViews[n]!.get();
    for (let n = 0; n < ids.length; n += 1) {
      const view = nextNodeViews[n]!;
      const base = this.baseNodeViews[n];
      if (view === base) continue;
      for (let v = 0; v < view.length; v += 1) {
        if (base !== undefined && view[v] === base[v]) continue;
        for (let k = 0; k < ids.length; k += 1) ids[k] = nextNodeViews[k]![v]!;
        row[nodeColumns[v]!] = this.functions.intern(ids, 0);
      }
    }
  }
}
