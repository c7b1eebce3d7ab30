// Tests the interactive timeline of a history in Chromium. Its CSS classes start with `tl-`. The
// offending operations are those that are involved in a violation.

import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { checkLinearizable, kv } from '../../../../conformance/history.ts';
import type { Operation } from '../../../../conformance/history.ts';
import { htmlReport } from '../../../../conformance/ui/reporters/html/htmlReport.ts';
import {
  executablePath,
  launchChromium,
  noBrowserMessage,
  seriousFindings,
  watchProblems,
} from '../../report/chromium.ts';
import { fullOutcome } from '../../report/pages.ts';
import { generate, randomFrom } from './generator.ts';
import { timelineView } from '../../../../conformance/checks/linearize/timelineData.ts';
import { timelinePage } from '../../../../conformance/report/timeline/timelineHtml.tsx';
import type { HistoryView } from '../../../../conformance/results/history/evidence.ts';

const common = { key: 'k', status: 'ok' } as const;
const staleReadHistory: Operation[] = [
  { ...common, process: 1, op: 'put', value: 'a', invoke: 0, return: 1 },
  { ...common, process: 2, op: 'put', value: 'b', invoke: 5, return: 9000 },
  { ...common, process: 4, op: 'put', value: 'c', invoke: 6, return: null, status: 'info' },
  { ...common, process: 1, op: 'put', value: 'd', invoke: 7, return: 8, status: 'fail' },
  { ...common, process: 3, op: 'get', result: 'a', invoke: 9001, return: 9001 },
  { ...common, process: 5, op: 'put', key: 'other', value: 1, invoke: 2, return: 3 },
];

function viewOf(history: Operation[], text = 'run'): HistoryView {
  const options = { title: text, command: text, bands: [{ from: 0, to: 7, label: text }] };
  return timelineView(history, checkLinearizable(history, kv), { ...options, model: kv });
}

const pageOf = (history: Operation[]): string => timelinePage(viewOf(history));

describe.skipIf(executablePath === undefined)(
  `a timeline in a browser (if skipped: ${noBrowserMessage})`,
  () => {
    let browser: Browser;
    let page: Page;
    let pageErrors: string[];

    beforeAll(async () => {
      browser = await launchChromium();
      page = await browser.newPage();
      pageErrors = watchProblems(page);
    });
    afterEach(() => expect(pageErrors.splice(0)).toEqual([]));
    afterAll(() => browser.close());

    async function open(html: string, width = 1280): Promise<void> {
      // Navigating discards the previous page's content security policy.
      await page.goto('about:blank');
      await page.setViewportSize({ width, height: 900 });
      await page.setContent(html);
    }
    async function pressAndReadDetails(...keys: string[]): Promise<string> {
      for (const key of keys) await page.keyboard.press(key);
      return page.locator('.tl-details').innerText();
    }
    const labels = (): Promise<string[]> => page.locator('.tl-bar').allTextContents();
    const selectedBox = async () => (await page.locator('.tl-selected').boundingBox())!;

    it('starts at the violation and labels even the shortest operation', async () => {
      await open(pageOf(staleReadHistory));
      expect(await page.locator('.tl-offenders li:has(.tl-blamed)').innerText()).toMatch(
        /get "k" = "a"[^]*Cannot come next: impossible while the state is "b"/,
      );
      expect(await page.locator('.tl-bar .tl-number').allTextContents()).toEqual(['1', '2', '3']);
      expect(await page.locator('.tl-bar.tl-blamed').count()).toBe(1);
      expect(await page.locator('.tl-clients div').allTextContents()).toEqual(['1', '2', '3', '4']);
      expect(await labels()).toHaveLength(4);
      const isAnyLabelClipped = `[...document.querySelectorAll('.tl-bar')].some((bar) => bar.scrollWidth > bar.clientWidth)`;
      expect(await page.evaluate(isAnyLabelClipped)).toBe(false);
      expect(await page.locator('.tl-plot .tl-dot').count()).toBe(2);
      await page.locator('.tl-bar.tl-info').click();
      expect(await pressAndReadDetails()).toMatch(
        /Indeterminate.*Not part of the longest legal order/,
      );
    });

    it('works by keyboard alone', { tags: 'full' }, async () => {
      await open(pageOf(staleReadHistory));
      expect(await pressAndReadDetails('Tab', 'Enter')).toMatch(
        /Step 1 of 2.*before: null, after: "a"/,
      );
      expect(await pressAndReadDetails('Tab', 'Tab', 'Tab', 'ArrowDown')).toMatch(
        /"other"[^]*in the linearization/,
      );
      await pressAndReadDetails('ArrowUp', 'Tab', 'Enter');
      expect(await labels()).toHaveLength(3);
      await pressAndReadDetails('Enter', 'Tab', 'Enter');
      expect((await selectedBox()).width).toBeLessThan(25);
      await pressAndReadDetails('Enter', 'Tab', 'Enter');
      expect(await pressAndReadDetails('Tab', 'Tab', 'Tab', 'd', 'Enter')).toMatch(/"d"[^]*Failed/);
      expect(await pressAndReadDetails('Tab', 'Tab', 'Tab', 'Tab', 'Tab', 'End')).toMatch(
        /Cannot come next/,
      );
      expect(await pressAndReadDetails('p')).toMatch(/before: "a", after: "b"/);
      expect(await pressAndReadDetails('n', 'ArrowDown')).toMatch(/client 4/);
      expect(await pressAndReadDetails('Home', 'ArrowRight')).toMatch(/client 2/);
    });

    it(
      'zooms and pans a long history, drawing only what is visible',
      { tags: 'full' },
      async () => {
        const shape = { clients: 5, keys: 300, values: 9, info: 0, fail: 0, ties: 0 };
        await open(
          pageOf(generate({ ...shape, operations: 5000, kinds: ['get', 'put'] }, randomFrom(1))),
        );
        await page.locator('.tl-chart').focus();
        await pressAndReadDetails('ArrowRight', 'ArrowRight', 'ArrowRight');
        const boxBeforePan = await selectedBox();
        await page.mouse.move(600, boxBeforePan.y);
        await page.mouse.down();
        await page.mouse.move(590, boxBeforePan.y);
        await page.mouse.up();
        expect(await selectedBox()).toEqual({ ...boxBeforePan, x: boxBeforePan.x - 10 });
        await page.keyboard.down('Control');
        await page.mouse.wheel(0, 200);
        await page.keyboard.up('Control');
        await expect
          .poll(async () => (await selectedBox()).width, { timeout: 30_000 })
          .toBeCloseTo(boxBeforePan.width / 2, -0.5);
        await pressAndReadDetails('0', 'Shift+ArrowRight', 'Shift+ArrowRight');
        expect(await page.locator('.tl-selected').count()).toBe(0);
        await page.getByText('Fit all').click();
        expect(await page.locator('.tl-chart *').count()).toBeLessThan(100);
        await page.getByLabel('Filter keys').fill('299');
        expect(await page.locator('option').count()).toBe(2);
      },
    );

    it.each([
      ['light', 1280],
      ['dark', 360],
    ] as const)(
      'is accessible and fits the screen: %s, %i px',
      { tags: 'full' },
      async (colorScheme, width) => {
        await page.emulateMedia({ colorScheme });
        await open(pageOf(staleReadHistory), width);
        expect(await seriousFindings(page)).toEqual([]);
        expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);
      },
    );

    it('escapes untrusted text, and keeps the timelines of a report independent', async () => {
      const text = '</script></main><img src=x><!--"&lt;';
      const hostile = [{ ...staleReadHistory[4]!, process: text, key: text, result: text }];
      const histories = [viewOf(hostile, text), viewOf(staleReadHistory)];
      const report = { title: 'report', facts: [], histories } as const;
      await open(await htmlReport({ ...fullOutcome(), page: report }));
      await page.getByText('Offending only').last().click();
      expect(await page.locator('.tl-clients div').allTextContents()).toEqual([
        text,
        '1',
        '2',
        '3',
      ]);
      expect(await page.locator('img').count()).toBe(0);
    });

    it('explains the violation without scripts', { tags: 'full' }, async () => {
      const scriptlessPage = await browser.newPage({ javaScriptEnabled: false });
      await scriptlessPage.setContent(pageOf(staleReadHistory));
      expect(await scriptlessPage.innerText('body')).toMatch(
        /is stale[^]*reached by put "k" "b"[^]*after: "b"[^]*Cannot come next/,
      );
      expect(await scriptlessPage.locator('.tl-bar').count()).toBe(4);
      expect(await scriptlessPage.locator('button, input, select').count()).toBe(0);
    });
  },
);
