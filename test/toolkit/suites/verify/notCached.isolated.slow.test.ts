/**
 * Tests results that must not be cached: those of a spec that was edited during the run, or that
 * reads its environment.
 */
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { loadConfig } from '../../../../conformance/config.ts';
import { loadProject } from '../../../../conformance/project/config/bindModels.ts';
import type { Model } from '../../../../conformance/project/config/project.ts';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import { contentKey } from '../../../../conformance/tla/spec/contentKey.ts';
import { prepareModel } from '../../../../conformance/tla/spec/graphOf.ts';
import { loadSyntax } from '../../../../conformance/tla/spec/loadSpec.ts';
import { loadModel } from '../../../../conformance/checks/validate/loadModel.ts';
import { runModel } from '../../../../conformance/suites/verify/modelTask.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { toyFiles, toyModel, ToyProject } from '../../toyProject.ts';

const spec = toyFiles['specs/Register.tla'];
const specWithNote = (text: string): Record<string, string> => ({
  'specs/Register.tla': spec.replace('VARIABLES', `Note == "${text}"\nVARIABLES`),
});

let project: ToyProject;
beforeAll(async () => {
  const simulate = { num: 2, depth: 7, seed: 1 };
  const row = { ...toyModel, mode: 'simulate', simulate, expect: { verdict: 'ok' } };
  project = new ToyProject({ 'specs/models.json': { models: [row] } });
  // The project has its own cache, so without this the jar would be downloaded again.
  if (hasJava) vi.stubEnv('TLA2TOOLS_JAR', (await testJar()).path);
  vi.stubEnv('BISIM_CACHE', project.cache);
});
afterEach(() => vi.restoreAllMocks());
afterAll(() => {
  vi.unstubAllEnvs();
  project.remove();
});

function modelOptions() {
  const [module, cfg] = [
    join(project.root, 'specs/MCRegister.tla'),
    join(project.root, 'specs/MCRegister.cfg'),
  ];
  return { module, cfg, libraryPaths: [], cache: new Cache() };
}

describe.skipIf(!hasJava)('a spec that is edited after the cache lookup', () => {
  it.each<[string, () => Promise<unknown>]>([
    ['syntax', async () => loadSyntax(modelOptions(), await contentKey(modelOptions()))],
    ['actions', () => loadModel(modelOptions())],
    ['arguments', () => prepareModel(modelOptions(), 'replay')],
    [
      'graph',
      async () =>
        expect((await runInProcess(project, ['graph', modelOptions().module])).exitCode).toBe(0),
    ],
  ])('does not cache its %s under the key of its old text', { tags: 'full' }, async (_, read) => {
    project.write(specWithNote('before'));
    const put = vi.spyOn(Cache.prototype, 'put');
    const get = vi.spyOn(Cache.prototype, 'get').mockImplementationOnce(() => {
      project.write(specWithNote('after'));
      return Promise.resolve(undefined);
    });

    await read();

    expect(get).toHaveBeenCalled();
    expect(put.mock.calls.map(([key]) => key)).not.toContain(get.mock.calls[0]?.[0]);
  });
});

describe.skipIf(!hasJava)('a simulation that passed', () => {
  it.each([
    ['may read its environment', 'IOEnv', 'IOEnv'],
    ['was edited during the run', 'before', 'after'],
  ])('is not cached if the spec %s', async (_, before, after) => {
    project.write(specWithNote(before));
    const { models } = await loadProject(await loadConfig(join(project.root, 'bisim.config.ts')));
    const { path: jar, sha256 } = await testJar();
    const { root, cache, temporary } = project;
    const context = {
      ...{ root, cache, temporary, transpiled: join(cache, 'transpiled'), libraries: [] },
      ...{ limits: { timeoutMs: 300_000, memoryMb: 256 }, seed: 1, record: false },
      ...{ tlc: { jar, sha256, version: '' }, environmentHash: '' },
    };
    const tools = { signal: new AbortController().signal, detail: vi.fn(), warn: vi.fn() };
    const put = vi.spyOn(Cache.prototype, 'putJson');
    project.write(specWithNote(after));

    const result = await runModel(
      { kind: 'model', name: 'toy', model: models[0] as Model },
      context,
      tools,
    );

    expect(result.models).toMatchObject([{ verdict: 'ok', problems: [] }]);
    expect(put.mock.calls.filter(([, cached]) => 'histories' in (cached as object))).toEqual([]);
  });
});
