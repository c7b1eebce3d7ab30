// Tests, in Chromium, the features of the page that need its server: running code, reloading and
// saving.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { executablePath, launchChromium, watchProblems } from '../../report/chromium.ts';
import { hasJava } from '../../tlcPresent.ts';
import type { ToyProject } from '../../toyProject.ts';
import {
  acceptsOldMessagesBug,
  mailCode,
  mailKinds,
  mailProject,
  mailSpec,
} from './mailProject.ts';
import { startExplorer } from './server.ts';

describe('the served page', { skip: !hasJava || !executablePath, timeout: 180_000 }, () => {
  let browser: Browser;
  let page: Page;
  beforeAll(async () => {
    browser = await launchChromium();
  });
  afterAll(() => browser.close());

  /** Opens the project in a new page. Returns the list in which the page's errors are collected. */
  async function open({ root }: ToyProject, kind: keyof typeof mailKinds): Promise<string[]> {
    const { file, exec } = mailKinds[kind];
    const { url, close } = await startExplorer(join(root, file), { exec });
    page = await browser.newPage();
    page.setDefaultTimeout(60_000);
    onTestFinished(() => page.close().then(close));
    const pageErrors = watchProblems(page);
    await page.goto(url);
    return pageErrors;
  }

  const waitForText = (text: string | RegExp): Promise<void> =>
    page.getByText(text).first().waitFor();

  /** Clicks the last choice in each named group of steps, in order. */
  async function clickLastChoices(...groups: string[]): Promise<void> {
    for (const name of groups) {
      const choices = page.getByRole('group', { name, exact: true }).locator('.choice');
      const button = await choices.last().elementHandle();
      await button.click();
      await button.waitForElementState('hidden');
    }
  }

  it(
    'keeps its path through a parse error and edits of the spec and the running code',
    { tags: 'full' },
    async () => {
      const project = mailProject({ stores: '1' });
      onTestFinished(() => project.remove());
      const pageErrors = await open(project, 'running');
      await clickLastChoices('Send', 'Receive');
      await waitForText('The code differs from the model at last');

      project.write({ 'Mail.tla': mailSpec.replace('Small ==', 'Small == (') });
      expect(await page.getByRole('alert').textContent()).toMatch(/Reload failed[^]*Mail/);
      await clickLastChoices('Send');
      await waitForText('the code left this path');
      await waitForText('Small is FALSE');

      project.write({
        'Mail.tla': mailSpec.replace('last < 3', 'last < 4'),
        'mail.mjs': mailCode(),
      });
      await waitForText('✓ Small');
      expect(await page.getByText(/Reload failed|code differs|code left/).count()).toBe(0);
      await page.keyboard.press('s');
      await waitForText('Save up to step 4');
      expect(pageErrors).toEqual([]);
    },
  );

  it('hides a search result after the user moves to another branch', { tags: 'full' }, async () => {
    const project = mailProject();
    onTestFinished(() => project.remove());
    await open(project, 'pure');
    await page.getByRole('button', { name: 'Search from here' }).click();
    await waitForText('Found a violation');
    await page.keyboard.press('ArrowLeft');
    await waitForText('✓ Small');
    await clickLastChoices('Send');
    expect(await page.getByText('Found a violation').count()).toBe(0);
  });

  it('takes a step that only an adapter allows, and saves it without overwriting', async () => {
    const project = mailProject(acceptsOldMessagesBug);
    onTestFinished(() => project.remove());
    project.write({ 'Mail.cfg': 'INIT Init NEXT Next' });
    await open(project, 'exec');
    await clickLastChoices('Send', 'Receive', 'Send', 'Only in the code');
    await waitForText('the model cannot');

    await page.keyboard.press('s');
    const save = page.getByRole('button', { name: 'Save up to' });
    await save.click();
    await waitForText('Saved Mail.itf.json');
    await save.click();
    await waitForText('Mail.itf.json already exists');
    await page.getByLabel('Format').selectOption('vitest');
    await save.click();
    await waitForText('Saved Mail.test.ts');
    expect(readFileSync(join(project.root, 'Mail.test.ts'), 'utf8')).toContain(mailKinds.exec.exec);
  });
});
