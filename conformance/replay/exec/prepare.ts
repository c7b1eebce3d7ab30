/** Fits a graph or traces to an adapter: completes the arguments, and learns how to decode states. */
import type { Picks } from '../../engine/picks.ts';
import { isStackOverflow, isForTlc } from '../../engine/refused.ts';
import type { EdgeLabel } from '../../graph/graph.ts';
import { UsageError } from '../../sources/usageError.ts';
import { withPicked } from '../../spec/parameterNames.ts';
import type { ValueTable } from '../../value/table.ts';
import { modelValuesIn } from '../modelTraces.ts';
import type { ReplayTarget } from '../replay.ts';
import { packTraces, unpackProbe, unpackTraces } from '../shards/packedTraces.ts';
import { choosesAdvice, PickedLabels } from './pickedLabels.ts';
import { Replies } from './replies.ts';
import { StateShape } from './stateShape.ts';

export interface Prepared {
  readonly target: ReplayTarget;
  readonly replies: Replies;
  readonly offerable?: readonly Int32Array[];
}

interface Options {
  readonly picks: Picks | undefined;
  readonly hidden: readonly string[];
  readonly signal: AbortSignal;
}

/** States of the model, as rows of IDs. */
interface States {
  readonly variables: readonly string[];
  readonly values: ValueTable;
  readonly labels: readonly EdgeLabel[];
  readonly rows: readonly Int32Array[];
}

export async function prepare(given: ReplayTarget, o: Options): Promise<Prepared> {
  const parameterNames = withPicked(given.facts.parameterNames, o.picks?.names);
  const named = { ...given, facts: { ...given.facts, parameterNames } };
  try {
    return given.graph === undefined ? prepareTraces(named, o) : await prepareGraph(named, o);
  } catch (error) {
    throw explained(error);
  }
}

/** Turns an error of the engine into advice. */
export function explained(error: unknown): unknown {
  if (!isForTlc(error) && !isStackOverflow(error)) return error;
  const message = `the arguments that an action picks with \\E cannot be evaluated: ${(error as Error).message}`;
  return new UsageError('exec-picks', message, choosesAdvice, error);
}

async function prepareGraph(given: ReplayTarget, o: Options): Promise<Prepared> {
  const { facts } = given;
  const model = given.graph!;
  const replies = repliesFor(given, { ...model, rows: [model.states] }, o);
  if (o.picks === undefined) return { target: given, replies };
  const labels = new PickedLabels(o.picks, model.values, model.variables);
  const { graph, offerable } = await labels.graph(model, facts.boundedLeaves, o.signal);
  return { target: { ...given, graph }, replies, offerable };
}

function prepareTraces(given: ReplayTarget, o: Options): Prepared {
  const { facts } = given;
  const { traces, values, variables, labels } = unpackTraces(given.traces!.traces);
  const allowed = (given.traces!.probes ?? []).flatMap((probe) =>
    probe ? unpackProbe({ variables, values }, probe).allowed : [],
  );
  const rows = [...traces.map(({ states }) => states), ...allowed];
  const replies = repliesFor(given, { variables, values, labels, rows }, o);
  if (o.picks === undefined) return { target: given, replies };
  const picked = new PickedLabels(o.picks, values, variables);
  const arity = (action: string): number => facts.parameterNames[action]?.length ?? 0;
  const packed = packTraces(
    values,
    traces.map((trace) => picked.trace(trace, labels, arity)),
    { variables, labels: labels.filter((label) => !picked.isPicking(label)) },
  );
  return { target: { ...given, traces: { ...given.traces!, traces: packed } }, replies };
}

function repliesFor({ facts }: ReplayTarget, states: States, { hidden }: Options): Replies {
  const { variables, values, labels, rows } = states;
  const shape = new StateShape(new Set(modelValuesIn({ facts, values, labels })));
  for (const [column, name] of variables.entries()) {
    const ids = new Set<number>();
    for (const row of rows)
      for (let at = column; at < row.length; at += variables.length) ids.add(row[at]!);
    for (const id of ids) shape.addEntry(name, values.value(id));
  }
  const visible = variables.filter((name) => !hidden.includes(name));
  return new Replies(shape, visible);
}
