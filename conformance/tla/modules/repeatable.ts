/**
 * Determines whether TLC reaches the same verdict every time it runs a spec.
 *
 * Invariant: the result of a spec that uses randomness, the clock, the environment or unknown Java
 * code is never read from a cache. Any mention of such an operator counts, even in a comment,
 * because a false positive only costs a run.
 */
import { basename } from 'node:path';
import { withoutComments } from './specText.ts';
import { readStoredModule } from './readModule.ts';
import { communityImports } from './communityNames.ts';

/** Operators of TLC and of the CommunityModules whose values differ from run to run. */
const impureOperatorPattern = new RegExp(
  [
    String.raw`\b(?:RandomElement|Randomization|RandomSubset\w*|RandomSetOfSubsets\w*|TestRandom\w*`,
    String.raw`JavaTime|TLCGet\w*|TLCSet\w*|PickSuccessor`,
    String.raw`IO(?:Utils|Env\w*|Exec\w*)|\w*Deserialize|CSV(?:Records|Read))\b`,
  ].join('|'),
);
/** The CommunityModules that read or write files, or ask TLC about its search. */
const impureModules = ['CSV', 'IOUtils', 'Json', 'ShiViz'];
/** Library modules that have no impure operators other than those listed above. */
const knownModules = new Set([
  'Naturals',
  'Integers',
  'Reals',
  'ProtoReals',
  'RealTime',
  'Sequences',
  'FiniteSets',
  'Bags',
  'TLC',
  'TLCExt',
  'Toolbox',
  'Apalache',
  'Variants',
  'Option',
  'TLAPS',
  'NaturalsInduction',
  'WellFoundedInduction',
  'FunctionTheorems',
  'FiniteSetTheorems',
  'SequenceTheorems',
  ...[...communityImports.keys()].filter((name) => !impureModules.includes(name)),
]);

const importPattern = /\b(?:EXTENDS|INSTANCE)\s+(\w+(?:\s*,\s*\w+)*)/g;

/** Omits comments, strings and the text around the modules of a file. */
function codeOf(text: string): string {
  const start = Math.max(0, text.search(/---- *MODULE/));
  const code = withoutComments(text.slice(start, text.lastIndexOf('====')), ' ');
  return code.replace(/"(?:[^"\\\n]|\\.)*"/g, '""');
}

/**
 * Returns the name of an operator or module that may change the verdict between runs, or undefined
 * if there is none. `files` are the paths of all available modules.
 */
export function findUnrepeatableName(files: readonly string[], cfg = ''): string | undefined {
  const texts = files.map((path) => readStoredModule(path));
  const localModules = new Set(files.map((path) => basename(path, '.tla')));
  for (const text of texts) {
    for (const [, name = ''] of codeOf(text).matchAll(/\bMODULE\s+(\w+)/g)) localModules.add(name);
  }
  for (const text of [cfg, ...texts]) {
    const word = impureOperatorPattern.exec(text)?.[0];
    if (word !== undefined) return word;
    for (const [, list = ''] of codeOf(text).matchAll(importPattern)) {
      const names = list.split(',');
      const unknownModule = names
        .map((name) => name.trim())
        .find((name) => !knownModules.has(name) && !localModules.has(name));
      if (unknownModule !== undefined) return unknownModule;
    }
  }
  return undefined;
}

/** Matches the name of an operator that draws a value. */
export const randomOperator: RegExp = /Random(Element|Subset|SetOfSubsets)/;
