/**
 * Declares a state that consists of nodes, a set of messages and other fields. An action then
 * returns only what it changes.
 */
import type { TlaValue } from '../../tla/value/value.ts';
import type { ActionArguments, BoundAction, BoundChoices } from './binding.ts';
import type { Constants, Narrowable } from './binding.ts';
import { mapNodes, nodeAt, type Nodes, withDeclaration } from './declaration.ts';
import { rejectUnknownOptions } from './fields.ts';

/** Options for {@link defineNetwork}. */
export interface NetworkOptions<S, M> {
  /** The field of the state that holds the nodes, in an object, a Map or an array. */
  readonly nodes: keyof S & string;
  /** The field of the state that holds the array of messages in flight. */
  readonly messages: keyof S & string;
  /** The network is a set, so sending a message that equals one in flight has no effect. */
  readonly equal: (a: M, b: M) => boolean;
  /** Whether a message stays in flight, given the state after a step. Default: true. */
  readonly keeps?: (state: S, message: M) => boolean;
}

/** What a step changes in a state `S` with nodes `N` and messages `M`. */
export interface Change<S, N, M> {
  /** The name and the new state of the node that took the step. */
  readonly node?: readonly [name: TlaValue, state: N];
  /** Messages of the state that leave the network, before those in `send` enter it. */
  readonly remove?: readonly M[];
  readonly send?: readonly M[];
  /** New values for fields other than the nodes and the messages. */
  readonly set?: Partial<S>;
}

/** Like an action, but returns a change, or undefined if it is disabled. */
export type NetworkStep<S, N, M> = Narrowable<
  (
    state: S,
    args: ActionArguments,
    choice: unknown,
    constants: Constants,
  ) => Change<S, N, M> | undefined
>;

/** Builds the `actions` and `choices` of a message-passing binding. */
export interface NetworkActions<S, N, M> {
  /** Makes `actions` from one step for each action of the spec. */
  readonly actions: <Name extends string>(
    steps: Readonly<Record<Name, NetworkStep<S, N, M>>>,
  ) => Record<Name, BoundAction<S>>;
  /** Makes an entry of `choices` that offers each message in flight that passes the test. */
  readonly deliverable: (
    canDeliver?: Narrowable<(state: S, args: ActionArguments, message: M) => boolean>,
  ) => BoundChoices<S>;
}

/** Declares the nodes and the network of a state `S`, which must be a plain object. */
export function defineNetwork<S, N, M>(options: NetworkOptions<S, M>): NetworkActions<S, N, M> {
  rejectUnknownOptions('defineNetwork', options, ['nodes', 'messages', 'equal', 'keeps']);
  const actionOf = (step: NetworkStep<S, N, M>): BoundAction<S> => {
    const action: BoundAction<S> = (state, args, choice, constants) => {
      const change = step(state, args, choice, constants);
      return change === undefined ? undefined : apply(options, state, change);
    };
    return withDeclaration(action, { kind: 'action' });
  };
  return {
    actions: <Name extends string>(steps: Readonly<Record<Name, NetworkStep<S, N, M>>>) => {
      const entries = Object.entries<NetworkStep<S, N, M>>(steps);
      const actions = Object.fromEntries(entries.map(([name, step]) => [name, actionOf(step)]));
      return actions as Record<Name, BoundAction<S>>;
    },
    deliverable:
      (canDeliver = () => true) =>
      (state, args) =>
        filter(state[options.messages] as M[], (message) => canDeliver(state, args, message)),
  };
}

/** V8's own `filter` is several times slower on the frozen arrays of a replay. */
function filter<T>(items: readonly T[], test: (item: T) => boolean): T[] {
  const passed: T[] = [];
  for (let i = 0; i < items.length; i += 1) if (test(items[i]!)) passed.push(items[i]!);
  return passed;
}

function apply<S, N, M>(network: NetworkOptions<S, M>, state: S, change: Change<S, N, M>): S {
  const { node, remove = [], send = [], set } = change;
  const { equal, keeps } = network;
  if (set !== undefined && (network.nodes in set || network.messages in set))
    throw new TypeError('`set` cannot replace the nodes or the messages: use `node` or `send`');
  const next = { ...state, ...set } as Record<string, unknown>;
  if (node !== undefined) {
    const nodes = state[network.nodes] as Nodes<unknown>;
    if (nodeAt(nodes, node[0]) === undefined)
      throw new TypeError(`\`node\` names no node of ${network.nodes}`);
    next[network.nodes] = mapNodes(nodes, (each, name) => (name === node[0] ? node[1] : each));
  }
  const messages = filter(state[network.messages] as M[], (message) => !remove.includes(message));
  for (const sent of send) if (!messages.some((each) => equal(each, sent))) messages.push(sent);
  next[network.messages] = messages;
  if (keeps) next[network.messages] = filter(messages, (each) => keeps(next as S, each));
  return next as S;
}
