// Tests reading the TLA+ library settings from bisim.config.ts. A config is "plain data" if it
// consists only of literals, so that it always evaluates to the same value.

import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  isPlainData,
  readProjectSettings,
} from '../../../conformance/project/config/projectSettings.ts';

const importLine = "import { defineConfig } from 'bisim';\n";
const plainConfig = `${importLine}
// Specs of the lock, and \`what\` they extend.
export default defineConfig({
  specDirectories: [{ specs: 'specs', binding: ["test/lock.ts"], code: ['src'] }], /* process.env */
  libraries: ['bisim', 'it\\'s'], community: true, parallel: 4,
});
`;

describe('a config', () => {
  it('is plain data if it contains only literals', () => {
    expect(isPlainData(plainConfig)).toBe(true);
  });

  it.each([
    [
      'a defineConfig from another module',
      plainConfig.replace("'bisim';", "'./mine'; // from 'bisim'"),
    ],
    ['an environment variable', plainConfig.replace('true', "process.env.CI === ''")],
    ['an identifier', plainConfig.replace('4', 'cores')],
    ['a template literal', plainConfig.replace("'specs'", '`${base}/specs`')],
    ['a second import', `import './before';\n${plainConfig}`],
    ['a call', plainConfig.replace('[{ specs', '[...specDirectories(), { specs')],
    ['a computed key', plainConfig.replace('parallel:', '[name]:')],
    ['a trailing statement', `${plainConfig}console.log(1);\n`],
  ])('is not plain data with %s', (_name, text) => {
    expect(isPlainData(text)).toBe(false);
  });
});

describe('the libraries of a config', () => {
  let folder = '';
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'bisim-libraries-'));
    process.env['BISIM_CACHE'] = join(folder, 'cache');
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(join(import.meta.dirname, '../../..'), join(folder, 'node_modules/bisim'));
  });
  afterEach(() => {
    delete process.env['BISIM_CACHE'];
    rmSync(folder, { recursive: true, force: true });
  });

  it('follow edits to the config file', { tags: 'full' }, async () => {
    const path = join(folder, 'bisim.config.ts');
    const entry = join(import.meta.dirname, '../../../conformance/config.ts');
    for (const importPath of ['bisim', entry]) {
      for (const libraries of [['a'], ['b', 'c']]) {
        const config = { specDirectories: [{ specs: 'specs' }], libraries };
        writeFileSync(
          path,
          `import { defineConfig } from '${importPath}';\nexport default defineConfig(${JSON.stringify(config)});\n`,
        );
        const expected = { libraries, community: false };
        // Reads twice, because the second read may come from the cache.
        expect(await readProjectSettings(path)).toMatchObject(expected);
        expect(await readProjectSettings(path)).toMatchObject(expected);
      }
    }
  });

  it('are not cached if the config is invalid', async () => {
    const path = join(folder, 'bisim.config.ts');
    writeFileSync(path, `${importLine}export default defineConfig({ specDirectories: [] });\n`);
    await expect(readProjectSettings(path)).rejects.toThrow('is not a valid config');
    await expect(readProjectSettings(path)).rejects.toThrow('is not a valid config');
  });
});
