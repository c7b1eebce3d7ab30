// Generates a wrapper module that defines a separate named action for each action and combination
// of constant arguments, so that TLC's edge labels identify the arguments.
//
// Invariant: the wrapper has exactly the same behaviours as the spec, up to the cfg's constraints.

import type { EdgeLabel } from '../graph/graph.ts';
import type { GeneratedModule } from '../tlc/stage.ts';
import { ValueTable } from '../value/table.ts';
import { definitionsOf } from './actions.ts';
import { modulesForValues, undeclaredModelValues } from './modelValueDeclarations.ts';
import { confirmationLines, type EvaluatedArguments } from './arguments.ts';
import { formatCfg, withoutChecks, withoutSearchSections, type Cfg } from './cfg.ts';
import type { SpecBehaviour } from './declarations.ts';
import type { ActionInstance } from './instances.ts';
import { SpecError } from './specError.ts';

export interface Wrapper {
  readonly module: GeneratedModule;
  readonly cfg: string;
  /**
   * Maps TLC's label of an edge to its action and arguments. Throws if the wrapper did not generate
   * the label.
   */
  label(text: string): EdgeLabel;
  /** Every action with every combination of arguments, whether or not it is ever enabled. */
  readonly labels: readonly EdgeLabel[];
  /**
   * Maps a label to its action and arguments as TLA+ text. Undefined for other names, such as the
   * initial predicate's.
   */
  instance(text: string): ActionInstance | undefined;
  /** Only in simulation: the variable that holds <<action, <<arguments>>>> of the last step. */
  readonly stepVariable?: string;
}

export interface WrapOptions {
  readonly simulation?: boolean;
  readonly crossesBound?: boolean;
  readonly keepsChecks?: boolean;
}

const moduleName = 'BisimModel';
const stepVariable = 'bisimStep';
/** With `crossesBound`: the action of the self-loop that marks each state beyond the bound. */
export const boundMarker = 'BisimBeyondBound';
/**
 * One worker of TLC tries all actions on a state, in order. The marker comes first, and leaves the
 * value of the constraints in this register of the worker, so that hundreds of actions need not
 * evaluate them again. The number is far above those that specs use.
 */
const boundRegister = 99_991;
const isWithinBound = `BisimTlc!TLCGet(${boundRegister})`;
/**
 * The value of the step variable in an initial state. It has no argument tuple, so it differs from
 * every action.
 */
const initialStep = '<<"Init">>';

/** The value of the step variable after this step, in the form that SimulationReader parses. */
const stepText = ({ action, args }: ActionInstance): string =>
  `<<"${action}", <<${args.join(', ')}>>>>`;

/**
 * Generates a name for each instance (an action with one combination of arguments), such as
 * `Send__1`, with enough underscores to avoid the spec's own names.
 */
function labelNames(spec: SpecBehaviour, instances: readonly ActionInstance[]): string[] {
  const usedNames = new Set([
    ...spec.declarations.operators.map(({ name }) => name),
    ...spec.declarations.constants,
    ...spec.declarations.variables,
  ]);
  for (let separator = '__'; ; separator += '_') {
    const counts = new Map<string, number>();
    const names = instances.map(({ action }) => {
      const count = (counts.get(action) ?? 0) + 1;
      counts.set(action, count);
      return `${action}${separator}${count}`;
    });
    if (!names.some((name) => usedNames.has(name))) return names;
  }
}

const instanceFormula = ({ calls }: ActionInstance): string =>
  calls.length === 1 ? calls[0]! : `(${calls.join(' \\/ ')})`;

/**
 * With `simulation`, the wrapper also has a variable that records the action of the last step.
 *
 * With `crossesBound`, the cfg's constraints become guards of every action. TLC then dumps the steps
 * that cross the bound, which it otherwise drops, and evaluates no action in the states beyond it.
 * Such a wrapper checks no property, unless `keepsChecks` is set.
 */
export function wrap(
  spec: SpecBehaviour,
  evaluated: EvaluatedArguments,
  cfg: Cfg,
  options: WrapOptions = {},
): Wrapper {
  const constraints = options.crossesBound ? [...cfg.constraints, ...cfg.actionConstraints] : [];
  const guard = options.crossesBound ? `(${isWithinBound} = TRUE) /\\ ` : '';
  const names = labelNames(spec, evaluated.instances);
  const modelValues = undeclaredModelValues(spec.declarations, cfg, evaluated.modelValues);
  const stepVariableName = options.simulation ? stepVariable : undefined;
  if (stepVariableName !== undefined && spec.declarations.variables.includes(stepVariableName)) {
    const message = `the spec has a variable ${stepVariableName}`;
    throw new SpecError('name-clash', message, 'Rename the variable: bisim needs that name.');
  }
  const actions = evaluated.instances.map((instance, index) => {
    const name = names[index] ?? '';
    const stepAssignment =
      stepVariableName === undefined ? '' : ` /\\ ${stepVariableName}' = ${stepText(instance)}`;
    // `TRUE /\` keeps TLC from labelling the step with the name of the inner action.
    return `${name} == TRUE /\\ ${guard}${instanceFormula(instance)}${stepAssignment}`;
  });
  if (options.crossesBound) {
    const variables = spec.declarations.variables.join(', ');
    actions.unshift(
      `${boundMarker} ==`,
      // IF makes TLC reject a model value, which would be neither within the bound nor beyond it.
      `  /\\ BisimTlc!TLCSet(${boundRegister}, IF ${constraints.join(' /\\ ')} THEN TRUE ELSE FALSE)`,
      `  /\\ ${isWithinBound} = FALSE`,
      `  /\\ UNCHANGED <<${variables}>>`,
    );
  }
  const standardModules = new Set(
    modulesForValues(evaluated.instances.flatMap(({ args }) => args)),
  );
  // TLC evaluates no ASSUME in a simulation.
  const confirms = evaluated.needsConfirmation && !options.simulation;
  const text = [
    `---- MODULE ${moduleName} ----`,
    `EXTENDS ${[spec.declarations.module, ...standardModules].join(', ')}`,
    ...(modelValues.length > 0 ? [`CONSTANTS ${modelValues.join(', ')}`] : []),
    ...(stepVariableName === undefined ? [] : [`VARIABLE ${stepVariableName}`]),
    // Extending TLC would conflict with a spec that has its own `Any` or `ToString`.
    ...(confirms || options.crossesBound ? ['BisimTlc == INSTANCE TLC'] : []),
    ...definitionsOf(spec.disjuncts),
    ...actions,
    'BisimNext ==',
    ...[...(options.crossesBound ? [boundMarker] : []), ...names].map((name) => `  \\/ ${name}`),
    stepVariableName === undefined
      ? `BisimInit == ${spec.init}`
      : `BisimInit == ${spec.init} /\\ ${stepVariableName} = ${initialStep}`,
    ...specLines(spec, stepVariableName),
    ...(confirms ? confirmationLines(spec, 'BisimTlc!PrintT') : []),
    '====',
    '',
  ].join('\n');
  return {
    module: { name: moduleName, text },
    cfg: wrapperCfg(spec, searchedCfg(cfg, options), modelValues),
    ...labelLookups(names, evaluated.instances),
    ...(stepVariableName === undefined ? {} : { stepVariable: stepVariableName }),
  };
}

function searchedCfg(cfg: Cfg, { crossesBound, keepsChecks }: WrapOptions): Cfg {
  if (!crossesBound) return cfg;
  if (keepsChecks) return { ...cfg, constraints: [], actionConstraints: [] };
  return { ...withoutSearchSections(withoutChecks(cfg)), checkDeadlock: false };
}

/**
 * For `WF_v(Next)`, TLC evaluates Next and ENABLED Next again on every edge. Under `[][Next]_v`,
 * each step that changes v is a step of Next, so one ENABLED for each state is enough.
 */
function cheaperFairness(text: string, { next, subscript }: SpecBehaviour): string {
  if (text !== `WF_${subscript}(${next})`) return text;
  return `([]<>(~ENABLED <<${next}>>_${subscript})) \\/ ([]<><<TRUE>>_${subscript})`;
}

function specLines(spec: SpecBehaviour, stepVariableName: string | undefined): string[] {
  if (spec.fairness.length === 0 || spec.subscript === undefined) return [];
  // TLC warns of variables that the subscript lacks.
  const variables =
    stepVariableName === undefined ? spec.subscript : `<<${spec.subscript}, ${stepVariableName}>>`;
  const fairness =
    stepVariableName === undefined
      ? spec.fairness.map((text) => cheaperFairness(text, spec))
      : spec.fairness;
  const fairnessLines = fairness.map((text) => `  /\\ (${text})`);
  return [
    'BisimSpec ==',
    '  /\\ BisimInit',
    `  /\\ [][BisimNext]_(${variables})`,
    ...fairnessLines,
  ];
}

function wrapperCfg(spec: SpecBehaviour, cfg: Cfg, modelValues: readonly string[]): string {
  const { specification: _s, init: _i, next: _n, constants, ...rest } = cfg;
  const assignedNames = new Set(constants.map(({ name }) => name));
  const modelValueAssignments = modelValues
    .filter((name) => !assignedNames.has(name))
    .map((name) => ({ name, kind: '=' as const, value: name }));
  const hasFairness = spec.fairness.length > 0 && spec.subscript !== undefined;
  return formatCfg({
    ...rest,
    constants: [...constants, ...modelValueAssignments],
    ...(hasFairness ? { specification: 'BisimSpec' } : { init: 'BisimInit', next: 'BisimNext' }),
  });
}

function labelLookups(
  names: readonly string[],
  instances: readonly ActionInstance[],
): Pick<Wrapper, 'label' | 'labels' | 'instance'> {
  const table = new ValueTable();
  const byName = new Map<string, { instance: ActionInstance; label: EdgeLabel }>();
  for (const [index, instance] of instances.entries()) {
    const args = instance.args.map((arg) => table.value(table.parse(arg)));
    const label = { action: instance.action, args };
    byName.set(names[index] ?? '', { instance, label });
  }
  return {
    labels: [...byName.values()].map(({ label }) => label),
    instance: (text) => byName.get(text)?.instance,
    label: (text) => {
      const found = byName.get(text);
      if (found) return found.label;
      if (text === boundMarker) return { action: boundMarker, args: [] };
      const message = `TLC labels an edge "${text}", which is not an action of the model`;
      throw new SpecError(
        'unnamed-action',
        message,
        'Report this with the spec: the generated module is at fault.',
      );
    },
  };
}
