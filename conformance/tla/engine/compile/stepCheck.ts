// Compiles the check of a given step (a pair of states) against Next. The generated code finds the
// action that allows the step. A leaf is an action that remains after Next is split at its
// disjunctions and `\E` quantifiers.
//
// Sets of variables are bit masks. To skip actions early, the generated code reads `surelyChanged`,
// the variables that the step changes, and `changedKeys`, the key at which it changes each
// function.
//
// Invariant: a step passes if and only if the search for successors would find it.

import { writtenOperator, type Operator, type Parameter, type Term } from '../term.ts';
import type { Leaf } from '../program.ts';
import { forEachNarrowed } from './bindings.ts';
import type { Compiler } from './compiler.ts';
import { UnchangedAnalysis } from './unchanged.ts';
import { withoutLocals, type Scope } from './scope.ts';

type Call = Extract<Term, { kind: 'call' }>;

export class StepCheckCompiler {
  readonly #c: Compiler;
  readonly #unchanged: UnchangedAnalysis;
  readonly leaves: Leaf[] = [];
  /** Whether to skip actions that leave a changed variable unchanged. */
  #isPruning = false;
  /**
   * Maps the id of a quantified name to the variables whose changed keys already restrict its loop,
   * so that the same test is not generated twice.
   */
  readonly #narrowedBy = new Map<string, number>();

  constructor(c: Compiler) {
    this.#c = c;
    this.#unchanged = new UnchangedAnalysis(c);
  }

  #addLeaf(term: Term): number {
    const span = writtenOperator(term)?.span ?? term.span;
    return this.leaves.push({ action: nameOf(term), span }) - 1;
  }

  /**
   * Writes code that returns the arguments of the first action that allows the step, and stores
   * that action's leaf number in the generated variable `triedLeaf`. The optional array `only`
   * selects the leaves that may match.
   */
  writeMatch(term: Term, scope: Scope): void {
    this.#isPruning = true;
    this.forEachLeaf(term, scope, (number, leaf, innerScope, args) => {
      const { code } = this.#c;
      code.block(this.#indexGuard(leaf, innerScope), () => {
        // Set first, so that an evaluation error can name its action.
        code.add(`triedLeaf = ${number};`);
        const truth = this.#c.truth(leaf, innerScope);
        // The arguments are evaluated last, because they may have no value if a guard is false.
        code.block(`if ((${truth}) && (only === undefined || only[${number}]))`, () => {
          code.add(`return [${args().join(', ')}];`);
        });
      });
    });
  }

  /**
   * Returns an `if` that skips a call if the step changes a variable at an index other than its
   * argument.
   */
  #indexGuard(leaf: Term, scope: Scope): string {
    const tests = (isCall(leaf) ? leaf.args : []).flatMap((arg) => {
      if (arg.kind !== 'parameter') return [];
      const entry = scope.names.get(arg.id);
      const indexedVariables = this.#changedOnlyAt(arg.id, leaf, scope);
      return indexedVariables === 0 ||
        entry?.kind !== 'value' ||
        this.#narrowedBy.get(arg.id) === indexedVariables
        ? []
        : [`!changedKeys.changedElsewhere(${indexedVariables}, ${entry.js})`];
    });
    return tests.length === 0 ? '' : `if (${tests.join(' && ')})`;
  }

  /**
   * Returns the variables that an action can change only at the index that the bound name `id`
   * gives. The name must be an argument of the action.
   */
  #changedOnlyAt(id: string, action: Term, scope: Scope): number {
    if (!this.#canPrune(scope) || !isCall(action)) return 0;
    const { operator, args } = action;
    if (scope.names.has(operator.id)) return 0;
    const argumentIndex = args.findIndex((arg) => arg.kind === 'parameter' && arg.id === id);
    return (
      this.#unchanged.unchangedExceptAtArgument(operator, argumentIndex) &
      ~this.#unchanged.unchangedBy(action)
    );
  }

  /** Whether the call is of an action that can be inlined. An overridden one keeps its own name. */
  #canInline({ operator, overridden }: Call, scope: Scope): boolean {
    const { analysis, calls } = this.#c;
    return (
      overridden === undefined &&
      !calls.isStandard(operator) &&
      !analysis.isRecursive(operator) &&
      !scope.names.has(operator.id) &&
      analysis.operatorDependencies(operator).primes
    );
  }

  /** Nothing is skipped under an INSTANCE, where a variable may be substituted by another. */
  #canPrune({ substitution }: Scope): boolean {
    return this.#isPruning && substitution === undefined;
  }

  #unchangedGuard(term: Term, scope: Scope): string {
    const unchanged = this.#canPrune(scope) ? this.#unchanged.unchangedBy(term) : 0;
    return unchanged === 0 ? '' : `if ((surelyChanged & ${unchanged}) === 0)`;
  }

  /** Writes the loops that enclose each leaf. `args` compiles the leaf's arguments. */
  forEachLeaf(
    term: Term,
    scope: Scope,
    writeLeaf: (number: number, term: Term, scope: Scope, args: () => readonly string[]) => void,
  ): void {
    const { code, calls } = this.#c;
    if (term.kind === 'builtin' && term.name === '\\lor') {
      for (const part of term.args)
        code.block(this.#unchangedGuard(part, scope), () =>
          this.forEachLeaf(part, scope, writeLeaf),
        );
      return;
    }
    if (term.kind === 'instance')
      return this.forEachLeaf(term.body, this.#c.enterInstance(term, scope), writeLeaf);
    if (term.kind === 'binding' && term.name === '$BoundedExists') {
      const body = term.args[0]!;
      // If the step changes a variable at one index, other arguments are skipped.
      const narrowItems = ({ id }: Parameter, items: string): string => {
        const indexedVariables = this.#changedOnlyAt(id, body, scope);
        this.#narrowedBy.set(id, indexedVariables);
        return indexedVariables === 0 ? items : `changedKeys.narrow(${indexedVariables}, ${items})`;
      };
      const write = (innerScope: Scope): void => this.forEachLeaf(body, innerScope, writeLeaf);
      return forEachNarrowed(this.#c, term.binders, scope, { narrowItems, write });
    }
    if (term.kind === 'call' && this.#canInline(term, scope) && isActionGroup(term.operator)) {
      const bodyScope = { ...withoutLocals(scope), isSearching: scope.isSearching };
      const innerScope = calls.bindParameters(term.operator, term.args, scope, bodyScope);
      return this.forEachLeaf(term.operator.body, innerScope, writeLeaf);
    }
    const allArgs = term.kind === 'call' ? term.args : [];
    const valueArgs = allArgs.filter(({ kind }) => kind !== 'operator');
    writeLeaf(this.#addLeaf(term), term, scope, () =>
      valueArgs.map((arg) => this.#c.value(arg, scope)),
    );
  }
}

/**
 * Whether the operator only groups other actions, and is therefore split further. An action of a
 * named INSTANCE is not split, so that it is reported under its own name.
 */
const isActionGroup = ({ name, body }: Operator): boolean =>
  isChoice(body) && !(body.kind === 'instance' && name.includes('!'));

/** Whether the term only chooses among other actions. */
function isChoice(term: Term): boolean {
  if (writtenOperator(term) !== undefined) return true;
  if (term.kind === 'instance') return isChoice(term.body);
  if (term.kind === 'binding')
    return term.name === '$BoundedExists' && term.args.every((part) => isChoice(part));
  const isOr = term.kind === 'builtin' && term.name === '\\lor';
  return isOr && term.args.every(isChoice);
}

const nameOf = (term: Term): string => writtenOperator(term)?.name ?? 'Next';
const isCall = (term: Term): term is Call => term.kind === 'call';
