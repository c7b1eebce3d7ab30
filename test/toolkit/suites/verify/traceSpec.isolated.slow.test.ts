import { expect, it, onTestFinished, vi } from 'vitest';
import { verifyReportSchema } from '../../../../conformance/results/schemas/verifyReport.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';

const spec = String.raw`---- MODULE Follow ----
EXTENDS Integers, Sequences, Json
VARIABLE l
Log == ndJsonDeserialize("log")
Init == l = 1
NotDone == l <= 2
Next == NotDone /\ Log[l].n = l /\ l' = l + 1
====`;
const cfg = 'INIT Init NEXT Next CHECK_DEADLOCK FALSE';
const models = [
  { model: 'Follow', mode: 'check', cfg: 'Follow.cfg', expect: { verdict: 'ok', distinct: 3 } },
  { model: 'Follow', mode: 'check', cfg: 'Negated.cfg', expect: { verdict: 'violation' } },
];

it.skipIf(!hasJava)('fails a trace spec once its log no longer matches', async () => {
  const project = new ToyProject({
    'bisim.config.ts': "export default { specDirectories: [{ specs: 'specs' }] };",
    'specs/models.json': { models },
    'specs/Follow.tla': spec,
    'specs/Follow.cfg': cfg,
    'specs/Negated.cfg': `${cfg} INVARIANT NotDone`,
  });
  onTestFinished(() => project.remove());
  vi.stubEnv('TLA2TOOLS_JAR', (await testJar()).path);
  vi.stubEnv('BISIM_CACHE', project.cache);
  const verdictsFor = async (last: number): Promise<string[]> => {
    project.write({ 'specs/log': `{"n": 1}\n{"n": ${last}}\n` });
    const { stdout } = await runInProcess(project, ['verify', '--json']);
    return verifyReportSchema.parse(JSON.parse(stdout)).models.map(({ verdict }) => verdict);
  };

  expect(await verdictsFor(2)).toEqual(['ok', 'ok']);
  expect(await verdictsFor(9)).toEqual(['violation', 'violation']);
  project.write({
    'specs/models.json': { models: [{ ...models[0], expect: { verdict: 'ok', distinct: 4 } }] },
  });
  expect(await verdictsFor(2)).toEqual(['violation']);
});
