import { h } from 'preact';
import { traceStyle } from '../../report/trace/traceStyle.ts';
import { browserScript } from '../../viewer/browserScript.ts';
import type { PageParts } from '../../viewer/pageShell.tsx';
import { pageShell } from '../../viewer/pageShell.tsx';
import { explorerStyle } from './explorerStyle.ts';

/** The explorer's page. `scripts` must set `globalThis.bisimExplorer` to an ExplorerApi or its promise. */
export function explorerHtml(parts: Omit<PageParts, 'styles' | 'body'>): string {
  return pageShell({
    ...parts,
    styles: [traceStyle, explorerStyle],
    body: h('noscript', null, 'The explorer needs JavaScript.'),
    scripts: [...parts.scripts, browserScript('explorer')],
  });
}
