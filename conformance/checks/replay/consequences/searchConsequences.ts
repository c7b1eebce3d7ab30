/** Prepares the search of the code alone for a job, whichever way that job follows its model. */
import type { AnyBinding } from '../../../project/binding/loadBinding.ts';
import type { Consequences } from '../../../results/replay/consequences.ts';
import type { EdgeLabel, StateGraph } from '../../../tla/graph/graph.ts';
import { wrap } from '../../../tla/spec/wrap.ts';
import { ValueTable } from '../../../tla/value/table.ts';
import { modelOptions } from '../driver.ts';
import type { GuidedModel } from '../guided/guidedModel.ts';
import { traceToGraph } from '../pure/behaviours.ts';
import { PureReplayContext } from '../pure/pureReplayContext.ts';
import { unpackTraces } from '../shards/packedTraces.ts';
import type { ShardJob } from '../shards/shard.ts';
import { CodeSearch } from './codeSearch.ts';
import { loadFormulas } from './formulas.ts';

export async function searchConsequences(
  job: ShardJob,
  binding: AnyBinding,
  signal: AbortSignal,
  onProgress?: (states: number) => void,
): Promise<Consequences> {
  const graph = job.graph ?? graphWithoutStates(job);
  const context = new PureReplayContext(graph, binding, modelOptions(graph, job.facts));
  const formulas = await loadFormulas(job.spec, graph, binding.hidden ?? []);
  return new CodeSearch(context, formulas).run(signal, onProgress);
}

/** Only the variables and the calls of the model are needed. */
function graphWithoutStates({ guided, traces }: ShardJob): StateGraph {
  const { variables, values, labels } = guided ? signatureOf(guided) : unpackTraces(traces!);
  const empty = traceToGraph({
    variables,
    values,
    length: 0,
    states: new Int32Array(),
    labels: [],
  });
  return { ...empty, labels };
}

function signatureOf({ prepared }: GuidedModel): {
  readonly variables: readonly string[];
  readonly values: ValueTable;
  readonly labels: readonly EdgeLabel[];
} {
  const { spec, cfg, arguments: runArguments } = prepared;
  const labels = wrap(spec, runArguments, cfg).labels.filter(({ action }) =>
    spec.actions.some(({ name }) => name === action),
  );
  return { variables: spec.declarations.variables, values: new ValueTable(), labels };
}
