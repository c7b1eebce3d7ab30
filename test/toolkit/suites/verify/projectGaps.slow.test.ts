/** Tests what `bisim verify` says about the parts of a project that no check runs. */
import { afterAll, describe, expect, it } from 'vitest';
import { verifyReportSchema } from '../../../../conformance/results/schemas/verifyReport.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { toyFiles, toyModel, ToyProject } from '../../toyProject.ts';

const project = new ToyProject();
afterAll(() => project.remove());

const room = { specs: 'specs', binding: 'test/register.ts' };
const checkedOnly = { ...toyModel, replay: false, tours: false };

async function verify(config: object, models: object[], files = {}, flags: string[] = []) {
  project.write({
    ...toyFiles,
    'bisim.config.ts': `export default ${JSON.stringify({ parallel: 1, ...config })};`,
    'specs/models.json': { models },
    ...files,
  });
  const environment = { TLA2TOOLS_JAR: (await testJar()).path };
  const { stdout, exitCode } = await runInProcess(
    project,
    ['verify', '--json', ...flags],
    environment,
  );
  const report = verifyReportSchema.parse(JSON.parse(stdout));
  const open = (report.gaps ?? []).filter(({ accepted }) => accepted === undefined);
  return { report, exitCode, ids: open.map(({ id }) => id) };
}

describe.skipIf(!hasJava)('verify', () => {
  it('is inconclusive if no model runs a binding', { tags: 'full' }, async () => {
    for (const flags of [[], ['--only', 'specs']])
      expect(await verify({ specDirectories: [room] }, [checkedOnly], {}, flags)).toMatchObject({
        exitCode: 4,
        ids: ['nothing-checked', 'unlisted-file'],
      });
  });

  it('refuses code that nothing binds', async () => {
    const specDirectories = [{ specs: 'specs', code: ['src'] }];
    expect(await verify({ specDirectories }, [checkedOnly])).toMatchObject({
      exitCode: 2,
      report: { problems: [expect.stringContaining('nothing that runs it')] },
    });
  });

  it(
    'passes with accepted gaps, and reports those that did not occur',
    { tags: 'full' },
    async () => {
      const accept = {
        'unlisted-file:mutants.json': 'they are slow',
        'unlisted-file:Old.cfg': 'it is old',
      };
      const config = { specDirectories: [{ specs: 'specs' }], gaps: { strict: true, accept } };
      expect(await verify(config, [checkedOnly])).toMatchObject({
        exitCode: 0,
        report: { unusedAcceptances: ['unlisted-file:Old.cfg'] },
      });
    },
  );

  it('lists a binding that only the long tier runs, and a cfg that no model uses', async () => {
    const cfg = toyFiles['specs/MCRegister.cfg'];
    const long = { ...toyModel, cfg: 'Large.cfg', tier: 'long' };
    const files = { 'specs/Large.cfg': cfg, 'specs/Other.cfg': cfg };
    expect(await verify({ specDirectories: [room] }, [checkedOnly, long], files)).toMatchObject({
      exitCode: 0,
      ids: ['binding-model-not-replayed', 'unlisted-file', 'unlisted-file'],
    });
  });

  it("lists a binding's own cfg if only another one is replayed", { tags: 'full' }, async () => {
    const models = [checkedOnly, { ...toyModel, cfg: 'Large.cfg' }];
    const fields = "model: 'specs/MCRegister.cfg', spec:";
    const files = {
      'specs/Large.cfg': toyFiles['specs/MCRegister.cfg'],
      'test/register.ts': toyFiles['test/register.ts'].replace('spec:', fields),
    };
    const { ids } = await verify({ specDirectories: [room] }, models, files);
    expect(ids).toContain('binding-model-not-replayed');
  });

  it('lists an unused binding, and a spec that only has to fail', { tags: 'full' }, async () => {
    const failing = {
      model: 'Bad',
      cfg: 'Bad.cfg',
      mode: 'check',
      expect: { verdict: 'violation' },
    };
    const files = {
      'specs/Bad.tla':
        "---- MODULE Bad ----\nVARIABLE x\nInit == x = 0\nNext == x' = 1\nZero == x = 0\n====",
      'specs/Bad.cfg': 'INIT Init NEXT Next INVARIANT Zero',
      'test/bad.ts': "defineBinding({ spec: 'specs/Bad.tla' });",
    };
    const { ids } = await verify({ specDirectories: [room] }, [toyModel, failing], files);
    expect(ids).toEqual(expect.arrayContaining(['unlisted-file', 'unnamed-violation']));
  });
});
