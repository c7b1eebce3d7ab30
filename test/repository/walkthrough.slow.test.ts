/** Follows "Break a guard of Paxos" of README.md, in a copy of the repository. */
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { executablePath, launchChromium } from '../toolkit/report/chromium.ts';
import { hasJava, testJar } from '../toolkit/tlcPresent.ts';

const repository = resolve(import.meta.dirname, '../..');
const read = (path: string): string => readFileSync(join(repository, path), 'utf8');
const { scripts } = JSON.parse(read('package.json'));
const section = read('README.md').split('\n## Break a guard of Paxos\n')[1]!;
const [guard, replayCommand, quoted, exploreCommand] = [
  ...section.matchAll(/^```.+\n([^]*?)^```/gm),
].map(([, block]) => block!) as [string, string, string, string];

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

  it.skipIf(!executablePath)('opens that failure in the explorer (needs Chromium)', async () => {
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
    await page.goto(url);
    await expect
      .poll(() => page.locator('body').innerText(), { timeout: 60_000 })
      .toContain('the code can do Commit("b")');
    await page.locator('select').first().selectOption({ index: 2 });
    const text = (): Promise<string> => page.locator('body').innerText();
    await expect.poll(text, { timeout: 60_000 }).toContain('Step 13 of 13');
    expect(await text()).toContain('Saved failure: clients can see a history that is not');
    expect(await text()).not.toContain('Not reproduced');
    explorer.kill('SIGINT');
    expect((await explorer).exitCode).toBe(130);
  });
});
