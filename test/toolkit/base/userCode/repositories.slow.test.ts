/** Compares the loader with TypeScript 7's build of each repository, and verifies it with and without a bug. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, expect, it } from 'vitest';
import type { VerifyReport } from '../../../../conformance/results/schemas/verifyReport.ts';
import { expectValidLcov } from '../../report/lcovRules.ts';
import { createEmptyCache } from '../../toyProject.ts';
import { repositories, type Repository } from './repositories.ts';
import { SourceTree } from './sourceTree.ts';
import { deferredIf } from '../../../tier.ts';

const toolkit = join(import.meta.dirname, '../../../..');
// All runs share it, so a result that wrongly outlives an edit would hide the planted bug.
const cache = mkdtempSync(join(tmpdir(), 'bisim-repositories-'));
createEmptyCache(cache);
afterAll(() => rmSync(cache, { recursive: true }));

const spec = String.raw`---- MODULE Gate ----
EXTENDS Naturals
VARIABLE inside
Init == inside = 0
Enter == inside < 2 /\ inside' = inside + 1
Leave == inside > 0 /\ inside' = inside - 1
Next == Enter \/ Leave
TypeOK == inside \in 0..2
====`;

function adopt({
  files,
  links = {},
  app = '.',
  specifier = '../src/index',
}: Repository): SourceTree {
  const tree = new SourceTree(files, `${app}/probe.ts`);
  const config = {
    specDirectories: [{ specs: 'specs', binding: 'test/binding.ts' }],
    sampleMutants: 3,
    parallel: 1,
    gaps: { strict: true },
  };
  const model = { model: 'Gate', cfg: 'Gate.cfg', mode: 'check', replay: true, steps: 50 };
  tree.write({
    'package-lock.json': {},
    [`${app}/probe.ts`]: `import { probe } from './src'; export const result = probe();`,
    [`${app}/bisim.config.ts`]: `export default ${JSON.stringify(config)};`,
    [`${app}/specs/Gate.tla`]: spec,
    [`${app}/specs/Gate.cfg`]: 'INIT Init NEXT Next INVARIANT TypeOK',
    [`${app}/specs/models.json`]: { models: [model] },
    [`${app}/test/binding.ts`]: `import { defineRunningBinding } from 'bisim';
      import { createGate } from '${specifier}';
      export const binding = defineRunningBinding({
        name: 'gate', spec: 'specs/Gate.tla', model: 'specs/Gate.cfg', deterministic: true, overlap: false,
        start: () => createGate(2),
        actions: { Enter: (gate) => gate.enter(), Leave: (gate) => gate.leave() },
        observe: ({ inside }) => ({ inside }),
      });`,
  });
  tree.link('node_modules/bisim', toolkit);
  for (const [name, target] of Object.entries(links)) tree.link(name, target);
  return tree;
}

const build = (cwd: string) =>
  execa(process.execPath, [join(toolkit, 'node_modules/typescript7/bin/tsc'), '--build'], { cwd });

async function probeBuild(cwd: string): Promise<string> {
  const script = `import('./dist/index.js').then((app) => app.probe()).then(JSON.stringify).then(console.log)`;
  return (await execa(process.execPath, ['--conditions=built', '--eval', script], { cwd })).stdout;
}

async function verify(cwd: string) {
  const reporters = ['text', 'json=report.json', 'lcov=lcov.info'].flatMap((each) => [
    '--reporter',
    each,
  ]);
  const args = [
    join(toolkit, 'dist/conformance/cli.js'),
    'verify',
    '--checker',
    'engine',
    ...reporters,
  ];
  const options = { cwd, env: { BISIM_CACHE: cache }, all: true, reject: false } as const;
  const { exitCode, all: output } = await execa(process.execPath, args, options);
  const report = JSON.parse(readFileSync(join(cwd, 'report.json'), 'utf8')) as VerifyReport;
  return { exitCode, output, report };
}

for (const [index, [name, repository]] of Object.entries(repositories).entries()) {
  it(
    `${name} runs as it is built, and passes until a bug is planted`,
    deferredIf(index > 0),
    async () => {
      const tree = adopt(repository);
      const app = tree.path(repository.app ?? '.');
      await build(app);
      expect(JSON.stringify(await tree.result())).toBe(await probeBuild(app));

      const correct = await verify(app);
      expect(correct.exitCode, correct.output).toBe(0);
      const verdicts = correct.report.sampledMutants!.map(({ verdict }) => verdict);
      expect(verdicts, correct.output).toEqual(['killed', 'killed', 'killed']);
      expectValidLcov(readFileSync(join(app, 'lcov.info'), 'utf8'), app);

      const { file, find, replace } = repository.bug;
      tree.write({ [file]: readFileSync(tree.path(file), 'utf8').replace(find, replace) });
      await build(app);
      const broken = await verify(app);
      expect(broken.exitCode, broken.output).toBe(1);
      expect(broken.report.models).toMatchObject([{ verdict: 'violation' }]);
    },
  );
}

it('does not pass a strict project whose decorators have no tsconfig', async () => {
  const tree = adopt(repositories['TypeORM entities']!);
  rmSync(tree.path('tsconfig.json'));
  const { exitCode, output, report } = await verify(tree.root);
  expect(exitCode, output).toBe(4);
  expect(report.gaps).toContainEqual(
    expect.objectContaining({ id: 'assumed-build', name: 'src/gate.entity.ts' }),
  );
});
