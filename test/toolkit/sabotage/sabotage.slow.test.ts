/**
 * The sabotage test. Each command gets a small project with a bug that it detects. The check is then
 * sabotaged in every way that `sabotages.ts` generates, and must never pass without a gap that fails a strict run.
 */
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { configSchema } from '../../../conformance/config.ts';
import { modelRow } from '../../../conformance/project/config/manifests.ts';
import { isOpen } from '../../../conformance/base/verdict/conclude.ts';
import type { Gap } from '../../../conformance/base/verdict/findings.ts';
import { runInProcess } from '../runInProcess.ts';
import { hasJava, testJar } from '../tlcPresent.ts';
import { ToyProject } from '../toyProject.ts';
import * as flawed from './flawedCode.ts';
import { sabotaged, sabotagesOf, settingsOf, titleOf, type Sabotage } from './sabotages.ts';

const project = new ToyProject();
afterAll(() => project.remove());

type Files = Readonly<Record<string, string | object>>;

const cfgText = (lines: readonly string[]): string => `${lines.join('\n')}\n`;
const baseFiles: Files = {
  'bisim.config.ts': 'export default { gaps: {} };',
  'specs/Stock.tla': flawed.stockSpec,
  'specs/Stock.cfg': cfgText(flawed.stockCfg),
};

async function resultOf(command: string, files: Files): Promise<string> {
  project.write({ ...baseFiles, ...files });
  const environment = hasJava ? { TLA2TOOLS_JAR: (await testJar()).path } : {};
  const { exitCode, stdout } = await runInProcess(
    project,
    [...command.split(' '), '--json'],
    environment,
  );
  const { verdict, gaps = [] } = JSON.parse(stdout) as { verdict: string; gaps?: Gap[] };
  if (exitCode !== 0) return verdict;
  // The small budget of these runs may leave the first bound incomplete, whatever the sabotage.
  const open = gaps.filter((each) => isOpen(each) && each.id !== 'no-schedule-bound');
  return open.length > 0 ? 'a gap' : 'a pass without a gap';
}

function sabotage(
  command: string,
  sabotages: readonly Sabotage[],
  filesOf: (sabotage?: Sabotage) => Files,
): void {
  it('finds the bug', async () => {
    expect(await resultOf(command, filesOf())).toBe('violation');
  });
  it.each(sabotages.map((each) => [titleOf(each), each] as const))('%s', async (_, each) => {
    expect(await resultOf(command, filesOf(each))).not.toBe('a pass without a gap');
  });
}

const jsonLines = (lines: readonly object[]): string =>
  lines.map((line) => `${JSON.stringify(line)}\n`).join('');

/** A module that exports the sabotaged value of an expression over `flawedCode.ts`. */
const moduleOf = (expression: string, each?: Sabotage): string => `
  import * as flawed from ${JSON.stringify(join(import.meta.dirname, 'flawedCode.ts'))};
  import { sabotaged } from ${JSON.stringify(join(import.meta.dirname, 'sabotages.ts'))};
  export const subject = sabotaged(${expression}, ${JSON.stringify(each)});`;

describe.each(Object.entries(flawed.histories))('linearize with the model %s', (model, history) => {
  const timedOut: Sabotage = { path: ['*', 'status'], kind: 'set', value: 'info' };
  const failed: Sabotage = { ...timedOut, value: 'fail' };
  sabotage(
    `linearize run.jsonl --model ${model}`,
    [...sabotagesOf(history), timedOut, failed],
    (each) => ({
      'run.jsonl': jsonLines(sabotaged(history, each)),
    }),
  );
});

describe.skipIf(!hasJava)('with a spec', () => {
  const view = { sold: 0 };

  describe('validate', () => {
    sabotage('validate specs/Stock.tla run.ndjson', sabotagesOf(flawed.recording), (each) => ({
      'run.ndjson': jsonLines(sabotaged(flawed.recording, each)),
    }));
  });

  describe('replay of pure code', () => {
    const results = { view, init: view, 'actions.Buy': view };
    sabotage('replay binding.ts --checker engine', sabotagesOf(flawed.pure, results), (each) => ({
      'binding.ts': moduleOf('flawed.pure', each),
    }));
  });

  describe('replay of asynchronous code', { tags: 'full' }, () => {
    const command = 'replay binding.ts --checker engine --steps 200';
    // Outside of an action, a call that never returns is only ended by a limit of real time.
    const sabotages = sabotagesOf(flawed.running(), { observe: view }).filter(
      ({ kind, path }) => kind !== 'never return' || path[1] === 'Buy',
    );
    sabotage(command, sabotages, (each) => ({
      'binding.ts': moduleOf('flawed.running()', each),
    }));

    it('unwrap the store', async () => {
      const files = { 'binding.ts': moduleOf('flawed.running(false)') };
      expect(await resultOf(command, files)).not.toBe('a pass without a gap');
    });
  });

  describe('fuzz', { tags: 'full' }, () => {
    const sabotages = sabotagesOf(flawed.cluster, { view: { applied: [] } });
    // `fuzz` caches no result, so the module can stay the same, and its worker need not transpile it.
    const reader = `JSON.parse(process.getBuiltinModule('node:fs').readFileSync('sabotage.json', 'utf8'))`;
    sabotage('fuzz cluster.ts --steps 1000', sabotages, (each) => ({
      'cluster.ts': moduleOf(`sabotaged(flawed.cluster, ${reader}.each)`),
      'sabotage.json': { each },
    }));
  });

  describe.each([
    'check specs/Stock.tla --checker engine',
    'prove specs/Stock.tla --invariant Balanced --workers 1',
  ])('%s', (command) => {
    const lines = Object.fromEntries(flawed.stockCfg.map((line) => [line, line]));
    const omissions = sabotagesOf(lines).filter(({ kind }) => kind === 'omit');
    sabotage(command, omissions, (each) => ({
      'specs/Stock.tla': flawed.stockSpec.replace("sold' = sold + 1", "sold' = 1"),
      'specs/Stock.cfg': cfgText(Object.keys(sabotaged(lines, each))),
    }));
  });

  describe('verify', { tags: 'full' }, () => {
    const settings = {
      config: {
        specDirectories: [{ specs: 'stock', binding: 'binding.ts', code: ['src'] }],
        parallel: 1,
      },
      manifest: { models: [{ model: 'Stock', cfg: 'Stock.cfg', mode: 'check', replay: true }] },
    };
    const schemaOf = (schema: z.ZodType): object =>
      z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' });
    const sabotages = [
      ...sabotagesOf(settings),
      ...settingsOf(schemaOf(modelRow), ['manifest', 'models', '*']),
      // The CommunityModules would be downloaded.
      ...settingsOf(schemaOf(configSchema), ['config']).filter(
        ({ path }) => path[1] !== 'community',
      ),
    ].filter(({ path }) => path.length > 1);
    sabotage('verify --checker engine', sabotages, (each) => {
      const { config, manifest } = sabotaged(settings, each);
      const files = { spec: 'stock/Stock.tla', model: 'stock/Stock.cfg' };
      return {
        'bisim.config.ts': `export default ${JSON.stringify(config)};`,
        'binding.ts': moduleOf(`{ ...flawed.pure, ...${JSON.stringify(files)} }`),
        'stock/Stock.tla': flawed.stockSpec,
        'stock/Stock.cfg': cfgText(flawed.stockCfg),
        'stock/models.json': manifest,
      };
    });
  });

  // Node keeps the modules that it loads itself, so each run needs a process of its own.
  it.each([
    ['a relative import', './limit.ts', 'limit.ts'],
    ['a JavaScript module', './outer.mjs', 'inner.mjs'],
    ['a package under another lockfile', './server/limit.ts', 'server/node_modules/quota/index.js'],
  ])(
    'an edit behind %s, while the cache is warm',
    { tags: 'full' },
    async (_, specifier, edited) => {
      project.write({
        ...baseFiles,
        'outer.mjs': "export * from /* the limit */ './inner.mjs';",
        'server/limit.ts': "export * from 'quota';",
        'server/package-lock.json': {},
        'server/node_modules/quota/package.json': { type: 'module', main: 'index.js' },
        [edited]: 'export const limit = 2;',
        'binding.ts': `import { limit } from '${specifier}';
        export const b = { name: 'stock', spec: 'specs/Stock.tla', init: () => ({ stock: 2, sold: 0 }),
          view: (s) => s,
          actions: {
            Buy: (s) => (s.sold < limit ? { stock: s.stock - 1, sold: s.sold + 1 } : undefined),
            Restock: (s) => (s.stock === 0 ? { stock: 2, sold: 0 } : undefined) } };`,
      });
      const environment = { TLA2TOOLS_JAR: (await testJar()).path };
      const replay = async () =>
        (await project.run(['replay', 'binding.ts', '--checker', 'engine'], environment)).exitCode;
      expect(await replay()).toBe(0);
      project.write({ [edited]: 'export const limit = 3;' });
      expect(await replay()).toBe(1);
    },
  );
});
