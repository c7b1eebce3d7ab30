/** Tests the operators' page in a real browser, served by a real HTTP server. */
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { operatorsPage } from '../../../../../src/services/control/page/operatorsPage.ts';
import { OverviewCache } from '../../../../../src/services/control/page/overview.ts';
import type { Overview } from '../../../../../src/services/control/page/overview.ts';
import { freePorts } from '../../../../../src/services/local/freePorts.ts';
import { startHttpServer } from '../../../../../src/services/region/httpServer.ts';
import type { HttpServer } from '../../../../../src/services/region/httpServer.ts';
import { EventQueue } from '../../../../simulation/events.ts';
import { SimulatedProcess } from '../../../../simulation/simulatedProcess.ts';
import { SeededRandom } from '../../../../simulation/seededRandom.ts';
import {
  executablePath,
  launchChromium,
  noBrowserMessage,
} from '../../../../toolkit/report/chromium.ts';
import { overviewOf } from './overviews.ts';

const waitOptions = { timeout: 60_000 };

describe.skipIf(executablePath === undefined)(
  `the page in a browser (else: ${noBrowserMessage})`,
  () => {
    let browser: Browser;
    let server: HttpServer;
    let url: string;
    let page: Page;
    /** The overview to serve. Undefined makes the control plane fail. */
    let currentOverview: Overview | undefined;
    /** Console messages, page errors, and requests to other URLs. */
    let unexpectedEvents: string[] = [];

    beforeAll(async () => {
      const [port = 0] = await freePorts(1, '127.0.0.1');
      server = await startHttpServer(
        { host: '127.0.0.1', port },
        { '/': () => operatorsPage(currentOverview!) },
      );
      url = `http://127.0.0.1:${port}/`;
      browser = await launchChromium();
      page = await browser.newPage();
      page.setDefaultTimeout(waitOptions.timeout);
      page.on('console', (message) => unexpectedEvents.push(message.text()));
      page.on('pageerror', (error) => unexpectedEvents.push(String(error)));
      page.on(
        'request',
        (request) => request.url() !== url && unexpectedEvents.push(request.url()),
      );
    });
    afterEach(() => {
      // The browser itself logs a failed response.
      expect(unexpectedEvents.filter((text) => !text.includes('status of 503'))).toEqual([]);
      unexpectedEvents = [];
    });
    afterAll(async () => {
      await browser.close();
      await server.close();
    });

    async function open(overview: Overview): Promise<void> {
      currentOverview = overview;
      await page.setViewportSize({ width: 1_280, height: 900 });
      await page.goto(url);
    }
    const texts = (query: string): Promise<string[]> => page.locator(query).allTextContents();

    it('shows an empty region as healthy and without tables', { tags: 'full' }, async () => {
      await open(overviewOf({ tables: 0 }));
      expect(await texts('h1, .empty b')).toEqual(['Healthy', 'No tables yet']);
      expect(await texts('.zone li b')).toEqual(['n1', 'n2', 'n3', 'l1']);
    });

    it(
      'shows disk use, table sizes and archive lag, and warns of a late archive',
      { tags: 'full' },
      async () => {
        const healthyOverview = overviewOf({ tables: 2 });
        await open(healthyOverview);
        expect((await texts('.tile dd')).slice(-4)).toEqual([
          '30 %',
          '348 GB free on n3',
          '7 s',
          'complete through 14:33 UTC',
        ]);
        expect((await texts('.disk'))[0]).toBe('disk 27 % used, 362 GB free');
        expect((await texts('[data-label="on disk"]')).sort()).toEqual(['24 GB', '99 GB']);
        await open({ ...healthyOverview, archive: { lagSeconds: 180 } });
        expect(await texts('#summary .notices.warn li')).toEqual([
          'The archive is behind: not confirmed complete since the control plane started 3 min ago',
        ]);
      },
    );

    it(
      'lists problems first among 100 tables, and fits every screen in light and dark mode',
      { tags: 'full' },
      async () => {
        await open(overviewOf({ tables: 100, hasOutage: true }));
        expect(await page.title()).toBe('4 alarms · shop-eu · triad');
        expect(await texts('#summary .notices b')).toEqual([
          'service',
          'table',
          'clients',
          'canary',
        ]);
        expect(await texts('#summary .notices.warn li')).toContain('n2 does not answer');
        const names = await texts('.table .name');
        expect([names.length, ...names.slice(0, 2)]).toEqual([
          100,
          'ordersalarm',
          'carts1 splitting',
        ]);
        expect(await page.locator('.heat-map .bad').getAttribute('x')).toBe('687.5');
        expect(await page.locator('.heat-map .warn').count()).toBe(1);
        await page.locator('.table summary').first().click();
        for (const width of [1_280, 800, 360]) {
          await page.setViewportSize({ width, height: 900 });
          const findOverflowing = `[document.documentElement, ...document.querySelectorAll('.card, .tile')]
        .filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.className)`;
          expect(await page.evaluate(findOverflowing), `${width}`).toEqual([]);
        }
        const readBackground = 'getComputedStyle(document.body).backgroundColor';
        const lightBackground: unknown = await page.evaluate(readBackground);
        await page.emulateMedia({ colorScheme: 'dark' });
        expect(await page.evaluate(readBackground)).not.toBe(lightBackground);
      },
    );

    it(
      'refreshes, preserves open sections and typed text, and reports a lost connection',
      { tags: 'full' },
      async () => {
        await open(overviewOf({ tables: 7 }));
        await page.getByText('orders', { exact: true }).click();
        await page.getByLabel('Find a table').fill('RS');
        currentOverview = undefined;
        await page.locator('.connection-lost').waitFor();
        currentOverview = overviewOf({ tables: 7, hasOutage: true });
        await expect.poll(() => texts('h1'), waitOptions).toEqual(['4 alarms']);
        expect(await page.locator('.connection-lost').isVisible()).toBe(false);
        expect(await texts('.table:visible .name b')).toEqual(['orders', 'customers']);
        expect(await texts('.table[open] .name b')).toEqual(['orders']);
        expect(await page.locator('input:focus').inputValue()).toBe('RS');
      },
    );

    it('escapes all text', async () => {
      const markup = `"'><img src=x></title><script>console.log(1)</script>&amp;`;
      const json = JSON.stringify(overviewOf({ tables: 7, hasOutage: true }));
      const names = /orders|shop-eu|\bn2\b|\bz2\b|no answer/g;
      await open(JSON.parse(json.replace(names, JSON.stringify(markup).slice(1, -1))) as Overview);
      expect(await page.locator('img, body script').count()).toBe(0);
      expect(await page.locator('.table').first().getAttribute('data-name')).toBe(markup);
      for (const query of ['.region', '.table .name b', '.zone h3', '.zone li b'])
        expect(await texts(query), query).toContain(markup);
    });
  },
);

it('the overview is served without consumption data, and is fetched once for concurrent viewers', async () => {
  const events = new EventQueue();
  const clocks = { rate: 1, monotonicLagUs: 0, wallOffsetUs: 0 };
  const { clock } = new SimulatedProcess('here', events, new SeededRandom(1), clocks);
  const emptyOverview = overviewOf({ tables: 0 });
  const callCounts = { status: 0, consumers: 0 };
  const overviews = new OverviewCache({
    status: async () => ((callCounts.status += 1), emptyOverview),
    availability: () => emptyOverview.availability,
    consumers: () => new Promise(() => (callCounts.consumers += 1)),
    clock,
  });
  for (const untilUs of [2_000_000, 4_000_000]) {
    const concurrentRequests = Promise.all([overviews.get(), overviews.get()]);
    await events.until(untilUs);
    expect((await concurrentRequests).map(({ region, uses }) => [region, uses])).toEqual(
      Array(2).fill(['shop-eu', undefined]),
    );
  }
  expect(callCounts).toEqual({ status: 2, consumers: 1 });
});
