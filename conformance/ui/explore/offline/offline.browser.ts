// Starts the explorer in an offline page, a single HTML file that embeds the compiled model.

import { readPageData } from '../../../report/viewer/pageData.ts';
import { messageOf } from '../api.ts';
import type { CodeUnderTest } from '../model/codeUnderTest.ts';
import { Explorer } from '../model/explorer.ts';
import type { OfflineData, OfflineGlobals } from './pageContent.ts';

const { model, expressions, order, signature, hasCode, ...options } =
  readPageData<OfflineData>('offline');
const { bisimFactories, bisimCode } = globalThis as unknown as OfflineGlobals;
const [factory, ...factories] = bisimFactories;

/** A binding that fails to load must not look like code that agrees with the model. */
function startCode(): CodeUnderTest {
  try {
    return bisimCode(signature);
  } catch (cause) {
    const error = `The binding does not load in a browser: ${messageOf(cause)}. Run bisim explore without --out.`;
    return { runTo: () => Promise.resolve({ error }) };
  }
}

const bisimExplorer = new Explorer({
  ...options,
  model: { data: model, order, factory },
  precompiled: expressions.map((data, i) => ({ data, order, factory: factories[i]! })),
  code: hasCode ? startCode() : undefined,
});
Object.assign(globalThis, { bisimExplorer });
