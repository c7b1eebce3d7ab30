// Hints for a spec that imports a missing module. If the module belongs to a known collection, the
// hint names the collection.

import { isCommunityModule } from './communityModules.ts';

const apalacheModules = new Set(['Apalache', 'Variants', 'Option', 'ApalacheFolds']);

/**
 * Matches the error for a common operator of SequencesExt. Without the CommunityModules, the
 * toolkit supplies a stub of that module, which lacks these operators.
 */
const unknownSequenceOperatorPattern =
  /Unknown operator: `(SetTo(?:Seqs?|SortSeq)|Fold(?:Seq|Left|Right)|FlattenSeq|Select(?:Last)?In(?:Sub)?Seq|RemoveFirst|LongestCommonPrefix|(?:All)?SubSeqs)'/;

const libraryHint =
  'pass its folder with --library FOLDER, or list it under `libraries` in the config';
const communityHint = 'add --community (or `community: true` to the config), which downloads them';

export const isKnownModule = (name: string): boolean =>
  isCommunityModule(name) || apalacheModules.has(name);

/** Undefined if `message` is not about a missing module. */
export function missingModuleHint(message: string): string | undefined {
  const [, operator] = unknownSequenceOperatorPattern.exec(message) ?? [];
  if (operator !== undefined) {
    return `${operator} is defined in SequencesExt of the CommunityModules: extend that module and ${communityHint}.`;
  }
  const [, name] = /Cannot find source file for module (\w+)/.exec(message) ?? [];
  if (name === undefined) return undefined;
  if (isCommunityModule(name))
    return `${name} is one of the CommunityModules: ${communityHint}; or ${libraryHint}.`;
  if (apalacheModules.has(name)) return `${name} comes with Apalache: ${libraryHint}.`;
  return `Put ${name}.tla beside the spec; or ${libraryHint}.`;
}
