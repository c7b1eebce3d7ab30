// Compiles a spec and its cfg to the source text of a JavaScript program.

import { type Requirement, furtherRestriction } from '../spec/requirements.ts';
import { actionSteps, builtin, type Action, type ActionSteps } from './actionSteps.ts';
import {
  keepsOwnBody,
  readBehaviour,
  typedModelValue,
  type Behaviour,
  type Property,
  type Part,
} from './behaviour.ts';
import { Compiler, type Declared } from './compile/compiler.ts';
import { UnchangedAnalysis } from './compile/unchanged.ts';
import { StepCheckCompiler } from './compile/stepCheck.ts';
import { Guards, type Instrumentation } from './compile/probes.ts';
import { outermost, withNames, type Named, type Scope } from './compile/scope.ts';
import { composed, enabled, Steps } from './compile/steps.ts';
import { temporalFormula } from './compile/temporal.ts';
import { parseValue } from './tlaValues.ts';
import { runtime } from './runtime.ts';
import { UnsupportedError } from './refused.ts';
import type { Cfg } from '../spec/cfg.ts';
import type { Definition, SpecSyntax } from '../spec/syntax.ts';
import { TermReader, type Instead, type Operator, type Term } from './term.ts';
import type { Value } from './value/value.ts';
import { variableBit } from './variableBit.ts';
import type { PropertyKind, CompiledCode, Leaf, CompiledSpec } from './program.ts';

/** Returns the definition that `Name <- [Module] Other` overrides, and its copies in instances. */
function definedIn(reader: TermReader, module: string, name: string): readonly Definition[] {
  const found = [...reader.syntax.definitions].filter(
    (each) =>
      each.kind === 'operator' &&
      each.name.split('!').at(-1) === name &&
      reader.operator(each).module === module,
  );
  // There are several if a LET in that module uses the same name.
  if (found.filter(({ span }) => span.module === module).length === 1) return found;
  throw new UnsupportedError(`the cfg's override of ${name} in module ${module}`);
}

export function declaredIn(reader: TermReader, syntax: SpecSyntax, cfg: Cfg) {
  const variables = syntax.visible
    .filter(({ kind }) => kind === 'variable')
    .sort((a, b) => Number(a.id) - Number(b.id));
  const given = new Map<string, Value>();
  const operators = new Map<string, Operator>();
  const moduleOverrides = new Set<string>();
  for (const { name, kind, value, at, module } of cfg.constants) {
    if (at !== undefined) throw new UnsupportedError(`the cfg's override of ${name} for particular arguments`);
    const by = kind === '<-' ? reader.named(value) : undefined;
    // TLC ignores a name that the spec does not declare.
    const targets =
      module === undefined ? [syntax.named(name) ?? []].flat() : definedIn(reader, module, name);
    for (const { id } of targets) {
      // An override in the root module takes precedence.
      if (module !== undefined && (given.has(id) || operators.has(id))) continue;
      moduleOverrides[module === undefined ? 'delete' : 'add'](id);
      given.delete(id);
      if (by !== undefined) operators.set(id, by);
      else if (kind === '=') given.set(id, parseValue(value));
      else throw new UnsupportedError(`${value}, which the cfg names`);
    }
  }
  return {
    names: variables.map(({ name }) => name),
    declared: {
      variables: new Map(variables.map(({ id }, i) => [id, i])),
      values: given,
      operators,
      moduleOverrides,
    },
  };
}

export class Writer {
  readonly c: Compiler;
  readonly #count: number;

  constructor(c: Compiler, count: number) {
    this.c = c;
    this.#count = count;
  }

  #within({ instances }: Part, scope: Scope): Scope {
    return instances.reduce((inside, each) => this.c.given(each, inside), scope);
  }

  /** Defines a function that returns an expression. */
  returning(name: string, expression: () => string, params: readonly string[] = []): string {
    const { code } = this.c;
    code.functionNamed(name, params, () => code.add(`return ${expression()};`));
    return name;
  }

  test(name: string, part: Part, isNext: boolean): void {
    this.returning(name, () =>
      this.c.truth(part.term, this.#within(part, { ...outermost, isNext })),
    );
  }

  /**
   * Defines a function for the value of a VIEW or a SYMMETRY in the next state, if the cfg has one.
   */
  value(name: string, claim: Property | undefined): void {
    this.returning(name, () =>
      claim ? this.c.value(claim.term, { ...outermost, isNext: true }) : '',
    );
  }

  search(
    name: string,
    parts: readonly Part[],
    isNext: boolean,
    how: 'all' | 'completions' = 'all',
  ): void {
    const { c } = this;
    const steps = new Steps(c);
    const searching = { ...outermost, isNext, isSearching: true };
    c.code.functionNamed(name, [], () => {
      const [part, ...others] = parts;
      if (part === undefined)
        throw new UnsupportedError('a specification without an initial predicate');
      if (others.length === 0) return steps[how](part.term, this.#within(part, searching));
      if (parts.some(({ instances }) => instances.length > 0))
        throw new UnsupportedError('initial predicates of several modules');
      const args = parts.map(({ term }) => term);
      const all: Term = { kind: 'builtin', name: '$ConjList', args, span: part.term.span };
      steps[how](all, searching);
    });
  }

  temporal({ fairness, temporal }: Behaviour): string {
    const { c } = this;
    const formulas = (parts: readonly Part[]): string =>
      parts.map((part) => temporalFormula(c, part.term, this.#within(part, outermost))).join(', ');
    c.code.functionNamed('temporal', [], () => {
      c.code.add('const atoms = [];');
      c.code.add(
        `return { atoms, fairness: [${formulas(fairness)}], properties: [${formulas(temporal)}] };`,
      );
    });
    return 'temporal';
  }

  /** Defines one function per action, which takes a filter for each argument. */
  actions(
    all: readonly ActionSteps[],
    guards?: Guards,
    probes?: Instrumentation,
  ): readonly string[] {
    const { c } = this;
    const steps = new Steps(c, undefined, guards, probes);
    return all.map(({ given, term }, number) => {
      const js = given.map(() => c.code.fresh('p'));
      const names = given.map(({ id }, i): [string, Named] => [
        id,
        { kind: 'value', js: js[i]!, isNext: false, isRigid: true },
      ]);
      const scope = withNames({ ...outermost, isSearching: true }, names);
      // An explanation may prescribe parts of the next state.
      const search = probes === undefined ? 'all' : 'completions';
      c.code.functionNamed(`action${number}`, js, () => steps[search](term, scope));
      return `action${number}`;
    });
  }

  /**
   * Defines a function that finds the action of Next that allows a given step. With `isReason`, it
   * instead reports how far each action gets.
   */
  judge(name: string, next: Part | undefined, isReason: boolean): readonly Leaf[] {
    const { c } = this;
    const stepCheck = new StepCheckCompiler(c);
    c.code.functionNamed(name, [isReason ? 'report' : 'only'], () => {
      if (next === undefined) return;
      const scope = this.#within(next, outermost);
      if (isReason) stepCheck.writeExplanation(next.term, scope);
      else stepCheck.writeMatch(next.term, scope);
    });
    return stepCheck.leaves;
  }

  finish(exported: readonly string[]): CompiledCode {
    const { c } = this;
    const places = Array.from({ length: this.#count }, (_, i) => i);
    const list = (letter: string): string =>
      places.map((i) => `${letter}${i}`).join(', ') || letter;
    const assign = (line: (i: number) => string): string => places.map(line).join(' ');
    const text = [
      '"use strict";',
      `const { ${Object.keys(runtime).join(', ')} } = runtime;`,
      ...c.literals.map((_, i) => `const k${i} = literals[${i}];`),
      ...c.objects.map((_, i) => `const d${i} = objects[${i}];`),
      // s0, s1, … hold the current state, and n0, n1, … the next. They use `var`, because every use
      // of a `let` would check that it is initialized.
      `var ${list('s')}, ${list('n')}, onFound;`,
      `function found() { ${assign((i) => `if (n${i} === undefined) throwUnassigned(${i}); next[${i}] = n${i};`)} onFound(); }`,
      `function set(now) { touched = -1; ${assign((i) => `s${i} = now[${i}]; n${i} = undefined;`)} }`,
      `function saveState(isNext) { touched = -1; const all = [${list('s')}, ${list('n')}]; if (isNext) { ${assign((i) => `s${i} = n${i};`)} } ${assign((i) => `n${i} = undefined;`)} return all; }`,
      `function restoreState(all) { [${list('s')}, ${list('n')}] = all; }`,
      // For a given step, `touched` has the bits of the variables that may have changed, and
      // `moved` of those that certainly have.
      'var touched = -1, moved = 0; const changedKeys = new Moved();',
      `function touch(bit, old, value) { touched |= bit; if (hashesDiffer(old, value)) { moved |= bit; changedKeys.add(bit, old, value); } }`,
      `function setStep(now, next) { tried = 0; touched = 0; moved = 0; changedKeys.clear(); let s, n; ${assign((i) => `s${i} = s = now[${i}]; n${i} = n = next[${i}]; if (s !== n) touch(${variableBit(i)}, s, n);`)} }`,
      'var tried = 0; function lastTried() { return tried; }',
      'function listen(to) { onFound = to; }',
      `function assign(all) { ${assign((i) => `n${i} = all[${i}];`)} } function assigned() { return [${list('n')}]; }`,
      'var listener; function setListener(to) { listener = to; }',
      'var onGuard = (number, holds) => holds; function watch(to) { onGuard = to; }',
      'let lastPosition = -1; let failedPosition = -1;',
      'function trackPosition(place, find) { try { return find(); } catch (error) { if (failedPosition < 0) failedPosition = place; throw error; } }',
      'function place() { return failedPosition < 0 ? lastPosition : failedPosition; }',
      c.code.text,
      `return { set, setStep, assign, listen, setListener, watch, place, lastTried, ${exported.join(', ')} };`,
    ].join('\n');
    return { text, literals: c.literals, objects: c.objects };
  }
}

const nowhere = { module: '', line: 0, column: 0, endLine: 0, endColumn: 0 };

function compilerFor(syntax: SpecSyntax, declared: Declared): Compiler {
  const c = new Compiler(declared);
  c.isVariable = (id) => syntax.definition(id)?.kind === 'variable';
  c.composed = (actions, scope) => composed(c, actions, scope);
  c.enabled = (action, scope) => enabled(c, action, scope);
  return c;
}

/** Creates the objects needed to compile any part of a spec under a cfg. */
export function writerFor(syntax: SpecSyntax, cfg: Cfg, instead?: Instead) {
  const reader = new TermReader(syntax, instead);
  const { names: variables, declared } = declaredIn(reader, syntax, cfg);
  const c = compilerFor(syntax, declared);
  return { reader, variables, c, writer: new Writer(c, variables.length) };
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
    const { id = '', kind } = syntax.named(name) ?? {};
    const operator = kind === 'operator' ? reader.named(name) : undefined;
    const term: Term = operator
      ? { kind: 'call', operator, args: [], span: nowhere }
      : { kind: 'constant', id, name, args: [], span: nowhere };
    return writer.returning(`constant${i}`, () => c.value(term, outermost));
  });
  return writer.finish(exported);
}

/**
 * Compiles a function `holds`, which evaluates the conjunction of the cfg's properties on a
 * `Lasso`.
 */
export function writeProperties(syntax: SpecSyntax, cfg: Cfg) {
  const { reader, variables, c, writer } = writerFor(syntax, cfg);
  c.hasLasso = true;
  const args = cfg.properties.map((name): Term => {
    const operator = reader.named(name);
    if (operator === undefined) throw new UnsupportedError(`${name}, which the cfg names`);
    if (keepsOwnBody(operator, c.declared)) return operator.body;
    return { kind: 'call', operator, args: [], span: operator.span };
  });
  c.code.outside('var lasso;');
  c.code.functionNamed('holds', ['behaviour'], () => {
    c.code.add('lasso = behaviour;');
    c.code.add(`return ${c.truth(builtin('$ConjList', args, nowhere), outermost)};`);
  });
  return { ...writer.finish(['holds']), variables };
}

/** Compiles a function `alias`, which evaluates the cfg's ALIAS on a step. It needs a host. */
export function writeAlias(syntax: SpecSyntax, cfg: Cfg) {
  const { reader, variables, c, writer } = writerFor(syntax, cfg);
  const operator = reader.named(cfg.alias ?? '');
  if (operator?.params.length !== 0)
    throw new UnsupportedError(`${cfg.alias}, which the cfg names`);
  c.hasHost = true;
  writer.returning('alias', () => c.calls.call(operator, [], outermost));
  return { ...writer.finish(['alias']), variables };
}

export interface TermOptions {
  /**
   * Whether to evaluate the term, or enumerate the states that it allows as an initial predicate or
   * action.
   */
  readonly mode: 'value' | 'init' | 'step';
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
  const writer = new Writer(c, declared.variables.size);
  const js = params.map(() => c.code.fresh('p'));
  const scope = withNames(
    outermost,
    params.map((id, i) => [id, { kind: 'value', js: js[i]!, isNext: false, isRigid: true }]),
  );
  if (mode === 'value') writer.returning('run', () => c.value(term, scope), js);
  else writer.search('run', [{ term, instances: [] }], mode === 'init');
  return writer.finish(['run']);
}

/**
 * State predicates are evaluated in the next state, because that is where a search stores the state
 * that it has just found.
 */
const ofNext: ReadonlySet<string> = new Set(['invariants', 'beginnings', 'constraints']);

export interface WriteOptions {
  readonly isOracle: boolean;
  readonly hasHost: boolean;
  /** The definitions that a variant of the spec replaces. */
  readonly instead: Instead | undefined;
  /** Compiles the slower variant that tracks its source position, to locate errors. */
  readonly isNoting: boolean;
  /** The actions that `Program.act` runs. */
  readonly actions: readonly Action[] | undefined;
  /** Omits the search of Next as a whole, because an earlier program of the same model has it. */
  readonly omitsNext?: boolean;
  readonly probes?: Instrumentation | undefined;
  readonly reportsGuards: boolean;
  readonly requirements: readonly Requirement[] | undefined;
  /** The ASSUMEs that TLC would evaluate. */
  readonly assumed: readonly Definition[];
}

const partsOf = (term: Term): readonly Term[] =>
  term.kind === 'builtin' && term.name === '$ConjList' ? term.args.flatMap(partsOf) : [term];

const operandsOf = (term: Term): number => ('args' in term ? term.args.length : 0);

function readsOf({ analysis }: Compiler, { term, instances }: Property): number {
  const given = instances.flatMap((each) => [...each.given.values()]);
  return [term, ...given].reduce((bits, each) => bits | analysis.needs(each).variables, 0);
}

export function writeProgram(
  syntax: SpecSyntax,
  cfg: Cfg,
  { isOracle, instead, isNoting, requirements, assumed, ...o }: WriteOptions,
): CompiledSpec {
  const { reader, variables, c, writer } = writerFor(syntax, cfg, instead);
  const behaviour = readBehaviour(reader, cfg, c.declared, o.hasHost);
  // An oracle cannot fall back to TLC, so it treats such a value as TLA+ defines it.
  const typed = typedModelValue(cfg);
  if (typed !== undefined && o.actions?.length)
    throw new UnsupportedError(`${typed}, which the cfg names`);
  c.hasHost = o.hasHost;
  c.isInTlcOrder = o.hasHost || behaviour.view !== undefined || behaviour.symmetry !== undefined;
  if (isNoting) c.places = [];
  if (o.hasHost && variables.length === 0) c.code.functionNamed('init', [], () => undefined);
  else writer.search('init', behaviour.initial, true, o.actions ? 'completions' : 'all');
  if (behaviour.next !== undefined && !o.omitsNext) writer.search('step', [behaviour.next], false);
  else c.code.functionNamed('step', [], () => undefined);
  const judged = isOracle ? behaviour.next : undefined;
  const allowing = writer.judge('allowing', judged, false);
  const refusing = writer.judge('refusing', judged, true);
  const assumptions = assumed.flatMap(({ body, name }) =>
    // Each conjunct is compiled separately, so that the false one can be reported.
    body === undefined
      ? []
      : partsOf(reader.term(body)).map((term) => ({ name, term, instances: [] })),
  );
  const { invariants, beginnings, constraints, stepConstraints } = behaviour;
  const steps =
    requirements?.map(({ name, expression }) => ({
      name,
      term: reader.term(expression),
      instances: [],
    })) ?? behaviour.steps;
  const guards = o.reportsGuards ? new Guards() : undefined;
  const terms = (o.actions ?? []).map((action, i) => actionSteps(reader, action, i));
  const actions = writer.actions(terms, guards, o.probes);
  writer.value('view', behaviour.view);
  writer.value('symmetry', behaviour.symmetry);
  const exported = ['init', 'step', 'allowing', 'refusing', 'view', 'symmetry', ...actions];
  if (o.hasHost && behaviour.temporal.length > 0) exported.push(writer.temporal(behaviour));
  const written = (
    kind: PropertyKind,
    claims: readonly Property[],
  ): CompiledSpec['claims'][PropertyKind] =>
    claims.map((claim, i) => {
      exported.push(`${kind}${i}`);
      writer.test(`${kind}${i}`, claim, ofNext.has(kind));
      return { name: claim.name, reads: readsOf(c, claim), span: claim.term.span };
    });
  const claims = {
    invariants: written('invariants', invariants),
    beginnings: written('beginnings', beginnings),
    steps: written('steps', steps),
    constraints: written('constraints', constraints),
    stepConstraints: written('stepConstraints', stepConstraints),
    assumptions: written('assumptions', assumptions),
    postconditions: written('postconditions', behaviour.postconditions),
  };
  const { beyond, temporal, next, view, symmetry } = behaviour;
  const has = {
    hasView: view !== undefined,
    symmetryOperands: symmetry && operandsOf(symmetry.term),
  };
  return {
    ...writer.finish(exported),
    variables,
    claims,
    allowing,
    refusing,
    behaviour: {
      beyond,
      temporal: temporal.map(({ name }) => name),
      restriction: isOracle ? furtherRestriction(syntax, cfg) : undefined,
      next: next?.term.span,
      ...has,
    },
    places: c.places ?? [],
    guards: guards?.spans ?? [],
    readOnly: terms.map(({ term }) => new UnchangedAnalysis(c).isReadOnly(term)),
  };
}
