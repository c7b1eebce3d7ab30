/** Follows the two sections of README.md that break a guard of Paxos, in a copy of the repository. */
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import type { Locator } from 'playwright-core';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { executablePath, launchChromium } from '../toolkit/report/chromium.ts';
import { hasJava, testJar } from '../toolkit/tlcPresent.ts';

const repository = resolve(import.meta.dirname, '../..');
const read = (path: string): string => readFileSync(join(repository, path), 'utf8');
const { scripts } = JSON.parse(read('package.json'));
const section = read('README.md').split('\n## Break a guard of Paxos\n')[1]!;
const blocks = [...section.matchAll(/^```.+\n([^]*?)^```/gm)].map(([, block]) => block!);
const [guard, replayCommand, quoted, exploreCommand] = blocks as [string, string, string, string];
const [guardOfSpec, checkCommand, quotedHistory] = blocks.slice(4) as [string, string, string];

const falseGuard = 'EpochOpen(r) => waits[r] = {}';
const election = ['prepare', 'promise', 'join', 'accepted'];

const copy = mkdtempSync(join(tmpdir(), 'bisim-walkthrough-'));
afterAll(() => rmSync(copy, { recursive: true, force: true }));

function bisim(command: string, jar: string) {
  const args = command.replace('npm run bisim --', scripts.bisim.replace('node ', ''));
  return execa(process.execPath, args.trim().split(' '), {
    cwd: copy,
    env: { TLA2TOOLS_JAR: jar },
    reject: false,
  });
}

/** Selects steps 3 to 6, and returns the type of the message that each receives. */
async function receivedTypes(viewer: Locator): Promise<string[]> {
  const types: string[] = [];
  for (const step of [3, 4, 5, 6]) {
    await viewer
      .locator('.rows [role=option]')
      .nth(step - 1)
      .click();
    await viewer.locator('.step-title .number', { hasText: String(step) }).waitFor();
    const texts = await viewer.locator('.message', { hasText: 'receives' }).allTextContents();
    types.push(texts.map((text) => /type \|-> "(\w+)"/.exec(text)![1]).join());
  }
  return types;
}

async function expectFaultAtCommit(viewer: Locator): Promise<void> {
  const marked = viewer.locator('.rows [role=option]:has(.badge.bad)');
  expect(await marked.allTextContents()).toEqual([expect.stringMatching(/^10 Commit.*at fault/)]);
  await marked.click();
  expect(await viewer.locator('.false-guard code').textContent()).toBe(falseGuard);
}

describe.skipIf(!hasJava)('the walkthrough (needs Java)', { timeout: 300_000 }, () => {
  it('prints the quoted failure once the guard is deleted', async () => {
    const configs = ['bisim.config.ts', 'package.json', 'tsconfig.json', 'test/tsconfig.json'];
    for (const path of ['src', 'specs', 'test/triad', ...configs])
      cpSync(join(repository, path), join(copy, path), { recursive: true });
    for (const path of ['conformance', 'dist', 'node_modules', 'scripts', 'test/simulation'])
      symlinkSync(join(repository, path), join(copy, path));
    const file = /^```ts from=(.+)/m.exec(section)![1]!;
    writeFileSync(join(copy, file), read(file).replace(guard, ''));

    const { exitCode, stdout, stderr } = await bisim(replayCommand, (await testJar()).path);
    expect(exitCode, stdout + stderr).toBe(1);
    for (const lines of quoted.split('…\n')) expect(`${stdout}\n`).toContain(lines);
  });

  it.skipIf(!executablePath)(
    'shows one account in the report and the explorer (needs Chromium)',
    async () => {
      const explorer = bisim(exploreCommand, (await testJar()).path);
      onTestFinished(() => void explorer.kill());
      const url = await new Promise<string>((found, failed) => {
        explorer.stdout.on('data', (chunk) => {
          const address = /http:\S+/.exec(String(chunk));
          if (address) found(address[0]);
        });
        void explorer.then(({ stderr }) => failed(new Error(stderr)));
      });
      const browser = await launchChromium();
      onTestFinished(() => browser.close());
      const page = await browser.newPage();
      await page.goto(pathToFileURL(join(copy, 'reports/bug.html')).href);
      expect(await receivedTypes(page.locator('.behaviour').first())).toEqual(election);
      await expectFaultAtCommit(page.locator('.behaviour').nth(1));
      expect(await page.locator('.tl-bar').allTextContents()).toEqual([
        '1put "k" "put1"',
        '2get "k" = null',
      ]);
      expect(await page.locator('.tl-bar.tl-blamed').allTextContents()).toEqual([
        '2get "k" = null',
      ]);

      await page.goto(url);
      await expect
        .poll(() => page.locator('body').innerText(), { timeout: 60_000 })
        .toContain('the code can do Commit("b")');
      expect(await receivedTypes(page.locator('main'))).toEqual(election);
      await page.locator('select').first().selectOption({ index: 2 });
      const text = (): Promise<string> => page.locator('body').innerText();
      await expect.poll(text, { timeout: 60_000 }).toContain('Step 13 of 13');
      expect(await text()).toContain('Saved failure: clients can see a history that is not');
      expect(await text()).not.toContain('Not reproduced');

      await page.getByRole('button', { name: 'Save…' }).click();
      await page.getByRole('button', { name: 'Save up to step 13' }).click();
      await page.getByText('Saved MCPaxosGroupDeposed.itf.json').waitFor();
      const saved = JSON.parse(readFileSync(join(copy, 'MCPaxosGroupDeposed.itf.json'), 'utf8'));
      expect(saved.states).toHaveLength(13);
      await page.keyboard.press('Escape');

      await expectFaultAtCommit(page.locator('main'));
      expect(await page.locator('#source mark').allTextContents()).toEqual([falseGuard]);
      explorer.kill('SIGINT');
      expect((await explorer).exitCode).toBe(130);
    },
  );

  it('prints the quoted history once the spec lacks the guard', async () => {
    const file = /^```tla from=(.+)/m.exec(section)![1]!;
    writeFileSync(join(copy, file), read(file).replace(guardOfSpec, ''));

    const { exitCode, stdout, stderr } = await bisim(checkCommand, (await testJar()).path);
    expect(exitCode, stdout + stderr).toBe(1);
    expect(stdout).toContain(quotedHistory);
  });
});
