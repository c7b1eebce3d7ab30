/** Tests that nothing is cached for a spec that was edited during the run. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import { contentKey, guardContent } from '../../../../conformance/tla/spec/contentKey.ts';
import { prepareModel } from '../../../../conformance/tla/spec/graphOf.ts';
import { loadSyntax } from '../../../../conformance/tla/spec/loadSpec.ts';
import { loadModel } from '../../../../conformance/checks/validate/loadModel.ts';
import { loadConfig } from '../../../../conformance/config.ts';
import { isModelUnchanged } from '../../../../conformance/checks/modelCheck/modelGraph.ts';
import { readProject } from '../../../../conformance/project/config/project.ts';
import type { RunContext } from '../../../../conformance/project/tasks/runContext.ts';
import { runMutation } from '../../../../conformance/suites/mutate/mutateBinding.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { toyFiles, ToyProject } from '../../toyProject.ts';

const spec = toyFiles['specs/Register.tla'];
const specWithNote = (text: string): Record<string, string> => ({
  'specs/Register.tla': spec.replace('VARIABLES', `Note == "${text}"\nVARIABLES`),
});

let project: ToyProject;
beforeAll(async () => {
  project = new ToyProject();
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

it.skipIf(!hasJava)('notices an edit of a spec that was undone', async () => {
  project.write(specWithNote('before'));
  const key = await contentKey(modelOptions());
  const isUnchanged = guardContent(modelOptions(), key);
  expect(await isUnchanged()).toBe(true);
  project.write(specWithNote('after'));
  expect(await contentKey(modelOptions())).not.toBe(key);
  project.write(specWithNote('before'));
  expect(await isUnchanged()).toBe(false);
});

function editAndUndo(file: string): void {
  const text = readFileSync(join(project.root, file), 'utf8');
  project.write({ [file]: `${text}edited` });
  project.write({ [file]: text });
}

describe.skipIf(!hasJava)('an edit that is undone', () => {
  beforeAll(() => project.write(specWithNote('undone')));

  it.each(['specs/Register.tla', 'specs/MCRegister.cfg'])(
    'keeps the verdict of a trace out of the cache: %s',
    async (file) => {
      const model = await loadModel(modelOptions());
      expect(await model.isCacheable()).toBe(true);
      editAndUndo(file);
      expect(await model.isCacheable()).toBe(false);
    },
  );

  it('counts from the moment at which a model is first hashed', async () => {
    const loaded = await readProject(await loadConfig(join(project.root, 'bisim.config.ts')));
    const model = loaded.models[0]!;
    expect(model.hash).not.toBe('');
    editAndUndo('specs/Register.tla');
    expect(isModelUnchanged(loaded as unknown as RunContext, model)).toBe(false);
  });

  it('keeps the verdicts of mutate out of the cache', { tags: 'full' }, async () => {
    const options = { config: modelOptions().cfg, spec: true, max: 1, parallel: 1 };
    const cachedOfRun = async (onStart = (): void => undefined): Promise<boolean[]> => {
      const path = join(project.root, 'test/register.ts');
      const { mutants } = await runMutation(path, { ...options, onStart });
      return mutants.map(({ cached }) => cached);
    };
    await cachedOfRun(() => editAndUndo('specs/Register.tla'));
    expect(await cachedOfRun()).toEqual([false]);
    expect(await cachedOfRun()).toEqual([true]);
  });
});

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
