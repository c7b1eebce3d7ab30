// Tests, in Chromium, the features of the page that need its server: running code, reloading and
// saving.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { executablePath, launchChromium, watchProblems } from '../report/chromium.ts';
import { hasJava } from '../tlcPresent.ts';
import type { ToyProject } from '../toyProject.ts';
import { acceptsOld, mailCode, mailKinds, mailProject, mailSpec } from './mailProject.ts';
import { startExplorer } from './server.ts';

describe('the served page', { skip: !hasJava || !executablePath, timeout: 180_000 }, () => {
  let browser: Browser;
  let page: Page;
  beforeAll(async () => {
    browser = await launchChromium();
  });
  afterAll(() => browser.close());

  async function open({ root }: ToyProject, kind: keyof typeof mailKinds): Promise<string[]> {
    const { file, exec } = mailKinds[kind];
    const { url, close } = await startExplorer(join(root, file), { exec });
    page = await browser.newPage();
    page.setDefaultTimeout(60_000);
    onTestFinished(() => page.close().then(close));
    const problems = watchProblems(page);
    await page.goto(url);
    return problems;
  }

  const shows = (text: string | RegExp): Promise<void> => page.getByText(text).first().waitFor();

  /** Takes the last choice of each group of steps. */
  async function take(...groups: string[]): Promise<void> {
    for (const name of groups) {
      const choices = page.getByRole('group', { name, exact: true }).locator('.choice');
      const button = await choices.last().elementHandle();
      await button.click();
      await button.waitForElementState('hidden');
    }
  }

  it('keeps its path through a parse error and edits of the spec and the running code', async () => {
    const project = mailProject({ stores: '1' });
    onTestFinished(() => project.remove());
    const problems = await open(project, 'running');
    await take('Send', 'Receive');
    await shows('The code differs from the model at last');

    project.write({ 'Mail.tla': mailSpec.replace('Small ==', 'Small == (') });
    expect(await page.getByRole('alert').textContent()).toMatch(/Reload failed[^]*Mail/);
    await take('Send');
    await shows('the code left this path');
    await shows('Small is FALSE');

    project.write({ 'Mail.tla': mailSpec.replace('last < 3', 'last < 4'), 'mail.mjs': mailCode() });
    await shows('✓ Small');
    expect(await page.getByText(/Reload failed|code differs|code left/).count()).toBe(0);
    await page.keyboard.press('s');
    await shows('Save up to step 4');
    expect(problems).toEqual([]);
  });

  it('hides a search result on another branch', async () => {
    const project = mailProject();
    onTestFinished(() => project.remove());
    await open(project, 'pure');
    await page.getByRole('button', { name: 'Search from here' }).click();
    await shows('Found a violation');
    await page.keyboard.press('ArrowLeft');
    await shows('✓ Small');
    await take('Send');
    expect(await page.getByText('Found a violation').count()).toBe(0);
  });

  it('takes a step that only an adapter allows, and saves it without overwriting', async () => {
    const project = mailProject(acceptsOld);
    onTestFinished(() => project.remove());
    project.write({ 'Mail.cfg': 'INIT Init NEXT Next' });
    await open(project, 'exec');
    await take('Send', 'Receive', 'Send', 'Only in the code');
    await shows('the model cannot');

    await page.keyboard.press('s');
    const save = page.getByRole('button', { name: 'Save up to' });
    await save.click();
    await shows('Saved Mail.itf.json');
    await save.click();
    await shows('Mail.itf.json already exists');
    await page.getByLabel('Format').selectOption('vitest');
    await save.click();
    await shows('Saved Mail.test.ts');
    expect(readFileSync(join(project.root, 'Mail.test.ts'), 'utf8')).toContain(mailKinds.exec.exec);
  });
});
