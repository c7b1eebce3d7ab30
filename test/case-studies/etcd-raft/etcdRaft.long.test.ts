/**
 * Checks etcd's Raft library against Election.tla. The first build takes 30 CPU seconds, so this
 * is in the long tier.
 */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { replayReportSchema } from '../../../conformance/results/schemas/replayReport.ts';
import { runInProcess } from '../../toolkit/runInProcess.ts';
import { hasJava, testJar } from '../../toolkit/tlcPresent.ts';
import { hasToolchain } from '../../toolkit/toolchains.ts';
import { ToyProject } from '../../toolkit/toyProject.ts';
import { buildAdapter } from './study.ts';

const studyDirectory = import.meta.dirname;

describe.skipIf(!hasJava || !hasToolchain('go'))('go.etcd.io/raft/v3', () => {
  let project: ToyProject;
  beforeAll(async () => {
    project = new ToyProject();
    await buildAdapter('.', join(project.root, 'cluster'));
  }, 900_000);
  afterAll(() => project.remove());

  async function replay(flags = '') {
    const args = [
      'replay',
      join(studyDirectory, 'Election.tla'),
      '--exec',
      `./cluster ${flags}`,
      '--json',
    ];
    const environment = { TLA2TOOLS_JAR: (await testJar()).path };
    const { stdout } = await runInProcess(project, args, environment);
    return replayReportSchema.parse(JSON.parse(stdout));
  }

  it('takes every transition of the election spec, and no other step', async () => {
    const report = await replay();
    expect(report).toMatchObject({ verdict: 'ok', states: 5_989, replayed: report.edges });
  });

  it('fails the replay if it forgets a vote that the application did not persist', async () => {
    const [failure] = (await replay('-fault lost-vote')).failures;
    expect(failure).toMatchObject({ kind: 'forbidden', action: 'Restart', steps: 1 });
    expect(failure!.differences).toMatchObject([{ variable: 'vote' }]);
  });

  it('fails the replay if a node was given the wrong voters', async () => {
    const [failure] = (await replay('-fault wrong-voters')).failures;
    expect(failure).toMatchObject({ kind: 'forbidden', action: 'Campaign', steps: 0 });
  });
});
