/**
 * Tests the cache of replay results. A passing result is reused only if none of its inputs has
 * changed, and never if a change could go undetected.
 */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { bindingFiles } from '../../../conformance/model/bindingFiles.ts';
import {
  replayBinding,
  type ReplayBindingOptions,
} from '../../../conformance/replay/replayBinding.ts';
import { environmentHash } from '../../../conformance/model/environmentHash.ts';
import config from '../../../bisim.config.ts';
import { codeClosure } from '../../../conformance/sources/codeClosure.ts';
import { hasJava, testJar } from '../tlcPresent.ts';
import { toyFiles, ToyProject } from '../toyProject.ts';

let toy: ToyProject;
const binding = toyFiles['test/register.ts'].replace(
  "spec: 'specs/Register.tla',",
  "spec: 'specs/Register.tla', model: 'specs/MCRegister.cfg',",
);
const code = toyFiles['src/register.ts'];
const files = {
  'test/register.ts': binding,
  'src/register.ts': `import './deep.ts';\n${code}`,
  'src/deep.ts': "import limits from './limits.json';\nexport const most = limits.most;\n",
  'src/limits.json': '{"most":1}',
};

beforeAll(async () => {
  toy = new ToyProject(files);
  // Without this, the separate cache would download the TLC jar again.
  if (hasJava) vi.stubEnv('TLA2TOOLS_JAR', (await testJar()).path);
  vi.stubEnv('BISIM_CACHE', toy.cache);
});
afterAll(() => {
  vi.unstubAllEnvs();
  toy.remove();
});

async function run(options: ReplayBindingOptions = {}) {
  const bound = await bindingFiles({ path: 'test/register.ts', from: toy.root });
  // `here: true` replays in the current thread instead of a worker.
  const { report } = await replayBinding(bound, { from: toy.root, here: true, ...options });
  return { verdict: report.verdict, cached: report.cached };
}

const freshPass = { verdict: 'ok', cached: false };
const cachedPass = { verdict: 'ok', cached: true };

describe.skipIf(!hasJava)('a replay that passed before', () => {
  it('is run again if the code, its imports, a package, Node or the seed changed', async () => {
    const changes: Record<string, string> = {
      'test/register.ts': `${binding}// changed\n`,
      'src/register.ts': `import './deep.ts';\n${code}// changed\n`,
      'src/deep.ts': 'export const most = 2;\n',
      'package-lock.json': '{"packages":{}}',
    };
    expect(await run()).toEqual(freshPass);
    expect(await run()).toEqual(cachedPass);
    for (const [name, text] of Object.entries(changes)) {
      toy.write({ [name]: text });
      expect(await run(), name).toEqual(freshPass);
    }
    expect(await run({ seed: 2 })).toEqual(freshPass);
    const { version } = process;
    Object.defineProperty(process, 'version', { value: 'v0.0.0', configurable: true });
    try {
      expect(await run()).toEqual(freshPass);
    } finally {
      Object.defineProperty(process, 'version', { value: version, configurable: true });
    }
    toy.write({ ...files, 'package-lock.json': '{}' });
    expect(await run()).toEqual(cachedPass);
    toy.write({ 'src/limits.json': '{"most":2}' });
    expect(await run()).toEqual(freshPass);
  });

  it('is not reused after a bug is introduced into the code', async () => {
    toy.write({ 'src/register.ts': `import './deep.ts';\n${code}`.replace(', value: c }', ' }') });
    expect(await run()).toEqual({ verdict: 'violation', cached: false });
    expect(await run()).toEqual({ verdict: 'violation', cached: false });
    toy.write(files);
  });

  // The cache key includes the simulated traces, because the jar, seed and length do not determine
  // them.
  it('is run again if the spec or its cfg changed, in simulation mode too', async () => {
    const simulation = { mode: 'simulation', num: 5, depth: 12 } as const;
    const spec = toyFiles['specs/Register.tla'];
    for (const options of [{}, simulation]) {
      toy.write({ 'specs/Register.tla': spec });
      await run(options);
      expect(await run(options)).toEqual(cachedPass);
      toy.write({
        'specs/Register.tla': spec.replace(
          'Answer(c) == call[c] = "applied"',
          'Answer(c) == call[c] # "idle"',
        ),
      });
      expect(await run(options)).toEqual({ verdict: 'violation', cached: false });
    }
    toy.write({ 'specs/Register.tla': spec });
    const cfg = toyFiles['specs/MCRegister.cfg'];
    toy.write({ 'specs/MCRegister.cfg': cfg.replace('{"c1", "c2"}', '{"c1"}') });
    expect(await run()).toEqual(freshPass);
    toy.write({ 'specs/MCRegister.cfg': cfg });
  });
});

describe('opaque code (code whose inputs can change without the cache noticing)', () => {
  const opaqueReason = (text: string): string | undefined => {
    writeFileSync(join(toy.root, 'src/entry.ts'), text);
    return codeClosure(join(toy.root, 'src/entry.ts')).opaque;
  };

  it('includes code that reads files, calls other programs, or computes an import path', () => {
    for (const text of [
      "import { readFileSync } from 'node:fs';",
      "import http2 from 'http2';",
      'const made = await import(name);',
      "const made = await import('./deep' + '.ts');",
      'const made = await import(`./deep.ts`);',
      "const made = require('./deep');",
      'const answer = await fetch(url);',
      'const socket = new WebSocket(url);',
      "import { gone } from './gone.ts';",
      "import alias from '#alias';",
      "import packed from 'not-installed';",
      'const limit = Number(process.env.LIMIT);',
      "import { env } from 'node:process';",
      'const { env } = process;',
      'const limit = process?.env.LIMIT;',
      'const all = { ...process.env };',
      'const limit = limitOf(process);',
      'const limit = import.meta.env.LIMIT;',
      'const now = Date.now();',
      'const today = new Date();',
      'const dice = Math.random();',
      "import { randomUUID } from 'node:crypto';",
    ])
      expect(opaqueReason(text), text).toBeDefined();
    for (const text of [
      "import { most } from './deep.ts';",
      "const { most } = await import('./deep.ts');",
      "import { inspect } from 'node:util';",
      'const got = this.fetch(key);',
      '// One process, or another process: const done = process(job);',
      "type Ends = Pick<Range, 'from' | 'until'>;",
      'const then = new Date(0); const done = queue.process(job);',
    ])
      expect(opaqueReason(text), text).toBeUndefined();
  });

  // Otherwise `npm run verify` would replay every graph again although nothing has changed.
  it('excludes an import that may resolve to several files, because all of them are hashed', () => {
    const all = ['impl.cts', 'impl.js', 'impl.json', 'impl.mjs', 'impl.ts', 'impl/index.mts'];
    toy.write(Object.fromEntries(all.map((name) => [`twins/${name}`, '1'])));
    toy.write({ 'twins/main.ts': "import './impl';" });
    const entry = join(toy.root, 'twins/main.ts');

    expect(codeClosure(entry).files).toEqual([
      ...all.map((name) => join(toy.root, 'twins', name)),
      entry,
    ]);
    expect(codeClosure(entry).opaque).toBeUndefined();
    toy.write({ 'twins/impl/package.json': { main: '../other.js' } });
    expect(codeClosure(entry).opaque).toContain('package.json');
  });

  it('excludes all the bindings of this project', () => {
    const bindings = config.rooms.flatMap(({ binding = [] }) => binding);
    expect(bindings).toContain('test/conformance/replication.ts');
    for (const path of bindings) expect(codeClosure(path).opaque, path).toBeUndefined();
  });

  it('excludes a reinstalled or patched package, because that changes the environment hash', () => {
    const hashes = new Set([environmentHash(toy.root)]);
    const names = [
      'node_modules/.package-lock.json',
      'node_modules/.pnpm/lock.yaml',
      'patches/a/b.patch',
    ];
    for (const name of names) {
      for (const text of ['1', '2']) {
        toy.write({ [name]: text });
        hashes.add(environmentHash(toy.root));
      }
    }
    expect(hashes.size).toBe(7);
  });

  it('includes a linked package, but not one that is in the lockfile', () => {
    const packages = join(toy.root, 'node_modules');
    mkdirSync(join(packages, '@held/fast'), { recursive: true });
    mkdirSync(join(toy.root, 'packages/member'), { recursive: true });
    symlinkSync(join(toy.root, 'packages/member'), join(packages, 'member'));
    expect(opaqueReason("import { a } from '@held/fast/deep.js';")).toBeUndefined();
    expect(opaqueReason("import { a } from 'member';")).toContain('not in a lockfile');
    expect(opaqueReason("import { a } from 'member/deep.js';")).toContain('not in a lockfile');
  });

  it('includes a running binding that imports a package, which may contact a server', async () => {
    const running = `import { ask } from '@held/fast';
      export const b = { name: 'b', spec: 'specs/Register.tla', model: 'specs/MCRegister.cfg',
        start: () => ask, observe: () => ({}), actions: {} };`;
    const packageFolder = join(toy.root, 'node_modules/@held/fast');
    writeFileSync(join(packageFolder, 'package.json'), '{"name":"@held/fast","type":"module"}');
    writeFileSync(join(packageFolder, 'index.js'), 'export const ask = 1;');
    toy.write({ 'test/b.ts': running });
    const { closure } = await bindingFiles({ path: 'test/b.ts', from: toy.root });
    expect(closure.opaque).toContain('@held/fast');
  });
});
