// Hints for a spec that imports a missing module. If the module belongs to a known collection, the
// hint names the collection.

import { furtherSequenceOperators, isCommunityModule } from '../modules/communityNames.ts';

const libraryHint =
  'pass its folder with --library FOLDER, or list it under `libraries` in the config';
const communityHint = 'add --community (or `community: true` to the config), which downloads them';

/** Undefined if `message` is not about a missing module. */
export function missingModuleHint(message: string): string | undefined {
  const [, operator] = /Unknown operator: `(\w+)'/.exec(message) ?? [];
  if (operator !== undefined && furtherSequenceOperators.includes(operator)) {
    return `${operator} is defined in SequencesExt of the CommunityModules: extend that module.`;
  }
  const [, name] = /Cannot find source file for module (\w+)/.exec(message) ?? [];
  if (name === undefined) return undefined;
  if (isCommunityModule(name))
    return `${name} is one of the CommunityModules: ${communityHint}; or ${libraryHint}.`;
  return `Put ${name}.tla beside the spec; or ${libraryHint}.`;
}
