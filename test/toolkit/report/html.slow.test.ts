/**
 * Tests the HTML report as text. User-supplied text must never become an element, and the size of
 * the report is limited.
 */
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { toGraphView } from '../../../conformance/results/graphView.ts';
import { graphDrawing } from '../../../conformance/ui/reporters/html/graphSection.ts';
import { htmlReport } from '../../../conformance/ui/reporters/html/htmlReport.ts';
import { markup } from '../../../conformance/report/viewer/markup.ts';
import { linearize } from '../../../conformance/ui/commands/runLinearize.ts';
import { anyGraph } from '../tla/graph/graphs.ts';
import { fullOutcome } from './pages.ts';
import { largeOutcome } from './verifyReports.ts';
import { isLong } from '../../tier.ts';

const hostileText = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 40 }),
  fc.string({ unit: 'grapheme', maxLength: 40 }),
  fc
    .array(
      fc.constantFrom('<', '>', '"', "'", '`', '&', '=', '/', '\n', 'script', ' on', '\u0000'),
      {
        maxLength: 12,
      },
    )
    .map((parts) => parts.join('')),
  fc.constantFrom(
    '</script><script>alert(1)</script>',
    '"><img src=x onerror=alert(1)>',
    '</style><svg/onload=alert(1)>',
    '<!--',
    ']]>',
  ),
);

const allowedElements = new Set(
  (
    'a article b body button circle code dd del details div dl dt footer g h1 h2 h3 h4 head ' +
    'header html input ins li line main mark meta nav ol output p path pre rect script ' +
    'section small span style summary svg table tbody td text th thead title tr ul'
  ).split(' '),
);

/**
 * Returns what remains of a page after removing the tags that the report is allowed to generate.
 */
function stripAllowedTags(html: string): string {
  const withoutStyleAndScripts = html
    .replace(/^<!doctype html>/, '')
    .replace(/<style>[^<]*<\/style>/, '')
    .replace(/<script type="application\/json"( id="[\w-]+")?>[^<]*<\/script>/g, '')
    .replace(/<script>[^]*<\/script>\n<\/body>/, '');
  return withoutStyleAndScripts.replace(
    /<\/?([a-z][a-z0-9]*)((?:\s+[a-zA-Z][a-zA-Z0-9-]*(?:="[^"<]*")?)*)\s*\/?>/g,
    (tag, name: string, attributes: string) => {
      const pairs = [...attributes.matchAll(/([a-zA-Z][a-zA-Z0-9-]*)="([^"]*)"/g)];
      const unsafe = pairs.some(
        ([, key = '', value = '']) =>
          /^(on.*|src|action|formaction)$/.test(key) || (key === 'href' && !value.startsWith('#')),
      );
      return allowedElements.has(name) && !unsafe ? '' : tag;
    },
  );
}

describe('markup', () => {
  it('escapes every interpolated value that is not markup', () => {
    const text = '<b a="1">\'`&\u0001';
    expect(markup`<i t="${text}">${text}${markup`<u>${1}</u>`}</i>`.text).toBe(
      '<i t="&#60;b a=&#34;1&#34;&#62;&#39;&#96;&#38;\ufffd">&#60;b a=&#34;1&#34;&#62;&#39;&#96;&#38;\ufffd<u>1</u></i>',
    );
  });
});

describe('the report', () => {
  it('draws the histories that bisim linearize was given', async () => {
    const files = [
      fileURLToPath(
        new URL('../checks/linearize/histories/violation-stale-read.jsonl', import.meta.url),
      ),
    ];
    const options = {
      files,
      model: 'kv',
      consistency: 'linearizable',
      recover: false,
      rendersTimelines: true,
    };
    const { signal } = new AbortController();
    const outcome = await linearize({ ...options, cwd: import.meta.dirname, signal });
    const html = await htmlReport(outcome);
    expect(html.match(/class="tl-bar [^"]*tl-involved/g)).toHaveLength(3);
  });

  it('shows a skip reason only once when many checks share it', async () => {
    const cases = Array.from({ length: 60 }, (_, at) => {
      return { group: 'a', name: `M${at}`, verdict: 'skipped', message: 'not chosen' } as const;
    });
    const html = await htmlReport({ ...fullOutcome(), cases });
    expect(html.match(/>skipped<\/span>/g)).toHaveLength(1);
    expect(html).toMatch(/60 checks[^]*not chosen[^]*M59/);
  });

  it(
    'does not turn user-supplied text into elements',
    { tags: 'full', timeout: 600_000 },
    async () => {
      await fc.assert(
        fc.property(hostileText, async (payload) => {
          for (const outcome of [fullOutcome(payload), largeOutcome(2, payload)])
            expect(stripAllowedTags(await htmlReport(outcome))).not.toMatch(/[<"]/);
        }),
        { numRuns: isLong ? 2_000 : 20 },
      );
    },
  );

  it('fails the injection check if an element or handler is inserted', async () => {
    const html = await htmlReport(fullOutcome());
    expect(stripAllowedTags(html)).not.toMatch(/[<"]/);
    expect(stripAllowedTags(html.replace('</main>', '<img src=x></main>'))).toMatch(/<img/);
    expect(stripAllowedTags(html.replace('<main>', '<main onclick="x()">'))).toMatch(/onclick/);
  });

  it('is self-contained and allows no network access', async () => {
    const html = await htmlReport(fullOutcome());
    expect(html).toMatch(/content="default-src &#39;none&#39;; style-src/);
    // Preact names the XML namespaces, which are never fetched.
    expect(html.replaceAll('http://www.w3.org/', '')).not.toMatch(/https?:\/\/|@import|url\((?!#)/);
  });

  it(
    'stays within its size limit, notes what it omits, and keeps the most important parts',
    { tags: 'full' },
    async () => {
      const outcome = fullOutcome();
      const [counterexample] = outcome.page?.counterexamples ?? [];
      const counterexamples = Array.from({ length: 300 }, () => counterexample!);
      const manyCounterexamples = { ...outcome, page: { ...outcome.page!, counterexamples } };
      const maxBytes = 400_000;
      const html = await htmlReport(manyCounterexamples, maxBytes);
      expect(Buffer.byteLength(html)).toBeLessThan(maxBytes);
      expect(html).toMatch(/\d+ of 300 counterexamples left out: this file is capped in size/);
      expect(html.includes('<summary class="first">missing</summary>')).toBe(true);
      expect(Buffer.byteLength(await htmlReport(manyCounterexamples))).toBeGreaterThan(1_000_000);
    },
  );

  it('shows the cases of a command that has no section of its own', async () => {
    const { cases, report } = fullOutcome();
    const html = await htmlReport({ exitCode: 1, report, cases, text: '' });
    expect(html).toMatch(/<h1>bisim verify<\/h1>[^]*id="checks"[^]*the code cannot/);
  });
});

describe('the drawing of a state graph', () => {
  it('has every state and edge, and consistent totals', async () => {
    await fc.assert(
      fc.property(anyGraph, (graph) => {
        const graphView = toGraphView('any', graph);
        expect(graphView.nodes).toHaveLength(graph.nodeCount);
        expect(graphView.arrows).toHaveLength(graph.edgeCount);
        const sum = (list: readonly number[]): number => list.reduce((a, b) => a + b, 0);
        const degrees = graphView.degrees ?? [];
        expect(sum(graphView.actions.map(({ edges }) => edges))).toBe(graph.edgeCount);
        expect(sum(degrees.map(({ states }) => states))).toBe(graph.nodeCount);
        expect(sum(degrees.map(({ degree, states }) => degree * states))).toBe(graph.edgeCount);
      }),
    );
  });

  it('draws 300 states, each once', async () => {
    const nodes = Array.from({ length: 300 }, (_, id) => ({ id, initial: id === 0, state: {} }));
    const arrows = nodes.flatMap(({ id }) =>
      [1, 7].map((by) => ({ from: id, to: (id + by) % 300, label: `Step(${by})` })),
    );
    const graph = { name: 'ring', states: 300, edges: 600, actions: [], nodes, arrows };
    const svg = (await graphDrawing(graph)).text;
    expect(svg.match(/data-state="\d+"/g)).toHaveLength(300);
    expect(new Set(svg.match(/data-state="\d+"/g)).size).toBe(300);
    expect(svg.match(/class="step"/g)).toHaveLength(600);
  });
});
