import { existsSync, readdirSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { defineConfig } from 'vitest/config';
import type { Plugin, TestProjectConfiguration } from 'vitest/config';
import { parseCLI, type Reporter } from 'vitest/node';
import { cacheFolder } from './conformance/base/cache/cacheFolder.ts';
import { machine } from './conformance/base/limits/machine.ts';
import { CostSequencer } from './.ci/costSequencer.ts';

const root = import.meta.dirname;
const compiled = /^(src|conformance|test\/simulation)\//;

/** Vite's ids and the patterns below have slashes on Windows too. */
const withSlashes = (path: string): string => path.replaceAll(sep, '/');

/**
 * `npm test` has just built all: its tests take that, which Node loads and runs by itself; simulated ones
 * in four fifths of the time. Any other run of vitest takes the sources as they are.
 */
const built: Plugin = {
  name: 'built',
  enforce: 'pre',
  apply: () => /^test(:|$)/.test(process.env['npm_lifecycle_event'] ?? ''),
  resolveId(id, importer) {
    if (importer === undefined || !id.startsWith('.') || !/\.tsx?$/.test(id)) return undefined;
    const path = withSlashes(relative(root, resolve(dirname(importer), id)));
    return compiled.test(path)
      ? withSlashes(join(root, 'dist', path.replace(/tsx?$/, 'js')))
      : undefined;
  },
};

/** Tools and the case studies' libraries are installed under `test/`, and some of them ship their tests. */
const installed = '/node_modules/';

/** The pairs and the inputs of transcripts are users' projects, which may have tests of their own. */
const usersProjects = ['test/released/pairs/', 'test/toolkit/transcripts/cases/'];

const testFiles = readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
  .map((name) => `test/${withSlashes(name)}`)
  .filter((path) => path.endsWith('.test.ts') && !path.includes(installed))
  .filter((path) => !usersProjects.some((folder) => path.startsWith(folder)));

const inToolkit = /^test\/(toolkit|case-studies)\//;

const jars = cacheFolder('jar');
const hasJar = existsSync(jars) && readdirSync(jars).some((name) => name.endsWith('.jar'));
const certificates = process.env['NODE_EXTRA_CA_CERTS'] ?? '';

/**
 * A Node that is given extra certificates reads all that it knows as it starts: 0.2 CPU s, in each process that
 * a test starts. Once TLC is downloaded, only the test that installs packages needs them, and takes them back.
 */
const certificateVariables = {
  NODE_EXTRA_CA_CERTS: hasJar ? '' : certificates,
  BISIM_EXTRA_CA_CERTS: certificates,
};

/** Node loads these itself. This must be a RegExp: Vitest takes a string for a package in node_modules. */
const builtFiles = /\/dist\/(src|conformance|test)\//;

const tags = [
  {
    name: 'slow',
    description: 'A costly case in a file of unit tests. `npm test` leaves it to CI.',
  },
  { name: 'full', description: 'The gate leaves this case to `.ci/run --full`.' },
];

const common = {
  // The commands that Bisim prints must not depend on the package manager that runs the tests.
  env: { ...certificateVariables, npm_config_user_agent: '' },
  tags,
  setupFiles: ['test/seedProperties.ts', 'test/realTimePriority.ts', 'test/keepParser.ts'],
  server: { deps: { external: [builtFiles] } },
  testTimeout: 180_000,
  hookTimeout: 180_000,
};

/**
 * A file runs in the first project that its path matches. Loading modules is more than half of most tests'
 * time, so they share processes. Each project has its own: in one heap, they take twice the CPU time.
 */
const groups = [
  // These reload modules or replace their exports, which only Vitest's own loader allows.
  { name: 'mocked', paths: /\.mocked\./, isolate: true },
  {
    name: 'isolated',
    paths: /\.isolated\.|^test\/(simulation|repository|toolkit\/checks\/replay\/postgres)\//,
    isolate: true,
  },
  // Real timers must stay out of the processes of simulations.
  { name: 'simulated', paths: /^test\/triad\/scenarios\//, isolate: false },
  {
    name: 'end-to-end',
    paths:
      /^test\/(triad\/process\/|released\/|toolkit\/(\w+\/(commands|mutate|recording|replay|tlc|verify|vitest)\/|transcripts\/|[^/]+$))/,
    isolate: false,
  },
  { name: 'api', paths: /^test\/triad\/api\//, isolate: false },
  { name: 'toolkit', paths: inToolkit, isolate: false },
  { name: 'store', paths: /^test\//, isolate: false },
];

function projectsFor(selected: readonly string[], settings: object): TestProjectConfiguration[] {
  const unassigned = new Set(selected);
  return groups.flatMap(({ name, paths, isolate }) => {
    const include = selected.filter((path) => paths.test(path) && unassigned.delete(path));
    const plugins = name === 'mocked' ? [] : [built];
    const test = { ...common, ...settings, name, include, isolate };
    return include.length === 0 ? [] : { extends: false as const, plugins, test };
  });
}

const inPackageStage = (path: string): boolean =>
  /^test\/repository\/(package|installedPackage)\./.test(path);
const isSlow = (path: string): boolean => path.endsWith('.slow.test.ts');

/**
 * The files of each mode. A file's name gives its tier: `npm test` runs `NAME.test.ts`, CI also runs
 * `NAME.slow.test.ts`, and the nightly workflow adds `NAME.long.test.ts`. Any other mode has all files.
 */
const modes: Readonly<Record<string, (path: string) => boolean>> = {
  first: (path) => !/\.(slow|long)\.test\.ts$/.test(path),
  rest: isSlow,
  toolkit: (path) => isSlow(path) && inToolkit.test(path),
  store: (path) => isSlow(path) && !inToolkit.test(path) && !inPackageStage(path),
  package: inPackageStage,
};

/**
 * Each worker loads and optimizes the same modules again. More workers than CI has cores therefore
 * pay off only for the slow tests of triad's processes, which mostly wait.
 */
function workersFor(mode: string): number {
  if (mode === 'first') return Math.min(3, machine().cores);
  return mode === 'toolkit' ? 2 : 3;
}

/** Vitest's own summary does not say that files were left out. */
function omissionReporter(count: number): Reporter {
  const note = `${count} test files of other tiers or stages did not run, nor did any case that a tag excludes. To run everything: npm run test:all`;
  return { onTestRunEnd: () => void process.stdout.write(`${note}\n`) };
}

// The JSON reports are what `.ci/run` counts; the reporters are named so that no
// environment (a CI variable, say) changes what is printed or written.
export default defineConfig(({ mode }) => {
  // A file that the command line names runs whole, whatever its tier.
  const hasFilter = parseCLI(['vitest', ...process.argv.slice(2)]).filter.length > 0;
  const files = testFiles.filter((path) => hasFilter || (modes[mode]?.(path) ?? true));
  const omitted = testFiles.length - files.length;
  const tier = mode === 'first' && !hasFilter ? { tagsFilter: ['!slow && !full'] } : {};
  const report = mode in modes && mode !== 'first' ? `vitest-${mode}` : 'vitest';
  return {
    test: {
      tags,
      reporters: ['default', 'json', ...(omitted > 0 ? [omissionReporter(omitted)] : [])],
      outputFile: { json: `reports/${report}.json` },
      globalSetup: [
        'test/provideJava.ts',
        'test/prepareSlowTests.ts',
        'test/repository/installPackage.ts',
      ],
      // The recorded costs say nothing about the long tier.
      ...(mode in modes && { sequence: { sequencer: CostSequencer } }),
      // A project does not inherit `maxWorkers`, and by default has only one worker on two cores.
      projects: projectsFor(files, { ...tier, maxWorkers: workersFor(mode) }),
    },
  };
});
