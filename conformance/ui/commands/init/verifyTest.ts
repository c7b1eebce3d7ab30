/**
 * Writes the test through which the host's own runner calls `verify`. It imitates an existing test's
 * folder, suffix and module system, because the runner and the compiler are known to accept those.
 */
import { posix } from 'node:path';
import { groupedBy } from '../../../base/collections/groupBy.ts';
import type { HostProject } from './hostProject.ts';
import { imports, type TestFile, type TestRunner } from './testRunner.ts';

export interface VerifyTest extends TestFile {
  readonly notes: readonly string[];
  /** It lies beside the host's other tests, or its runner may need it built. */
  readonly mayBeCompiled: boolean;
}

const timeoutMs = 600_000;

/** Turns `a/queue.spec.ts` into `bisim.spec.ts`, and `a/test-queue.js` into `test-bisim.js`. */
function nameLike(path: string): string {
  const name = posix.basename(path);
  const [suffix] = /([._-](test|spec)s?|Test|Spec)?\.\w+$/.exec(name)!;
  const [prefix] = /^(test[_-])?/.exec(name)!;
  return `${prefix}bisim${suffix}`;
}

/** The words of the runner's command and settings that may name tests. */
function pathsGivenTo({ command, settings }: TestRunner): string[] {
  const calls = command
    .split(/[\n&;]+/)
    .filter((call) => /mocha|jest|vitest|node|tsx|borp/.test(call));
  return [...calls, settings]
    .flatMap((text) => text.split(/[\s"'`[\]]+/))
    .map((word) => word.replace(/^(<rootDir>|\.)\//, ''))
    .filter((word) => /^[\w*]/.test(word));
}

/** The shallowest test with the most usual suffix, from a subfolder that the command names, if any. */
function typicalTest(runner: TestRunner): TestFile | undefined {
  const prefixes = pathsGivenTo({ ...runner, settings: '' })
    .map((path) => path.replace(/\*.*/, ''))
    .filter((prefix) => prefix.includes('/'));
  const named = runner.tests.filter(({ path }) => prefixes.some((each) => path.startsWith(each)));
  const groups = groupedBy(named.length > 0 ? named : runner.tests, ({ path }) => nameLike(path));
  // A build beside its sources has as many tests as they do.
  const weight = (tests: readonly TestFile[]): number =>
    tests.length + (tests[0]!.path.endsWith('ts') ? 0.5 : 0);
  return groups.toSorted((a, b) => weight(b) - weight(a))[0]?.[0];
}

/** For a project without tests, the runner's first pattern decides, or else its defaults. */
function firstTestPath(runner: TestRunner): string {
  const { name, command, settings } = runner;
  const pattern = pathsGivenTo(runner).find(
    (path) => /^[\w/*-]*\*[\w.-]*\.[cm]?[jt]s$/.test(path) && /test|spec/.test(path),
  );
  const root = /\broot(?:Dir|s)["']?:\s*\[?\s*["'](?:<rootDir>\/|\.\/)?(\w[\w/-]*)/.exec(
    settings,
  )?.[1];
  if (pattern !== undefined) {
    const path = posix.join(posix.dirname(pattern.replaceAll('**/', '')), nameLike(pattern));
    const built = /^(?:dist|build|out)\/(.*)js$/.exec(path)?.[1];
    if (built !== undefined) return `${built.includes('/') ? '' : 'src/'}${built}ts`;
    if (!path.includes('*')) return pattern.startsWith('**') ? `${root ?? 'test'}/${path}` : path;
  }
  const kind = name !== 'node:test' && /\.spec\b/.test(settings) ? 'spec' : 'test';
  const isTyped = name === 'vitest' || /ts-jest|extension.*\bts\b/.test(command + settings);
  return `${root ?? 'test'}/bisim.${kind}.${isTyped ? 'ts' : 'js'}`;
}

export function verifyTest(host: HostProject, runner: TestRunner): VerifyTest {
  const model = typicalTest(runner);
  const path = model
    ? posix.join(posix.dirname(model.path), nameLike(model.path))
    : firstTestPath(runner);
  const stemOf = (file: string): string => posix.basename(file).replace(/\.\w+$/, '');
  const isListed =
    model !== undefined &&
    pathsGivenTo(runner).some(
      (each) => /\.[cm]?[jt]s$/.test(each) && stemOf(each) === stemOf(model.path),
    );
  // A runner finds a file `test.js` by that name alone.
  const needsListing = isListed || !/test|spec/i.test(path);
  return {
    path,
    text: testText(host, runner.name, { path, text: model?.text ?? '' }),
    mayBeCompiled: model !== undefined || runner.name === 'node:test',
    notes: [
      needsListing
        ? `Your test command names its files: add ${path} to them, beside ${model?.path}.`
        : `${path} runs verify under ${runner.name}.`,
    ],
  };
}

function testText(host: HostProject, runner: TestRunner['name'], like: TestFile): string {
  const isModule =
    runner === 'vitest' ||
    /\.m[jt]s$/.test(like.path) ||
    (host.manifest.type === 'module' && !/\.c[jt]s$/.test(like.path));
  // TypeScript 4 cannot parse our declarations, and reads none for a `require`.
  const hasOldCompiler = /^\D*[1-4]\b/.test(host.manifest.devDependencies?.['typescript'] ?? '');
  const usesImport =
    isModule || (/tsx?$/.test(like.path) ? !hasOldCompiler : /^import\s/m.test(like.text));
  const importOf = (names: string, from: string): string =>
    usesImport ? `import { ${names} } from '${from}';` : `const { ${names} } = require('${from}');`;
  const source = runner === 'jest' ? '@jest/globals' : runner;
  const isGlobal = (runner === 'jest' || runner === 'mocha') && !imports(like.text, source);
  const test = runner === 'mocha' && !/^\s*suite\(/m.test(like.text) ? 'it' : 'test';
  // The tests of a workspace may be run from its root.
  const folder = isModule ? 'import.meta.dirname' : '__dirname';
  const options = host.homes.length > 1 ? `{ from: ${folder} }` : '';
  const endings: Partial<Record<TestRunner['name'], string>> = {
    mocha: `}).timeout(${timeoutMs});`,
    'node:test': '});',
  };
  return [
    ...(isGlobal ? [] : [importOf(test, source)]),
    importOf('assertOk, verify', 'bisim'),
    '',
    `${test}('the code conforms to its specs', async () => {`,
    `  assertOk(await verify(${options}));`,
    endings[runner] ?? `}, ${timeoutMs});`,
    '',
  ].join('\n');
}
