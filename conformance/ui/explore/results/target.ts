import type { SavedModel } from '../../../results/schemas/scenario.ts';
import type { Scenario as ModelScenario } from '../model/importedPath.ts';
import type { FlagModelRequest } from '../../../project/config/flagModel/modelFlags.ts';

/** The spec or binding that the explorer loads, with its settings. */
export interface Target extends Omit<
  SavedModel,
  'spec' | 'cfg' | 'flags' | 'libraries' | 'binding'
> {
  /** A spec, or a binding that the command line or the project's config names. */
  readonly path: string;
  readonly cfg?: string | undefined;
  readonly modelFlags?: FlagModelRequest | undefined;
  readonly libraries: readonly string[];
  readonly exec?: string | undefined;
}

/** A saved list of steps, with the target to open it in and the TLA+ expressions to watch. */
export interface Scenario extends ModelScenario {
  readonly target: Target;
  readonly watches: readonly string[];
}
