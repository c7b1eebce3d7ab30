/** Tests what `replay`, `verify` and `mutate` conclude and cache if their inputs change. */
import { dirname } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { MutateReport } from '../../../../conformance/results/schemas/mutateReport.ts';
import type { VerifyReport } from '../../../../conformance/results/schemas/verifyReport.ts';
import { cacheFolder } from '../../../../conformance/base/cache/cacheFolder.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { oneThread, toyFiles, toyModel, ToyProject } from '../../toyProject.ts';

const binding = toyFiles['test/register.ts'];

function createProject(
  files: ConstructorParameters<typeof ToyProject>[0],
  cache?: string,
): ToyProject {
  const models = { models: [{ ...toyModel, tours: false }] };
  const project = new ToyProject({ ...oneThread, 'specs/models.json': models, ...files }, cache);
  onTestFinished(() => project.remove());
  return project;
}

async function run<Report = VerifyReport>(
  project: ToyProject,
  command: string,
  environment: NodeJS.ProcessEnv = {},
): Promise<Report> {
  const jar = { TLA2TOOLS_JAR: (await testJar()).path };
  const args = [...command.split(' '), '--json'];
  return JSON.parse((await project.run(args, { ...jar, ...environment })).stdout) as Report;
}

/** A binding that runs `statements` when it is first called. `text` is the content of `file`. */
const bindingThatWrites = (file: string, statements: string): Record<string, string> => ({
  'test/register.ts': `import { existsSync, readFileSync, writeFileSync } from 'node:fs';
    const pause = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500);
    function writeOnce() {
      if (existsSync('written')) return;
      writeFileSync('written', '');
      const text = readFileSync('${file}', 'utf8');
      const save = (content: string) => writeFileSync('${file}', content);
      ${statements}
    }
    ${binding.replace('=> invoke(s, c)', '=> (writeOnce(), invoke(s, c))')}`,
});

const replay = 'replay test/register.ts --config specs/MCRegister.cfg';
const mutate = 'mutate test/register.ts --config specs/MCRegister.cfg --max 1';
const breakFile = "save(text + 'broken');";
/** Spares these tests the check of the model. */
const sharedCache = dirname(cacheFolder('results'));
const full = { tags: 'full' };

describe.skipIf(!hasJava)('a file that is written during a run', () => {
  async function expectInconclusive(command: string, file: string, edit: string): Promise<void> {
    const project = createProject(bindingThatWrites(file, edit), sharedCache);
    const { verdict, gaps } = await run(project, command);
    expect(gaps).toContainEqual(
      expect.objectContaining({ id: 'changed-file', name: file, isFatal: true }),
    );
    expect(verdict).not.toBe('ok');
  }

  it('keeps replay from passing', () => expectInconclusive(replay, 'src/register.ts', breakFile));

  it.each([
    ['verify', 'src/register.ts', breakFile],
    [replay, 'specs/Register.tla', breakFile],
    [replay, 'src/register.ts', `${breakFile} pause(); save(text);`],
    ['verify --baseline', 'specs/Register.tla', `${breakFile} pause(); save(text);`],
  ])('keeps %s from passing: %s, %s', full, expectInconclusive);

  it('stops replay if it is the binding, during its import', async () => {
    const edit = `import { appendFileSync } from 'node:fs';
      appendFileSync('test/register.ts', '// edited');`;
    const project = createProject({ 'test/register.ts': `${edit}\n${binding}` }, sharedCache);
    const { message } = await run<{ message: string }>(project, replay);
    expect(message).toMatch(/register.ts changed while it was loaded$/);
  });

  it('keeps verify from passing if it is the list of models, during an import', async () => {
    const edit = `import { appendFileSync } from 'node:fs';
      import { isMainThread } from 'node:worker_threads';
      if (isMainThread) appendFileSync('specs/models.json', ' ');`;
    const project = createProject({ 'test/register.ts': `${edit}\n${binding}` }, sharedCache);
    const { gaps } = await run<{ gaps: object[] }>(project, 'verify');
    expect(gaps).toContainEqual(expect.objectContaining({ id: 'changed-file' }));
  });

  it('is harmless if verify itself records a count', async () => {
    const model = { ...toyModel, tours: false, expect: { ...toyModel.expect, distinct: 1 } };
    const project = createProject({ 'specs/models.json': { models: [model] } }, sharedCache);
    expect(await run(project, 'verify --record')).toMatchObject({ verdict: 'ok' });
  });

  it.each([replay, 'verify --record'])('is harmless to %s if unchanged', full, async (command) => {
    const files = bindingThatWrites('src/register.ts', "save(''); pause(); save(text);");
    expect(await run(createProject(files, sharedCache), command)).toMatchObject({ verdict: 'ok' });
  });
});

describe.skipIf(!hasJava)('the verdict of a code mutant', () => {
  it('is reused by mutate only if the original has run as before', full, async () => {
    const project = createProject({
      'src/register.ts': toyFiles['src/register.ts'].replace(
        "call(s, c, 'open')",
        "(process.env['copy'.toUpperCase()] ? structuredClone(call(s, c, 'open')) : call(s, c, 'open'))",
      ),
    });
    const cachedOfRun = async (environment = {}): Promise<boolean[]> => {
      const { mutants } = await run<MutateReport>(project, `${mutate} --code`, environment);
      return mutants.map(({ cached }) => cached);
    };
    expect(await cachedOfRun()).toEqual([false]);
    expect(await cachedOfRun()).toEqual([true]);
    expect(await cachedOfRun({ COPY: '1' })).toEqual([false]);
  });

  it('is not reused after a change of a variable that the binding names', full, async () => {
    const project = createProject({
      'test/register.ts': `void process.env.npm_config_lax;\n${binding}`,
    });
    await run(project, `${mutate} --code`);
    const cachedOfRun = async (environment: NodeJS.ProcessEnv): Promise<boolean> =>
      (await run<MutateReport>(project, `${mutate} --code`, environment)).mutants[0]!.cached;
    expect(await cachedOfRun({ UNNAMED: '1' })).toBe(true);
    expect(await cachedOfRun({ npm_config_lax: '1' })).toBe(false);
    expect(await cachedOfRun({ TZ: 'Asia/Tokyo' })).toBe(false);
  });

  it('is not cached if the code can load files without an import', full, async () => {
    const project = createProject({
      'specs/models.json': toyFiles['specs/models.json'],
      'test/register.ts': `import 'node:child_process';\n${binding}`,
    });
    await run(project, 'verify');
    expect((await run(project, 'verify')).mutants.list).toMatchObject([
      { file: 'specs/Register.tla', verdict: 'killed', cached: true },
      { file: 'src/register.ts', verdict: 'killed', cached: false },
    ]);
  });
});
