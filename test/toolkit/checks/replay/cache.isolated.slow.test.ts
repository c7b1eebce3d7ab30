/**
 * Tests the cache of replay results. A passing result is reused only if none of its inputs has
 * changed, and never if a change could go undetected.
 */
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { bindingFiles } from '../../../../conformance/project/config/bindingFiles.ts';
import { type ReplayBindingOptions } from '../../../../conformance/checks/replay/replayBinding.ts';
import { replayBinding } from '../../../../conformance/ui/library/replayBinding.ts';
import { environmentHash } from '../../../../conformance/project/config/environmentHash.ts';
import { whyNotCached } from '../../../../conformance/project/config/cacheability.ts';
import config from '../../../../bisim.config.ts';
import { codeClosure } from '../../../../conformance/base/userCode/codeClosure.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { toyFiles, ToyProject } from '../../toyProject.ts';

let project: ToyProject;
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
  project = new ToyProject(files);
  // Without this, the separate cache would download the TLC jar again.
  if (hasJava) vi.stubEnv('TLA2TOOLS_JAR', (await testJar()).path);
  vi.stubEnv('BISIM_CACHE', project.cache);
});
afterAll(() => {
  vi.unstubAllEnvs();
  project.remove();
});

async function replayVerdict(options: ReplayBindingOptions = {}) {
  const boundFiles = await bindingFiles({ path: 'test/register.ts', from: project.root });
  // `here: true` replays in the current thread instead of a worker.
  const { report } = await replayBinding(boundFiles, {
    from: project.root,
    here: true,
    ...options,
  });
  return { verdict: report.verdict, cached: report.cached };
}

/** `npm test` loads the built files. On the sources, replay has no worker to run in. */
const hasWorkers = /^test(:|$)/.test(process.env['npm_lifecycle_event'] ?? '');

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
    expect(await replayVerdict()).toEqual(freshPass);
    expect(await replayVerdict()).toEqual(cachedPass);
    for (const [name, text] of Object.entries(changes)) {
      project.write({ [name]: text });
      expect(await replayVerdict(), name).toEqual(freshPass);
    }
    expect(await replayVerdict({ seed: 2 })).toEqual(freshPass);
    const { version } = process;
    Object.defineProperty(process, 'version', { value: 'v0.0.0', configurable: true });
    try {
      expect(await replayVerdict()).toEqual(freshPass);
    } finally {
      Object.defineProperty(process, 'version', { value: version, configurable: true });
    }
    project.write({ ...files, 'package-lock.json': '{}' });
    expect(await replayVerdict()).toEqual(cachedPass);
    project.write({ 'src/limits.json': '{"most":2}' });
    expect(await replayVerdict()).toEqual(freshPass);
  });

  it('says why it cannot be reused', async () => {
    project.write({ 'src/deep.ts': '\nexport const most = process.env.MOST;' });
    const { report } = await replayBinding('test/register.ts', { from: project.root, here: true });
    expect(report.notCached).toBe(`${join('src', 'deep.ts')}:2 reads the environment`);
    project.write(files);
  });

  it('is not reused after a bug is introduced into the code', { tags: 'full' }, async () => {
    project.write({
      'src/register.ts': `import './deep.ts';\n${code}`.replace(', value: c }', ' }'),
    });
    expect(await replayVerdict()).toEqual({ verdict: 'violation', cached: false });
    expect(await replayVerdict()).toEqual({ verdict: 'violation', cached: false });
    project.write(files);
  });

  it.runIf(hasWorkers)(
    'is not repeated or cached for an edited module that Node has kept',
    { tags: 'full' },
    async () => {
      const withKept = code.replace('value: c }', 'value: written(c) }');
      project.write({
        'src/register.ts': `import { written } from './kept.mjs';\n${withKept}`,
        'src/kept.mjs': 'export const written = (c) => c;',
      });
      expect(await replayVerdict()).toEqual(freshPass);
      expect(await replayVerdict()).toEqual(freshPass);
      project.write({ 'src/kept.mjs': "export const written = () => 'none';" });
      expect(await replayVerdict()).toEqual({ verdict: 'violation', cached: false });
      project.write(files);
    },
  );

  // The cache key includes the simulated traces, because the jar, seed and length do not determine
  // them.
  it('is run again if the spec or its cfg changed, in simulation mode too', async () => {
    const simulation = { mode: 'simulate', num: 5, depth: 12 } as const;
    const spec = toyFiles['specs/Register.tla'];
    for (const options of [{}, simulation]) {
      project.write({ 'specs/Register.tla': spec });
      await replayVerdict(options);
      expect(await replayVerdict(options)).toEqual(cachedPass);
      project.write({
        'specs/Register.tla': spec.replace(
          'Answer(c) == call[c] = "applied"',
          'Answer(c) == call[c] # "idle"',
        ),
      });
      expect(await replayVerdict(options)).toEqual({ verdict: 'violation', cached: false });
    }
    project.write({ 'specs/Register.tla': spec });
    const cfg = toyFiles['specs/MCRegister.cfg'];
    project.write({ 'specs/MCRegister.cfg': cfg.replace('{"c1", "c2"}', '{"c1"}') });
    expect(await replayVerdict()).toEqual(freshPass);
    project.write({ 'specs/MCRegister.cfg': cfg });
  });
});

describe('the detection of code whose inputs can change without the cache noticing', () => {
  const opaqueReason = (text: string): string | undefined => {
    writeFileSync(join(project.root, 'src/entry.ts'), text);
    return codeClosure(join(project.root, 'src/entry.ts')).opaque;
  };

  it('flags code that reads files, calls other programs, or computes an import path', () => {
    for (const text of [
      "import { readFileSync } from 'node:fs';",
      "import http2 from 'http2';",
      'const made = await import(name);',
      "const made = await import('./deep' + '.ts');",
      'const made = require(name);',
      "const load = require; load('./deep');",
      "const load = module.require\nload('./deep');",
      "const made = require.call(null, './deep');",
      "const all = ['./deep'].map(require);",
      "const made = module['require']('./deep');",
      'const made = await import /* why */ (name);',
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
      "import { randomUUID as id } from 'node:crypto';",
      "const now = Date['now']();",
      'const { random } = Math;',
      'const now = globalThis.performance.now();',
      "import { performance } from 'node:perf_hooks'; const now = performance.now();",
      'declare const process: any; const limit = process.env.LIMIT;',
      'const limit = (globalThis as any)[name];',
      'const all = { process };',
    ])
      expect(opaqueReason(text), text).toBeDefined();
    for (const text of [
      "import { most } from './deep.ts';",
      "const { most } = await import('./deep.ts');",
      "import { inspect } from 'node:util';",
      'const made = await import(`./deep.ts`);',
      "const made = require /* why */ ('./deep');",
      "// Date.now(), process.env.LIMIT and fetch(url), as in: import { a } from 'gone';",
      "const text = 'Math.random()'; let then: Date; const { floor } = Math;",
      'const idOf = (process: { id: number }) => process.id;',
      "const isDebug = typeof process === 'object' && process.env.NODE_ENV !== 'production';",
      'globalThis.queueMicrotask(() => process.nextTick(done));',
      'const got = this.fetch(key);',
      '// Votes require a quorum, which reads do not require. See requireQuorum(votes).',
      '// One process, or another process: const done = process(job);',
      "type Ends = Pick<Range, 'from' | 'until'>;",
      'const then = new Date(0); const done = queue.process(job);',
    ])
      expect(opaqueReason(text), text).toBeUndefined();
  });

  it('does not flag an import that may resolve to several files, because all of them are hashed', () => {
    const candidateFiles = [
      'impl.cts',
      'impl.js',
      'impl.json',
      'impl.mjs',
      'impl.ts',
      'impl/index.mts',
    ];
    project.write(Object.fromEntries(candidateFiles.map((name) => [`twins/${name}`, '1'])));
    project.write({ 'twins/main.ts': "import './impl';" });
    const entry = join(project.root, 'twins/main.ts');

    expect(codeClosure(entry).files).toEqual([
      ...candidateFiles.map((name) => join(project.root, 'twins', name)),
      entry,
    ]);
    expect(codeClosure(entry).opaque).toBeUndefined();
    project.write({ 'twins/impl/package.json': { main: '../other.js' } });
    expect(codeClosure(entry).opaque).toContain('package.json');
  });

  it('flags none of the bindings of this project', { tags: 'full' }, () => {
    // Otherwise `npm run verify` would replay every graph again although nothing has changed.
    const bindings = config.specDirectories.flatMap(({ binding = [] }) => binding);
    expect(bindings).toContain('test/triad/bindings/replication.ts');
    for (const path of bindings) expect(codeClosure(path).opaque, path).toBeUndefined();
  });

  it('need not flag a reinstalled or patched package, because that changes the environment hash', () => {
    const hashes = new Set([environmentHash(project.root)]);
    const names = [
      'node_modules/.package-lock.json',
      'node_modules/.pnpm/lock.yaml',
      'patches/a/b.patch',
    ];
    for (const name of names) {
      for (const text of ['1', '2']) {
        project.write({ [name]: text });
        hashes.add(environmentHash(project.root));
      }
    }
    expect(hashes.size).toBe(7);
  });

  describe('after an edit behind an import', () => {
    const manifest = (name: string, more = {}) =>
      JSON.stringify({ name, type: 'module', main: 'index.js', ...more });
    const link = (target: string, path: string) =>
      symlinkSync(join(project.root, target), join(project.root, path));

    // The entry `forms/NAME.ts` reaches `edited`.
    it.each<[name: string, entry: string, edited: string, others?: Record<string, string>]>([
      ['comment', "export * from /* the code */ './comment/code.ts';", 'forms/comment/code.ts'],
      ['lazy', "export const load = () => import('./lazy/code.ts');", 'forms/lazy/code.ts'],
      ['escape', String.raw`export * from './escap\x65/code.ts';`, 'forms/escape/code.ts'],
      [
        'native',
        "export * from './native/outer.mjs';",
        'forms/native/code.mjs',
        { 'forms/native/outer.mjs': "export * from // the code\n './code.mjs';" },
      ],
      [
        'symlink',
        "export * from './outer.mjs';",
        'elsewhere/code.mjs',
        { 'elsewhere/outer.mjs': "export * from './code.mjs';", 'forms/code.mjs': '' },
      ],
      [
        'nested',
        "export * from './nested/outer.ts';",
        'forms/nested/node_modules/inner/index.js',
        {
          'forms/nested/outer.ts': "export * from 'outer';",
          'forms/nested/node_modules/outer/index.js': "export * from 'inner';",
          'forms/nested/node_modules/outer/package.json': manifest('outer', {
            dependencies: { inner: '1' },
          }),
          'forms/nested/node_modules/inner/package.json': manifest('inner'),
        },
      ],
    ])('the hash changes: %s', async (name, entry, edited, others = {}) => {
      const path = `forms/${name}.ts`;
      project.write({
        ...others,
        [path]: `${entry}\nexport const b = { name: 'b', spec: 'specs/Register.tla',
          model: 'specs/MCRegister.cfg', init: () => 0, view: () => ({}), actions: {} };`,
        [edited]: 'export const limit = 1;',
      });
      if (name === 'symlink') link('elsewhere/outer.mjs', 'forms/outer.mjs');
      const before = await bindingFiles({ path, from: project.root });
      project.write({ [edited]: 'export const limit = 20;' });
      const after = await bindingFiles({ path, from: project.root });
      expect(after.hash).not.toBe(before.hash);
    });
  });

  it('flags a package that can read files', () => {
    project.write({ 'node_modules/reader/index.js': "module.exports = require('fs');" });
    expect(opaqueReason("import reader from 'reader';")).toContain('can read files');
  });

  it('flags a linked package, but not one that is in the lockfile', () => {
    const packages = join(project.root, 'node_modules');
    mkdirSync(join(packages, '@held/fast'), { recursive: true });
    mkdirSync(join(project.root, 'packages/member'), { recursive: true });
    symlinkSync(join(project.root, 'packages/member'), join(packages, 'member'));
    expect(opaqueReason("import { a } from '@held/fast/deep.js';")).toBeUndefined();
    expect(opaqueReason("import { a } from 'member';")).toContain('not in a lockfile');
    expect(opaqueReason("import { a } from 'member/deep.js';")).toContain('not in a lockfile');
  });

  describe('of a running binding', () => {
    let count = 0;
    /** `read` is called by an action. Node keeps a package, so each gets a name of its own. */
    async function reasonFor(source: string, { inPackage = false, deterministic = true } = {}) {
      const name = `read${(count += 1)}`;
      project.write({
        [`node_modules/${name}/package.json`]: { name, type: 'module', main: 'index.js' },
        [inPackage ? `node_modules/${name}/index.js` : 'src/read.ts']: source,
        'test/b.ts': `import { read } from '${inPackage ? name : '../src/read.ts'}';
          export const b = { name: 'b', spec: 'specs/Register.tla', model: 'specs/MCRegister.cfg',
            deterministic: ${deterministic}, start: () => 1, observe: () => ({}), actions: { read } };`,
      });
      return (await bindingFiles({ path: 'test/b.ts', from: project.root })).closure.opaque;
    }
    const reading = (value: string) => `export const read = () => ${value};\n`;

    it.for(['Date.now()', 'new Date()', 'Math.random()', 'performance.now()', 'process.hrtime()'])(
      'allows %s only while the runtime controls it',
      async (value) => {
        expect(await reasonFor(reading(value))).toBeUndefined();
        expect(await reasonFor(reading(value), { deterministic: false })).toMatch(
          /^src.read.ts:1 .*not `deterministic`/,
        );
        for (const inPackage of [false, true]) {
          const reason = await reasonFor(`${reading(value)}read();`, { inPackage });
          expect(reason).toMatch(/:1 .*while it is loaded/);
        }
      },
    );

    it.for([
      ['const now = Date.now; export const read = () => now();', 'while it is loaded'],
      ['const id = crypto.randomUUID(); export const read = () => id;', 'while it is loaded'],
      [`import { randomInt } from 'node:crypto';${reading('randomInt(2)')}`, 'never seeded'],
      [`import { randomUUID } from 'node:crypto';${reading('randomUUID()')}read();`, 'is loaded'],
      [`${reading('crypto.randomUUID()')}read();`, 'is loaded'],
      [`${reading('Math\n.random()')}read();`, 'is loaded'],
      [`import hooks from 'perf_hooks';${reading('hooks.performance.now()')}read();`, 'is loaded'],
      [
        `import { getRandomValues } from 'node:crypto';${reading('getRandomValues(new Uint8Array(1))')}read();`,
        'is loaded',
      ],
      [
        `import { randomUUID } from 'node:crypto';${reading('Array.from({ length: 2 }, randomUUID)')}read();`,
        'is loaded',
      ],
      [
        `import { randomBytes } from 'node:crypto';import { promisify } from 'node:util';${reading('promisify(randomBytes)(4)')}await read();`,
        'is loaded',
      ],
      [reading('performance.timeOrigin'), 'never virtual'],
      [reading('process.env.LIMIT'), 'reads the environment'],
    ])('flags %s', async ([source, reason]) => {
      expect(await reasonFor(source!)).toContain(reason);
    });

    it('allows a package only if it cannot reach anything outside the run', async () => {
      const inPackage = true;
      expect(await reasonFor(reading('Date.now()'), { inPackage })).toBeUndefined();
      expect(await reasonFor(reading('fetch(url)'), { inPackage })).toContain('other programs');
      expect(await reasonFor(reading('process.env.A'), { inPackage })).toContain('environment');
      const key = `import c from 'node:crypto';${reading("c.generateKeyPairSync('ed25519')")}`;
      expect(await reasonFor(key, { inPackage })).toContain('never seeded');
      const aliased = `const all = globalThis;${reading('all.process.env.A')}`;
      expect(await reasonFor(aliased, { inPackage })).toContain('global object');
      expect(await reasonFor(reading('1'), { inPackage, deterministic: false })).toBeDefined();
    });
  });

  it('takes the record in node_modules for a lockfile', () => {
    const bare = new ToyProject();
    onTestFinished(() => bare.remove());
    rmSync(join(bare.root, 'package-lock.json'));
    expect(whyNotCached(bare.root, {})).toBe('the project has no lockfile');
    bare.write({ 'node_modules/.package-lock.json': '{}' });
    expect(whyNotCached(bare.root, {})).toBeUndefined();
  });

  it('need not flag NODE_ENV, because that changes the environment hash', () => {
    const before = environmentHash(project.root);
    vi.stubEnv('NODE_ENV', 'production');
    expect(environmentHash(project.root)).not.toBe(before);
  });
});
