/**
 * The sections of a cfg, TLC's configuration file. This table is the only list of keywords: the
 * `Cfg` type, the parser, the writer, the checks of names and the text that TLC receives are all
 * derived from it.
 */
import { cfgTokens } from './cfgTokens.ts';
import type { Jar } from './jar.ts';

export interface CfgSection {
  /** The accepted spellings. The writer uses the first. */
  readonly keywords: readonly string[];
  /** The kind of value that follows the keyword. `words` is a list that is stored as one string. */
  readonly takes: 'name' | 'names' | 'words' | 'constants' | 'boolean';
  /** The keyword needs a rolling (pre-release) build of TLC 1.8. TLC 1.7 does not recognize it. */
  readonly needsRolling?: true;
  /**
   * Whether a model can be checked without the section. If TLC does not support a section that is
   * not optional, the engine checks the model instead.
   */
  readonly isOptional?: true;
}

export const cfgSections = {
  specification: { keywords: ['SPECIFICATION'], takes: 'name' },
  init: { keywords: ['INIT'], takes: 'name' },
  next: { keywords: ['NEXT'], takes: 'name' },
  constants: { keywords: ['CONSTANTS', 'CONSTANT'], takes: 'constants' },
  invariants: { keywords: ['INVARIANTS', 'INVARIANT'], takes: 'names' },
  properties: { keywords: ['PROPERTIES', 'PROPERTY'], takes: 'names' },
  constraints: { keywords: ['CONSTRAINTS', 'CONSTRAINT'], takes: 'names' },
  actionConstraints: { keywords: ['ACTION_CONSTRAINTS', 'ACTION_CONSTRAINT'], takes: 'names' },
  symmetry: { keywords: ['SYMMETRY'], takes: 'name' },
  view: { keywords: ['VIEW'], takes: 'name' },
  alias: { keywords: ['ALIAS'], takes: 'name', needsRolling: true, isOptional: true },
  postcondition: {
    keywords: ['POSTCONDITION', 'POSTCONDITIONS'],
    takes: 'words',
    needsRolling: true,
  },
  periodic: { keywords: ['_PERIODIC'], takes: 'name', needsRolling: true, isOptional: true },
  reward: { keywords: ['_RL_REWARD'], takes: 'name', needsRolling: true, isOptional: true },
  // A search of all states takes these for goals.
  possible: { keywords: ['_POSSIBLE'], takes: 'words', needsRolling: true, isOptional: true },
  // TLC parses these two and never evaluates them.
  type: { keywords: ['TYPE'], takes: 'name', isOptional: true },
  typeConstraint: { keywords: ['TYPE_CONSTRAINT'], takes: 'name', isOptional: true },
  checkDeadlock: { keywords: ['CHECK_DEADLOCK'], takes: 'boolean' },
} as const satisfies Record<string, CfgSection>;

export type CfgField = keyof typeof cfgSections;

export const sectionList = (Object.keys(cfgSections) as CfgField[]).map(
  (field): CfgSection & { readonly field: CfgField } => ({ ...cfgSections[field], field }),
);

export const sectionOf = (keyword: string): (typeof sectionList)[number] | undefined =>
  sectionList.find(({ keywords }) => keywords.includes(keyword));

/**
 * Replaces with spaces the text that our parser accepts but this TLC does not: unsupported optional
 * sections, and commas between the entries of a section. Everything else keeps its line and column.
 */
export function cfgForJar(text: string, { rolling }: Pick<Jar, 'rolling'>): string {
  const lines = text.split(/(?<=\r\n|\r(?!\n)|\n)/);
  let section: CfgSection | undefined;
  let depth = 0;
  for (const { text: token, line, column } of cfgTokens(text, 'the cfg')) {
    section = sectionOf(token) ?? section;
    if (['{', '(', '[', '<<'].includes(token)) depth += 1;
    if (['}', ')', ']', '>>'].includes(token)) depth -= 1;
    const isUnsupported = !rolling && section?.needsRolling && section.isOptional;
    if (!isUnsupported && (token !== ',' || depth > 0)) continue;
    const oldLine = lines[line - 1]!;
    lines[line - 1] =
      oldLine.slice(0, column - 1) +
      ' '.repeat(token.length) +
      oldLine.slice(column - 1 + token.length);
  }
  return lines.join('');
}
