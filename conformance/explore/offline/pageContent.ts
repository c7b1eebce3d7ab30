import type { CodeUnderTest, ModelSignature } from '../model/codeUnderTest.ts';
import type { Compiled, Factory, ModelData, UnitData } from '../model/model.ts';
import type { ExplorerOptions } from '../model/explorer.ts';

/**
 * The data that an offline page embeds as JSON. All text of the spec is here, and none is in a
 * script.
 */
export interface OfflineData extends Pick<
  ExplorerOptions,
  'title' | 'sources' | 'watches' | 'scenarios'
> {
  readonly model: ModelData;
  readonly expressions: readonly UnitData[];
  readonly order: Compiled['order'];
  readonly signature: ModelSignature;
  readonly hasCode: boolean;
}

/** Set by the page's earlier scripts. */
export interface OfflineGlobals {
  /** The model's factory, followed by those of `expressions`. */
  readonly bisimFactories: readonly [Factory, ...Factory[]];
  readonly bisimCode: (signature: ModelSignature) => CodeUnderTest;
}
