/**
 * Generates a TLA+ module whose behaviours are the behaviours of the spec that match the
 * recordings. It replaces a hand-written trace spec, which can run to hundreds of lines and be
 * wrong itself. The helper operators that it uses are defined in tools.ts.
 *
 * Invariant: TLC reaches the end of a trace if and only if the spec has a behaviour with the
 * recorded actions, arguments and changes, in the recorded order. Unrecorded values are
 * existentially quantified, so sparse traces prove less.
 *
 * Each event is a tuple of:
 * 1. the index of its action calls (a composed event has several);
 * 2. the index of its shape, which says how it constrains each variable;
 * 3. the recorded values;
 * 4. its preconditions, if all orders of the events are searched.
 *
 * The events are split over constant operators of bounded size. TLC evaluates those only once, so
 * the time stays linear. The action is evaluated first and its result is then compared with the
 * recording, so a wrong recorded value cannot break the spec's own operators.
 */

import { integerMax } from '../../project/recording/decodeValue.ts';
import { formatDisjunctCall, definitionsOf, type Disjunct } from '../../tla/spec/actions.ts';
import { formatCfg, type Cfg } from '../../tla/spec/cfg.ts';
import type { RecordableAction } from '../../tla/spec/recordableActions.ts';
import { RouteRenderer } from '../../tla/spec/routeText.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import type { GeneratedModule } from '../../tla/tlc/stage.ts';
import { withStringOrder } from '../../tla/tlc/stringOrder/internOrder.ts';
import type { LoadedModel, CheckedFormula } from './loadModel.ts';
import { modelValueName } from './tlaText.ts';
import { noneName, toolsName } from './tools.ts';
import {
  anyActionNumber,
  hasUnboundedSilentSteps,
  stutterNumber,
  type TracePlan,
  type PlannedEvent,
  type PlannedTrace,
} from './tracePlan.ts';

/**
 * Defines `BisimAct<number>`, which takes the recorded arguments, or, if `guard` is set, an
 * operator that evaluates that guard of the action.
 */
export function routeLines(
  model: LoadedModel,
  action: RecordableAction,
  guard?: { readonly name: string; readonly formula: string },
): string[] {
  const name = guard?.name ?? `BisimAct${action.number}`;
  const renderer = new RouteRenderer(model, name);
  const bodies = action.routes.map((route) =>
    guard ? renderer.renderGuard(route, action.name, guard.formula) : renderer.render(route),
  );
  return [...renderer.definitions, `${name}(bisimArgs) == ${bodies.join('\n  \\/ ')}`];
}

/**
 * The definitions below generate the module's next-state relation.
 *
 * Invariants:
 * - An event is one step, or a sequence of steps that no other event interrupts.
 * - Silent (unrecorded) steps occur only between events.
 *
 * The module adds these variables:
 * - `bisimAt` is the number of matched events. When all interleavings of several recordings are
 *   searched, it holds one count per recording, and the next event may come from any recording
 *   whose preconditions are met.
 * - `bisimTrace` is the number of the trace being followed. When interleavings are searched, it is
 *   the recording whose composed event is in progress, or 1 if there is none.
 * - `bisimPart` counts the steps taken within a composed event, and `bisimBase` is the state before
 *   the first of them.
 * - `bisimSilent` counts the silent steps since the last event if they have a maximum, and is
 *   otherwise 0, so that they can reach a fixpoint.
 */

/**
 * An invariant that becomes false once all events of all recordings are matched, so that TLC's
 * counterexample is a valid order.
 */
export const unfinishedInvariantName = 'BisimUnfinished';
/** The state constraint, which checks the invariants and then prints the trace's progress. */
const progressConstraintName = 'BisimProgress';
/** The ALIAS that a counterexample shows in place of the variables. */
const aliasName = 'BisimAlias';

/**
 * TLC registers (TLCGet, TLCSet). Their numbers are far above the registers that hold the progress
 * of each trace.
 */
const stepsRegister = 1_000_005;
const furthestRegister = 1_000_006;
/** Trace number n counts its silent steps in the register n above this one. */
const silentRegistersStart = 1_000_010;

const reservedNames = ['bisimTrace', 'bisimAt', 'bisimPart', 'bisimBase', 'bisimSilent'];

function auxiliaryVariables(plan: TracePlan): string[] {
  const composed = plan.hasComposedEvents ? ['bisimPart', 'bisimBase'] : [];
  const silent = plan.rules.silent.length > 0 ? ['bisimSilent'] : [];
  return ['bisimTrace', 'bisimAt', ...composed, ...silent];
}

/**
 * The fragments of TLA+ that differ between following a fixed order and searching all orders: how
 * the next event is chosen, and what matching it changes.
 */
interface OrderStrategy {
  readonly definitions: readonly string[];
  /** The conjuncts that advance past a matched event. */
  readonly advance: readonly string[];
  /** The conjuncts that print how far the trace has got. */
  readonly progress: readonly string[];
  /** The value of `bisimTrace` while a composed event is in progress. */
  readonly traceInProgress: string;
  readonly step: readonly string[];
  /** A formula that charges one unbounded silent step to the budget, and is false beyond it. */
  readonly spendSilentStep: string;
}

const fixedOrder: OrderStrategy = {
  definitions: [
    'BisimEvent == BisimTraces[bisimTrace][BisimPlus(bisimAt, 1)]',
    'BisimHasMoreEvents == BisimLess(bisimAt, BisimLengths[bisimTrace])',
  ],
  advance: ["  /\\ bisimAt' = BisimPlus(bisimAt, 1)", "  /\\ bisimTrace' = bisimTrace"],
  progress: ['  /\\ BisimReportProgress(bisimTrace, bisimAt)'],
  traceInProgress: 'bisimTrace',
  step: ['BisimStep == BisimHasMoreEvents /\\ BisimEventStep(bisimTrace, BisimEvent)'],
  spendSilentStep: `BisimSpendSilentStep(bisimTrace, BisimLengths[bisimTrace], BisimPlus(${silentRegistersStart}, bisimTrace), BisimSilentBudgets[bisimTrace])`,
};

const anyOrder = ({ hasComposedEvents: composes }: TracePlan, stepsMax: number): OrderStrategy => ({
  definitions: [
    `ASSUME BisimResetRegisters({${stepsRegister}, ${furthestRegister}})`,
    'BisimHasMoreEvents == bisimAt # BisimLengths',
    // TLC also checks invariants on states that the constraint drops.
    `${unfinishedInvariantName} == BisimHasMoreEvents \\/ ~BisimStateOk`,
    `${aliasName} == [bisimAt |-> bisimAt]`,
    'BisimNextEventOf(bisimTraceNumber) == BisimTraces[bisimTraceNumber][BisimPlus(bisimAt[bisimTraceNumber], 1)]',
    'BisimPreconditionsMet(bisimEvent) == \\A bisimCause \\in bisimEvent[4] :',
    '  \\E bisimPrefix \\in bisimCause : ~BisimLess(bisimAt[bisimPrefix[1]], bisimPrefix[2])',
  ],
  advance: [
    "  /\\ bisimAt' = [bisimAt EXCEPT ![bisimTraceNumber] = BisimPlus(@, 1)]",
    "  /\\ bisimTrace' = 1",
  ],
  progress: [
    '  /\\ \\A bisimTraceNumber \\in DOMAIN bisimAt : BisimReportProgress(bisimTraceNumber, bisimAt[bisimTraceNumber])',
    `  /\\ BisimReportFurthest(${furthestRegister}, bisimAt)`,
  ],
  traceInProgress: 'bisimTraceNumber',
  spendSilentStep: `BisimSpendStep(${stepsRegister}, ${stepsMax})`,
  step: [
    'BisimStep == \\E bisimTraceNumber \\in DOMAIN BisimLengths :',
    '  /\\ BisimLess(bisimAt[bisimTraceNumber], BisimLengths[bisimTraceNumber])',
    ...(composes ? ['  /\\ (bisimPart = 0 \\/ bisimTraceNumber = bisimTrace)'] : []),
    '  /\\ BisimPreconditionsMet(BisimNextEventOf(bisimTraceNumber))',
    `  /\\ BisimSpendStep(${stepsRegister}, ${stepsMax})`,
    '  /\\ BisimEventStep(bisimTraceNumber, BisimNextEventOf(bisimTraceNumber))',
  ],
});

/**
 * Generates the next-state relation for a fixed order or, if `stepsMax` is set, for a search of all
 * orders that explores at most that many steps.
 */
function stepLines(plan: TracePlan, stepsMax?: number): string[] {
  const strategy = stepsMax === undefined ? fixedOrder : anyOrder(plan, stepsMax);
  const stepNumber = plan.hasComposedEvents ? 'BisimPlus(bisimPart, 1)' : '1';
  const lastStep = 'BisimLastStep(bisimTraceNumber, bisimEvent)';
  const eventStep = plan.hasComposedEvents
    ? `IF BisimLess(${stepNumber}, BisimStepCount(bisimEvent)) THEN BisimEarlierStep(bisimTraceNumber, bisimEvent) ELSE ${lastStep}`
    : lastStep;
  return [
    ...strategy.definitions,
    `${lastStep} ==`,
    `  /\\ BisimRunCall(BisimCalls[bisimEvent[1]][${stepNumber}])`,
    '  /\\ BisimMatchesChanges(bisimEvent)',
    ...strategy.advance,
    ...(plan.hasComposedEvents ? ["  /\\ bisimPart' = 0 /\\ bisimBase' = <<>>"] : []),
    ...(plan.rules.silent.length > 0 ? ["  /\\ bisimSilent' = 0"] : []),
    '  /\\ BisimStepOk',
    `${progressConstraintName} ==`,
    '  /\\ BisimStateOk',
    ...strategy.progress,
    ...(plan.hasComposedEvents ? earlierStepLines(plan, strategy) : []),
    `BisimEventStep(bisimTraceNumber, bisimEvent) == ${eventStep}`,
    ...strategy.step,
    ...silentLines(plan, strategy),
  ];
}

/**
 * Generates the steps of a composed event before its last one. Their results are not compared with
 * the recording.
 */
function earlierStepLines(
  { spec, rules }: TracePlan,
  { traceInProgress }: OrderStrategy,
): string[] {
  const variables = `<<${spec.declarations.variables.join(', ')}>>`;
  return [
    'BisimStepCount(bisimEvent) == BisimSize(BisimCalls[bisimEvent[1]])',
    'BisimEarlierStep(bisimTraceNumber, bisimEvent) ==',
    '  /\\ BisimRunCall(BisimCalls[bisimEvent[1]][BisimPlus(bisimPart, 1)])',
    "  /\\ bisimPart' = BisimPlus(bisimPart, 1)",
    `  /\\ bisimBase' = IF bisimBase = <<>> THEN ${variables} ELSE bisimBase`,
    `  /\\ bisimTrace' = ${traceInProgress} /\\ bisimAt' = bisimAt`,
    ...(rules.silent.length > 0 ? ["  /\\ bisimSilent' = bisimSilent"] : []),
    '  /\\ BisimStepOk',
  ];
}

const silentNames = ({ rules }: TracePlan): string[] =>
  rules.silent.length > 0 ? ['BisimSilentStep'] : [];

function silentLines(plan: TracePlan, { spendSilentStep }: OrderStrategy): string[] {
  const { rules } = plan;
  if (rules.silent.length === 0) return [];
  const steps = plan.silent.map(
    ({ action, args }) => `\\/ BisimAct${action}(<<${args.map(() => '<<>>').join(', ')}>>)`,
  );
  const others = auxiliaryVariables(plan).filter((name) => name !== 'bisimSilent');
  const [isAllowed, nextCount] = hasUnboundedSilentSteps(rules)
    ? [spendSilentStep, '0']
    : [
        `BisimLess(bisimSilent, ${Math.min(rules.silentMax, integerMax)})`,
        'BisimPlus(bisimSilent, 1)',
      ];
  return [
    'BisimSilentStep ==',
    `  /\\ BisimHasMoreEvents /\\ ${isAllowed}`,
    `  /\\ (${steps.join(' ')})`,
    `  /\\ bisimSilent' = ${nextCount}`,
    `  /\\ UNCHANGED <<${others.join(', ')}>>`,
    '  /\\ BisimStepOk',
  ];
}

function silentBudgetLines(
  { rules }: TracePlan,
  traces: readonly ModuleTrace[],
  stepsMax: number,
): string[] {
  if (!hasUnboundedSilentSteps(rules)) return [];
  const budgets = traces.map((trace) =>
    Math.min(stepsMax, trace.stepsMax ?? Infinity, integerMax - 1),
  );
  return [
    `BisimSilentBudgets == <<${budgets.join(', ')}>>`,
    `ASSUME BisimResetRegisters({${traces.map((_, i) => silentRegistersStart + i + 1).join(', ')}})`,
  ];
}

const moduleName = 'BisimValidate';
const eventsPerChunk = 250;

/** One trace in the generated module, which may be a corrupted copy. */
export interface ModuleTrace {
  readonly start: readonly string[];
  readonly events: readonly PlannedEvent[];
  /** When searching for an order: each event's preconditions, as TLA+ text. */
  readonly preconditions?: readonly string[];
  /** A lower limit than the module's, for this trace alone. */
  readonly stepsMax?: number;
}

interface TraceModule {
  readonly module: GeneratedModule;
  readonly cfg: string;
}

/** Extra definitions and disjuncts of Next, which are used to diagnose a rejected trace. */
export interface ModuleExtension {
  readonly definitions: readonly string[];
  readonly disjuncts: readonly string[];
}

interface ModuleOptions {
  readonly cfg: Cfg;
  readonly modelValues: ReadonlySet<string>;
  readonly required: readonly CheckedFormula[];
  /** The run whose constants replace those of the cfg. */
  readonly run: PlannedTrace;
  readonly extension?: ModuleExtension;
  /** The limit on each trace's unbounded silent steps or, with `anyOrder`, on all steps. */
  readonly stepsMax: number;
  /**
   * If set, the traces are recordings of one run, and TLC tries every interleaving that respects
   * the order within each recording and the events' preconditions. An order that matches all events
   * violates the invariant `unfinishedInvariantName`. With `alias`, which TLC 1.7 does not support, the
   * counterexample shows only the position in each recording.
   */
  readonly anyOrder?: { readonly alias: boolean };
}

const noExtension: ModuleExtension = { definitions: [], disjuncts: [] };

export function traceModule(
  plan: TracePlan,
  traces: readonly ModuleTrace[],
  options: ModuleOptions,
): TraceModule {
  assertNoNameClash(plan);
  const { module } = plan.spec.declarations;
  const { definitions, disjuncts } = options.extension ?? noExtension;
  const { run, anyOrder, stepsMax } = options;
  const { constants } = run;
  const isAnyOrder = anyOrder !== undefined;
  const modelValues = [...options.modelValues];
  const text = [
    `---- MODULE ${moduleName} ----`,
    `EXTENDS ${module}, ${toolsName}`,
    ...modelValues.map((name) => `CONSTANT ${modelValueName(name)}`),
    `VARIABLES ${auxiliaryVariables(plan).join(', ')}`,
    plan.strings.definition(),
    ...Object.entries(constants).map(([name, text]) => `${constantName(name)} == ${text}`),
    ...traces.flatMap((trace, i) => eventLines(trace, i + 1)),
    `BisimTraces == <<${traces.map((_, i) => `BisimEvents${i + 1}`).join(', ')}>>`,
    `BisimLengths == <<${traces.map(({ events }) => events.length).join(', ')}>>`,
    ...callLines(plan),
    'ASSUME BisimResetRegisters(DOMAIN BisimLengths)',
    ...silentBudgetLines(plan, traces, stepsMax),
    ...definitionsOf(plan.spec.disjuncts),
    ...actionLines(plan),
    ...changeCheckLines(plan),
    ...requirementLines(options.required, isAnyOrder),
    ...initLines(plan, traces, run, isAnyOrder),
    ...stepLines(plan, anyOrder && stepsMax),
    ...definitions,
    `BisimNext == ${[...disjuncts, 'BisimStep', ...silentNames(plan)].join(' \\/ ')}`,
    '====',
    '',
  ].join('\n');
  const cfg = {
    ...cfgOf(options.cfg, constants, modelValues),
    ...(isAnyOrder && { invariants: [unfinishedInvariantName] }),
    ...(anyOrder?.alias && { alias: aliasName }),
  };
  const order = plan.strings.orderWith(run.trace.constants);
  return { module: { name: moduleName, text }, cfg: withStringOrder(formatCfg(cfg), order) };
}

function assertNoNameClash({ spec: { declarations } }: TracePlan): void {
  const specNames = [
    ...declarations.operators.map(({ name }) => name),
    ...declarations.constants,
    ...declarations.variables,
  ];
  const clash = specNames.find((name) => reservedNames.includes(name) || /^Bisim[A-Z]/.test(name));
  if (clash === undefined) return;
  throw new SpecError(
    'name-clash',
    `the spec uses the name ${clash}`,
    'Rename it: bisim reserves it.',
  );
}

/**
 * Generates the checks of the requirements (invariants and safety properties). A state or step that
 * violates one is reported and dropped, because a different one may still match the event.
 */
function requirementLines(required: readonly CheckedFormula[], isAnyOrder: boolean): string[] {
  const conjunction = (kind: CheckedFormula['kind'], matchedCount: string): string => {
    const checks = required.flatMap((each, i) => {
      const report = isAnyOrder ? 'FALSE' : `BisimViolated(bisimTrace, ${matchedCount}, ${i})`;
      return each.kind === kind ? [`(IF BisimRequired${i} THEN TRUE ELSE ${report})`] : [];
    });
    return checks.join(' /\\ ') || 'TRUE';
  };
  return [
    ...required.flatMap(({ text, preamble }, i) => [...preamble, `BisimRequired${i} == ${text}`]),
    `BisimInitialOk == ${conjunction('initial', 'bisimAt')}`,
    `BisimStateOk == ${conjunction('state', 'bisimAt')}`,
    `BisimStepOk == ${conjunction('step', "bisimAt'")}`,
  ];
}

const constantName = (name: string): string => `BisimConstant_${name}`;

function cfgOf(
  cfg: Cfg,
  constants: Readonly<Record<string, string>>,
  modelValues: readonly string[],
): Cfg {
  const cfgConstants = cfg.constants.filter(({ name }) => !Object.hasOwn(constants, name));
  const runConstants = Object.keys(constants).map((name) => ({
    name,
    kind: '<-' as const,
    value: constantName(name),
  }));
  const modelValueConstants = modelValues.map((value) => ({
    name: modelValueName(value),
    kind: '=' as const,
    value,
  }));
  return {
    constants: [
      ...cfgConstants,
      ...runConstants,
      ...modelValueConstants,
      { name: noneName, kind: '=', value: noneName },
    ],
    invariants: [],
    properties: [],
    constraints: [progressConstraintName],
    actionConstraints: [],
    init: 'BisimInit',
    next: 'BisimNext',
    checkDeadlock: false,
  };
}

function eventLines({ events, preconditions }: ModuleTrace, traceNumber: number): string[] {
  const lines: string[] = [];
  const names: string[] = [];
  for (let from = 0; from < events.length; from += eventsPerChunk) {
    const name = `BisimChunk${traceNumber}_${names.length + 1}`;
    const rows = events.slice(from, from + eventsPerChunk).map(({ calls, shape, values }, i) => {
      const preconditionsText = preconditions === undefined ? '' : `, ${preconditions[from + i]!}`;
      return `  <<${calls}, ${shape}, <<${values.join(', ')}>>${preconditionsText}>>`;
    });
    lines.push(`${name} == <<`, rows.join(',\n'), '>>');
    names.push(name);
  }
  const joined = names.reduceRight((rest, name) => `BisimJoin(${name}, ${rest})`, '<<>>');
  return [...lines, `BisimEvents${traceNumber} == ${joined}`];
}

function callLines({ calls }: TracePlan): string[] {
  const rows = calls.map(
    (eventCalls) =>
      `  <<${eventCalls.map(({ action, argsText }) => `<<${action}, ${argsText}>>`).join(', ')}>>`,
  );
  return ['BisimCalls == <<', rows.join(',\n'), '>>'];
}

/** Defines `BisimAct<n>(bisimArgs)`: action number n, where `bisimArgs` holds the recorded arguments. */
function definitionOf({ spec, model, calls }: TracePlan, action: RecordableAction): string[] {
  const { name, number, routes } = action;
  const disjuncts = spec.disjuncts.filter((each) => each.action === name);
  const constantParamCount = spec.actions[number - 1]?.params.length;
  const needsRoutes =
    constantParamCount === undefined ||
    routes.length > disjuncts.length ||
    calls
      .flat()
      .some((call) => call.action === number && call.args.slice(constantParamCount).some(Boolean));
  if (needsRoutes) return routeLines(model, action);
  const bodies = disjuncts.map((disjunct) => `(${narrowedDisjunct(disjunct)})`);
  return [`BisimAct${number}(bisimArgs) == ${bodies.join('\n  \\/ ')}`];
}

function actionLines(plan: TracePlan): string[] {
  const { spec, rules, usedActions } = plan;
  const lines = [...usedActions].flatMap((action) => definitionOf(plan, action));
  const variables = `<<${spec.declarations.variables.join(', ')}>>`;
  const cases = [...usedActions].map(({ name, number }) => {
    const step = `BisimAct${number}(bisimCall[2])`;
    const stepFormula = rules.optional.includes(name)
      ? `(IF ENABLED ${step} THEN ${step} ELSE UNCHANGED ${variables})`
      : step;
    return `  \\/ bisimCall[1] = ${number} /\\ ${stepFormula}`;
  });
  const stutterCase = `  \\/ bisimCall[1] = ${stutterNumber} /\\ UNCHANGED ${variables}`;
  const anyActionCase = `  \\/ bisimCall[1] = ${anyActionNumber} /\\ (${spec.next} \\/ UNCHANGED ${variables})`;
  return [...lines, 'BisimRunCall(bisimCall) ==', ...cases, stutterCase, anyActionCase];
}

/**
 * Renders a disjunct of Next, with each quantifier narrowed to the values that match the recorded
 * arguments.
 */
function narrowedDisjunct(disjunct: Disjunct): string {
  const { binders, args } = disjunct;
  const argumentPositions = new Map<string, number>();
  const nonTupleNames = new Set(
    binders.flatMap(({ names, text }) => (text.startsWith('<<') ? [] : names)),
  );
  for (const [i, arg] of args.entries()) {
    const name = arg.trim();
    if (nonTupleNames.has(name) && !argumentPositions.has(name)) argumentPositions.set(name, i + 1);
  }
  const quantifiers = binders.map(({ names, text }) => {
    if (text.startsWith('<<')) return `\\E ${text} :\n`;
    const domain = text.slice(text.indexOf(' \\in ') + ' \\in '.length);
    return names
      .map((name) => {
        const argumentPosition = argumentPositions.get(name);
        const set =
          argumentPosition === undefined
            ? `(${domain})`
            : `BisimMatchingElements(bisimArgs[${argumentPosition}], (${domain}))`;
        return `\\E ${name} \\in ${set} :\n`;
      })
      .join('');
  });
  const checks = args.flatMap((arg, i) =>
    argumentPositions.get(arg.trim()) === i + 1
      ? []
      : [`BisimMatches(bisimArgs[${i + 1}], (${arg})) /\\ `],
  );
  return `${quantifiers.join('')} ${checks.join('')}${formatDisjunctCall(disjunct, args)}`;
}

/**
 * Defines `BisimMatchesChanges(e)`, which holds if the step just taken changed the variables as event `e`
 * recorded.
 */
function changeCheckLines(plan: TracePlan): string[] {
  const { variables } = plan.spec.declarations;
  const oldValue = (name: string, i: number): string =>
    plan.hasComposedEvents ? `(IF bisimBase = <<>> THEN ${name} ELSE bisimBase[${i + 1}])` : name;
  const arms = plan.shapes.map((shape, shapeIndex) => {
    let valueNumber = 0;
    const checks = shape.flatMap((kind, i) => {
      const name = variables[i]!;
      if (kind === 'unconstrained') return [];
      if (kind === 'unchanged') return [`${name}' = ${oldValue(name, i)}`];
      valueNumber += 1;
      const recorded = `bisimEvent[3][${valueNumber}]`;
      if (kind === 'pattern') return [`BisimMatches(${recorded}, ${name}') = TRUE`];
      if (kind === 'is') return [`${name}' = ${recorded}`];
      return [`${name}' = BisimApplyUpdates(${oldValue(name, i)}, ${recorded})`];
    });
    return `bisimEvent[2] = ${shapeIndex + 1} -> ${checks.join(' /\\ ') || 'TRUE'}`;
  });
  return [`BisimMatchesChanges(bisimEvent) == CASE ${arms.join('\n  [] ')}`];
}

function initLines(
  plan: TracePlan,
  traces: readonly ModuleTrace[],
  { snapshot }: PlannedTrace,
  isAnyOrder: boolean,
): string[] {
  const starts = new Map<string, number[]>();
  for (const [i, { start }] of traces.entries()) {
    const text = start.join(' /\\ ');
    if (text !== '') starts.set(text, [...(starts.get(text) ?? []), i + 1]);
  }
  const arms = [...starts].map(
    ([text, traceNumbers]) => `bisimTrace \\in {${traceNumbers.join(', ')}} -> ${text}`,
  );
  const start = arms.length === 0 ? [] : [`  /\\ CASE ${arms.join('\n    [] ')} [] OTHER -> TRUE`];
  const composed = plan.hasComposedEvents ? ['  /\\ bisimPart = 0 /\\ bisimBase = <<>>'] : [];
  const silent = plan.rules.silent.length > 0 ? ['  /\\ bisimSilent = 0'] : [];
  return [
    `BisimSpecInit == ${snapshot?.join(' /\\ ') ?? plan.spec.init}`,
    'BisimInit ==',
    '  /\\ BisimSpecInit',
    ...(isAnyOrder
      ? [
          '  /\\ bisimTrace = 1',
          '  /\\ bisimAt = [bisimTraceNumber \\in DOMAIN BisimLengths |-> 0]',
        ]
      : ['  /\\ bisimTrace \\in DOMAIN BisimLengths', '  /\\ bisimAt = 0']),
    ...composed,
    ...silent,
    ...start,
    ...(snapshot ? [] : ['  /\\ BisimInitialOk']),
  ];
}
