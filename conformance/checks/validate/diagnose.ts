// Uses TLC to find out why a recorded trace is not a behaviour of the spec. The trace is run again
// up to the rejected event, in a generated module with extra definitions. At that point TLC prints:
// - the state;
// - the first false guard (conjunct) of the recorded action;
// - the states that the action leads to (its results);
// - the enabled steps;
// - the other steps that would change the variables as recorded (`fits`).
//
// An event may consist of several steps of the spec. A plan holds the numbered action calls of the
// events, and their shapes, which say how an event constrains each variable.
//
// The extra definitions do not change how many events match. They come before the module's own
// steps, one of which may make TLC fail, and the output that is least likely to fail is printed
// first. A diagnosis never changes a verdict, and one that fails still reports its partial
// findings.

import { unlessThrown } from '../../base/errors/attempt.ts';
import { fromTla } from '../../tla/engine/entry/values.ts';
import { patternOf } from '../../project/recording/pattern.ts';
import { formatDisjunctCall } from '../../tla/spec/actions.ts';
import { bodyInRoot } from '../../tla/spec/instanceBody.ts';
import { loadSyntax, type SpecSource } from '../../tla/spec/loadSpec.ts';
import type { RouteLayer } from '../../tla/spec/routes.ts';
import { readSources, type TextAt } from '../../tla/spec/sourceText.ts';
import { spanLocation, spanOf, type SpecSyntax } from '../../tla/spec/syntax.ts';
import { child, type XmlElement } from '../../tla/spec/xml.ts';
import { oneLine } from '../../tla/transitions/explainStep.ts';
import type { TlcLocation, TlcResult } from '../../tla/tlc/result.ts';
import { nearest } from '../../tla/value/rowDifference.ts';
import { ValueTable } from '../../tla/value/table.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import { runGeneratedModule, type TlcContext } from './batch.ts';
import { differenceOf, matcherOf, variableDiffs } from './matching.ts';
import {
  bareRejection,
  type FalseGuard,
  type NamedCall,
  type Rejection,
  type VariableDiff,
} from './rejection.ts';
import { unescapeStrings } from './tlaText.ts';
import { routeLines, traceModule, type ModuleExtension } from './traceModule.ts';
import {
  argumentTexts,
  type PlannedCall,
  type PlannedEvent,
  type PlannedTrace,
  type TracePlan,
} from './tracePlan.ts';
import { quotedSpan } from '../../tla/modules/origin.ts';

// A false guard is found from the prefixes of an action's definition: `A1`, `A1 /\ A2`, …, also
// inside its quantifiers and LETs. The first prefix that is not ENABLED ends in that guard. Each
// prefix consists of the spec's own text, so it has the spec's meaning, and no conjunct is
// evaluated unless those before it are true.

interface Guard {
  /** The last conjunct of the prefix, as the spec writes it, on one line. */
  readonly text: string;
  readonly location: TlcLocation;
  /** The whole prefix, as TLA+ text over the action's parameters. */
  readonly formula: string;
}

/** Limits the size of the generated module for actions with hundreds of conjuncts. */
const guardsMax = 80;

class GuardReader {
  readonly #syntax: SpecSyntax;
  readonly #text: TextAt;

  constructor(syntax: SpecSyntax, text: TextAt) {
    this.#syntax = syntax;
    this.#text = text;
  }

  static async load(options: SpecSource): Promise<GuardReader> {
    const syntax = await loadSyntax(options);
    return new GuardReader(syntax, await readSources({ ...options, names: syntax.modules }));
  }

  /** Returns the action's guards in source order, or none if its definition cannot be split. */
  guardsOf(action: string): readonly Guard[] {
    const syntax = this.#syntax;
    const imported = syntax.visible.filter(({ name }) => name.endsWith(`!${action}`));
    const definition = syntax.named(action) ?? (imported.length === 1 ? imported[0] : undefined);
    const body = definition && bodyInRoot(syntax, definition);
    if (body?.name === 'SubstInNode') return [];
    return body === undefined ? [] : this.#prefixes(body).slice(0, guardsMax);
  }

  #parenthesized(expression: XmlElement): string {
    return `(${this.#text(spanOf(expression))})`;
  }

  #displayText(expression: XmlElement): string {
    return oneLine(this.#text(quotedSpan(spanOf(expression))));
  }

  #prefixes(expression: XmlElement): Guard[] {
    if (expression.name === 'LetInNode') return this.#letPrefixes(expression);
    const operator = this.#syntax.operator(expression)?.name;
    if (operator === '$ConjList' || operator === '\\land')
      return this.#conjunctionPrefixes(expression);
    if (operator === '$BoundedExists') return this.#existsPrefixes(expression);
    const location = spanLocation(spanOf(expression));
    return [
      { text: this.#displayText(expression), location, formula: this.#parenthesized(expression) },
    ];
  }

  #conjunctionPrefixes(expression: XmlElement): Guard[] {
    const found: Guard[] = [];
    let before = '';
    for (const each of this.#syntax.operands(expression)) {
      for (const guard of this.#prefixes(each)) {
        found.push({ ...guard, formula: `${before}${guard.formula}` });
      }
      before += `${this.#parenthesized(each)}\n/\\ `;
    }
    return found;
  }

  #existsPrefixes(expression: XmlElement): Guard[] {
    const [body] = this.#syntax.operands(expression);
    const binders = this.#syntax.binders(expression);
    const location = spanLocation(spanOf(expression));
    if (body === undefined || binders === undefined) {
      return [
        { text: this.#displayText(expression), location, formula: this.#parenthesized(expression) },
      ];
    }
    const quantifiers = binders.map(({ names, isTuple, domain }) => {
      const bound = isTuple ? `<<${names.join(', ')}>>` : names.join(', ');
      return `\\E ${bound} \\in ${this.#parenthesized(domain)} :\n`;
    });
    const opening = quantifiers.join('');
    const text = `${this.#displayText(expression).split(' :')[0] ?? ''} : TRUE`;
    return [
      { text, location, formula: `(${opening} TRUE)` },
      ...this.#prefixes(body).map((guard) => ({
        ...guard,
        formula: `(${opening} (${guard.formula}))`,
      })),
    ];
  }

  #letPrefixes(expression: XmlElement): Guard[] {
    const body = child(expression, 'body')?.children[0];
    if (body === undefined) return [];
    const [outer, inner] = [spanOf(expression), spanOf(body)];
    const opening = this.#text({ ...outer, endLine: inner.line, endColumn: inner.column - 1 });
    return this.#prefixes(body).map((guard) => ({
      ...guard,
      formula: `(${opening}\n (${guard.formula}))`,
    }));
  }
}

/**
 * The TLC registers (TLCGet, TLCSet) that count printed items. Their numbers are far above the
 * registers that hold the progress of each trace.
 */
const counterRegisters = {
  states: 1_000_001,
  results: 1_000_002,
  enabled: 1_000_003,
  fits: 1_000_004,
};
const statesMax = 3;
/** The event's guards may hold only after many silent steps. */
const silentStatesMax = 100;
const resultsMax = 20;
const enabledMax = 40;
const matchingStepsMax = 5;

interface DiagnosisRequest {
  readonly plan: TracePlan;
  /** The event that was not matched. */
  readonly event: PlannedEvent;
  /** The number of events that were matched before it. */
  readonly matched: number;
  /** The maximum number of states to print. Default: `statesMax`. */
  readonly printedStatesMax?: number;
  /** The guards of the spec's actions, keyed by action number. */
  readonly guards: ReadonlyMap<number, readonly Guard[]>;
}

/** Ends a diagnostic message, to separate it from anything that the spec itself prints. */
const messageEnd = '"@bisim."';

const printFormula = (head: string, value?: string): string =>
  [`"@bisim ${head}"`, ...(value === undefined ? [] : [value]), messageEnd]
    .map((each) => `BisimPrint(${each})`)
    .join(' /\\ ');

function diagnosisExtension(request: DiagnosisRequest): ModuleExtension {
  const { plan, event, matched, guards, printedStatesMax = statesMax } = request;
  const calls = plan.calls[event.calls - 1] ?? [];
  const isAtStep = (i: number): string => (plan.hasComposedEvents ? `bisimPart = ${i}` : 'TRUE');
  const definitions = [
    `ASSUME BisimResetRegisters({${Object.values(counterRegisters).join(', ')}})`,
    `BisimAtRejection == bisimAt = ${matched}`,
    ...stateLines(request),
    ...calls.flatMap((call, i) => guardLines(call, i, plan, guards)),
    ...resultLines(plan, isAtStep(calls.length - 1), calls.length),
    ...enabledLines(plan),
  ];
  const guardChecks = calls.map((_, i) => `(IF ${isAtStep(i)} THEN BisimGuards${i} ELSE TRUE)`);
  const diagnoseOperator = [
    'BisimDiagnose ==',
    `  /\\ BisimAtRejection /\\ BisimIncrementBelow(${counterRegisters.states}, ${printedStatesMax - 1})`,
    '  /\\ BisimPrintState',
    ...guardChecks.map((text) => `  /\\ ${text}`),
    '  /\\ FALSE',
  ];
  return {
    definitions: [...definitions, ...diagnoseOperator],
    disjuncts: [
      'BisimDiagnose',
      'BisimPrintResults',
      'BisimPrintEnabled',
      'BisimPrintAlternatives',
    ],
  };
}

function stateLines({ plan, event }: DiagnosisRequest): string[] {
  const { variables } = plan.spec.declarations;
  const stepIndex = plan.hasComposedEvents ? 'bisimPart' : '0';
  const shape = plan.shapes[event.shape - 1] ?? [];
  const lines = ['BisimPrintState ==', `  /\\ ${printFormula('state', stepIndex)}`];
  for (const [i, name] of variables.entries())
    lines.push(`  /\\ ${printFormula(`var ${i}`, name)}`);
  let valueIndex = 0;
  for (const [i, kind] of shape.entries()) {
    if (kind === 'unchanged' || kind === 'unconstrained') continue;
    valueIndex += 1;
    if (kind !== 'parts') continue;
    const old = plan.hasComposedEvents
      ? `(IF bisimBase = <<>> THEN ${variables[i]} ELSE bisimBase[${i + 1}])`
      : variables[i];
    const recorded = `BisimEvent[3][${valueIndex}]`;
    lines.push(`  /\\ ${printFormula(`recorded ${i}`, `BisimApplyUpdates(${old}, ${recorded})`)}`);
  }
  return lines;
}

/**
 * Generates an operator that prints the index of the first false guard, and nothing if all guards
 * are true.
 */
function guardLines(
  { action, argsText }: PlannedCall,
  stepIndex: number,
  { model }: TracePlan,
  guards: ReadonlyMap<number, readonly Guard[]>,
): string[] {
  const recordableAction = model.actions.at(action);
  if (recordableAction === undefined) return [`BisimGuards${stepIndex} == TRUE`];
  // The arguments are checked first, because no guard holds for arguments outside the sets that
  // Next quantifies over.
  const checks = [
    { name: 'args', formula: 'TRUE', heading: `outside ${stepIndex}` },
    ...(guards.get(action) ?? []).map(({ formula }, k) => ({
      name: String(k),
      formula: `ENABLED (${formula})`,
      heading: `false ${stepIndex} ${k}`,
    })),
  ];
  const guardDefinitions = checks.flatMap(({ name, formula }) =>
    routeLines(model, recordableAction, { name: `BisimHolds${stepIndex}_${name}`, formula }),
  );
  const ifChain = checks.map(
    ({ name, heading }) =>
      `IF ~ENABLED BisimHolds${stepIndex}_${name}(${argsText}) THEN ${printFormula(heading)} ELSE\n  `,
  );
  return [...guardDefinitions, `BisimGuards${stepIndex} ==\n  ${ifChain.join('')}TRUE`];
}

/**
 * Generates an operator that prints the successor states of the recorded action with the recorded
 * arguments.
 */
function resultLines({ spec }: TracePlan, isAtLastStep: string, stepCount: number): string[] {
  const { variables } = spec.declarations;
  const printNextValues = variables.map(
    (name, i) => `  /\\ ${printFormula(`after ${i}`, `${name}'`)}`,
  );
  return [
    'BisimPrintResults ==',
    `  /\\ BisimAtRejection /\\ ${isAtLastStep}`,
    `  /\\ BisimRunCall(BisimCalls[BisimEvent[1]][${stepCount}])`,
    `  /\\ BisimIncrementBelow(${counterRegisters.results}, ${resultsMax - 1})`,
    `  /\\ ${printFormula('result')}`,
    ...printNextValues,
    '  /\\ FALSE',
  ];
}

function enabledLines({ spec }: TracePlan): string[] {
  const { disjuncts } = spec;
  const actionIndex = (name: string): number =>
    spec.actions.findIndex((each) => each.name === name);
  const tuple = (args: readonly string[]): string => `<<${args.join(', ')}>>`;

  const enabledDefinitions = disjuncts.map((disjunct, i) => {
    const { action, binders, args } = disjunct;
    const quantifiers = binders.map(({ text }) => `\\A ${text} :\n`).join('');
    const printCall = `BisimIncrementBelow(${counterRegisters.enabled}, ${enabledMax - 1}) /\\ ${printFormula(`enabled ${actionIndex(action)}`, tuple(args))}`;
    return `BisimPrintEnabled${i} ==\n ${quantifiers} (IF ENABLED (${formatDisjunctCall(disjunct, args)}) THEN ${printCall} ELSE TRUE)`;
  });
  const alternativeDefinitions = disjuncts.map((disjunct, i) => {
    const { action, binders, args } = disjunct;
    const quantifiers = binders.map(({ text }) => `\\E ${text} :\n`).join('');
    const printCall = `BisimIncrementBelow(${counterRegisters.fits}, ${matchingStepsMax - 1}) /\\ ${printFormula(`fits ${actionIndex(action)}`, tuple(args))}`;
    return `BisimAlternative${i} ==\n ${quantifiers} (${formatDisjunctCall(disjunct, args)}) /\\ BisimMatchesChanges(BisimEvent) /\\ ${printCall} /\\ FALSE`;
  });
  const onlyOnce = `BisimIncrementBelow(${counterRegisters.enabled}, 0)`;
  return [
    ...enabledDefinitions,
    ...alternativeDefinitions,
    // Only the first state lists its enabled steps. After that, the counter exceeds the limit of 0.
    `BisimPrintEnabled == BisimAtRejection /\\ ${onlyOnce} /\\ (IF ${disjuncts.map((_, i) => `BisimPrintEnabled${i}`).join(' /\\ ')} THEN ${printFormula('listed')} /\\ FALSE ELSE FALSE)`,
    `BisimPrintAlternatives == BisimAtRejection /\\ (${disjuncts.map((_, i) => `BisimAlternative${i}`).join(' \\/ ')})`,
  ];
}

/**
 * One diagnostic message that TLC printed: the words of its header line, and the value that
 * follows.
 */
export interface DiagnosticMessage {
  readonly head: readonly string[];
  readonly value: string;
}

function parseMessages({ prints }: Pick<TlcResult, 'prints'>): DiagnosticMessage[] {
  const messages: { head: string[]; value: string }[] = [];
  let current: (typeof messages)[number] | undefined;
  for (const line of prints) {
    const head = /^"@bisim ([a-z0-9 ]+)"$/.exec(line)?.[1];
    if (line === messageEnd) current = undefined;
    else if (current !== undefined) current.value = `${current.value} ${line}`.trim();
    else if (head !== undefined) messages.push((current = { head: head.split(' '), value: '' }));
  }
  return messages;
}

interface DiagnoseOptions extends TlcContext {
  readonly trace: PlannedTrace;
  /** The number of matched events, or -1 if no initial state matches. */
  readonly matched: number;
  /** TLC's error message, if it could not evaluate the step. */
  readonly failure: string | undefined;
  /** Whether to run TLC again. If false, the diagnosis gives only the position of the rejection. */
  readonly shouldRerun: boolean;
}

/** The maximum number of initial states that are searched for the nearest one. */
const initialStatesMax = 100;

/** A pseudo guard index, which means that Next never passes these arguments to the action. */
const argumentsOutOfRange = -1;

export async function diagnose(options: DiagnoseOptions): Promise<Rejection> {
  const { trace, matched, failure } = options;
  const event = trace.events[matched];
  const last = trace.events[matched - 1];
  const baseRejection = {
    ...bareRejection(event, last),
    ...(failure === undefined ? {} : { tlc: extractTlcReason(failure) }),
  };
  if (matched < 0 && options.shouldRerun)
    return { ...baseRejection, ...(await diagnoseInitialState(options)) };
  if (event === undefined || !options.shouldRerun)
    return {
      ...baseRejection,
      incomplete: 'TLC was not run again; validate this trace on its own',
    };
  const guards = await guardsFor(options, event);
  const messagesWithGuards = await runDiagnosis(options, event, guards);
  const messages = messagesWithGuards ?? (await runDiagnosis(options, event, new Map())) ?? [];
  return { ...baseRejection, ...buildRejection(messages, { ...options, event, guards }) };
}

/**
 * Diagnoses a trace that matches no initial state, by finding the initial state nearest to the
 * recorded one and listing the differences.
 */
async function diagnoseInitialState(options: DiagnoseOptions): Promise<Partial<Rejection>> {
  const { plan, model, trace, limits } = options;
  const stepsMax = initialStatesMax;
  const [event] = trace.events;
  if (event === undefined) return {};
  const request = {
    plan,
    event,
    matched: 0,
    guards: new Map(),
    printedStatesMax: initialStatesMax,
  };
  const extension = diagnosisExtension(request);
  const singleTrace = { start: [], events: [event] };
  const tlc = await runGeneratedModule(
    limits,
    traceModule(plan, [singleTrace], { ...model, run: trace, extension, stepsMax }),
  );
  const values = new ValueTable();
  const rows = decodeMessages(values, parseMessages(tlc), plan).states.map(({ row }) => row);
  const { variables } = plan.spec.declarations;
  const recorded: Row = [];
  for (const { values: startValues } of trace.trace.starts)
    for (const [name, value] of startValues)
      recorded[variables.indexOf(name)] = values.intern(value);
  const columns = Int32Array.from(Object.keys(recorded), Number);
  const best = rows[nearest({ values, variables, columns }, recorded, rows)];
  if (best === undefined) return {};
  return {
    states: rows.length,
    state: stateOf(values, variables, best),
    differences: variableDiffs({ values, variables, columns }, recorded, best),
  };
}

/** Extracts the reason from a TLC error message, without TLC's surrounding boilerplate. */
export function extractTlcReason(message: string): string {
  const [, inner] = /exception was a [\w.$]+\s*: ?([\s\S]+)$/.exec(message) ?? [];
  const [reason = ''] = (inner ?? message).split(/\s+TLC was unable to fingerprint/);
  return reason.replace(/\s+/g, ' ').trim();
}

async function guardsFor(
  { plan, limits }: DiagnoseOptions,
  event: PlannedEvent,
): Promise<ReadonlyMap<number, readonly Guard[]>> {
  const reader = await GuardReader.load(limits);
  const calls = plan.calls[event.calls - 1] ?? [];
  const guardsByAction = calls.flatMap(({ action }) => {
    const recordableAction = plan.model.actions.at(action);
    return recordableAction === undefined
      ? []
      : [[action, reader.guardsOf(recordableAction.name)] as const];
  });
  return new Map(guardsByAction);
}

/**
 * Runs the diagnosis module and returns its messages. Returns undefined if TLC rejects the module,
 * which happens when a guard is not valid outside its definition.
 */
async function runDiagnosis(
  { plan, model, trace, matched, limits, stepsMax }: DiagnoseOptions,
  event: PlannedEvent,
  guards: ReadonlyMap<number, readonly Guard[]>,
): Promise<readonly DiagnosticMessage[] | undefined> {
  const printedStatesMax = plan.rules.silent.length > 0 ? silentStatesMax : statesMax;
  const extension = diagnosisExtension({ plan, event, matched, guards, printedStatesMax });
  const singleTrace = { start: trace.start, events: trace.events.slice(0, matched + 1) };
  const tlc = await runGeneratedModule(
    limits,
    traceModule(plan, [singleTrace], { ...model, run: trace, extension, stepsMax }),
  );
  return tlc.kind === 'parse' || tlc.kind === 'config' ? undefined : parseMessages(tlc);
}

interface DiagnosisContext extends DiagnoseOptions {
  readonly event: PlannedEvent;
  readonly guards: ReadonlyMap<number, readonly Guard[]>;
}

/** A state, or a result of the action, as one `ValueTable` ID per variable. */
type Row = number[];

interface DiagnosedState {
  readonly stepIndex: number;
  readonly row: Row;
  readonly recorded: Map<number, number>;
  falseGuard: readonly [stepIndex: number, guard: number] | undefined;
}

interface DiagnosisOutput {
  readonly states: readonly DiagnosedState[];
  readonly results: readonly Row[];
  readonly calls: Readonly<Record<'enabled' | 'fits', readonly NamedCall[]>>;
}

function decodeMessages(
  values: ValueTable,
  messages: readonly DiagnosticMessage[],
  plan: TracePlan,
): DiagnosisOutput {
  const states: DiagnosedState[] = [];
  const results: Row[] = [];
  const calls: Record<'enabled' | 'fits', NamedCall[]> = { enabled: [], fits: [] };
  /** Several candidate states may print the same call, so duplicates are dropped. */
  const seenCalls = new Set<string>();
  for (const { head, value } of messages) {
    const [kind, first, second] = head;
    const id =
      value === ''
        ? undefined
        : unlessThrown(ValueError, () => values.parse(unescapeStrings(value)));
    const state = states.at(-1);
    if (kind === 'state') {
      states.push({
        stepIndex: Number(value),
        row: [],
        recorded: new Map(),
        falseGuard: undefined,
      });
    } else if (kind === 'result') results.push([]);
    else if (kind === 'false' && state) state.falseGuard = [Number(first), Number(second)];
    else if (kind === 'outside' && state) state.falseGuard = [Number(first), argumentsOutOfRange];
    else if (id === undefined) continue;
    else if (kind === 'var' && state) state.row[Number(first)] = id;
    else if (kind === 'recorded' && state) state.recorded.set(Number(first), id);
    else if (kind === 'after') results.at(-1)![Number(first)] = id;
    else if (kind === 'enabled' || kind === 'fits') {
      const call = [kind, first, id].join(' ');
      if (!seenCalls.has(call)) calls[kind].push(namedCall(values, id, plan, Number(first)));
      seenCalls.add(call);
    }
  }
  return { states, results, calls };
}

function buildRejection(
  messages: readonly DiagnosticMessage[],
  options: DiagnosisContext,
): Partial<Rejection> {
  const values = new ValueTable();
  const { states, results, calls } = decodeMessages(values, messages, options.plan);
  // The state that got furthest through the steps and guards of the event is the most informative.
  const best = states.reduce<DiagnosedState | undefined>(
    (a, b) => (a && isAtLeastAsFar(a, b) ? a : b),
    undefined,
  );
  if (best === undefined) return { incomplete: 'TLC could not evaluate the diagnosis' };
  const { variables } = options.plan.spec.declarations;
  const state = stateOf(values, variables, best.row);
  const falseGuard = falseGuardOf(best, options);
  const differences = falseGuard === undefined ? differencesOf(values, best, results, options) : [];
  // TLC lists the steps of the first state only, and stops at one that it cannot evaluate.
  const isListed = messages.some(({ head }) => head[0] === 'listed');
  const isUnknown =
    calls.enabled.length === 0 && !(isListed && best.row.join() === states[0]!.row.join());
  const fits = calls.fits.filter((call) => !isRecordedCall(call, options.event));
  return {
    // Count distinct states, because TLC evaluates a state a second time to report where it failed.
    states: new Set(states.map(({ row }) => row.join(' '))).size,
    state,
    ...calls,
    ...(isUnknown && { unlisted: options.plan.listActions().map(({ name }) => name) }),
    fits,
    ...(falseGuard === undefined ? {} : { falseGuard }),
    differences,
    ...(falseGuard &&
      states.length >= silentStatesMax && {
        incomplete: `only the first ${silentStatesMax} states were examined`,
      }),
  };
}

function stateOf(
  values: ValueTable,
  variables: readonly string[],
  row: Row,
): Record<string, string> {
  return Object.fromEntries(
    variables.flatMap((name, i) => {
      const id = row[i];
      return id === undefined ? [] : [[name, values.format(id)]];
    }),
  );
}

/**
 * Whether this is the call that the event itself records, which is not worth suggesting as an
 * alternative.
 */
function isRecordedCall({ action, args }: NamedCall, { event }: PlannedEvent): boolean {
  const recorded = argumentTexts(event);
  const hasSameArguments = Object.entries(args).every(
    ([name, value]) => (recorded[name] ?? value) === value,
  );
  return event.actions.includes(action) && hasSameArguments;
}

/** Ranks a state by its step of the event, and then by the number of guards that held in it. */
const progressScore = ({ stepIndex, falseGuard }: DiagnosedState): number =>
  stepIndex * 1000 + (falseGuard === undefined ? 999 : falseGuard[1]);
const isAtLeastAsFar = (a: DiagnosedState, b: DiagnosedState): boolean =>
  progressScore(a) >= progressScore(b);

function namedCall(values: ValueTable, id: number, plan: TracePlan, action: number): NamedCall {
  const { name, params } = plan.spec.actions[action] ?? { name: '', params: [] };
  const args = values.value(id);
  const texts = Array.isArray(args)
    ? args.map((each) => values.format(values.intern(each as never)))
    : [];
  const named = params.map((param, i) => [param, texts[i] ?? ''] as const);
  return { action: name, args: Object.fromEntries(named) };
}

function falseGuardOf(
  { falseGuard }: DiagnosedState,
  options: DiagnosisContext,
): FalseGuard | undefined {
  if (falseGuard === undefined) return undefined;
  const [stepIndex, index] = falseGuard;
  const action = options.plan.calls[options.event.calls - 1]?.[stepIndex]?.action ?? 0;
  if (index === argumentsOutOfRange) return argumentDomainGuard(action, options);
  const guard = options.guards.get(action)?.[index];
  if (guard === undefined) return undefined;
  const { text, location } = guard;
  return { action: options.model.actions.at(action)?.name ?? '', text, ...location };
}

/** Describes, as a false guard, the conditions that Next places on the action's arguments. */
function argumentDomainGuard(actionNumber: number, { model }: DiagnosisContext): FalseGuard {
  const { name, params, routes } = model.actions.at(actionNumber)!;
  const text = (expression: XmlElement): string => model.text(spanOf(expression));
  const conditionsOf = (layer: RouteLayer): string[] => {
    if (layer.kind === 'siblings') return layer.before.map(text);
    if (layer.kind === 'condition') return [`${layer.holds ? '' : '~'}(${text(layer.expression)})`];
    if (layer.kind !== 'argument') return [];
    const { bound, operand, index } = layer;
    return [
      bound ? `${bound.name} \\in ${text(bound.domain)}` : `${params[index]} = ${text(operand!)}`,
    ];
  };
  const alternatives = routes.map(({ path }) => path.flatMap(conditionsOf).join(' /\\ '));
  return {
    action: name,
    text: oneLine(alternatives.join(' \\/ ')),
    ...spanLocation(spanOf(routes[0]!.expression)),
  };
}

/**
 * Compares the recorded values with the action's nearest result, in the variables that the event
 * constrains.
 */
function differencesOf(
  values: ValueTable,
  best: DiagnosedState,
  results: readonly Row[],
  { plan, event }: DiagnosisContext,
): VariableDiff[] {
  if (results.length === 0) return [];
  const { variables } = plan.spec.declarations;
  const shape = plan.shapes[event.shape - 1] ?? [];
  const recorded: Row = [];
  const columns: number[] = [];
  for (const [i, kind] of shape.entries()) {
    const id = recordedId(values, best, event, { kind, column: i, name: variables[i] ?? '' });
    if (id === undefined) continue;
    recorded[i] = id;
    columns.push(i);
  }
  const completeResults = results.filter((row) => columns.every((i) => row[i] !== undefined));
  const comparison = { values, variables, columns: Int32Array.from(columns) };
  const expected = completeResults[nearest(comparison, recorded, completeResults)];
  if (expected === undefined) return [];
  const patternDifferences = variables.flatMap((name, i) => {
    const [change, id] = [event.event.changed?.get(name), expected[i]];
    if (shape[i] !== 'pattern' || change?.kind !== 'is' || id === undefined) return [];
    const [pattern, value] = [patternOf(change.value), fromTla(values.value(id))];
    return matcherOf(pattern)(value) ? [] : [differenceOf(name, pattern, value)];
  });
  return [...variableDiffs(comparison, recorded, expected), ...patternDifferences];
}

function recordedId(
  values: ValueTable,
  { row, recorded }: DiagnosedState,
  { event }: PlannedEvent,
  variable: { kind: string; column: number; name: string },
): number | undefined {
  if (variable.kind === 'unchanged') return row[variable.column];
  if (variable.kind === 'parts') return recorded.get(variable.column);
  const change = event.changed?.get(variable.name);
  return variable.kind === 'is' && change?.kind === 'is' ? values.intern(change.value) : undefined;
}
