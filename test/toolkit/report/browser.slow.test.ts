/**
 * Tests the HTML report in a real browser. Clicking through every section must cause no network
 * request, console message or script injection. A screenshot is saved to reports/report.png.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import * as fc from 'fast-check';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { htmlReport } from '../../../conformance/ui/reporters/html/htmlReport.ts';
import type { Outcome } from '../../../conformance/report/outcomes/outcome.ts';
import { executablePath, launchChromium, noBrowserMessage, seriousFindings } from './chromium.ts';
import { fullOutcome } from './pages.ts';
import { gap } from '../../../conformance/base/verdict/findings.ts';
import { harness, largeOutcome, model, omittedTier, outcomeOf } from './verifyReports.ts';
import { isLong } from '../../tier.ts';

const reportsFolder = fileURLToPath(new URL('../../../reports', import.meta.url));
const sections = [
  'problems',
  'models',
  'counterexamples',
  'graph',
  'coverage',
  'histories',
  'mutants',
  'checks',
];

/** A first tier of two protocols, which share the runs of a harness. */
function firstTierOutcome(): Outcome {
  const failover = 'specs/failover';
  const skip = { reason: 'default tier: bisim verify', cause: 'tier' } as const;
  const mutants = Array.from({ length: 900 }, (_, i) => `mutant M${i} (specs/lock/Lock.tla)`);
  const accepted = 'it is known';
  const quotation = '  45 | iiii(WWWW)\n     |      ^^^^';
  return outcomeOf({
    tier: 'first',
    titles: { 'specs/lock': 'Locking', [failover]: 'Leader failover' },
    models: [model('Lock'), model('Takeover', { room: failover })],
    harnesses: [harness({ shares: [{ room: failover, runs: 2, histories: 2, verdict: 'ok' }] })],
    omitted: [omittedTier({ tier: 'fast', models: 3, mutants: 800, proofs: 1 })],
    skipped: [
      { what: 'Wide', room: failover, kind: 'model', ...skip },
      { what: 'Elects', room: failover, kind: 'liveness', ...skip },
      { what: 'Queue', room: 'specs/lock', kind: 'model', ...skip },
      { what: 'LockProof', room: 'specs/lock', kind: 'proof', ...skip },
      ...mutants.map((what) => ({ what, ...skip })),
    ],
    gaps: [
      ...Array.from({ length: 12 }, () => gap('unrun-code', 'a branch', { accepted })),
      gap('false-premise', `never holds\n${quotation}`, { subject: 'Takeover', accepted }),
      gap('eventual-reads', 'some reads', { subject: 'Lock', accepted }),
    ],
  });
}

/** A script that returns the left edge of some text in the first element that fits the selector. */
const leftEdgeOf = (selector: string, text: string): string => `(() => {
  const node = document.querySelector('${selector}').firstChild;
  const range = document.createRange();
  range.setStart(node, node.data.indexOf('${text}'));
  range.setEnd(node, node.data.indexOf('${text}') + 1);
  return Math.round(range.getBoundingClientRect().left);
})()`;

/** A script that lists the words of tables and headings that are split over lines. */
const brokenWords = `[...document.querySelectorAll('th, td, h3')]
  .flatMap((element) => [...element.childNodes].filter((node) => node.nodeType === Node.TEXT_NODE))
  .flatMap((node) => [...node.data.matchAll(/\\w+/g)].filter(({ 0: word, index }) => {
    const range = document.createRange();
    range.setStart(node, index);
    range.setEnd(node, index + word.length);
    return range.getClientRects().length > 1;
  }).map(([word]) => word))`;

describe.skipIf(executablePath === undefined)(
  `the report in a browser (skipped if ${noBrowserMessage})`,
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'bisim-browser-'));
    let browser: Browser;
    const pageMessages: string[] = [];
    const requestedUrls: string[] = [];

    beforeAll(async () => {
      browser = await launchChromium();
    });
    afterAll(async () => {
      await browser.close();
      rmSync(folder, { recursive: true, force: true });
    });

    async function openReport(outcome: Outcome, width = 1_280): Promise<Page> {
      const file = join(folder, 'report.html');
      writeFileSync(file, await htmlReport(outcome));
      pageMessages.length = requestedUrls.length = 0;
      const page = await browser.newPage({ viewport: { width, height: 900 } });
      page.on('console', (message) => pageMessages.push(message.text()));
      page.on('pageerror', (error) => pageMessages.push(String(error)));
      page.on('dialog', (dialog) => {
        pageMessages.push(dialog.message());
        void dialog.dismiss();
      });
      page.on('request', (request) => requestedUrls.push(request.url()));
      await page.goto(pathToFileURL(file).href);
      return page;
    }

    it(
      'shows each section when its link in the navigation bar is clicked',
      { tags: 'full' },
      async () => {
        const page = await openReport(fullOutcome());
        for (const id of sections) {
          await page.locator(`nav a[href="#${id}"]`).click();
          const top = await page.locator(`#${id}`).evaluate((element) => {
            return (
              element as unknown as { getBoundingClientRect(): { top: number } }
            ).getBoundingClientRect().top;
          });
          expect(top, id).toBeLessThan(900);
          expect(await page.locator(`#${id} h2`).isVisible()).toBe(true);
        }
        expect(await page.locator('#histories .tl-bar.tl-involved').count()).toBe(2);
        expect(await page.locator('#coverage').innerText()).toMatch(/never reached/);
        expect(pageMessages).toEqual([]);
        expect(requestedUrls.filter((url) => !/^(file|about):/.test(url))).toEqual([]);
        await page.evaluate('scrollTo(0, 0)');
        mkdirSync(reportsFolder, { recursive: true });
        await page.screenshot({ path: join(reportsFolder, 'report.png'), fullPage: true });
        await page.close();
      },
    );

    it('steps through a counterexample by button, key and row, and draws its messages', async () => {
      const page = await openReport(fullOutcome());
      const viewer = page.locator('.behaviour').first();
      const stepLabel = (): Promise<string> => viewer.locator('output').innerText();
      const detail = (): Promise<string> => viewer.locator('.detail').innerText();
      expect(await viewer.locator('.lane-arrow:not(.undelivered)').count()).toBe(3);
      expect(await viewer.locator('.lanes span').allInnerTexts()).toEqual(['rm1', 'rm2', 'TM']);
      expect(await stepLabel()).toBe('Step 5 of 5');
      await viewer.getByLabel('Previous step').click();
      expect(await stepLabel()).toBe('Step 4 of 5');
      expect(await detail()).toMatch(/TMCommit[^]*by TM[^]*receives[^]*sends/);
      expect(await viewer.locator('.lane-arrow.now').count()).toBe(3);
      await page.keyboard.press('Home');
      expect(await stepLabel()).toBe('Step 1 of 5');
      await page.keyboard.press('ArrowRight');
      expect(await viewer.locator('.detail ins').first().innerText()).toBe('"prepared"');
      await viewer.getByRole('option').nth(2).click();
      expect(await stepLabel()).toBe('Step 3 of 5');
      expect(await viewer.locator('.detail:visible').count()).toBe(1);
      expect(await page.locator('.behaviour .lasso').count()).toBe(1);
      expect(await seriousFindings(page)).toEqual([]);
      expect(pageMessages).toEqual([]);
      await page.close();
    });

    it(
      'draws a small graph, opens its states, and highlights an action',
      { tags: 'full' },
      async () => {
        const page = await openReport(fullOutcome());
        const graph = page.locator('.stategraph').first();
        expect(await graph.locator('svg.graph').isVisible()).toBe(true);
        expect(await graph.locator('svg .state').count()).toBe(3);
        expect(await graph.locator('svg .step').count()).toBe(4);
        await graph.locator('svg .state[data-state="0"]').click();
        expect(await graph.locator('.picked').innerText()).toMatch(/State 0[^]*initial[^]*value/);
        await graph.locator('.picked button', { hasText: 'Write(c2)' }).click();
        expect(await graph.locator('.picked').innerText()).toMatch(/State 2/);
        await graph.locator('.picked button').first().press('Tab');
        await graph.locator('svg .state[tabindex="0"]').press('ArrowRight');
        await graph.locator('svg .state[tabindex="0"]').press('ArrowRight');
        expect(await graph.locator('.picked').innerText()).toMatch(/State 2/);
        await graph.locator('[data-action=Write]').click();
        expect(await graph.locator('.step.now').count()).toBe(3);
        const width = (await graph.locator('svg.graph').boundingBox())?.width ?? 0;
        await graph.locator('[data-zoom=in]').click();
        expect((await graph.locator('svg.graph').boundingBox())?.width).toBeGreaterThan(width);
        expect(await page.locator('.stategraph').nth(1).innerText()).toMatch(
          /402,306[^]*Steps from a state/,
        );
        expect(pageMessages).toEqual([]);
        await page.close();
      },
    );

    it('says for each protocol what was not checked, and counts each thing in one way', async () => {
      const outcome = firstTierOutcome();
      const page = await openReport(outcome);
      const totals = '3 models, 800 mutants, 1 proof';
      expect(outcome.text).toContain(totals);
      expect(await page.locator('#omissions li').allInnerTexts()).toEqual([
        'Locking: 1 of 2 models; its one proof.',
        'Leader failover: 2 of 3 models, including its one liveness model. No proof of it ran.',
        expect.stringContaining(totals),
      ]);
      await page.getByRole('link', { name: 'Leader failover' }).click();
      expect(await page.locator('#p1-omissions').innerText()).toContain('Wide, Elects (liveness)');
      const text = await page.locator('main').textContent();
      expect(text).not.toMatch(/\d checks|more characters/);
      expect(text).toContain('counts these runs as 5 under Locking, and 2 under Leader failover');
      await page.close();
    });

    it('groups the gaps by protocol, below the bar, with carets under their code', async () => {
      const page = await openReport(firstTierOutcome(), 800);
      await page.locator('nav a[href="#gaps"]').click();
      await page.locator('#gaps').waitFor();
      const bar = (await page.locator('nav').boundingBox())!;
      const heading = (await page.locator('details:has(> #gaps) > summary').boundingBox())!;
      expect(heading.y).toBeGreaterThanOrEqual(bar.y + bar.height);
      expect(await page.locator('#gaps .protocol-name').allInnerTexts()).toEqual([
        'Locking',
        'Leader failover',
        'The whole run',
      ]);
      expect(await page.evaluate(leftEdgeOf('#gaps .quotation', '^'))).toBe(
        await page.evaluate(leftEdgeOf('#gaps .quotation', 'W')),
      );
      await page.evaluate(
        `document.querySelectorAll('details').forEach((each) => (each.open = true))`,
      );
      expect(await page.evaluate(brokenWords)).toEqual([]);
      await page.close();
    });

    it('filters mutants by verdict and by text', async () => {
      const page = await openReport(fullOutcome());
      const rows = page.locator('#mutants tbody tr:visible');
      expect(await rows.count()).toBe(2);
      await page.locator('#mutants [data-filter=survived]').click();
      expect(await rows.allInnerTexts()).toEqual([expect.stringContaining('M2')]);
      await page.locator('#mutants [data-filter=""]').click();
      await page.locator('#mutants input').fill('guard');
      expect(await rows.allInnerTexts()).toEqual([expect.stringContaining('M1')]);
      await page.close();
    });

    it('fits a phone screen, and is readable without JavaScript', { tags: 'full' }, async () => {
      const page = await openReport(fullOutcome(), 360);
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(360);
      await page.close();
      const context = await browser.newContext({ javaScriptEnabled: false });
      const scriptlessPage = await context.newPage();
      await scriptlessPage.goto(pathToFileURL(join(folder, 'report.html')).href);
      expect(
        await scriptlessPage.locator('.behaviour').first().locator('.detail:visible').count(),
      ).toBe(5);
      expect(await scriptlessPage.locator('.controls:visible, .stepper').count()).toBe(0);
      await context.close();
    });

    it.each([4, 17])(
      'fits the overview of %i protocols on one screen',
      { tags: 'full' },
      async (count) => {
        const page = await openReport(largeOutcome(count));
        const { y, height } = (await page.locator('#overview').boundingBox())!;
        expect(y + height).toBeLessThanOrEqual(800);
        expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(1_280);
        expect(await page.locator('.protocols tbody tr:visible').count()).toBe(count);
        expect(await page.locator('#sample .tl-dot:visible').count()).toBe(7);
        expect(await page.locator('#warnings li:visible, #omissions li:visible').count()).toBe(2);
        expect(await page.locator('#details table:visible').count()).toBe(0);
        await page.close();
      },
    );

    it(
      "opens a protocol's details from its row, and shows a call's state, by keyboard",
      { tags: 'full' },
      async () => {
        const page = await openReport(largeOutcome(3));
        await page.locator('#sample .tl-chart').press('n');
        expect(await page.locator('#sample .tl-details').innerText()).toMatch(/Step 2 of 7/);
        // The second time, the address does not change.
        for (let time = 0; time < 2; time += 1) {
          await page.locator('.protocols a').nth(1).press('Enter');
          expect(await page.locator('#details table:visible').allInnerTexts()).toEqual([
            expect.stringContaining('Small1'),
          ]);
          await page.locator('.protocol[open] > summary').press('Enter');
        }
        await page.evaluate(
          `document.querySelectorAll('details').forEach((each) => (each.open = true))`,
        );
        await page.locator('#p2-mutants input').fill('no such text');
        expect(await page.locator('.mutants tbody tr:visible').count()).toBe(2);
        expect(await seriousFindings(page)).toEqual([]);
        await page.emulateMedia({ colorScheme: 'dark' });
        await page.setViewportSize({ width: 360, height: 900 });
        expect(await seriousFindings(page)).toEqual([]);
        expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(360);
        expect(pageMessages).toEqual([]);
        await page.close();

        const context = await browser.newContext({ javaScriptEnabled: false });
        const scriptlessPage = await context.newPage();
        await scriptlessPage.goto(pathToFileURL(join(folder, 'report.html')).href);
        expect(await scriptlessPage.locator('#sample .tl-dot:visible').count()).toBe(7);
        await scriptlessPage.locator('.protocols a').first().click();
        expect(await scriptlessPage.locator('#p0-models').isVisible()).toBe(true);
        await context.close();
      },
    );

    it('does not turn user-supplied text into elements', async () => {
      const elementNamesQuery = `[...new Set([...document.querySelectorAll('*')].map((one) => one.localName))].sort()`;
      const riskyAttributeCountQuery = `[...document.querySelectorAll('*')].flatMap((one) => [...one.attributes].map(({ name }) => name)).filter((name) => /^(on|src$|href$)/.test(name) ).length`;
      const baseline = await openReport(fullOutcome());
      const [baselineNames, baselineAttributeCount] = [
        await baseline.evaluate(elementNamesQuery),
        await baseline.evaluate(riskyAttributeCountQuery),
      ];
      await baseline.close();
      const payloads = [
        '</script><script>alert(1)</script><img src=x onerror=alert(1)>',
        '"><svg onload=alert(1)><a href="javascript:alert(1)">x</a>',
        "' onmouseover='alert(1)",
        '</style></title></iframe><iframe src="javascript:alert(1)">',
        '<!--',
        '&lt;img src=x onerror=alert(1)&gt;',
        ...(await fc.sample(fc.string({ unit: 'binary', maxLength: 30 }), {
          numRuns: isLong ? 4 : 1,
          seed: 4,
        })),
      ];
      for (const payload of payloads) {
        const page = await openReport(fullOutcome(payload));
        expect(await page.evaluate(elementNamesQuery), payload).toEqual(baselineNames);
        expect(await page.evaluate(riskyAttributeCountQuery), payload).toBe(baselineAttributeCount);
        expect(pageMessages, payload).toEqual([]);
        expect(
          requestedUrls.filter((url) => !/^(file|about):/.test(url)),
          payload,
        ).toEqual([]);
        await page.close();
      }
    });
  },
);
