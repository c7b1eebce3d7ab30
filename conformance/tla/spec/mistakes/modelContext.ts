/** What is needed to explain an error in a spec that parses. */
import { behaviourSpec } from '../behaviourSpec.ts';
import type { Cfg } from '../cfg.ts';
import { SpecError } from '../specError.ts';
import type { SpecSyntax } from '../syntax.ts';
import { Assignments } from './assignments.ts';
import type { SpecTexts } from './specTexts.ts';

export interface ModelContext {
  readonly syntax: SpecSyntax;
  readonly texts: SpecTexts;
  readonly cfg: Cfg;
}

/** Undefined if the specification has an unusual form. */
export function assignmentsOf(
  { syntax, texts, cfg }: ModelContext,
  part: 'init' | 'next',
): Assignments | undefined {
  try {
    const { init, next } = behaviourSpec(syntax, (span) => texts.quote(span), cfg);
    const root = part === 'next' ? next : syntax.named(init.replace(/^\((\w+)\)$/, '$1'));
    return root && new Assignments(syntax, texts, root, part === 'init');
  } catch (error) {
    if (error instanceof SpecError) return undefined;
    throw error;
  }
}
