// Presents an adapter as a running (stateful) binding, so that replay can drive it like any other
// code. An adapter is a program in any language that exchanges JSON lines with Bisim, starting with
// a "greeting" that lists its actions.
//
// Before a replay, the labels (actions with their arguments) of the graph or traces are completed
// with "picks": the values that actions choose with `\E`. The model's states also show how to
// decode the adapter's JSON.

import type { ActionArguments, Constants, ModelState } from '../../project/binding/binding.ts';
import type { RunningAction, RunningBinding } from '../../project/binding/runningBinding.ts';
import { type Picks, unpickableArgumentsAdvice } from '../../tla/transitions/picks.ts';
import { isStackOverflow, shouldFallBackToTlc } from '../../tla/engine/entry/values.ts';
import type { EdgeLabel } from '../../tla/graph/graph.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { withPickedNames } from '../../tla/spec/parameterNames.ts';
import { ValueTable } from '../../tla/value/table.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { ReplayFailure } from '../../results/replay/failure.ts';
import { modelValuesIn } from '../targets/modelTraces.ts';
import type {
  SpecTarget,
  GraphTarget,
  TraceTarget,
  GuidedTarget,
  Target,
} from '../targets/target.ts';
import { packTraces, unpackProbe, unpackTraces } from '../../tla/graph/traces/packedTraces.ts';
import { adapterKey } from './adapterOf.ts';
import { AdapterError } from './adapterError.ts';
import type { AdapterPool } from './adapterProcess.ts';
import { ExecSubject, type ExecStep } from './execSubject.ts';
import { PickedLabels } from './pickedLabels.ts';
import { startRequest, stepText, type Greeting } from './protocol.ts';
import { ReplyDecoder } from './replyDecoder.ts';
import { StateShape } from './stateShape.ts';

interface PreparedReplay {
  readonly target: SpecTarget;
  readonly replies: ReplyDecoder;
  /** For each node of the graph, the labels whose picked arguments exist there. */
  readonly callableLabels?: readonly Int32Array[];
}

interface PrepareOptions {
  readonly picks: Picks | undefined;
  readonly hidden: readonly string[];
  readonly hasHistory: boolean;
  readonly signal: AbortSignal;
}

/**
 * States of the model. Each array in `rows` holds one or more states, as one value ID per variable.
 */
interface ModelStates {
  readonly variables: readonly string[];
  readonly values: ValueTable;
  readonly labels: readonly EdgeLabel[];
  readonly rows: readonly Int32Array[];
}

async function prepare(original: SpecTarget, options: PrepareOptions): Promise<PreparedReplay> {
  const parameterNames = withPickedNames(original.facts.parameterNames, options.picks?.names);
  const target = { ...original, facts: { ...original.facts, parameterNames } };
  try {
    if (target.type === 'graph') return await prepareGraph(target, options);
    return target.type === 'traces'
      ? prepareTraces(target, options)
      : prepareWalks(target, options);
  } catch (error) {
    throw explainEngineError(error);
  }
}

/** Converts an engine error into a UsageError with advice. Other errors are returned unchanged. */
export function explainEngineError(error: unknown): unknown {
  if (!shouldFallBackToTlc(error) && !isStackOverflow(error)) return error;
  const message = `the arguments that an action picks with \\E cannot be evaluated: ${(error as Error).message}`;
  return new UsageError('exec-picks', message, unpickableArgumentsAdvice, error);
}

async function prepareGraph(
  original: GraphTarget,
  options: PrepareOptions,
): Promise<PreparedReplay> {
  const { facts } = original;
  const model = original.graph;
  const replies = createReplyDecoder(original, { ...model, rows: [model.states] }, options);
  if (options.picks === undefined) return { target: original, replies };
  const pickedLabels = new PickedLabels(options.picks, model.values, model.variables);
  const { graph, callableLabels } = await pickedLabels.relabelGraph(
    model,
    facts.boundedLeaves,
    options.signal,
  );
  return { target: { ...original, graph }, replies, callableLabels };
}

function prepareTraces(original: TraceTarget, options: PrepareOptions): PreparedReplay {
  const { facts } = original;
  const { traces, values, variables, labels } = unpackTraces(original.traces);
  const probeResultRows = (original.savedFailures ?? []).flatMap((failure) =>
    failure?.probe ? unpackProbe({ variables, values }, failure.probe).allowed : [],
  );
  const rows = [...traces.map(({ states }) => states), ...probeResultRows];
  const replies = createReplyDecoder(original, { variables, values, labels, rows }, options);
  if (options.picks === undefined) return { target: original, replies };
  const pickedLabels = new PickedLabels(options.picks, values, variables);
  const arity = (action: string): number => facts.parameterNames[action]?.length ?? 0;
  const packed = packTraces(
    values,
    traces.map((trace) => pickedLabels.relabelTrace(trace, labels, arity)),
    { variables, labels: labels.filter((label) => !pickedLabels.hasPicks(label)) },
  );
  return { target: { ...original, traces: packed }, replies };
}

/** Guided walks compute states on demand, so they find the picks and inform the decoder as they go. */
function prepareWalks(target: GuidedTarget, options: PrepareOptions): PreparedReplay {
  const { spec, arguments: runArguments } = target.guided.prepared;
  const values = new ValueTable();
  const labels = runArguments.instances.map(({ action, args }) => ({
    action,
    args: args.map((text) => values.value(values.parse(text))),
  }));
  const states = { variables: spec.declarations.variables, values, labels, rows: [] };
  return { target, replies: createReplyDecoder(target, states, options) };
}

function createReplyDecoder(
  { facts }: SpecTarget,
  states: ModelStates,
  { hidden, hasHistory }: PrepareOptions,
): ReplyDecoder {
  const { variables, values, labels, rows } = states;
  const shape = new StateShape(new Set(modelValuesIn({ facts, values, labels })));
  for (const [column, name] of variables.entries()) {
    const ids = new Set<number>();
    for (const row of rows)
      for (let at = column; at < row.length; at += variables.length) ids.add(row[at]!);
    for (const id of ids) shape.addEntry(name, values.value(id));
  }
  const visible = variables.filter((name) => !hidden.includes(name));
  return new ReplyDecoder(shape, visible, hasHistory);
}

interface NamedCall {
  readonly label: EdgeLabel;
  readonly args: ActionArguments;
}

export interface AdapterOptions {
  readonly command: string;
  readonly spec: string;
  readonly pool: AdapterPool;
  readonly greeting: Greeting;
  readonly picks: Picks | undefined;
  /** How many processes may run at once. */
  readonly processes: number;
}

/** Disables replay's own step timeout. The processes enforce one that restarts with every reply. */
const unlimitedMs = 2 ** 31 - 1;
const bindingNameLengthMax = 60;

export class Adapter {
  readonly command: string;
  readonly binding: RunningBinding<ExecSubject>;
  /**
   * For each action, the possible outcomes of its call. The first is the name sent to the adapter.
   */
  readonly #outcomes = new Map<string, readonly string[]>();
  /**
   * Caches steps by the identity of their arguments, since replay uses one such object per label.
   */
  readonly #steps = new WeakMap<ActionArguments, ExecStep>();
  #prepared: Omit<PreparedReplay, 'target'> | undefined;
  readonly #options: AdapterOptions;

  constructor(options: AdapterOptions) {
    this.#options = options;
    const { command, spec, greeting } = options;
    this.command = command;
    const actions: Record<string, RunningAction<ExecSubject>> = {};
    for (const names of greeting.actions.map((each) => [each].flat())) {
      const perform: RunningAction<ExecSubject> = (subject, args) =>
        subject.perform(this.#stepOf(names, args));
      for (const name of names) {
        actions[name] = perform;
        this.#outcomes.set(name, names);
      }
    }
    const binding: RunningBinding<ExecSubject> = {
      name:
        command.length > bindingNameLengthMax
          ? `…${command.slice(1 - bindingNameLengthMax)}`
          : command,
      spec,
      actions,
      ...(greeting.hidden?.length && { hidden: greeting.hidden }),
      ...(greeting.ignored?.length && { ignored: greeting.ignored }),
      ...(greeting.historyModel && {
        historyModel: greeting.historyModel,
        history: (_action, _args, _choice, subject) => subject.events,
      }),
      refines: greeting.refines === true,
      // A subject is one instance of the code under test.
      subjects: options.processes,
      stepMs: unlimitedMs,
      start: (constants, initial) => this.#start(constants, initial),
      observe: (subject) => subject.observe(),
      stop: (subject) => subject.stop(),
      close: () => this.restart(),
    };
    this.binding = Object.assign(binding, { [adapterKey]: this, overlap: false });
  }

  /** What the decoding of the replies so far has discarded. */
  gaps(): Gap[] {
    const next =
      'Correct the code so that it stores each element once. If it may repeat them, remove the repetitions in the adapter.';
    return [...(this.#prepared?.replies.variablesWithRepeats ?? [])].map((name) =>
      gap('repeated-element', `${name} had repeated elements, and was read as a set`, {
        name,
        next,
      }),
    );
  }

  get isBroken(): boolean {
    return this.#options.pool.isBroken;
  }

  /**
   * Adds the picks to the target's labels and returns the new target. Must be called before a
   * replay.
   */
  async prepare(original: Target, signal: AbortSignal): Promise<Target> {
    if (original.type === 'no-spec') return original;
    const { picks } = this.#options;
    const { hidden = [], history } = this.binding;
    const hasHistory = history !== undefined;
    const prepared = await prepare(original, { picks, hidden, hasHistory, signal });
    this.#prepared = prepared;
    return prepared.target;
  }

  get picks(): Picks | undefined {
    return this.#options.picks;
  }

  get replyDecoder(): ReplyDecoder {
    return this.#prepared!.replies;
  }

  /** Call this instead of `prepare` if the model's states are computed on demand. */
  decodeWith(replies: ReplyDecoder): void {
    this.#prepared = { replies };
  }

  /** The labels whose arguments exist at a node; undefined if all do. */
  callableLabels(node: number): Int32Array | undefined {
    return this.#prepared?.callableLabels?.[node];
  }

  /**
   * Queues the calls of disabled actions that replay will make next, and then the step, if there is
   * one. All but the last disabled call are "brief": the adapter need not report its state when it
   * refuses them.
   */
  announce(subject: ExecSubject, disabledCalls: readonly NamedCall[], step?: NamedCall): void {
    const add = ({ label, args }: NamedCall, isBrief: boolean): void =>
      subject.announce(this.#stepOf(this.#outcomes.get(label.action)!, args), isBrief);
    disabledCalls.forEach((call, i) => add(call, i < disabledCalls.length - 1));
    if (step !== undefined) add(step, false);
  }

  /**
   * Stops all processes, so that the next path gets a new one. Returns a failure if one exits with
   * an error.
   */
  async restart(): Promise<ReplayFailure | undefined> {
    try {
      await this.#options.pool.close();
      return undefined;
    } catch (error) {
      if (!(error instanceof AdapterError)) throw error;
      return { ...error.report, differences: [] };
    }
  }

  #start(constants: Constants, initial: ModelState): ExecSubject {
    return new ExecSubject(this.#options.pool, this.replyDecoder, startRequest(constants, initial));
  }

  #stepOf(outcomes: readonly string[], args: ActionArguments): ExecStep {
    return this.#steps.getOrInsertComputed(args, () => {
      const [text, briefText] = [false, true].map((isBrief) =>
        stepText(outcomes[0]!, args, isBrief),
      );
      return { outcomes, text: text!, briefText: briefText! };
    });
  }
}
