/**
 * Finds where Init or Next leaves a variable without a value, or gives it two.
 *
 * Invariant: a formula that cannot be followed, such as one from an INSTANCE, is assumed to assign
 * every variable, so that it is never blamed.
 */
import { writtenSpan } from '../../modules/origin.ts';
import type { Diagnostic } from '../../../base/errors/diagnostic.ts';
import { levelOf, spanOf, type Definition, type Span, type SpecSyntax } from '../syntax.ts';
import { child, type XmlElement } from '../xml.ts';
import type { SpecTexts } from './specTexts.ts';

/** A formula that can hold without assigning a variable. */
interface Gap {
  readonly formula: XmlElement;
  /** The definitions that lead to it, innermost last. */
  readonly owners: readonly Definition[];
  /** Whether it is the whole of its definition, and not one branch. */
  readonly isWhole: boolean;
}

/** A formula that stops an action from being taken, probably by mistake. */
export interface Contradiction {
  readonly actions: readonly string[];
  readonly diagnostic: Diagnostic;
}

const anyVariable = '*';
const conjunctions = new Set(['$ConjList', '\\land']);
const disjunctions = new Set(['$DisjList', '\\lor']);

export const contains = (outer: Span, inner: Span): boolean =>
  outer.module === inner.module &&
  (inner.line - outer.line || inner.column - outer.column) >= 0 &&
  (outer.endLine - inner.endLine || outer.endColumn - inner.endColumn) >= 0;

export function* descendants(element: XmlElement): Generator<XmlElement> {
  if (element.name === 'OpApplNode') yield element;
  for (const each of element.children) if (each.name !== 'location') yield* descendants(each);
}

export const swallowedConjunctFix = {
  tla: 'An ELSE extends as far as it can. Put the IF … ELSE … in parentheses, or start each conjunct on its own line with an aligned /\\.',
  pluscal: 'An ELSE extends as far as it can.',
};

export class Assignments {
  readonly #assigned = new Map<XmlElement, ReadonlySet<string>>();
  readonly #variables: readonly string[];
  readonly #syntax: SpecSyntax;
  readonly #texts: SpecTexts;
  readonly #root: Definition;
  readonly #isInit: boolean;

  /** `root` is Next or, with `isInit`, the initial predicate. */
  constructor(syntax: SpecSyntax, texts: SpecTexts, root: Definition, isInit: boolean) {
    this.#syntax = syntax;
    this.#texts = texts;
    this.#root = root;
    this.#isInit = isInit;
    this.#variables = syntax.visible
      .filter(({ kind }) => kind === 'variable')
      .sort((a, b) => Number(a.id) - Number(b.id))
      .map(({ name }) => name);
  }

  /** Explains a variable that was left unassigned by `action`, or after evaluating `span`. */
  explainUnassigned(
    variable: string,
    { action, span }: { readonly action?: string | undefined; readonly span?: Span | undefined },
  ): Diagnostic | undefined {
    const gaps = this.#gapsOf(variable);
    const gap =
      gaps.find(({ formula }) => span && contains(spanOf(formula), span)) ??
      gaps.find(({ owners }) => span && contains(owners.at(-1)!.span, span)) ??
      gaps.find(({ owners }) => owners.some(({ name }) => name === action)) ??
      gaps[0];
    if (gap === undefined) return undefined;
    const missing = this.#variables.filter((each) =>
      this.#gapsOf(each).some(({ formula }) => formula === gap.formula),
    );
    if (this.#isInit) return this.#explainUninitialized(gap, missing);
    return (
      this.#explainSwallowed(gap, variable) ??
      this.#explainForgottenPrime(gap, variable) ??
      this.#explainMissingUnchanged(gap, missing)
    );
  }

  /** The formulas `variable = e` of Init, or `variable' = e` of Next. */
  equationsFor(variable: string): XmlElement[] {
    const formulas = new Set(this.#root.body ? [this.#root.body] : []);
    for (const formula of formulas) for (const part of this.#parts(formula)) formulas.add(part);
    return [...formulas].filter(
      (each) => this.#name(each) === '=' && this.#targets(each).join() === variable,
    );
  }

  contradictions(): Contradiction[] {
    const forgotten = this.#variables.flatMap((variable) =>
      this.#gapsOf(variable).flatMap((gap) => {
        const diagnostic = this.#explainForgottenPrime(gap, variable);
        return diagnostic ? [{ diagnostic, actions: gap.owners.map(({ name }) => name) }] : [];
      }),
    );
    const conflicts: Contradiction[] = [];
    const visited = new Set<XmlElement>();
    const visit = (formula: XmlElement, actions: readonly string[]): void => {
      if (visited.has(formula)) return;
      visited.add(formula);
      const diagnostic =
        (actions.length === 1 && this.#findSimultaneousActions(formula)) ||
        (conjunctions.has(this.#name(formula)) && this.#findSecondAssignment(formula));
      if (diagnostic) conflicts.push({ diagnostic, actions });
      const callee = this.#callee(formula);
      for (const part of this.#parts(formula))
        visit(part, callee ? [...actions, callee.name] : actions);
    };
    if (this.#root.body) visit(this.#root.body, [this.#root.name]);
    return [...forgotten, ...conflicts];
  }

  #name(formula: XmlElement | undefined): string {
    return (formula && this.#syntax.operator(formula)?.name) ?? '';
  }

  #callee(formula: XmlElement): Definition | undefined {
    const operator = this.#syntax.operator(formula);
    return operator?.kind === 'operator' && operator.level > 0 ? operator : undefined;
  }

  /** The subformulas in which TLC looks for assignments. */
  #parts(formula: XmlElement): readonly XmlElement[] {
    if (formula.name === 'LetInNode' || formula.name === 'LabelNode')
      return child(formula, 'body')?.children ?? [];
    const body = this.#callee(formula)?.body;
    if (body !== undefined) return [body];
    const [name, operands] = [this.#name(formula), this.#syntax.operands(formula)];
    if (name === '$IfThenElse' || name === '=>') return operands.slice(1);
    if (name === '$Case') return operands.flatMap((arm) => this.#syntax.operands(arm).slice(1));
    const isQuantifier = name === '$BoundedExists' || name === '$BoundedForall';
    return isQuantifier || conjunctions.has(name) || disjunctions.has(name) ? operands : [];
  }

  /** The variables of `x`, `<<x, y>>` or the name of such a tuple. */
  #listed(expression: XmlElement | undefined): string[] {
    const operator = expression && this.#syntax.operator(expression);
    if (operator?.kind === 'variable') return [operator.name];
    if (operator?.name === '$Tuple')
      return this.#syntax.operands(expression!).flatMap((each) => this.#listed(each));
    const body = operator?.kind === 'operator' && operator.arity === 0 ? operator.body : undefined;
    return body === undefined ? [anyVariable] : this.#listed(body);
  }

  /** The variables on the left of `x' = e` or `x' \in S`. In Init, they have no prime. */
  #targets(formula: XmlElement): string[] {
    const [left] = /^(=|\\in)$/.test(this.#name(formula)) ? this.#syntax.operands(formula) : [];
    if (left === undefined) return [];
    if (!this.#isInit)
      return this.#name(left) === "'" ? this.#listed(this.#syntax.operands(left)[0]) : [];
    return this.#syntax.operands(left).length === 0 && left.name === 'OpApplNode'
      ? this.#listed(left)
      : [];
  }

  #unchanged(formula: XmlElement): string[] {
    const isUnchanged = this.#name(formula) === 'UNCHANGED';
    return isUnchanged ? this.#listed(this.#syntax.operands(formula)[0]) : [];
  }

  #mayAssign(formula: XmlElement, variable: string): boolean {
    const assigned = this.#assignedBy(formula);
    return assigned.has(variable) || assigned.has(anyVariable);
  }

  #assignedBy(formula: XmlElement): ReadonlySet<string> {
    const known = this.#assigned.get(formula);
    if (known !== undefined) return known;
    // A recursive use finds this entry.
    this.#assigned.set(formula, new Set([anyVariable]));
    const kind = this.#syntax.operator(formula)?.kind;
    const isOpaque =
      formula.name === 'SubstInNode' ||
      /^(\$(Square|Angle)Act|\\cdot|FALSE|Assert)$/.test(this.#name(formula)) ||
      (kind !== 'builtin' && this.#syntax.operands(formula).some((each) => levelOf(each) > 1));
    const inner = this.#parts(formula).flatMap((part) => [...this.#assignedBy(part)]);
    const own = isOpaque ? [anyVariable] : [...this.#targets(formula), ...this.#unchanged(formula)];
    this.#assigned.set(formula, new Set([...own, ...inner]));
    return this.#assigned.get(formula)!;
  }

  #gapsOf(variable: string): Gap[] {
    const { body } = this.#root;
    const visited = new Map<XmlElement, Gap[]>();
    const search = (gap: Gap): Gap[] => {
      if (!visited.has(gap.formula)) {
        visited.set(gap.formula, []);
        visited.set(gap.formula, this.#gapsIn(gap, variable, search));
      }
      return visited.get(gap.formula)!;
    };
    return body ? search({ formula: body, owners: [this.#root], isWhole: true }) : [];
  }

  #gapsIn(gap: Gap, variable: string, search: (gap: Gap) => Gap[]): Gap[] {
    const { formula, owners } = gap;
    const [name, parts, callee] = [
      this.#name(formula),
      this.#parts(formula),
      this.#callee(formula),
    ];
    const assigning = parts.filter((part) => this.#mayAssign(part, variable));
    if (assigning.length === 0 && this.#mayAssign(formula, variable)) return [];
    if (callee) return search({ formula: parts[0]!, owners: [...owners, callee], isWhole: true });
    const inBranch = (part: XmlElement): Gap[] => search({ formula: part, owners, isWhole: false });
    if (name === '=>') return [gap];
    if (parts.length === 1) return search({ ...gap, formula: parts[0]! });
    if (assigning.length === 0)
      return disjunctions.has(name) && owners.length === 1 ? parts.flatMap(inBranch) : [gap];
    if (!conjunctions.has(name)) return [...new Set(parts.flatMap(inBranch))];
    const gaps = assigning.map(inBranch);
    return gaps.some(({ length }) => length === 0) ? [] : gaps[0]!;
  }

  /** The conjuncts of a formula, also those under a LET or a quantifier, but not in other actions. */
  #conjuncts(formula: XmlElement): XmlElement[] {
    const name = this.#name(formula);
    const isOpen =
      conjunctions.has(name) || name === '$BoundedExists' || formula.name === 'LetInNode';
    return isOpen ? this.#parts(formula).flatMap((part) => this.#conjuncts(part)) : [formula];
  }

  /** The conjuncts of the form `variable = e` or `variable[key] = e`. */
  #tests({ formula }: Gap, variable: string): XmlElement[] {
    return this.#conjuncts(formula).filter(
      (each) =>
        this.#name(each) === '=' && this.#selectsFrom(this.#syntax.operands(each)[0]!, variable),
    );
  }

  #selectsFrom(expression: XmlElement, variable: string): boolean {
    const name = this.#name(expression);
    if (name !== '$FcnApply' && name !== '$RcdSelect') return name === variable;
    return this.#selectsFrom(this.#syntax.operands(expression)[0]!, variable);
  }

  #explainForgottenPrime(gap: Gap, variable: string): Diagnostic | undefined {
    const tests = this.#tests(gap, variable);
    const test = tests.at(-1);
    if (test === undefined) return undefined;
    const [left, right] = this.#syntax.operands(test);
    const target = this.#texts.quote(spanOf(left!));
    const isTarget = (each: XmlElement): boolean => this.#texts.quote(spanOf(each)) === target;
    const isUpdate = [...descendants(right!)].some(isTarget);
    const isRepeated = tests.filter((each) => isTarget(this.#syntax.operands(each)[0]!)).length > 1;
    const conjuncts = this.#conjuncts(gap.formula);
    // Guards come first, so an equation after an assignment is rarely one.
    const isLate = conjuncts.slice(0, conjuncts.indexOf(test)).some((each) => levelOf(each) === 2);
    if (!isUpdate && !isLate && !isRepeated) return undefined;
    const span = spanOf(left!);
    const message = `this only tests the current ${variable}, so ${gap.owners.at(-1)!.name} gives it no next value`;
    if (target !== variable) {
      const update = `[${variable} EXCEPT !${target.slice(variable.length)} = ${this.#texts.quote(spanOf(right!))}]`;
      return this.#texts.error(spanOf(test), message, {
        tla: `To change it, write: ${variable}' = ${update}`,
      });
    }
    const line = this.#texts.module(span.module)?.rewrite(span, `${variable}'`);
    return this.#texts.error(spanOf(test), message, {
      tla: `Add the prime: ${line ?? `${variable}' = …`}`,
    });
  }

  /** Finds `x' = IF a THEN b ELSE c /\ y' = d`, and the like for an IF between actions. */
  #explainSwallowed({ formula, owners }: Gap, variable: string): Diagnostic | undefined {
    for (const each of descendants(owners.at(-1)!.body!)) {
      const [, then, otherwise] =
        this.#name(each) === '$IfThenElse' ? this.#syntax.operands(each) : [];
      if (this.#name(otherwise) !== '\\land') continue;
      const last = this.#conjuncts(otherwise!).findLast((part) => this.#mayAssign(part, variable));
      const isValue = levelOf(then!) < 2 && contains(spanOf(formula), spanOf(each));
      if (last === undefined || last === this.#conjuncts(otherwise!)[0]) continue;
      if (!isValue && then !== formula) continue;
      const message = `this is part of the ELSE, so ${variable} gets no next value when the condition holds`;
      const otherFix = isValue ? '' : ` Or add /\\ UNCHANGED ${variable} to the THEN branch.`;
      return this.#texts.error(spanOf(last), message, {
        ...swallowedConjunctFix,
        tla: swallowedConjunctFix.tla + otherFix,
      });
    }
    return undefined;
  }

  #explainMissingUnchanged(gap: Gap, missing: readonly string[]): Diagnostic {
    const { formula, owners, isWhole } = gap;
    const [owner, span] = [owners.at(-1)!, spanOf(formula)];
    const tuple = (names: readonly string[]): string =>
      names.length === 1 ? names[0]! : `<<${names.join(', ')}>>`;
    const unchanged = `UNCHANGED ${tuple(missing)}`;
    const problem = `gives no next value to ${missing.join(', ')}`;
    if (this.#name(formula) === '=>') {
      const fix = {
        tla: `Write IF condition THEN … ELSE ${unchanged}; or, if the condition is a guard, replace => by /\\.`,
      };
      return this.#texts.error(span, `when its left side is false, this => ${problem}`, fix);
    }
    const existing = this.#conjuncts(formula).find((each) => this.#name(each) === 'UNCHANGED');
    const listed = existing && this.#texts.quote(spanOf(this.#syntax.operands(existing)[0]!));
    const tupleName = existing && this.#callee(this.#syntax.operands(existing)[0]!);
    const addition =
      tupleName?.name === 'vars'
        ? `Add ${missing.join(', ')} to vars in line ${writtenSpan(tupleName.span).line}, if that should list all variables.`
        : listed
          ? `Write in line ${writtenSpan(spanOf(existing)).line}: UNCHANGED <<${listed.replace(/^<<\s*|\s*>>$/g, '')}, ${missing.join(', ')}>>`
          : this.#name(formula) === 'TRUE'
            ? `Replace TRUE by: ${unchanged}`
            : `Add this conjunct ${isWhole ? `after line ${writtenSpan(span).endLine}` : `to the branch, which ends in line ${writtenSpan(span).endLine}`}: /\\ ${unchanged}`;
    const tested = missing.flatMap((name) =>
      this.#tests(gap, name).map((test) => ({ name, test })),
    );
    const notes = tested.map(
      ({ name, test }) =>
        `Line ${writtenSpan(spanOf(test)).line} only tests ${name}. If it should change ${name}, write ${name}' = … there instead.`,
    );
    const subject = isWhole ? owner.name : `this branch of ${owner.name}`;
    const rule = 'Every step must determine every variable.';
    const fix = { tla: `${rule} ${addition}`, pluscal: rule };
    const diagnostic = this.#texts.error(isWhole ? owner.span : span, `${subject} ${problem}`, fix);
    return notes.length > 0 ? { ...diagnostic, notes } : diagnostic;
  }

  #explainUninitialized({ formula, owners, isWhole }: Gap, missing: readonly string[]): Diagnostic {
    const [owner, span] = [owners.at(-1)!, spanOf(formula)];
    const subject = isWhole ? owner.name : `this branch of ${owner.name}`;
    const conjuncts = missing.map((name) => `/\\ ${name} = …`).join(' ');
    return this.#texts.error(
      isWhole ? owner.span : span,
      `${subject} gives no value to ${missing.join(', ')}`,
      `Every variable needs an initial value. Add after line ${writtenSpan(span).endLine}: ${conjuncts}`,
    );
  }

  /** Finds a Next that requires several complete actions at once, with `/\` or with `\A`. */
  #findSimultaneousActions(formula: XmlElement): Diagnostic | undefined {
    const isComplete = (part: XmlElement): boolean =>
      this.#variables.every((variable) => this.#assignedBy(part).has(variable));
    const [name, actions] = [this.#name(formula), this.#parts(formula).filter(isComplete)];
    if (name === '$BoundedForall' && actions.length > 0) {
      const message = '\\A requires this action of all elements in the same step';
      return this.#texts.error(
        spanOf(formula),
        message,
        'Write \\E, so that one element takes the step.',
      );
    }
    if (!conjunctions.has(name) || actions.length < 2) return undefined;
    const message = '/\\ requires all of these actions in the same step';
    return this.#texts.error(spanOf(formula), message, 'Join alternative actions with \\/.');
  }

  /** Finds `x' = a /\ x' = b`, which is written as if conjuncts were statements. */
  #findSecondAssignment(conjunction: XmlElement): Diagnostic | undefined {
    const lineByVariable = new Map<string, number>();
    for (const conjunct of this.#conjuncts(conjunction)) {
      const [variable = anyVariable] = this.#name(conjunct) === '=' ? this.#targets(conjunct) : [];
      const line = lineByVariable.get(variable);
      lineByVariable.set(variable, writtenSpan(spanOf(conjunct)).line);
      if (variable === anyVariable || line === undefined) continue;
      const message = `line ${line} has already determined ${variable}', so this step is possible only if both values are equal`;
      const fix = {
        tla: `Conjuncts are not run in sequence. Combine both changes in one ${variable}' = …, as in [f EXCEPT ![a] = 1, ![b] = 2]; or, if they are alternatives, join them with \\/.`,
      };
      return this.#texts.error(spanOf(conjunct), message, fix);
    }
    return undefined;
  }
}
