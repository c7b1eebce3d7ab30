// Instruments the generated code that searches for the steps of an action, so that it reports on
// the action's conjuncts. There are two kinds of instrumentation:
// - `Probes` report each conjunct that holds or fails, and each element that `\E` chooses, to a
//   listener. Listeners explain a disabled action or a false property, and label the explorer's steps.
// - `Guards` report only truth values, and are cheap enough to use on every step. So are
//   `Branches`, which record the alternatives through which a step was found.

import type { Span } from '../../spec/syntax.ts';
import { builtin, isFilterParameterId, parameter } from '../actionSteps.ts';
import { writtenOperator, type Parameter, type Term } from '../term.ts';
import { string, type Atom, type Value } from '../value/value.ts';
import { forEachNarrowed } from './bindings.ts';
import type { Compiler } from './compiler.ts';
import { definitionOf, FalsePartWriter, nameOf, type Descent, type Operand } from './falsePart.ts';
import type { Scope } from './scope.ts';

export interface Probe {
  readonly span: Span;
  /** The subexpressions whose values are reported. */
  readonly shown: readonly Span[];
  /** The quantified variables whose values are reported after those. */
  readonly witnesses: readonly string[];
  /** Set for `\in` and `\subseteq`, whose two sides are reported last. `span` is the left one. */
  readonly member?: { readonly span: Span; readonly isSubset: boolean };
  /** The definitions through which the conjunct is reached, outermost first. */
  readonly definitions: readonly string[];
  /**
   * The parameter's name, if the probe compares an action's argument with the one in a recorded
   * trace.
   */
  readonly param?: string;
  /**
   * Set if the probe tests that a set of `\E` has an element. `span` runs from the `\E` to the end of
   * that set, and `variable` is the set's name if it is a variable.
   */
  readonly quantifier?: { readonly span: Span; readonly variable: string | undefined };
}

export interface ProbeOptions {
  /** Reports each guard as a whole, without values or causes, for much less code. */
  readonly isBrief?: boolean;
  /** The action calls whose arguments are reported to an `ActionListener`. */
  readonly actions?: ReadonlySet<Term>;
  /**
   * Lets the listener resume the search after a false conjunct. The search must be one of
   * completions, because the code after a conjunct is then written before the conjunct itself.
   */
  readonly isResumable?: boolean;
}

/** The names that `\E` has just bound, with their values. */
export type BoundValues = readonly (readonly [Atom, Value])[];
/** Lazy, because an argument may have no value behind a false guard. */
export type LazyArguments = readonly (readonly [Atom, () => Value])[];

export interface ProbeListener {
  /**
   * Called when a conjunct holds. The following conjuncts are then searched, until `leave` is
   * called. `next` returns the next-state variables that are assigned so far.
   */
  enter(probe: number, next: () => readonly (Value | undefined)[], bound?: BoundValues): void;
  leave(): void;
  /**
   * Called when a conjunct is false. `values` are those of its operands. The listener may call
   * `searchDefinition` to evaluate the conjunct's definition too, with probes on its parts, and
   * `resume` to search the following conjuncts as if this one held.
   */
  fail(
    probe: number,
    values: readonly (() => Value)[],
    searchDefinition?: () => void,
    resume?: () => void,
  ): void;
}

export interface ActionListener extends ProbeListener {
  enterAction(args: LazyArguments): void;
  leaveAction(): void;
}

type Continuation = () => void;
/** Writes the search for the solutions of `term`. `then` writes the code that runs for each one. */
type Search = (term: Term, scope: Scope, then: Continuation) => void;

const branching = new Set(['=>', '$IfThenElse', '$Case', '$BoundedForall']);
const selections = new Set(['$FcnApply', '$RcdSelect', 'DOMAIN', "'", '$Except']);
const operandsMax = 10;

function hasDefinition(c: Compiler, term: Term): boolean {
  if (term.kind !== 'call') return false;
  return !c.calls.isStandard(term.operator) && !c.analysis.isRecursive(term.operator);
}

/**
 * Whether a term's parts are reported instead of the term: true of a conjunction, or an action that
 * branches.
 */
function isTransparent(c: Compiler, [term, scope]: Operand): boolean {
  const name = nameOf(term);
  if (name === '\\land' || term.kind === 'let' || term.kind === 'instance') return true;
  const isCompound =
    hasDefinition(c, term) || branching.has(name) || name === '\\lor' || name === '$SquareAct';
  return isCompound && c.level(term, scope).mayPrime;
}

function partsOf(term: Term): readonly Term[] {
  const domains = term.kind === 'binding' ? term.binders.flatMap(({ domain }) => domain ?? []) : [];
  return 'args' in term ? [...domains, ...term.args] : [];
}

/** The subexpressions whose values explain a conjunct, outermost first. */
function operandsOf(c: Compiler, conjunct: Term, scope: Scope): readonly Term[] {
  const found: Term[] = [];
  const queue = [...partsOf(conjunct)];
  for (const term of queue) {
    const free = [...c.analysis.dependencies(term).free];
    const isInScope = free.every((id) => scope.names.has(id) && !isFilterParameterId(id));
    const isSelection = selections.has(nameOf(term));
    const isNamed = ['variable', 'parameter', 'constant', 'call'].includes(term.kind);
    if (isInScope && (isNamed || isSelection)) found.push(term);
    if (nameOf(term) !== '$Except' && !(isInScope && isSelection)) queue.push(...partsOf(term));
  }
  return found.slice(0, operandsMax);
}

/** The parameters that occur in a term, such as the `n` of `queue[n]`. */
function parametersOf(term: Term, scope: Scope): readonly Term[] {
  if (term.kind !== 'parameter') return partsOf(term).flatMap((part) => parametersOf(part, scope));
  const isValue = term.args.length === 0 && scope.names.has(term.id);
  return isValue && !isFilterParameterId(term.id) ? [term] : [];
}

/** The elements of `LazyArguments`, without the arguments that are operators or actions. */
function argumentsOf(c: Compiler, [action, scope]: Operand): string[] {
  if (action.kind !== 'call') return [];
  return action.args.flatMap((arg, i) => {
    if (arg.kind === 'operator' || c.level(arg, scope).mayPrime) return [];
    const name = c.literal(string(writtenOperator(action)!.params[i]!.name));
    return [`[${name}, ${c.thunk(() => c.value(arg, scope))}]`];
  });
}

const closureOf = ({ code }: Compiler, write: Continuation): string =>
  `() => {\n${code.capture(write).lines}\n}`;

export class Probes {
  /** Indexed by the probe numbers that the listener receives. */
  readonly definitions: Probe[] = [];
  /** The names of the definitions around the term that is being written. */
  #callers: readonly string[] = [];
  readonly #options: ProbeOptions;

  constructor(options: ProbeOptions = {}) {
    this.#options = options;
  }

  /**
   * Writes code that reports the innermost false part of a property and returns, if the property is
   * false.
   */
  writeCause(c: Compiler, formula: Operand, name: string): void {
    const writer = new FalsePartWriter(c, (part, descent) => this.#writeFailure(c, part, descent));
    writer.writeIfDeciding(formula, { truth: false, definitions: [name], witnesses: [] });
  }

  /** Like `writeCause`, for a false guard. It also searches an `\E` for its closest element. */
  #writeGuardCause(c: Compiler, search: Search, guard: Operand): void {
    const writer = new FalsePartWriter(c, (part, descent) => {
      if (descent.truth || nameOf(part[0]) !== '$BoundedExists')
        return this.#writeFailure(c, part, descent);
      this.#withCallers(descent.definitions, () =>
        this.writeInstrumented(c, search, part, () => undefined),
      );
    });
    writer.write(guard, { truth: false, definitions: [], witnesses: [] });
  }

  #writeFailure(c: Compiler, [term, scope]: Operand, descent: Descent): void {
    const { truth, definitions, witnesses } = descent;
    // All the disjuncts of a false disjunction are false, so their values say nothing.
    const disjuncts = !truth && nameOf(term) === '\\lor' ? partsOf(term) : [];
    const operands = [...operandsOf(c, term, scope), ...parametersOf(term, scope)].filter(
      (each) => !disjuncts.includes(each),
    );
    const span = truth ? { ...term.span, parts: ['~(', term.span, ')'] } : term.span;
    const isSubset = nameOf(term) === '\\subseteq';
    const sides = !truth && (isSubset || nameOf(term) === '\\in') ? partsOf(term) : [];
    this.definitions.push({
      span,
      shown: operands.map((operand) => operand.span),
      witnesses: witnesses.map(([{ name }]) => name),
      ...(sides[0] && { member: { span: sides[0].span, isSubset } }),
      definitions,
    });
    const values = [
      ...operands.map((each): Operand => [each, scope]),
      ...witnesses.map(([param, bound]): Operand => [parameter(param, span), bound]),
      ...sides.map((each): Operand => [each, scope]),
    ].map((operand) => c.thunk(() => c.value(...operand)));
    c.code.add(`listener.fail(${this.definitions.length - 1}, [${values.join(', ')}]);`);
  }

  #withCallers(callers: readonly string[], write: () => void): void {
    const outer = this.#callers;
    this.#callers = callers;
    write();
    this.#callers = outer;
  }

  /**
   * Writes the search of `term`, wrapped in a probe. The `search` callback writes the search
   * without that probe, but with probes on the term's parts.
   */
  writeInstrumented(c: Compiler, search: Search, operand: Operand, then: Continuation): void {
    if (!this.#options.actions?.has(operand[0])) return this.#writeTerm(c, search, operand, then);
    c.code.add(`listener.enterAction([${argumentsOf(c, operand).join(', ')}]);`);
    this.#writeTerm(c, search, operand, then);
    c.code.add('listener.leaveAction();');
  }

  #writeTerm(c: Compiler, search: Search, [term, scope]: Operand, then: Continuation): void {
    if (isTransparent(c, [term, scope])) {
      if (term.kind !== 'call') return search(term, scope, then);
      const callers = this.#callers;
      return this.#withCallers([...callers, writtenOperator(term)!.name], () =>
        search(term, scope, () => this.#withCallers(callers, then)),
      );
    }
    const isAction = c.level(term, scope).mayPrime;
    const resume = this.#options.isResumable ? c.code.toVariable(closureOf(c, then)) : undefined;
    const proceed = resume === undefined ? then : (): void => c.code.add(`${resume}();`);
    const entersGuards = !this.#options.isBrief;
    const name = nameOf(term);
    if (term.kind === 'binding' && name === '$BoundedExists' && (isAction || entersGuards))
      // Without an element, the effects inside an `\E` cannot be evaluated.
      return this.#writeExists(c, search, [term, scope], proceed, isAction ? undefined : resume);
    const isCompound = hasDefinition(c, term) || branching.has(name);
    const write = (next: Continuation): void =>
      isAction ? search(term, scope, next) : c.code.block(`if (${c.truth(term, scope)})`, next);
    const definition = definitionOf(term, scope);
    const inside = (): void => this.#writeGuardCause(c, search, [term, scope]);
    const canSearchDefinition =
      entersGuards && !isAction && (isCompound || definition !== undefined);
    this.#writeProbe(c, [term, scope], {
      write,
      then: proceed,
      resume,
      ...(canSearchDefinition && { inside }),
    });
  }

  /**
   * Probes `\E`. The quantifier itself is reported as false only if its set has no suitable
   * element.
   */
  #writeExists(
    c: Compiler,
    search: Search,
    [term, scope]: readonly [Extract<Term, { kind: 'binding' }>, Scope],
    then: Continuation,
    resume: string | undefined,
  ): void {
    const [binder, ...others] = term.binders;
    if (binder === undefined)
      return this.writeInstrumented(c, search, [term.args[0]!, scope], then);
    const { params, isTuple } = binder;
    const domain = binder.domain!;
    const names = params.map(({ name }) => name).join(', ');
    const span = {
      ...domain.span,
      parts: [isTuple ? `<<${names}>>` : names, ' \\in ', domain.span],
    };
    const operands = nameOf(domain) === '$Narrowed' ? partsOf(domain) : [domain];
    const { endLine, endColumn } = domain.span;
    const variable = domain.kind === 'variable' ? domain.name : undefined;
    let inner = scope;
    this.#writeProbe(c, [builtin('\\in', operands, span), scope], {
      quantifier: { span: { ...term.span, endLine, endColumn }, variable },
      write: (next) =>
        forEachNarrowed(c, [binder], scope, {
          narrowItems: (_, items) => c.reorderChoices?.(items) ?? items,
          write: (bound) => {
            inner = bound;
            const entryOf = (param: Parameter): string =>
              `[${c.literal(string(param.name))}, ${c.value(parameter(param, span), bound)}]`;
            next(`[${params.map(entryOf).join(', ')}]`);
          },
        }),
      then: () => this.#writeExists(c, search, [{ ...term, binders: others }, inner], then, resume),
      resume,
    });
  }

  #writeProbe(
    c: Compiler,
    [term, scope]: Operand,
    options: {
      /** Writes the search of the conjunct. `bound` is an expression for `BoundValues`. */
      readonly write: (then: (bound?: string) => void) => void;
      readonly quantifier?: Probe['quantifier'];
      readonly then: Continuation;
      /**
       * Writes the search of the conjunct's definition, which the listener may run after a failure.
       */
      readonly inside?: Continuation;
      /** The function that searches the following conjuncts, if the listener may call it. */
      readonly resume: string | undefined;
    },
  ): void {
    const { code } = c;
    const [first] = partsOf(term);
    const param =
      first?.kind === 'parameter' && isFilterParameterId(first.id) ? first.name : undefined;
    const isArgument = nameOf(term) === '$Accepts';
    const span = isArgument ? { ...term.span, parts: [`${param} = `, term.span] } : term.span;
    const operands = this.#options.isBrief ? [] : operandsOf(c, term, scope);
    const shown = operands.map((operand) => operand.span);
    const probe = {
      span,
      shown,
      witnesses: [],
      definitions: this.#callers,
      ...(param && { param }),
      ...(options.quantifier && { quantifier: options.quantifier }),
    };
    const number = this.definitions.push(probe) - 1;
    const heldFlag = code.fresh('q');
    code.add(`let ${heldFlag} = false;`);
    options.write((bound = '') => {
      code.add(`${heldFlag} = true; listener.enter(${number}, assigned, ${bound});`);
      options.then();
      code.add('listener.leave();');
    });
    const values = operands.map((operand) => c.thunk(() => c.value(operand, scope)));
    const inside = options.inside && closureOf(c, options.inside);
    const callbacks = `${inside ?? 'undefined'}, ${options.resume ?? ''}`;
    code.add(`if (!${heldFlag}) listener.fail(${number}, [${values.join(', ')}], ${callbacks});`);
  }
}

/**
 * What counts as one guard. In `/\ Up(r) /\ (a \/ b)`, the `tests` are `a`, `b` and those inside
 * `Up`. The `conjuncts` are `Up(r)`, `a \/ b` and those inside `Up`.
 */
export type GuardUnit = 'tests' | 'conjuncts';

/** Whether a formula only asserts or prints, and so can forbid no step. */
function isDiagnostic(c: Compiler, term: Term): boolean {
  if (term.kind === 'let') return isDiagnostic(c, term.body);
  if (term.kind === 'builtin' || term.kind === 'binding')
    return ['=>', '$BoundedForall'].includes(term.name) && isDiagnostic(c, term.args.at(-1)!);
  if (term.kind !== 'call') return false;
  const { operator, args } = term;
  if (!c.calls.isStandard(operator))
    return !c.analysis.isRecursive(operator) && isDiagnostic(c, operator.body);
  if (operator.name === 'Print') return nameOf(args[1]!) === 'TRUE';
  return ['Assert', 'PrintT'].includes(operator.name);
}

export class Guards {
  /** Indexed by guard number. */
  readonly spans: Span[] = [];
  readonly #numbers = new Map<string, number>();

  constructor(readonly unit: GuardUnit) {}

  /**
   * Wraps `js`, the truth value of `term`, in a call that reports it. A guard keeps its number if
   * its operator is inlined twice.
   */
  instrument(c: Compiler, term: Term, js: string, isBranch: boolean): string {
    const { free, readsState } = c.analysis.dependencies(term);
    const isConstant =
      this.unit === 'tests'
        ? free.size === 0 && !readsState
        : /^(TRUE|FALSE)$/.test(nameOf(term)) || isDiagnostic(c, term);
    if (isConstant || [...free].some(isFilterParameterId)) return js;
    const key = JSON.stringify(term.span);
    if (!this.#numbers.has(key)) this.#numbers.set(key, this.spans.push(term.span) - 1);
    return `onGuard(${this.#numbers.get(key)}, ${js}, ${isBranch})`;
  }
}

export interface ProbedBranch {
  readonly kind: 'THEN' | 'ELSE' | 'CASE arm' | 'disjunct';
  readonly span: Span;
}

/**
 * The generated code pushes a branch's number on `branchTrail` when it enters the branch, and pops
 * it when the search backtracks. When a step is found, the trail thus holds that step's branches.
 */
export class Branches {
  /** Indexed by branch number. */
  readonly all: ProbedBranch[] = [];
  readonly #numbers = new Map<string, number>();

  /**
   * Emits the statement that records entry into `arm`. A condition that depends only on constants
   * leaves no choice, and no step can pass through FALSE, so neither counts.
   */
  enter(c: Compiler, kind: ProbedBranch['kind'], arm: Term, condition: Term = arm): void {
    const { free, readsState } = c.analysis.dependencies(condition);
    if ((free.size === 0 && !readsState) || (arm.kind === 'builtin' && arm.name === 'FALSE'))
      return;
    const { span } = arm;
    const key = JSON.stringify(span);
    if (!this.#numbers.has(key)) this.#numbers.set(key, this.all.push({ kind, span }) - 1);
    c.code.add(`branchTrail[branchCount++] = ${this.#numbers.get(key)};`);
  }

  /** Emits a search, and then drops the branches that it has entered. */
  backtrackAfter({ code }: Compiler, writeSearch: () => void): void {
    const count = code.fresh('b');
    code.add(`const ${count} = branchCount;`);
    writeSearch();
    code.add(`branchCount = ${count};`);
  }
}
