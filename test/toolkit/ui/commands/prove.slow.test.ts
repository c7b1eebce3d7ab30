/**
 * Tests how `bisim prove` stops its solver, and how a project lists its proofs and their mutants
 * (seeded bugs). The transcripts of `prove` have the results.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { loadConfig } from '../../../../conformance/config.ts';
import type { Project } from '../../../../conformance/project/config/project.ts';
import { loadProject } from '../../../../conformance/project/config/bindModels.ts';
import { planProofs } from '../../../../conformance/suites/verify/plan.ts';
import { runInProcess } from '../../runInProcess.ts';
import { bucketCfg, bucketSpec } from '../../checks/prove/bucketSpec.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { waitForExit, ToyProject } from '../../toyProject.ts';

const project = new ToyProject({
  'bisim.config.ts': "export default { specDirectories: [{ specs: 'specs' }], parallel: 1 };",
  'specs/Bucket.tla': bucketSpec,
  'specs/Bucket.cfg': bucketCfg(),
});
afterAll(() => project.remove());

const environment = hasJava ? { TLA2TOOLS_JAR: (await testJar()).path } : {};
const read = (path: string): string => readFileSync(join(project.root, path), 'utf8');
const proveWeakArgs = ['prove', 'specs/Bucket.tla', '--invariant', 'Weak'];

describe.skipIf(!hasJava)('bisim prove', () => {
  it('kills an unresponsive solver on Ctrl-C and at the timeout', async () => {
    const script =
      '#!/bin/sh\n[ "$1" = --version ] && exec echo Z3 version 0\necho $$ > pid\nexec sleep 60\n';
    writeFileSync(join(project.root, 'silent'), script, { mode: 0o755 });
    const args = [...proveWeakArgs, '--solver', './silent'];
    const child = project.start(args, environment);
    await expect.poll(() => existsSync(join(project.root, 'pid')), { timeout: 60_000 }).toBe(true);
    child.kill('SIGINT');
    expect(await waitForExit(child)).toMatchObject({ exitCode: 130, stdout: '' });
    const { stdout } = await runInProcess(project, [...args, '--timeout', '1'], environment);
    expect(stdout).toMatch(/the time limit was reached[^]*exit 4/);
    await expect.poll(() => existsSync(`/proc/${Number(read('pid'))}`)).toBe(false);
  });
});

describe('proofs in models.json', () => {
  const proof = {
    name: 'Safe',
    module: 'Bucket',
    cfg: 'Bucket.cfg',
    invariant: 'Inv',
    any: ['Capacity'],
  };
  const mutant = {
    id: 'Twice',
    title: 'A refill credits twice',
    file: 'specs/Bucket.tla',
    find: "tokens' = tokens + spent",
    replace: "tokens' = tokens + 2 * spent",
    killedBy: 'Safe',
    control: 'Safe',
    property: 'Conserved',
  };

  async function writeManifests(proofs: object[], mutants: object[] = []): Promise<Project> {
    project.write({
      'specs/models.json': { proofs, mutants: 'mutants.json' },
      'specs/mutants.json': mutants,
    });
    return loadProject(await loadConfig(join(project.root, 'bisim.config.ts')));
  }

  it.each([
    [{}, ['mutant Twice (specs/Bucket.tla)', 'Slow']],
    [{ tier: 'long' }, []],
    [{ only: ['Slow'] }, ['Safe', 'mutant Twice (specs/Bucket.tla)']],
    [{ java: false }, ['Safe', 'mutant Twice (specs/Bucket.tla)', 'Slow']],
  ] as const)('are listed as skipped under the options %j', async (options, expected) => {
    const { proofs } = await writeManifests(
      [proof, { ...proof, name: 'Slow', tier: 'long' }],
      [{ ...mutant, tier: 'long' }],
    );
    const { skipped } = planProofs(proofs, { tier: 'fast', java: true, ...options });
    expect(skipped.map(({ what }) => what)).toEqual(expected);
  });

  it('are refused if they are ambiguous or incomplete', async () => {
    await expect(writeManifests([])).rejects.toThrow('at least one model or proof');
    await expect(writeManifests([proof, proof])).rejects.toThrow('is called Safe');
    await expect(writeManifests([{ ...proof, any: undefined }])).rejects.toThrow('proofs[0].any');
    await expect(
      writeManifests([proof], [{ ...mutant, file: 'specs/Register.tla' }]),
    ).rejects.toThrow('not part of the proof');
  });
});
