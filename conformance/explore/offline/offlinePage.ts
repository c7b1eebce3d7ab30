// One HTML file that explores a model without a server.

import type { Scenario } from '../model/givenPath.ts';
import type { LoadedModel } from '../model/loadModel.ts';
import { browserScript } from '../../viewer/browserScript.ts';
import { explorerHtml } from '../page/explorerHtml.ts';
import { bundleBinding } from './bundleBinding.ts';
import type { OfflineData } from './pageContent.ts';

export interface OfflineOptions {
  readonly loaded: LoadedModel;
  readonly title: string;
  /** The absolute path of a pure binding. */
  readonly binding?: string | undefined;
  readonly scenarios?: readonly Scenario[] | undefined;
}

export async function offlinePage({
  loaded,
  title,
  binding,
  scenarios = [],
}: OfflineOptions): Promise<string> {
  const { model, sources, signature, watches, compile } = loaded;
  const code = binding === undefined ? [] : [await bundleBinding(binding)];
  const missing = watches.filter(
    (text) => !model.data.expressions.some(({ name }) => name === text),
  );
  const units = missing.length === 0 ? [] : [await compile(missing)];
  const offline: OfflineData = {
    title,
    sources,
    watches,
    signature,
    // A caller's scenarios may also hold local paths, which a shared page must not reveal.
    scenarios: scenarios.map((each) => ({
      title: each.title,
      description: each.description,
      steps: each.steps,
      lasso: each.lasso,
      note: each.note,
    })),
    model: model.data,
    order: model.order,
    expressions: units.map(({ data }) => data),
    hasCode: binding !== undefined,
  };
  const factories = `globalThis.bisimFactories = [${[model, ...units].map((unit) => unit.code).join(',\n')}];`;
  return explorerHtml({
    title,
    data: { offline },
    scripts: [factories, ...code, browserScript('offline')],
  });
}
