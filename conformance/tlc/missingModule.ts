// What to do where a spec extends a module that is not there. What must hold: a module that comes with one of the known
// collections is named with it, so that nobody looks for it in the spec.

import { isCommunityModule } from './communityModules.ts';

const ofProofSystem = new Set([
  'NaturalsInduction',
  'SequenceTheorems',
  'SequencesTheorems',
  'FiniteSetTheorems',
  'FunctionTheorems',
  'WellFoundedInduction',
  'BagsTheorems',
  'SequenceOpTheorems',
]);
const ofApalache = new Set(['Apalache', 'Variants', 'Option', 'ApalacheFolds']);

const byLibrary =
  'name the folder that has it by --library FOLDER, or by `libraries` in the config';

/** Undefined where `message` speaks of no missing module. */
export function missingModule(message: string): string | undefined {
  const [, name] = /Cannot find source file for module (\w+)/.exec(message) ?? [];
  if (name === undefined) return undefined;
  if (isCommunityModule(name)) {
    return `${name} is one of the CommunityModules: add --community (or \`community: true\` to the config), which fetches them; or ${byLibrary}.`;
  }
  if (ofProofSystem.has(name)) return `${name} comes with the TLA+ proof system: ${byLibrary}.`;
  if (ofApalache.has(name)) return `${name} comes with Apalache: ${byLibrary}.`;
  return `Put ${name}.tla beside the spec; or ${byLibrary}.`;
}
