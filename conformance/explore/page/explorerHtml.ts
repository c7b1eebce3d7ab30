import { browserScript } from '../../viewer/browserScript.ts';
import type { PageParts } from '../../viewer/pageShell.tsx';
import { pageShell } from '../../viewer/pageShell.tsx';

/** The explorer's page. `scripts` must set `globalThis.bisimExplorer` to an ExplorerApi or its promise. */
export function explorerHtml(parts: Omit<PageParts, 'styles' | 'body'>): string {
  return pageShell({
    ...parts,
    styles: [],
    scripts: [...parts.scripts, browserScript('explorer')],
  });
}
