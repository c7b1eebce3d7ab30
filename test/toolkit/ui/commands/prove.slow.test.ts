/**
 * Tests `bisim prove`, which proves inductive invariants with an SMT solver, on a token bucket
 * spec. Its invariant `Inv` is inductive, and `Weak` is not. A proof's `any` lists the constants
 * for which it holds with any value, and a mutant is a seeded bug that a proof must detect (kill).
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { loadConfig } from '../../../../conformance/config.ts';
import type { Project } from '../../../../conformance/project/config/project.ts';
import { loadProject } from '../../../../conformance/project/config/project.ts';
import { githubSummary } from '../../../../conformance/ui/reporters/github.ts';
import { formatJunit } from '../../../../conformance/ui/reporters/junit.ts';
import { verifyOutcome } from '../../../../conformance/report/outcomes/verifyOutcome.ts';
import { planProofs } from '../../../../conformance/suites/verify/plan.ts';
import { noAttachments } from '../../../../conformance/suites/verify/task.ts';
import { runInProcess, verifyInProcess } from '../../runInProcess.ts';
import { bucketCfg, bucketSpec } from '../../checks/prove/bucketSpec.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { waitForExit, ToyProject } from '../../toyProject.ts';

const project = new ToyProject({
  'bisim.config.ts': "export default { rooms: [{ specs: 'specs' }], parallel: 1 };",
  'specs/Bucket.tla': bucketSpec,
  'specs/Bucket.cfg': bucketCfg(),
  'specs/Overflow.cfg': bucketCfg({ next: 'NextOrOverflow' }),
});
afterAll(() => project.remove());

const environment = hasJava ? { TLA2TOOLS_JAR: (await testJar()).path } : {};
const read = (path: string): string => readFileSync(join(project.root, path), 'utf8');
const proveWeakArgs = ['prove', 'specs/Bucket.tla', '--invariant', 'Weak'];

describe.skipIf(!hasJava)('bisim prove', () => {
  it('reports a counterexample in every format', async () => {
    const reporters = ['json', 'junit', 'github', 'html'].map(
      (kind) => `--reporter=${kind}=${kind}`,
    );
    const result = await runInProcess(
      project,
      [...proveWeakArgs, '--dump=smt', ...reporters],
      environment,
    );
    expect(result.exitCode, result.stderr).toBe(1);
    expect(read('junit')).toContain('Refill does not preserve Bounded');
    expect(read('github')).toMatch(/::error file=.*specs\/Bucket.tla,line=\d+/);
    expect(read('html')).toMatch(/<td class="bad" title="[^"]*Refill preserves Bounded: refuted/);
    expect(readdirSync(join(project.root, 'smt')).join()).toMatch(/Refill-Bounded\.smt2/);
    expect((await runInProcess(project, ['explain', 'json'])).stdout).toContain(
      'Refill does not preserve Bounded',
    );
  });

  it.each([
    [['--finite', '--any', 'Clients'], 2],
    [['--uses', 'Bounded'], 2],
    [['--lemma', 'Bounded,Refill'], 2],
    [['--import', 'Missing'], 2],
    [['--dump', 'specs/Bucket.cfg'], 2],
    [['--solver', 'no-such-solver'], 3],
  ])('refuses %j', async (flags, exitCode) => {
    const result = await runInProcess(project, [...proveWeakArgs, ...flags], environment);
    expect(result).toMatchObject({ exitCode, stdout: '' });
    expect(result.stderr).toContain('next: ');
  });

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

  it.skipIf(!hasJava)('are verified with their mutants', async () => {
    await writeManifests(
      [
        // What is imported from the unmutated spec must not keep a mutant alive.
        { ...proof, imports: ['Disabled'] },
        { ...proof, name: 'Weak', invariant: 'Weak' },
        { ...proof, name: 'Disabled', cfg: 'Overflow.cfg' },
        { ...proof, name: 'Recursive', properties: ['Recursive'] },
      ],
      [
        mutant,
        { ...mutant, id: 'Missed', property: 'Bounded' },
        // The engine cannot confirm a counterexample with so large a number.
        {
          ...mutant,
          id: 'Undecided',
          find: 'spent + 1',
          replace: 'spent + 1 + tokens \\div (65536 * 65536)',
        },
        { ...mutant, id: 'NoControl', killedBy: 'Weak', control: 'Weak' },
      ],
    );
    const { report, exitCode } = await verifyInProcess(project, [], environment);
    expect(report.proofs?.map(({ verdict }) => verdict)).toEqual([
      'ok',
      'violation',
      'violation',
      'unknown',
    ]);
    expect(report.mutants.list.map(({ verdict }) => verdict)).toEqual([
      'killed',
      'survived',
      'error',
      'error',
    ]);
    expect(exitCode).toBe(1);
    const { text, cases } = verifyOutcome(report, noAttachments);
    expect(text).toMatch(/Safe +proved for any Capacity that ASSUME allows, with Clients fixed/);
    expect(text).toMatch(/Safe .*; imported \d+ obligations from Disabled/);
    expect(text).toMatch(/Disabled: .*Overflow is never enabled/);
    expect(cases.find(({ name }) => name === 'Weak')).toMatchObject({
      verdict: 'failed',
      file: 'specs/Bucket.tla',
    });
    expect((await verifyInProcess(project, ['--only', 'Recursive'], environment)).exitCode).toBe(4);
  });

  it.skipIf(!hasJava)('state their lemmas, and what they assume in every reporter', async () => {
    await writeManifests([{ ...proof, lemmas: ['Bounded'], assume: ['Capacity /= 7'] }]);
    const { report } = await verifyInProcess(project, [], environment);
    expect(report.proofs).toMatchObject([{ intermediateLemmas: ['Bounded'] }]);
    const outcome = verifyOutcome(report, noAttachments);
    for (const text of [outcome.text, formatJunit(outcome), githubSummary(outcome)])
      expect(text).toMatch(/proved for any Capacity .* fixed, assuming that Capacity \/= 7/);
  });

  it.skipIf(!hasJava)('can be imported on the command line', async () => {
    await writeManifests([proof]);
    const args = [...proveWeakArgs, '--import', 'Safe', '--any', 'Capacity'];
    const { stdout, exitCode } = await runInProcess(project, args, environment);
    expect(stdout).toMatch(/Imported +\d+ obligations from Safe/);
    expect(exitCode).toBe(0);
  });

  it.each([
    [{}, ['mutant Twice (specs/Bucket.tla)', 'Slow']],
    [{ tier: 'long' }, []],
    [{ only: 'Slow' }, ['Safe', 'mutant Twice (specs/Bucket.tla)']],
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
