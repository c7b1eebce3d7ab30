/**
 * Generates the logs of a run's nodes, without times, from a random behaviour of a spec in
 * test/toolkit/specs/nodes. Each action there has the node that takes it as its parameter `n`.
 */
import { fileURLToPath } from 'node:url';
import { cached } from '../../conformance/base/collections/cached.ts';
import { loadModel } from '../../conformance/checks/validate/loadModel.ts';
import { RunModel } from '../../conformance/checks/validate/runModel.ts';
import { TracePlan, type TraceRules } from '../../conformance/checks/validate/tracePlan.ts';
import { specFiles, type SpecFiles } from '../../conformance/project/config/specFiles.ts';
import { encodeValue } from '../../conformance/project/recording/encodeValue.ts';
import type { Action } from '../../conformance/tla/engine/entry/programs.ts';
import { anyValue, toTla, type Value } from '../../conformance/tla/engine/entry/values.ts';
import { exactCall } from '../../conformance/tla/transitions/engineSystem.ts';
import type { State, Transition } from '../../conformance/tla/transitions/transitionSystem.ts';

const folder = fileURLToPath(new URL('../../test/toolkit/specs/nodes/', import.meta.url));

const nodes = [1, 2, 3, 4, 5];

export type Random = (below: number) => number;

export interface LogLine {
  readonly action: string | readonly string[];
  readonly args: Readonly<Record<string, unknown>> | readonly Readonly<Record<string, unknown>>[];
  readonly changed?: Readonly<Record<string, unknown>>;
  readonly partial?: boolean;
}

export const nodeSpecFiles = (name: string): Promise<SpecFiles> =>
  specFiles({ spec: `${name}.tla`, cfg: 'Nodes.cfg', from: folder });

export async function loadNodeSpec(
  name: string,
  rules: Partial<TraceRules> = {},
): Promise<RunModel> {
  const files = await nodeSpecFiles(name);
  const model = await loadModel(files);
  const defaults = { hidden: [], silent: [], silentMax: Infinity, composed: {}, optional: [] };
  const plan = new TracePlan(model, { ...defaults, ...rules });
  const limits = { timeoutMs: 60_000, memoryMb: 512, signal: new AbortController().signal };
  return RunModel.load(plan, new Map(), { ...files, ...limits });
}

export function seeded(seed: number): Random {
  let state = seed;
  return (below) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
}

export const pick = <T>(items: readonly T[], random: Random): T => items[random(items.length)]!;

interface RunOptions {
  /** The actions that may be taken. Default: all. */
  readonly actions?: readonly string[];
  /** Whether to record the next value of one variable in an event. */
  readonly recordsValue?: () => boolean;
}

/** Yields the items in a random order, and draws only as many as are consumed. */
function* shuffled<T>(items: readonly T[], random: Random): Generator<T> {
  for (const left = [...items]; left.length > 0;) yield* left.splice(random(left.length), 1);
}

/** Lists the arguments that Next passes to an action, without evaluating the action. */
function argumentsOf({ system }: RunModel, state: State, { name, params }: Action): Value[][] {
  const lists: Value[][] = [];
  const current: Value[] = [];
  const filters = params.map((param, i) => {
    const accepts = (operand: () => Value): boolean => {
      current[i] = operand();
      if (i < params.length - 1) return true;
      lists.push([...current]);
      return false;
    };
    return [param, { ...anyValue, accepts }] as const;
  });
  system.successors(state, { action: name, args: new Map(filters) });
  return lists;
}

/**
 * Picks a node and then one of its actions, so that the logs are about equally long. It evaluates one
 * call after another, because a state with many messages has too many steps to list.
 */
function randomStep(
  runModel: RunModel,
  state: State,
  actions: readonly Action[],
  random: Random,
): Transition | undefined {
  const argumentLists = cached((action: Action) => argumentsOf(runModel, state, action));
  for (const node of shuffled(nodes, random))
    for (const action of shuffled(actions, random)) {
      const own = argumentLists(action).filter((args) => args[action.params.indexOf('n')] === node);
      for (const values of shuffled(own, random)) {
        const states = runModel.system.successors(state, exactCall(action, values));
        if (states.length === 0) continue;
        const args = new Map(action.params.map((param, i) => [param, values[i]!]));
        return { action: action.name, args, state: pick(states, random) };
      }
    }
  return undefined;
}

export function randomLogs(
  runModel: RunModel,
  length: number,
  random: Random,
  options: RunOptions = {},
): LogLine[][] {
  const { system, plan } = runModel;
  const actions = plan.listActions().filter(({ name }) => options.actions?.includes(name) ?? true);
  const logs: LogLine[][] = [];
  let state = pick(system.initial(), random);
  // This compiles all actions together, which is much faster than one by one.
  system.transitions(state);
  for (let i = 0; i < length; i++) {
    const step = randomStep(runModel, state, actions, random);
    if (step === undefined) break;
    const { action } = step;
    const node = step.args.get('n') as number;
    const args = [...step.args].map(
      ([name, value]) => [name, encodeValue(toTla(value), name)] as const,
    );
    const column = random(state.length);
    const changed = options.recordsValue?.() && {
      [system.variables[column]!]: encodeValue(toTla(step.state[column]!), 'changed'),
    };
    (logs[node - 1] ??= []).push({
      action,
      args: Object.fromEntries(args),
      ...(changed && { changed, partial: true }),
    });
    state = step.state;
  }
  return logs.filter(() => true);
}

/** Changes the last argument, or the last field of a record there. */
function altered(value: unknown): unknown {
  if (typeof value === 'boolean') return !value;
  if (typeof value === 'number') return value > 1 ? value - 1 : 1 - value || 2;
  if (typeof value !== 'object') return value;
  const [name, last] = Object.entries(value!).findLast(([, each]) => typeof each !== 'string')!;
  return { ...value, [name]: altered(last) };
}

/** Each plants a fault at a line of a log. Some other order may still make the run correct. */
export const faults: Readonly<Record<string, (log: readonly LogLine[], at: number) => LogLine[]>> =
  {
    missing: (log, at) => log.toSpliced(at, 1),
    repeated: (log, at) => log.toSpliced(at, 0, log[at]!),
    swapped: (log, at) => log.toSpliced(at, 2, ...log.slice(at, at + 2).reverse()),
    altered: (log, at) =>
      log.with(at, { ...log[at]!, args: altered(log[at]!.args) as LogLine['args'] }),
  };

export const recordingLines = (log: readonly LogLine[], node: number): string[] =>
  [{ bisim: 'trace', version: 1, process: `n${node + 1}`, run: 'run' }, ...log].map((line) =>
    JSON.stringify(line),
  );
