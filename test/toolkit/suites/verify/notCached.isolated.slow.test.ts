/** Tests that nothing is cached for a spec that was edited during the run. */
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import { contentKey, guardContent } from '../../../../conformance/tla/spec/contentKey.ts';
import { prepareModel } from '../../../../conformance/tla/spec/graphOf.ts';
import { loadSyntax } from '../../../../conformance/tla/spec/loadSpec.ts';
import { loadModel } from '../../../../conformance/checks/validate/loadModel.ts';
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
