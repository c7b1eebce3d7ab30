/** An expression that has no value, with the values that its parts had when it failed. */
import type { Advice } from '../../modules/moduleDiagnostic.ts';
import type { Diagnostic } from '../../../base/errors/diagnostic.ts';
import { contains, descendants } from '../../spec/mistakes/assignments.ts';
import type { ModelContext } from '../../spec/mistakes/modelContext.ts';
import { spanOf, type Definition, type Span } from '../../spec/syntax.ts';
import type { XmlElement } from '../../spec/xml.ts';
import { isEvaluationFailure } from '../errors.ts';
import type { TrackedValue } from '../program.ts';
import { textOf } from '../tlaValues.ts';
import { Atom, Fcn, isRecord, SetLike, SetValue, type Value } from '../value/value.ts';

export type Kind =
  | 'an integer'
  | 'a boolean'
  | 'a string'
  | 'a model value'
  | 'a set'
  | 'a sequence'
  | 'a record'
  | 'a function';

export function kindOf(value: Value): Kind {
  if (typeof value === 'number') return 'an integer';
  if (typeof value === 'boolean') return 'a boolean';
  if (value instanceof Atom) return value.isModel ? 'a model value' : 'a string';
  if (value instanceof SetLike) return 'a set';
  if (!(value instanceof Fcn)) return 'a function';
  return value.domain.isSequence
    ? 'a sequence'
    : isRecord(value.domain)
      ? 'a record'
      : 'a function';
}

/** Undefined for a value that is not enumerated, such as `Nat` or `[S -> T]`. */
export function shownValue(value: Value | undefined): string | undefined {
  const isExplicit =
    typeof value !== 'object' || [Atom, Fcn, SetValue].some((each) => value instanceof each);
  try {
    return value !== undefined && isExplicit ? textOf(value) : undefined;
  } catch (error) {
    if (isEvaluationFailure(error)) return undefined;
    throw error;
  }
}

export interface Expression {
  readonly element: XmlElement;
  readonly span: Span;
  readonly text: string;
  /** The name by which SANY knows its outermost operator. */
  readonly operator: string;
  readonly declaredAs: Definition['kind'] | undefined;
  /** Both are undefined if it was not evaluated. */
  readonly value: Value | undefined;
  readonly kind: Kind | undefined;
}

const valuesMax = 6;
export const isSameSpan = (a: Span, b: Span): boolean => contains(a, b) && contains(b, a);

export class FailedExpression {
  /** The top-level definition that contains it. */
  readonly owner: Definition | undefined;
  /** The expression itself, followed by the applications around it, innermost first. */
  readonly path: readonly Expression[];
  readonly #tracked: readonly TrackedValue[];

  constructor(
    readonly context: ModelContext,
    readonly span: Span,
    tracked: readonly TrackedValue[],
  ) {
    this.#tracked = tracked;
    const owners = [...context.syntax.definitions]
      .filter((each) => each.body !== undefined && contains(each.span, span))
      .sort((a, b) => b.span.line - a.span.line || b.span.column - a.span.column);
    this.owner = owners.at(-1);
    const around = (owners[0] ? [...descendants(owners[0].body!)] : []).filter((each) =>
      contains(spanOf(each), span),
    );
    this.path = around
      .reverse()
      .filter((each) => !this.#isKeyList(each))
      .map((each) => this.describe(each));
  }

  /** Undefined for a literal, which applies no operator. */
  get expression(): Expression | undefined {
    return this.path.find(({ span }) => isSameSpan(span, this.span));
  }

  /** SANY makes a tuple of the keys in `f[a, b]`, and gives it the span of the whole application. */
  #isKeyList(element: XmlElement): boolean {
    const { syntax, texts } = this.context;
    return (
      syntax.operator(element)?.name === '$Tuple' && texts.quote(spanOf(element)).endsWith(']')
    );
  }

  describe(element: XmlElement): Expression {
    const span = spanOf(element);
    if (this.#isKeyList(element)) {
      const keys = this.context.syntax.operands(element).map((each) => this.describe(each).text);
      const text = `<<${keys.join(', ')}>>`;
      return {
        element,
        span,
        text,
        operator: '$Tuple',
        declaredAs: 'builtin',
        value: undefined,
        kind: 'a sequence',
      };
    }
    const value = this.valueAt(span);
    const { name: operator = '', kind: declaredAs } = this.context.syntax.operator(element) ?? {};
    // SANY gives an @ the span of its whole EXCEPT clause.
    const text = element.name === 'AtNode' ? '@' : this.context.texts.quote(span);
    const kind = value === undefined ? undefined : kindOf(value);
    return { element, span, text, operator, declaredAs, value, kind };
  }

  valueAt(span: Span): Value | undefined {
    return this.#tracked.findLast((each) => isSameSpan(each.span, span))?.value;
  }

  operands(expression = this.expression): Expression[] {
    const elements = expression ? this.context.syntax.operands(expression.element) : [];
    return elements.map((each) => this.describe(each));
  }

  /** The sets over which a quantifier, a CHOOSE or a constructor ranges. */
  domains(): Expression[] {
    const binders = this.expression && this.context.syntax.binders(this.expression.element);
    return (binders ?? []).map(({ domain }) => this.describe(domain));
  }

  /** The variables, constants and bound names that it mentions. */
  names(): Expression[] {
    const parts = this.expression ? [...descendants(this.expression.element)] : [];
    const { syntax, texts } = this.context;
    const isName = (each: XmlElement): boolean =>
      syntax.operator(each)?.kind !== 'builtin' && syntax.operands(each).length === 0;
    // The `x` of a PlusCal process is translated to `x[self]` or `x'`.
    const isNameInAlgorithm = (span: Span): boolean =>
      span.origin?.kind === 'expression' && /^\w+$/.test(texts.quote(span));
    return parts
      .filter((each) => isName(each) || isNameInAlgorithm(spanOf(each)))
      .map((each) => this.describe(each));
  }

  /** A diagnostic that lists the values of `shown`, and then those of the names. */
  error(message: string, fix: Advice | undefined, shown: readonly Expression[] = []): Diagnostic {
    const values = new Map<string, string>();
    for (const { text, value } of [...shown, ...this.names()]) {
      const valueText = shownValue(value);
      const isLiteral = valueText?.replaceAll(' ', '') === text.replaceAll(' ', '');
      // In PlusCal, `x` is the text both of a process's own value and of the function of all of them.
      if (valueText !== undefined && text !== '' && !isLiteral && !values.has(text))
        values.set(text, valueText);
    }
    const listed = [...values].slice(0, valuesMax).map(([name, value]) => ({ name, value }));
    const diagnostic = this.context.texts.error(this.span, message, fix);
    return listed.length > 0 ? { ...diagnostic, values: listed } : diagnostic;
  }
}
