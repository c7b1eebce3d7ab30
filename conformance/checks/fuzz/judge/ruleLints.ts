/** Looks for mistakes in the user's rules: in their text, and in the strings that they expect of the views. */
import { bypassedOverrides } from '../../modelCheck/lint/bypassedOverrides.ts';
import {
  formulaLints,
  gapsOfLints,
  replacedProperties,
} from '../../modelCheck/lint/formulaLints.ts';
import { comparedStrings, conditionOf } from '../../modelCheck/lint/literals.ts';
import { descendants, SpecTerms } from '../../modelCheck/lint/modelTerms.ts';
import type { Lint } from '../../modelCheck/checkTypes.ts';
import type { Cfg } from '../../../tla/spec/cfg.ts';
import type { Span, SpecSyntax } from '../../../tla/spec/syntax.ts';
import { closestName } from '../../../base/text/closestName.ts';
import type { Gap } from '../../../base/verdict/findings.ts';
import { isShippedModule } from './views.ts';

/** Views may hold arbitrarily many strings, which serve only to suggest a spelling. */
const seenMax = 200;

const isOwn = ({ span: { module } }: { readonly span: Span }): boolean => !isShippedModule(module);

interface ExpectedString {
  readonly span: Span;
  readonly value: string;
  readonly property: string;
  /** Otherwise the rule may be there to forbid the string. */
  readonly isCondition: boolean;
}

export class RuleLints {
  readonly #lints: readonly Lint[];
  readonly #expected: readonly ExpectedString[];
  readonly #unseen: Set<string>;
  readonly #seen = new Set<string>();

  constructor(syntax: SpecSyntax, cfg: Cfg, names: readonly string[], given: readonly string[]) {
    const model = new SpecTerms(syntax, cfg);
    const properties = model.propertyTerms(names.filter((name) => isOwn(syntax.named(name)!)));
    this.#lints = [
      ...formulaLints(model, properties).filter(isOwn),
      ...replacedProperties(model),
      ...bypassedOverrides(model, names),
    ];
    const reads = (variable: string): number => 1 << model.variables.indexOf(variable);
    this.#expected = properties.flatMap(({ name: property, terms }) => {
      const conditions = new Set(
        terms.flatMap((term) => conditionOf(term) ?? []).flatMap((each) => descendants(each)),
      );
      // The strings of a history variable come from the spec.
      const isOfViews = (variables: number): boolean =>
        (variables & ~(reads('node') | reads('event'))) === 0 && (variables & reads('node')) !== 0;
      return terms
        .filter((term) => isOwn(term) && isOfViews(model.analysis.dependencies(term).variables))
        .flatMap((term) => comparedStrings(model, term))
        .filter(({ value }) => !given.includes(value))
        .map((term) => ({ ...term, property, isCondition: conditions.has(term) }));
    });
    this.#unseen = new Set(this.#expected.map(({ value }) => value));
  }

  /** Notes the strings of a view, as the rules get it. */
  see(value: unknown): void {
    if (this.#unseen.size === 0) return;
    if (typeof value === 'string') {
      this.#unseen.delete(value);
      if (this.#seen.size < seenMax) this.#seen.add(value);
    } else if (value instanceof Map || value instanceof Set || Array.isArray(value)) {
      for (const each of value) this.see(each);
    } else if (typeof value === 'object' && value !== null) this.see(Object.entries(value));
  }

  /** A search that is not complete may have ended before a string could appear. */
  gaps(isComplete: boolean): Gap[] {
    const unseen = this.#expected.filter(({ value }) => isComplete && this.#unseen.has(value));
    const strings = unseen.flatMap(({ span, value, property, isCondition }): Lint[] => {
      const closest = closestName(value, this.#seen);
      if (closest === undefined && !isCondition) return [];
      const message = `no view had the string "${value}", with which ${property} compares`;
      const fix =
        closest === undefined
          ? 'Correct its spelling. If it is right, search for more steps.'
          : `Did you mean "${closest}"?`;
      return [{ span, property, gap: 'ineffective-formula', message, fix }];
    });
    return gapsOfLints([...this.#lints, ...strings]);
  }
}
