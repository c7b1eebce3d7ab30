import type { CodeUnderTest, ModelSignature } from '../model/codeUnderTest.ts';
import type { ModelData } from '../model/model.ts';
import type { Compiled, Factory, UnitData } from '../../../tla/expression/unit.ts';
import type { ExplorerOptions } from '../model/explorer.ts';

/**
 * The data that an offline page embeds as JSON. All text of the spec is here, and none is in a
 * script.
 */
export interface OfflineData extends Pick<
  ExplorerOptions,
  'title' | 'savedAs' | 'sources' | 'watches' | 'scenarios'
> {
  readonly model: ModelData;
  readonly expressions: readonly UnitData[];
  /** The order in which TLC enumerates strings and model values. */
  readonly order: Compiled['order'];
  readonly signature: ModelSignature;
  readonly hasCode: boolean;
}

/** Set by the page's earlier scripts. */
export interface OfflineGlobals {
  /**
   * The functions that instantiate compiled code: the model's, followed by one for each of
   * `expressions`.
   */
  readonly bisimFactories: readonly [Factory, ...Factory[]];
  /** Starts the bundled code under test. Defined only if `hasCode` is set. */
  readonly bisimCode: (signature: ModelSignature) => CodeUnderTest;
}
