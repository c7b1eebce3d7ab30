import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { isPlainData, readLibrarySettings } from '../../../conformance/model/specFiles.ts';

const importLine = "import { defineConfig } from 'bisim';\n";
const plain = `${importLine}
// Specs of the lock, and \`what\` they extend.
export default defineConfig({
  rooms: [{ specs: 'specs', binding: ["test/lock.ts"], code: ['src'] }], /* process.env */
  libraries: ['bisim', 'it\\'s'], community: true, parallel: 4,
});
`;

describe('a config', () => {
  it('is plain data if it contains only literals', () => {
    expect(isPlainData(plain)).toBe(true);
  });

  it.each([
    ['a defineConfig from another module', plain.replace("'bisim';", "'./mine'; // from 'bisim'")],
    ['an environment variable', plain.replace('true', "process.env.CI === ''")],
    ['an identifier', plain.replace('4', 'cores')],
    ['a template literal', plain.replace("'specs'", '`${base}/specs`')],
    ['a second import', `import './before';\n${plain}`],
    ['a call', plain.replace('[{ specs', '[...rooms(), { specs')],
    ['a computed key', plain.replace('parallel:', '[name]:')],
    ['a trailing statement', `${plain}console.log(1);\n`],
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

  it('follow edits to the config file', async () => {
    const path = join(folder, 'bisim.config.ts');
    const entry = join(import.meta.dirname, '../../../conformance/config.ts');
    for (const from of ['bisim', entry]) {
      for (const libraries of [['a'], ['b', 'c']]) {
        const config = { rooms: [{ specs: 'specs' }], libraries };
        writeFileSync(
          path,
          `import { defineConfig } from '${from}';\nexport default defineConfig(${JSON.stringify(config)});\n`,
        );
        const expected = { libraries, community: false };
        expect(await readLibrarySettings(path)).toEqual(expected);
        expect(await readLibrarySettings(path)).toEqual(expected);
      }
    }
  });

  it('are not cached if the config is invalid', async () => {
    const path = join(folder, 'bisim.config.ts');
    writeFileSync(path, `${importLine}export default defineConfig({ rooms: [] });\n`);
    await expect(readLibrarySettings(path)).rejects.toThrow('is not a valid config');
    await expect(readLibrarySettings(path)).rejects.toThrow('is not a valid config');
  });
});
