/** Tests the explorer's page in Chromium, with a real server, spec and binding. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { findJava } from '../../../../conformance/tla/tlc/java.ts';
import {
  executablePath,
  launchChromium,
  seriousFindings,
  watchProblems,
} from '../../report/chromium.ts';
import type { StartedExplorer } from './server.ts';
import { startExplorer } from './server.ts';

const hasJava = await findJava().then(
  () => true,
  () => false,
);
const originalSpec = readFileSync(join(import.meta.dirname, 'post/Post.tla'), 'utf8');
const pollOptions = { timeout: 60_000 };

describe.skipIf(executablePath === undefined || !hasJava)('the explorer page', () => {
  let folder: string;
  let server: StartedExplorer;
  let browser: Browser;
  let page: Page;
  let pageErrors: string[];

  /** Writes a saved path, whose `steps` follow the initial state, and returns the file's name. */
  function writeScenarioFile(title: string, steps: readonly object[], cfg = 'Post.cfg'): string {
    const file = join(folder, `${title}.json`);
    const model = { spec: 'Post.tla', cfg, binding: 'binding.ts' };
    const description = `<img src=x> ${title}`;
    writeFileSync(
      file,
      JSON.stringify({
        schema: 'bisim.scenario.1',
        title,
        description,
        model,
        steps: [{}, ...steps],
      }),
    );
    return file;
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'bisim-page-'));
    cpSync(join(import.meta.dirname, 'post'), folder, { recursive: true });
    writeFileSync(join(folder, 'Other.cfg'), 'INIT Init\nNEXT Next\nCONSTRAINT Early\n');
    const scenarios = [
      writeScenarioFile('Lost', [{ action: 'Send', args: { p: '"b"' } }, { action: 'Receive' }]),
      writeScenarioFile(
        'Long',
        Array.from({ length: 1_999 }, () => ({ action: 'Tick' })),
      ),
      writeScenarioFile('Other', [], 'Other.cfg'),
    ];
    [server, browser] = await Promise.all([
      startExplorer([join(folder, 'binding.ts'), ...scenarios]),
      launchChromium(),
    ]);
    page = await browser.newPage({ viewport: { width: 1_280, height: 720 } });
    pageErrors = watchProblems(page);
  });
  afterEach(() => expect(pageErrors.splice(0)).toEqual([]));
  afterAll(async () => {
    await browser.close();
    await server.close();
    rmSync(folder, { recursive: true, force: true });
  });

  /** Waits until the matching elements have these texts. */
  function expectTexts(selector: string, ...texts: (string | RegExp)[]): Promise<void> {
    const expected = texts.map((text) =>
      typeof text === 'string' ? text : expect.stringMatching(text),
    );
    return expect
      .poll(() => page.locator(selector).allTextContents(), pollOptions)
      .toEqual(expected);
  }
  const expectStep = (step: number, count = step): Promise<void> =>
    expectTexts('output', `Step ${step} of ${count}`);

  async function press(...keys: string[]): Promise<void> {
    for (const key of keys) await page.keyboard.press(key);
  }
  async function typeAfterShortcut(shortcut: string, text: string): Promise<void> {
    await press('Escape', shortcut, 'ControlOrMeta+a', 'Delete');
    await page.keyboard.insertText(text);
    await press('Enter');
  }
  async function takeAction(action: string, step: number): Promise<void> {
    await page.locator(`[aria-label="${action}"] .choice`).first().click();
    await expectStep(step);
  }
  let loadCount = 0;
  /**
   * Loads the page at `fragment` and waits until it shows step `step` of `count`. The query differs
   * each time, so that the page really loads again.
   */
  async function open(fragment: string, step: number, count = step): Promise<void> {
    const url = new URL(fragment, server.url);
    url.searchParams.set('load', String(++loadCount));
    await page.goto(url.href);
    await expectStep(step, count);
  }

  it(
    'opens a failure with model and code side by side, and shows markup as text',
    { tags: 'full' },
    async () => {
      await open('', 3);
      await expectTexts('.variables thead th', 'Variable', 'Model', 'Code');
      await expectTexts('.differs mark', '"read"', '"lost"');
      await expectTexts('.message', /receives.*<img src=x onerror=alert\(2\)>/);
      await expectTexts('#source .comment', /<\/script><img src=x/);
      await expectTexts('.banner', '<img src=x> Lost');
      expect(await page.locator('img').count()).toBe(0);
    },
  );

  it(
    'has no serious accessibility finding in a wide window with the light theme or a narrow one with the dark theme',
    { tags: 'full' },
    async () => {
      await open('', 3);
      await press('d');
      expect(await seriousFindings(page)).toEqual([]);
      await page.emulateMedia({ colorScheme: 'dark' });
      await page.setViewportSize({ width: 360, height: 720 });
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(360);
      expect(await seriousFindings(page)).toEqual([]);
      await page.setViewportSize({ width: 1_280, height: 720 });
      await press('?');
      await expectTexts('dialog', /Keyboard shortcuts.*Next branch/);
      expect(await seriousFindings(page)).toEqual([]);
    },
  );

  it(
    'lets the user see false guards, take steps, switch branches and share the path with the keyboard alone',
    { tags: 'full' },
    async () => {
      await open('#at=1', 1);
      await press('d');
      await expectTexts('#source mark', 'msgs # {}');
      await press('a', 'Enter');
      await expectStep(2);
      await expectTexts('.variables td:nth-child(2) ins', '"sent"', /from \|-> "a"/);
      await expectTexts('[aria-label=Receive] .choice:focus', /p = "b"/);
      await press('Enter');
      await expectStep(3);
      await expectTexts('.lanes span', 'a', 'b');
      await expectTexts('.lane-arrow:not(.undelivered)', /from \|-> "a"/);
      await expectTexts('[aria-label="Only in the code"] .choice', /Send p = "b"/);

      await press('ArrowLeft', 'ArrowLeft');
      await expectStep(1, 3);
      await press('ArrowDown', 'Enter');
      await expectStep(2);
      await expectTexts('.step-title', /Send\(p = "b"\)/);
      await press('b');
      await expectStep(3);
      await press('Home', 'ArrowRight');
      await expectStep(2, 3);
      await page.evaluate('new Promise((resolve) => setTimeout(resolve, 100))');
      await open(await page.evaluate('location.hash'), 2, 3);
      await expectTexts('.step-title', /Send\(p = "a"\)/);
    },
  );

  it(
    'keeps the variable filter and the expressions across steps and page loads',
    { tags: 'full' },
    async () => {
      await open('', 3);
      await typeAfterShortcut('/', '-msg');
      await typeAfterShortcut('e', 'phase["b"]');
      await open('#scenario=0&at=2', 2, 3);
      await expectTexts('.variables tbody th', 'phase', 'clock');
      await expectTexts('.rows .cell', '"idle"', '"sent"', '"sent"');
      await page.getByLabel('Changed only').check();
      await expectTexts('.variables tbody th', 'phase');
      await page.getByLabel('Remove phase').click();
      await expectTexts('.cell');
      await page.evaluate('localStorage.clear()');
    },
  );

  it('finds a violation, saves its path, and cancels an endless search', async () => {
    await open('#at=1', 1);
    await expectTexts('#invariants button', '✓ Early');
    await typeAfterShortcut('g', '');
    await expectStep(4);
    await expectTexts('#invariants button', '✗ Early is FALSE');
    await typeAfterShortcut('s', 'late.itf.json');
    await expectTexts('dialog [role=status]', /Saved .*late.itf.json/);
    expect(JSON.parse(readFileSync(join(folder, 'late.itf.json'), 'utf8')).states).toHaveLength(4);
    await typeAfterShortcut('g', 'Early');
    await expectStep(5);

    await typeAfterShortcut('g', 'Never');
    await expectTexts('#search [role=status]', /Searching: \d/);
    await press('Enter');
    await expectTexts('#search [role=status]', /Cancelled/);
  });

  it(
    'renders only the visible part of a long trace, and paginates a million successors',
    { tags: 'full' },
    async () => {
      await open('', 3);
      await page.getByLabel('Scenario').selectOption('Long');
      await expectStep(2_000);
      await expectTexts('#steps [aria-selected=true] .number', '2000');
      expect(await page.locator('#steps [role=option]').count()).toBeLessThan(50);
      await page.getByText('Show more').press('Enter');
      await page.getByText('Next page').press('Enter');
      await expectTexts('[aria-label=Jump] h3', 'Jump 26–50+');
      await page.evaluate('document.getElementById("steps").scrollTop = 26_000');
      await page.locator('#steps-1004').click();
      await expectStep(1_005, 2_000);
    },
  );

  it('steps back with Left after a choice in the menu', async () => {
    await open('#scenario=1&at=1', 1, 2_000);
    await page.getByLabel('Scenario').press('ArrowUp');
    await expectStep(3);
    await page.getByLabel('Scenario').press('ArrowRight');
    await page.getByLabel('Scenario').press('ArrowLeft');
    await expectStep(2, 3);
  });

  it('takes one step for a double click, keeps its branches on reload, and undoes a step on Back', async () => {
    await open('#at=1', 1);
    await page.locator('[aria-label="Tick"] .choice').dblclick({ delay: 150 });
    await takeAction('Tick', 3);
    await press('ArrowLeft');
    await expectStep(2, 3);
    await takeAction('Send', 3);
    const branches = ['Branch 1 of 2: from the start', 'Branch 2 of 2: Send at step 3'];
    await expectTexts('[aria-label=Branch] option', ...branches);
    await page.reload();
    await expectTexts('[aria-label=Branch] option', ...branches);
    await page.goBack();
    await expectStep(2, 3);
    await page.goBack();
    await expectStep(2);
    await page.goForward();
    await expectStep(2, 3);
  });

  it('shows the state and whole watched values in a small window, and explains an error', async () => {
    await page.setViewportSize({ width: 1_024, height: 640 });
    await open('', 3);
    const { y } = (await page.locator('.variables').boundingBox())!;
    expect(y).toBeLessThan(500);
    await typeAfterShortcut('e', 'phase');
    await expectTexts('.rows .cell', /idle/, /sent/, /read/);
    const cutCount = `[...document.querySelectorAll('.cell')].filter((each) => each.scrollWidth > each.clientWidth).length`;
    expect(await page.evaluate(cutCount)).toBe(0);
    await typeAfterShortcut('e', '\\E n \\in Nat : n = clock');
    await expectTexts('.watches .bad', /^cannot evaluate: Nat is infinite, so its elements/);
    await page.evaluate('localStorage.clear()');
    await page.setViewportSize({ width: 1_280, height: 720 });
  });

  it('says where the path of an outdated link ends', { tags: 'full' }, async () => {
    await open('#scenario=0&from=2&path=gone', 2);
    await expectTexts('#trace .note', /path ends/);
  });

  it('keeps the path through a syntax error and an edit', { tags: 'full' }, async () => {
    await open('#at=1', 1);
    await takeAction('Tick', 2);
    const file = join(folder, 'Post.tla');
    const spec = readFileSync(file, 'utf8');
    writeFileSync(file, spec.replace('clock # 3', 'clock # )'));
    await expectTexts('[role=alert]', /Reload failed[^]*Post/);
    await takeAction('Tick', 3);
    writeFileSync(file, spec.replace('clock # 3', 'clock # 2'));
    await expectTexts('#invariants button', '✗ Early is FALSE');
    await expectTexts('[role=alert]');
    await expectStep(3);
  });

  it(
    'marks a step out of the constraint, and searches on from there',
    { tags: 'full' },
    async () => {
      writeFileSync(join(folder, 'Post.tla'), originalSpec);
      await open('#scenario=2', 1);
      for (const step of [2, 3, 4]) await takeAction('Tick', step);
      await expectTexts('#steps-3 .badge', 'out of bounds');
      await expectTexts('#state .false-constraints', /constraint Early/);
      await typeAfterShortcut('g', 'clock = 4');
      await expectTexts('#search [role=status]', /Found .* Early was not applied/);
    },
  );

  it('names the variable and the line if an UNCHANGED is deleted', { tags: 'full' }, async () => {
    await open('#scenario=0&at=1', 1, 3);
    writeFileSync(join(folder, 'Post.tla'), originalSpec.replace('  /\\ UNCHANGED clock\n', ''));
    await expectTexts('[aria-label=Send] .error', /^Post\.tla:\d+:\d+: .*clock[^]*UNCHANGED clock/);
    writeFileSync(join(folder, 'Post.tla'), originalSpec);
    await expectTexts('[aria-label=Send] .error');
  });

  it(
    'shows an alert instead of switching back when another tab loads a different model',
    { tags: 'full' },
    async () => {
      await open('', 3);
      await server.api.scenario({ index: 2 });
      await expectTexts('[role=alert]', /Another tab/);
      expect(await server.api.overview({})).toMatchObject({ scenario: 2 });
    },
  );
});
