/**
 * Builds the model for `bisim linearize --spec`, which uses a TLA+ spec as the sequential
 * specification of a history. The spec is evaluated by the engine. Silent actions are internal
 * steps of the spec that no operation records.
 */
import { basename } from 'node:path';
import {
  budgetOf,
  isEvaluationFailure,
  LimitReached,
  UnsupportedError,
  withinBudget,
  withinLazyBudget,
} from '../../../tla/engine/entry/values.ts';
import { operationsOf, type Columns } from '../columns.ts';
import type { DerivedModel } from '../linearizeFiles.ts';
import type { Model } from '../model.ts';
import { toModelOperation } from '../models/bigInts.ts';
import { compared, write } from '../models/resultUse.ts';
import { HistoryError, ModelLimit } from '../../../base/errors/historyError.ts';
import { OperationError, type Operation } from '../../../project/binding/operation.ts';
import { operationText } from '../../../results/history/operationText.ts';
import { specFiles } from '../../../project/config/specFiles.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import type { SpecFlags } from '../specFlags.ts';
import { ArgumentRanges } from './argumentRanges.ts';
import type { SpecProbe } from './chooseRule.ts';
import { compileSpec, type CompiledSpec } from './compiledSpec.ts';
import { mapOperations, namesMatching, requireAction, type Mapping } from './mapping.ts';
import { actionFlags, parseRule, usesField, type Rule } from './rules.ts';
import { callOf, initialStatesOf, SpecMachine, SpecValues, type StateSet } from './specMachine.ts';

interface SpecModelOptions extends SpecFlags {
  readonly spec: string;
  readonly cwd: string;
  readonly limitMs?: number | undefined;
  readonly signal?: AbortSignal;
}

/** Without `--timeout`, a single step of the spec may take this long. */
const stepMsMax = 60_000;

/**
 * Builds the model for one history, whose operation names and fields determine the mapping to
 * actions.
 */
export async function specModel(
  options: SpecModelOptions,
  columns: Columns,
): Promise<DerivedModel> {
  const { silent = [], action = [], limitMs = stepMsMax } = options;
  const userRules = action.map(parseRule);
  const firstEventualRow = columns.eventual.indexOf(1);
  if (firstEventualRow >= 0)
    throw new OperationError(
      firstEventualRow,
      '--spec does not support "eventual"; give such reads their own action',
    );
  const spec = await compile(options, userRules, columns.names);
  for (const each of silent) requireAction(each, spec);
  const history = operationsOf(columns).map(toModelOperation);
  const values = new SpecValues(spec.cfg, options.null);
  const evaluate = createEvaluator(limitMs);
  const initialStates = evaluate(undefined, () => initialStatesOf(spec));
  const ranges = new ArgumentRanges(spec, values, initialStates[0]!);
  const mapping = mapOperations(
    history.filter(({ status }) => status !== 'fail'),
    userRules,
    spec,
    createProbe(spec, ranges, evaluate),
  );
  const machine = evaluate(
    undefined,
    () => new SpecMachine({ spec, initialStates, rules: mapping.rules, values, silent }),
  );
  for (const row of distinctRequests(columns, history, mapping)) {
    const operation = history[row]!;
    const rules = mapping.rules.get(operation.op)!;
    const advice = userRules.includes(rules[0]!)
      ? ''
      : `, or correct the guessed ${actionFlags(rules)}`;
    try {
      evaluate(operation, () => ranges.checkRequest(rules, operation, advice));
    } catch (error) {
      const isInputError = error instanceof HistoryError && !(error instanceof ModelLimit);
      throw isInputError ? new OperationError(row, error.message) : error;
    }
  }
  const withResults = new Set(
    [...mapping.rules].flatMap(([op, rules]) =>
      rules.some((rule) => usesField(rule, 'result')) ? op : [],
    ),
  );
  const model: Model<StateSet> = {
    name: specName(options.spec),
    operations: columns.names,
    init: machine.initial,
    step: (states, operation) => evaluate(operation, () => machine.step(states, operation)),
    whyNot: (states, operation) => evaluate(operation, () => machine.whyNot(states, operation)),
    pure: (operation) => machine.isReadOnly(operation),
    // Without any results, the guards of the actions are all that a history can violate.
    resultUse: ({ op }) => (withResults.size === 0 || withResults.has(op) ? compared : write),
    hash: ({ key }) => key,
    describeState: String,
    ...(mapping.isPerKey && { partition: ({ key }) => key }),
  };
  const gaps = [...spec.sourceGaps, ...mapping.gaps, ...unusedPartGaps(spec, mapping, silent)];
  return { model, notes: mapping.notes, gaps };
}

export const specName = (path: string): string => `${basename(path, '.tla')}.tla`;

async function compile(
  options: SpecModelOptions,
  userRules: readonly Rule[],
  ops: readonly string[],
): Promise<CompiledSpec> {
  const { spec, config, library = [], community, jar, silent = [], signal, cwd } = options;
  const files = await specFiles({
    spec,
    ...(config && { cfg: config }),
    libraries: library,
    community,
    modelFlags: options.modelFlags,
    from: cwd,
  });
  const source = { ...files, ...(signal && { signal }), ...(jar && { jar: { jar } }) };
  try {
    return await compileSpec(source, (operators) => [
      ...silent,
      ...actionsIn(userRules),
      ...ops.flatMap((op) => namesMatching(op, operators)),
    ]);
  } catch (cause) {
    if (!(cause instanceof UnsupportedError)) throw cause;
    throw new UsageError(
      'unsupported-spec',
      cause.message,
      'Rewrite that part: linearize cannot fall back to TLC.',
      cause,
    );
  }
}

const actionsIn = (rules: readonly Rule[]): string[] =>
  rules.flatMap(({ calls }) => calls.map(({ action }) => action));

function createProbe(spec: CompiledSpec, ranges: ArgumentRanges, evaluate: Evaluator): SpecProbe {
  return {
    admits: (rule, operation) => {
      try {
        return evaluate(operation, () => ranges.excludedCall(rule, operation)) === undefined;
      } catch (error) {
        if (error instanceof HistoryError && !(error instanceof ModelLimit)) return undefined;
        throw error;
      }
    },
    leavesUnchanged: (action, variable) =>
      spec.system.leavesUnchanged(callOf(spec, action, []), variable),
  };
}

type Evaluator = <T>(operation: Operation | undefined, work: () => T) => T;

/**
 * Returns a function that evaluates the spec within limits, and turns its failures into errors so
 * that they cannot be mistaken for a violation.
 */
function createEvaluator(timeoutMs: number): Evaluator {
  const limits = { timeoutMs, memoryMb: Infinity };
  let evaluationCount = 0;
  return (operation, work) => {
    try {
      evaluationCount += 1;
      // Measuring the heap costs more than most steps, so do it only occasionally. It is still
      // needed, because states accumulate across steps.
      return evaluationCount % 1024 === 0
        ? withinBudget(budgetOf(limits), work)
        : withinLazyBudget(limits, work);
    } catch (cause) {
      const subject = operation === undefined ? 'the initial state' : operationText(operation);
      if (cause instanceof LimitReached)
        throw new ModelLimit(
          `limit reached while evaluating the spec for ${subject}: ${cause.message}`,
          { cause },
        );
      if (cause instanceof HistoryError)
        throw new HistoryError(`${subject}: ${cause.message}`, { cause });
      if (!isEvaluationFailure(cause) && !(cause instanceof UnsupportedError)) throw cause;
      const hint =
        operation?.status === 'info'
          ? '; its outcome is unknown, so all results in Next are tried'
          : '';
      throw new HistoryError(
        `the spec cannot be evaluated for ${subject}: ${cause.message}${hint}`,
        { cause },
      );
    }
  };
}

/** Returns the first row of each distinct combination of inputs. */
function distinctRequests(
  { op, key, value, to, process }: Columns,
  history: readonly Operation[],
  mapping: Mapping,
): Iterable<number> {
  const takesProcess = [...mapping.rules.values()]
    .flat()
    .some((rule) => usesField(rule, 'process'));
  const rows = new Map<string, number>();
  history.forEach(({ status }, row) => {
    const request = [
      op[row],
      mapping.isPerKey || key[row],
      value[row],
      to[row],
      takesProcess && process[row],
    ].join();
    if (status !== 'fail' && !rows.has(request)) rows.set(request, row);
  });
  return rows.values();
}

function unusedPartGaps(
  { actions, cfg }: CompiledSpec,
  { rules }: Mapping,
  silent: readonly string[],
): Gap[] {
  const usedActions = [...silent, ...actionsIn([...rules.values()].flat())];
  const unusedActions = [...actions.keys()].filter((name) => !usedActions.includes(name));
  const formulas = [
    ...cfg.invariants,
    ...cfg.properties,
    ...cfg.constraints,
    ...cfg.actionConstraints,
  ];
  return [
    ...unusedActions.map((name) =>
      gap('unchecked-action', `no operation takes the action ${name}`, {
        name,
        next: 'Record a run with that operation. If clients never see the action, pass --silent ACTION.',
      }),
    ),
    ...formulas.map((name) =>
      gap('unchecked-property', `linearize does not evaluate the cfg's formula ${name}`, {
        name,
        next: 'Check the spec itself with bisim check.',
        accepted: 'a property of the spec, which bisim check decides',
      }),
    ),
  ];
}
