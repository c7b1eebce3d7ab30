// Compiles a spec and its cfg to the source text of a JavaScript program. This file defines the
// program's entry points and global state; conformance/tla/engine/compile/ compiles the expressions. A
// host, where there is one, gives the spec files, environment variables and TLCGet.

import { type Requirement, findExtraSafetyConjunct } from '../spec/requirements.ts';
import { actionSteps, builtin, type Action, type ActionSteps } from './actionSteps.ts';
import {
  readBehaviour,
  withNestedSafety,
  type Behaviour,
  type Property,
  type Subformula,
} from './behaviour.ts';
import { randomDraw } from './compile/analysis.ts';
import { Compiler, type Declared } from './compile/compiler.ts';
import { NextActions } from './compile/nextActions.ts';
import { UnchangedAnalysis } from './compile/unchanged.ts';
import { StepCheckCompiler } from './compile/stepCheck.ts';
import { Branches, Guards, type GuardUnit, type Probes } from './compile/probes.ts';
import { rootScope, withNames, type ScopeEntry, type Scope } from './compile/scope.ts';
import { compileComposition, compileEnabled } from './compile/innerSearches.ts';
import { SearchCompiler } from './compile/steps.ts';
import { temporalFormula } from './compile/temporal.ts';
import { runtime } from './runtime.ts';
import { CfgMismatch, UnsupportedError } from './errors.ts';
import type { Cfg } from '../spec/cfg.ts';
import type { Definition, SpecSyntax } from '../spec/syntax.ts';
import { instanceResolver } from './resolveInstance.ts';
import { TermReader, writtenOperator, type DefinitionReplacements, type Term } from './term.ts';
import { variableBit } from './variableBit.ts';
import type { PropertyKind, CompiledCode, Leaf, CompiledSpec } from './program.ts';

/** Returns the spec's variables, and the values that the cfg assigns. */
export function declaredIn({ syntax, values }: TermReader) {
  const variables = syntax.visible
    .filter(({ kind }) => kind === 'variable')
    .sort((a, b) => Number(a.id) - Number(b.id));
  return {
    names: variables.map(({ name }) => name),
    declared: { variables: new Map(variables.map(({ id }, i) => [id, i])), values },
  };
}

export class ProgramWriter {
  readonly c: Compiler;
  readonly #variableCount: number;

  constructor(c: Compiler, count: number) {
    this.c = c;
    this.#variableCount = count;
  }

  enterInstances({ instances }: Subformula, scope: Scope): Scope {
    return instances.reduce((inside, each) => this.c.enterInstance(each, inside), scope);
  }

  defineExpression(name: string, expression: () => string, params: readonly string[] = []): string {
    const { code } = this.c;
    code.defineFunction(name, params, () => code.add(`return ${expression()};`));
    return name;
  }

  definePredicate(name: string, part: Subformula, isNext: boolean): void {
    this.defineExpression(name, () =>
      this.c.truth(part.term, this.enterInstances(part, { ...rootScope, isNext })),
    );
  }

  /**
   * Defines a function for the value of a VIEW or a SYMMETRY in the next state, if the cfg has one.
   */
  defineValue(name: string, property: Property | undefined): void {
    this.defineExpression(name, () =>
      property ? this.c.value(property.term, { ...rootScope, isNext: true }) : '',
    );
  }

  defineSearch(
    name: string,
    parts: readonly Subformula[],
    isNext: boolean,
    method: 'writeSolutions' | 'writeCompletions' = 'writeSolutions',
    nextActions?: NextActions,
  ): void {
    const { c } = this;
    const search = new SearchCompiler(c);
    search.nextActions = nextActions;
    const searchScope = { ...rootScope, isNext, isSearching: true };
    c.code.defineFunction(name, [], () => {
      const [part, ...others] = parts;
      if (part === undefined)
        throw new UnsupportedError('a specification without an initial predicate');
      if (others.length === 0)
        return search[method](part.term, this.enterInstances(part, searchScope));
      if (parts.some(({ instances }) => instances.length > 0))
        throw new UnsupportedError('initial predicates of several modules');
      const args = parts.map(({ term }) => term);
      search[method](builtin('\\land', args, part.term.span), searchScope);
    });
  }

  defineTemporal({ fairness, temporal: properties }: Behaviour): string {
    const { c } = this;
    // Such a formula would draw other values than the step on which it is evaluated.
    const random = [...fairness, ...properties].find(({ term }) =>
      c.analysis.dependencies(term).free.has(randomDraw),
    );
    if (random) throw new UnsupportedError('RandomElement in a temporal formula', random.term.span);
    const formulas = (parts: readonly Subformula[]): string =>
      parts
        .map((part) => temporalFormula(c, part.term, this.enterInstances(part, rootScope)))
        .join(', ');
    c.code.defineFunction('temporal', [], () => {
      c.code.add('const atoms = [];');
      c.code.add(
        `return { atoms, fairness: [${formulas(fairness)}], properties: [${formulas(properties)}] };`,
      );
    });
    return 'temporal';
  }

  /**
   * Defines one function per action, and returns their names. Each function takes one filter per
   * argument, which restricts the values that the argument may take.
   */
  defineActions(
    actions: readonly ActionSteps[],
    guards?: Guards,
    probes?: Probes,
  ): readonly string[] {
    const { c } = this;
    const search = new SearchCompiler(c, undefined, guards, probes);
    return actions.map(({ filters, term }, number) => {
      const js = filters.map(() => c.code.fresh('p'));
      const names = filters.map(({ id }, i): [string, ScopeEntry] => [
        id,
        { kind: 'value', js: js[i]!, isNext: false, isRigid: true },
      ]);
      const scope = withNames({ ...rootScope, isSearching: true }, names);
      // With probes, the caller is explaining a given step, and may have assigned some variables of
      // the next state already.
      const method = probes === undefined ? 'writeSolutions' : 'writeCompletions';
      c.code.defineFunction(`action${number}`, js, () => {
        if (c.branches !== undefined) c.code.add('branchCount = 0;');
        search[method](term, scope);
      });
      return `action${number}`;
    });
  }

  /**
   * Defines a function that finds the action of Next that allows a given step. Returns the actions
   * into which Next was split.
   */
  defineStepCheck(name: string, next: Subformula | undefined): readonly Leaf[] {
    const { c } = this;
    const stepCheck = new StepCheckCompiler(c);
    c.code.defineFunction(name, ['only'], () => {
      if (next !== undefined) stepCheck.writeMatch(next.term, this.enterInstances(next, rootScope));
    });
    return stepCheck.leaves;
  }

  /**
   * Assembles the program. Besides `exported`, the program returns these functions:
   * - `set`, `setStep` and `forEachVariable` load the current state, a whole step, and the next state.
   * - `listen`, `setListener` and `watch` register the callbacks for found states, probes and
   *   guards.
   * - `place` and `lastTried` return the source position and the action in which an error occurred.
   */
  finish(exported: readonly string[]): CompiledCode {
    const { c } = this;
    const indexes = Array.from({ length: this.#variableCount }, (_, i) => i);
    const variableList = (letter: string): string =>
      indexes.map((i) => `${letter}${i}`).join(', ') || letter;
    const forEachVariable = (line: (i: number) => string): string => indexes.map(line).join(' ');
    // An error in the filter of a lazy set occurs only when a state that holds the set is stored.
    const listValues = c.trackedSpans === undefined ? '' : 'next.forEach(hashOf); ';
    const text = [
      '"use strict";',
      `const { ${Object.keys(runtime).join(', ')} } = runtime;`,
      ...c.literals.map((_, i) => `const k${i} = literals[${i}];`),
      ...c.objects.map((_, i) => `const d${i} = objects[${i}];`),
      // s0, s1, … hold the current state, and n0, n1, … the next. They use `var`, because every use
      // of a `let` would check that it is initialized.
      `var ${variableList('s')}, ${variableList('n')}, onFound, currentAction = 0;`,
      `function found() { ${forEachVariable((i) => `if (n${i} === undefined) throwUnassigned(${i}); next[${i}] = n${i};`)} ${listValues}onFound(currentAction); }`,
      `function set(now) { maybeChanged = -1; ${forEachVariable((i) => `s${i} = now[${i}]; n${i} = undefined;`)} }`,
      `function saveState(isNext) { maybeChanged = -1; const all = [${variableList('s')}, ${variableList('n')}]; if (isNext) { ${forEachVariable((i) => `s${i} = n${i};`)} } ${forEachVariable((i) => `n${i} = undefined;`)} return all; }`,
      `function restoreState(all) { [${variableList('s')}, ${variableList('n')}] = all; }`,
      // For a given step, `maybeChanged` has the bits of the variables that may have changed, and
      // `surelyChanged` the bits of those that certainly have.
      'var maybeChanged = -1, surelyChanged = 0; const changedKeys = new ChangedKeys();',
      `function recordChange(bit, old, value) { maybeChanged |= bit; if (hashesDiffer(old, value)) { surelyChanged |= bit; changedKeys.add(bit, old, value); } }`,
      `function setStep(now, next) { triedLeaf = 0; maybeChanged = 0; surelyChanged = 0; changedKeys.clear(); let s, n; ${forEachVariable((i) => `s${i} = s = now[${i}]; n${i} = n = next[${i}]; if (s !== n) recordChange(${variableBit(i)}, s, n);`)} }`,
      'var triedLeaf = 0; function lastTried() { return triedLeaf; }',
      'function listen(to) { onFound = to; }',
      `function assign(all) { ${forEachVariable((i) => `n${i} = all[${i}];`)} } function assigned() { return [${variableList('n')}]; }`,
      'var listener; function setListener(to) { listener = to; }',
      'var onGuard = (number, holds) => holds; function watch(to) { onGuard = to; }',
      'var branchTrail = [], branchCount = 0; function takenBranches() { return branchTrail.slice(0, branchCount); }',
      'var seed = 0; function withSeed(own, draw) { const outer = seed; seed = own; try { return draw(); } finally { seed = outer; } }',
      'let lastPosition = -1; let failedPosition = -1;',
      // `lastValues` has the latest value at each position. Recursion overwrites those, so the
      // values of the operands are also retained until their expression is complete.
      'const lastValues = new Map(); let operandValues = new Map(), failedOperands = [];',
      'function trackPosition(position, evaluate) { const outer = operandValues; operandValues = new Map(); try { const value = evaluate(); outer.set(position, value); lastValues.delete(position); lastValues.set(position, value); return value; } catch (error) { if (failedPosition < 0) { failedPosition = position; failedOperands = operandValues; } throw error; } finally { operandValues = outer; } }',
      'function trackedValues() { return [...lastValues, ...failedOperands]; }',
      'function place() { return failedPosition < 0 ? lastPosition : failedPosition; }',
      `const exceptTried = new Uint8Array(${c.exceptSpans.length}), exceptApplied = exceptTried.slice();`,
      'function exceptUpdate(i) { return { isTried: exceptTried[i] > 0, isApplied: exceptApplied[i] > 0 }; }',
      c.code.text,
      `return { set, setStep, assign, listen, setListener, watch, takenBranches, place, trackedValues, lastTried, exceptUpdate, ${exported.join(', ')} };`,
    ].join('\n');
    return { text, literals: c.literals, objects: c.objects };
  }
}

const noSpan = { module: '', line: 0, column: 0, endLine: 0, endColumn: 0 };

function compilerFor(syntax: SpecSyntax, declared: Declared): Compiler {
  const c = new Compiler(declared);
  c.isVariable = (id) => syntax.definition(id)?.kind === 'variable';
  c.compileComposition = (actions, scope) => compileComposition(c, actions, scope);
  c.compileEnabled = (action, scope) => compileEnabled(c, action, scope);
  return c;
}

/** Creates the objects needed to compile any part of a spec under a cfg. */
export function writerFor(syntax: SpecSyntax, cfg: Cfg, replacements?: DefinitionReplacements) {
  return writerWith(new TermReader(syntax, cfg.constants, replacements));
}

/** Like `writerFor`, for a search: it gives up the form of each INSTANCE for faster code. */
export function searchWriterFor(
  syntax: SpecSyntax,
  cfg: Cfg,
  replacements?: DefinitionReplacements,
) {
  return writerWith(new TermReader(syntax, cfg.constants, replacements, instanceResolver(syntax)));
}

export function writerWith(reader: TermReader) {
  const { names: variables, declared } = declaredIn(reader);
  const c = compilerFor(reader.syntax, declared);
  return { reader, variables, c, writer: new ProgramWriter(c, variables.length) };
}

/**
 * Compiles functions `constant0`, `constant1` and so on, which return the values of constants and
 * constant definitions.
 */
export function writeConstants(
  syntax: SpecSyntax,
  cfg: Cfg,
  names: readonly string[],
): CompiledCode {
  const { reader, c, writer } = writerFor(syntax, cfg);
  const exported = names.map((name, i) => {
    const definition = syntax.named(name);
    if (definition === undefined) throw new UnsupportedError(`${name}, which is not defined`);
    const term = reader.apply(definition, [], noSpan);
    return writer.defineExpression(`constant${i}`, () => c.value(term, rootScope));
  });
  return writer.finish(exported);
}

/**
 * Compiles functions `holds0`, `holds1` and so on, which evaluate the cfg's properties on a `Lasso`:
 * a behaviour that ends in a loop.
 */
export function writeProperties(syntax: SpecSyntax, cfg: Cfg) {
  const { reader, variables, c, writer } = writerFor(syntax, cfg);
  c.hasLasso = true;
  c.code.addTopLevel('var lasso;');
  const exported = cfg.properties.map((name, i) => {
    const term = reader.namedInCfg(name);
    if (term === undefined) throw new CfgMismatch(`${name}, which the cfg names`);
    c.code.defineFunction(`holds${i}`, ['behaviour'], () => {
      c.code.add('lasso = behaviour;');
      c.code.add(`return ${c.truth(term, rootScope)};`);
    });
    return `holds${i}`;
  });
  return { ...writer.finish(exported), variables };
}

/** Compiles a function `alias`, which evaluates the cfg's ALIAS on a step. It needs a host. */
export function writeAlias(syntax: SpecSyntax, cfg: Cfg) {
  const { reader, variables, c, writer } = writerFor(syntax, cfg);
  const term = reader.namedInCfg(cfg.alias ?? '');
  if (term === undefined || writtenOperator(term)?.params.length !== 0)
    throw new CfgMismatch(`${cfg.alias}, which the cfg names`);
  c.hasHost = true;
  writer.defineExpression('alias', () => c.compileUncached(term, rootScope));
  return { ...writer.finish(['alias']), variables };
}

export interface TermOptions {
  /**
   * Whether to evaluate the term, or enumerate the states that it allows as an initial predicate or
   * action. A completion is an action for which some variables already have their next values.
   */
  readonly mode: 'value' | 'init' | 'step' | 'completion';
  /** The ids of the term's free parameters. */
  readonly params?: readonly string[];
}

/** Compiles one term to a function `run`. */
export function writeTerm(
  syntax: SpecSyntax,
  declared: Declared,
  term: Term,
  { mode, params = [] }: TermOptions,
): CompiledCode {
  const c = compilerFor(syntax, declared);
  const writer = new ProgramWriter(c, declared.variables.size);
  const js = params.map(() => c.code.fresh('p'));
  const scope = withNames(
    rootScope,
    params.map((id, i) => [id, { kind: 'value', js: js[i]!, isNext: false, isRigid: true }]),
  );
  if (mode === 'value') writer.defineExpression('run', () => c.value(term, scope), js);
  else {
    const method = mode === 'completion' ? 'writeCompletions' : 'writeSolutions';
    writer.defineSearch('run', [{ term, instances: [] }], mode === 'init', method);
  }
  return writer.finish(['run']);
}

/**
 * State predicates are evaluated in the next state, because that is where a search stores the state
 * that it has just found.
 */
export const statePredicateKinds: ReadonlySet<string> = new Set([
  'invariants',
  'initialProperties',
  'constraints',
]);

export interface WriteOptions {
  /** Also compiles the step checker, which finds the action that allows a given step. */
  readonly withStepCheck: boolean;
  /** Whether the spec may use files, environment variables and TLCGet. */
  readonly hasHost: boolean;
  /** Also compiles the temporal formulas. A program with a host always has them. */
  readonly withTemporal?: boolean;
  readonly withNestedSafety?: boolean;
  readonly refusesLate?: boolean;
  /** Finds successors in the order in which TLC does. */
  readonly inTlcOrder?: boolean;
  /** The definitions that a variant of the spec replaces. */
  readonly replacements: DefinitionReplacements | undefined;
  /** Compiles a slower program that tracks its source position, to locate errors. */
  readonly tracksPosition: boolean;
  /** The actions that `Program.act` runs. */
  readonly actions: readonly Action[] | undefined;
  /** Omits the search of Next as a whole, for a program that never runs it. */
  readonly omitsNext?: boolean;
  /** Instruments the actions so that they report each conjunct, with its operands. */
  readonly probes?: Probes | undefined;
  /** Instruments the actions so that they report the truth value of each guard. */
  readonly reportsGuards: GuardUnit | undefined;
  /** Formulas to check on each step instead of the cfg's action properties. */
  readonly requirements: readonly Requirement[] | undefined;
  /** The ASSUMEs that TLC would evaluate. */
  readonly assumed: readonly Definition[];
}

const bulletedConjuncts = (term: Term): readonly Term[] =>
  term.kind === 'builtin' && term.name === '\\land' && term.isBulleted
    ? term.args.flatMap(bulletedConjuncts)
    : [term];

const operandCount = (term: Term): number => ('args' in term ? term.args.length : 0);

/** Returns the indexes of the variables if the term is only a variable, or tuples of variables. */
function listedVariables(c: Compiler, term: Term): readonly number[] | undefined {
  if (term.kind === 'variable') {
    const index = c.declared.variables.get(term.id);
    return index === undefined ? undefined : [index];
  }
  if (term.kind === 'builtin' && term.name === '$Tuple') {
    const lists = term.args.map((each) => listedVariables(c, each));
    return lists.every((each) => each !== undefined) ? lists.flat() : undefined;
  }
  if (term.kind !== 'call' || term.args.length > 0) return undefined;
  const { operator } = term;
  if (c.calls.isStandard(operator) || c.analysis.isRecursive(operator)) return undefined;
  return listedVariables(c, operator.body);
}

function readsOf({ analysis }: Compiler, { term, instances }: Property): number {
  const substituted = instances.flatMap((each) => [...each.substitutions.values()]);
  return [term, ...substituted].reduce(
    (bits, each) => bits | analysis.dependencies(each).variables,
    0,
  );
}

export function writeProgram(
  syntax: SpecSyntax,
  cfg: Cfg,
  { withStepCheck, replacements, tracksPosition, requirements, assumed, ...options }: WriteOptions,
): CompiledSpec {
  const { reader, variables, c, writer } = searchWriterFor(syntax, cfg, replacements);
  const withTemporal = options.hasHost || options.withTemporal === true;
  const formulas = readBehaviour(reader, cfg, options.hasHost, withTemporal);
  const behaviour = options.withNestedSafety ? withNestedSafety(formulas) : formulas;
  c.hasHost = options.hasHost;
  c.refusesLate = options.refusesLate === true;
  c.isInTlcOrder =
    options.inTlcOrder === true ||
    options.hasHost ||
    behaviour.view !== undefined ||
    behaviour.symmetry !== undefined;
  if (tracksPosition) c.trackedSpans = [];
  const terms = (options.actions ?? []).map((action, i) => actionSteps(reader, action, i));
  const guards = options.reportsGuards && new Guards(options.reportsGuards);
  const branches = guards?.unit === 'tests' ? new Branches() : undefined;
  // An operator is compiled only once, so the actions must come first if its branches are to count.
  c.branches = branches;
  const instrumentedActions = guards && writer.defineActions(terms, guards);
  c.branches = undefined;
  if (options.hasHost && variables.length === 0) c.code.defineFunction('init', [], () => undefined);
  else
    writer.defineSearch(
      'init',
      behaviour.initial,
      true,
      options.actions ? 'writeCompletions' : 'writeSolutions',
    );
  const nextActions = new NextActions(c, reader, cfg);
  if (behaviour.next !== undefined && !options.omitsNext && guards?.unit !== 'conjuncts')
    writer.defineSearch('step', [behaviour.next], false, 'writeSolutions', nextActions);
  else c.code.defineFunction('step', [], () => undefined);
  const checkedNext = withStepCheck ? behaviour.next : undefined;
  const stepCheckLeaves = writer.defineStepCheck('allowing', checkedNext);
  const assumptions = assumed.flatMap(({ body, name }) =>
    // Each conjunct is compiled separately, so that the false one can be reported.
    body === undefined
      ? []
      : bulletedConjuncts(reader.term(body)).map((term) => ({ name, term, instances: [] })),
  );
  const { invariants, initialProperties, constraints, stepConstraints } = behaviour;
  const steps =
    requirements?.map(({ name, expression }) => ({
      name,
      term: reader.term(expression),
      instances: [],
    })) ?? behaviour.steps;
  const actions = instrumentedActions ?? writer.defineActions(terms, guards, options.probes);
  writer.defineValue('view', behaviour.view);
  writer.defineValue('symmetry', behaviour.symmetry);
  const exported = ['init', 'step', 'allowing', 'view', 'symmetry', ...actions];
  const hasTemporalCode = withTemporal && behaviour.temporal.length > 0;
  if (hasTemporalCode) exported.push(writer.defineTemporal(behaviour));
  const compileProperties = (
    kind: PropertyKind,
    properties: readonly Property[],
  ): CompiledSpec['properties'][PropertyKind] =>
    properties.map((property, i) => {
      exported.push(`${kind}${i}`);
      writer.definePredicate(`${kind}${i}`, property, statePredicateKinds.has(kind));
      return { name: property.name, reads: readsOf(c, property), span: property.term.span };
    });
  const properties = {
    invariants: compileProperties('invariants', invariants),
    initialProperties: compileProperties('initialProperties', initialProperties),
    steps: compileProperties('steps', steps),
    constraints: compileProperties('constraints', constraints),
    stepConstraints: compileProperties('stepConstraints', stepConstraints),
    assumptions: compileProperties('assumptions', assumptions),
    postconditions: compileProperties('postconditions', behaviour.postconditions),
  };
  const { unsupportedFeatures, temporal, next, view, symmetry } = behaviour;
  return {
    ...writer.finish(exported),
    variables,
    modules: syntax.modules,
    properties,
    nextActions: nextActions.all,
    isInTlcOrder: c.isInTlcOrder,
    stepCheckLeaves,
    behaviour: {
      unsupportedFeatures,
      temporal: temporal.map(({ name }) => name),
      hasTemporalCode,
      restriction: withStepCheck ? findExtraSafetyConjunct(syntax, cfg) : undefined,
      next: next?.term.span,
      hasView: view !== undefined,
      viewVariables: view && listedVariables(c, view.term),
      symmetryOperands: symmetry && operandCount(symmetry.term),
    },
    exceptSpans: c.exceptSpans,
    trackedSpans: c.trackedSpans ?? [],
    guards: guards?.spans ?? [],
    branches: branches?.all ?? [],
    unchanged: terms.map(({ term }) => new UnchangedAnalysis(c).unchangedBy(term)),
    readOnly: terms.map(({ term }) => new UnchangedAnalysis(c).isReadOnly(term)),
  };
}
