/**
 * Tests `bisim verify` on a small project: a passing run, caching, and the
 * detection of each seeded bug.
 */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { verifyReportSchema } from '../../../../conformance/report/schemas/verifyReport.ts';
import { getJar } from '../../../../conformance/tla/tlc/jar.ts';
import { listFilesUnder } from '../../../../conformance/base/cache/contentHash.ts';
import { formatVerifyReport } from '../../report/verifyTerminal.ts';
import { runInProcess, verifyInProcess } from '../../runInProcess.ts';
import { assertBuildIsFresh, oneThread, toyFiles, toyModel, ToyProject } from '../../toyProject.ts';

let jar = '';
beforeAll(async () => {
  assertBuildIsFresh();
  jar = (await getJar()).path;
});

const verify = (project: ToyProject, args: readonly string[] = []) =>
  verifyInProcess(project, args, { TLA2TOOLS_JAR: jar });

/**
 * All cases overwrite the same project, so that unchanged files are not checked or transpiled
 * again.
 */
const sharedProject = new ToyProject();
afterAll(() => sharedProject.remove());

function resetProject(changedFiles: Record<string, string | object> = {}): ToyProject {
  sharedProject.write({ ...toyFiles, ...oneThread, ...changedFiles });
  return sharedProject;
}

const leftoverFiles = (project: ToyProject): string[] =>
  listFilesUnder(project.temporary, () => true);

describe('a project that conforms', () => {
  let project: ToyProject;
  beforeAll(() => {
    project = resetProject(toyFiles);
  });

  it('passes, and reports states, edges, histories, mutants and known-bad cases', async () => {
    const { report, exitCode, stderr } = await project.verify([], { TLA2TOOLS_JAR: jar });
    expect([exitCode, report.problems]).toEqual([0, []]);
    expect(verifyReportSchema.parse(report)).toEqual(report);
    const [model] = report.models;
    expect(model).toMatchObject({ verdict: 'ok', source: 'tlc', distinct: 22, cached: false });
    expect([report.edges, report.behaviours > 0, report.histories > 0]).toEqual([
      report.edgesTotal,
      true,
      true,
    ]);
    expect(report.edgesTotal).toBeGreaterThan(22);
    expect(report.mutants).toMatchObject({ killed: 2, total: 2 });
    // `judgedBy` names the checker of a spec mutant, here Bisim's own evaluator (the engine). A
    // code mutant has no such field.
    const checkers = report.mutants.list.map(({ judgedBy }) => judgedBy);
    expect(checkers).toEqual([expect.stringMatching(/^engine/), undefined]);
    // Known-bad cases are deliberately faulty inputs that the checks must reject.
    expect(report.knownBad.rejected).toBe(report.knownBad.total);
    expect(report.knownBad.total).toBeGreaterThanOrEqual(6);
    expect(report.skipped).toEqual([]);
    expect(leftoverFiles(project)).toEqual([]);
    expect(stderr).not.toContain('\u001b');
    expect(stderr).toMatch(/MCRegister: ok, 22 states, .* \([\d.]+ s\)\n/);
    expect(report.tasks).toContainEqual({ name: 'MCRegister', seconds: expect.any(Number) });
  });

  it('is reported from the cache if nothing changed, and marked as cached', async () => {
    const { report, exitCode } = await verify(project);
    expect([exitCode, report.cached, report.models[0]?.cached]).toEqual([0, true, true]);
    expect(report.models[0]?.modelCheckCached).toBe(true);
    const { stdout } = await runInProcess(project, ['verify'], { TLA2TOOLS_JAR: jar });
    expect(stdout).toMatch(/MCRegister .* ok \(cached\)/);
    expect(stdout).toMatch(/ok: 1 model in .* all from the cache.* \(exit 0\)/);
  });

  it('is checked again with --no-cache', async () => {
    const { report } = await verify(project, ['--no-cache']);
    expect([report.cached, report.verdict]).toEqual([false, 'ok']);
  });

  it('is checked again with a warning if the cache is corrupt', async () => {
    for (const path of listFilesUnder(join(project.cache, 'results'), () => true)) {
      const bytes = readFileSync(path);
      bytes[bytes.length - 1] = (bytes[bytes.length - 1] ?? 0) ^ 1;
      rmSync(path);
      project.write({ [path.slice(project.root.length + 1)]: bytes.toString('latin1') });
    }
    const { report, exitCode, stderr } = await verify(project);
    expect([exitCode, report.models[0]?.cached]).toEqual([0, false]);
    expect(stderr).toMatch(/warning: .*damaged/);
  });
});

it('distinguishes the spec mutants of two directories whose modules have the same name', async () => {
  const row = { model: 'Small', module: 'MCRegister', cfg: 'Small.cfg', mode: 'check' };
  const mutant = { id: 'M1', title: 'counts on', killedBy: 'Small', control: 'Small' };
  const edit = { find: 'n < 3', replace: 'n < 4', property: 'SmallInv' };
  const project = resetProject({
    'bisim.config.ts': toyFiles['bisim.config.ts'].replace(
      '}]',
      "}, { specs: './more/', title: 'Counter' }]",
    ),
    'more/MCRegister.tla':
      "---- MODULE MCRegister ----\nEXTENDS Naturals\nVARIABLE n\nStep == n < 3 /\\ n' = n + 1\n" +
      'Spec == n = 0 /\\ [][Step]_n\nSmallInv == n < 4\n====\n',
    'more/Small.cfg': 'SPECIFICATION Spec\nINVARIANT SmallInv\nCHECK_DEADLOCK FALSE\n',
    'more/models.json': {
      models: [{ ...row, expect: { verdict: 'ok', distinct: 4 } }],
      mutants: 'mutants.json',
    },
    'more/mutants.json': [{ ...mutant, file: 'more/MCRegister.tla', ...edit }],
  });
  const { report, stderr } = await verify(project);
  expect(report.titles).toEqual({ more: 'Counter' });
  const linesUnder = (heading: string): string[] =>
    stderr
      .split(/^Checking /m)
      .filter((section) => section.startsWith(`${heading}\n`))
      .flatMap((section) => section.match(/(?<=^\[\d+\/\d+\] ).*/gm) ?? []);
  expect(linesUnder('more: Counter').sort()).toEqual([
    expect.stringMatching(/^Small: ok, 4 states/),
    expect.stringMatching(/^spec mutants of MCRegister: 1 of 1 killed/),
  ]);
  expect(linesUnder('that Bisim detects errors')).toEqual([
    expect.stringMatching(/^negative controls/),
  ]);
  expect(linesUnder('specs')).toContainEqual(expect.stringMatching(/^code mutants of /));
  const mutantRows = report.mutants.list.map(({ id, reason, judgedBy = '' }) => [
    id,
    reason,
    judgedBy,
  ]);
  expect(report.problems).toEqual([]);
  expect(mutantRows.at(-1)).toEqual([
    ...['M1', 'SmallInv fails after 5 states', expect.stringMatching(/^engine/)],
  ]);
});

it('judges mutants with the engine alone, and says so', async () => {
  const [killed] = toyFiles['specs/mutants.json'];
  const harmless = { ...killed, id: 'Harmless', replace: `(${killed.find})` };
  const project = resetProject({ 'specs/mutants.json': [killed, harmless] });
  const { report, exitCode } = await verify(project, ['--checker', 'engine']);
  expect([exitCode, report.models[0]?.decidedBy]).toEqual([1, 'engine']);
  expect(report.mutants.list).toMatchObject([
    { verdict: 'killed', judgedBy: 'engine' },
    { verdict: 'survived', judgedBy: 'engine' },
  ]);
});

it('has TLC decide if the engine alone misses an expected name or number of steps', async () => {
  const row = { module: 'Ways', mode: 'check' };
  const project = resetProject({
    'specs/Ways.tla': String.raw`---- MODULE Ways ----
EXTENDS Naturals
VARIABLE n
Init == n = 0
Next == LET guard == n < 3 \/ n < 4 IN guard /\ n' = (n + 1) % 3
Natural == n >= 0
Low == n < 2
Both == []Natural /\ []Low
====`,
    'specs/Steps.cfg': 'INIT Init NEXT Next',
    'specs/Named.cfg': 'INIT Init NEXT Next PROPERTY Both',
    'specs/models.json': {
      models: [
        { ...row, model: 'Steps', cfg: 'Steps.cfg', expect: { verdict: 'ok', generated: 7 } },
        {
          ...row,
          model: 'Named',
          cfg: 'Named.cfg',
          expect: { verdict: 'violation', property: 'Low' },
        },
      ],
    },
  });
  const { report } = await verify(project, ['--checker', 'engine']);
  expect(report.problems).toEqual([]);
  expect(report.models.map(({ verdict, decidedBy }) => [verdict, decidedBy])).toEqual([
    ['ok', 'tlc'],
    ['ok', 'tlc'],
  ]);
});

describe('changed code', () => {
  it('never passes from the cache', async () => {
    const project = resetProject();
    expect((await verify(project)).exitCode).toBe(0);
    project.write({
      'src/register.ts': toyFiles['src/register.ts'].replace("=== 'open'", "!== 'idle'"),
    });
    const { report, exitCode } = await verify(project);
    expect([exitCode, report.models[0]?.verdict]).toEqual([1, 'violation']);
    expect(report.problems.join('\n')).toMatch(/forbidden: .*Apply/);
    // TLC's result comes from the cache, but the replay of the code does not.
    expect([report.cached, report.models[0]?.cached]).toEqual([false, false]);
  });
});

const violationCases: [string, Record<string, string | object>, RegExp, string?][] = [
  [
    'the state count differs from models.json',
    { 'specs/models.json': { models: [{ ...toyModel, expect: { verdict: 'ok', distinct: 21 } }] } },
    /expects distinct 21; TLC finds 22/,
  ],
  [
    'an invariant fails, and shows the counterexample',
    {
      'specs/Register.tla': toyFiles['specs/Register.tla'].replace("value' = c", "value' = value"),
      'specs/models.json': { models: [toyModel] },
    },
    /TLC says violation:[^]*WrittenInv[^]*Register\.tla:\d+:\d+: .* is false[^]*2\. .*Invoke/,
  ],
  [
    'the code lacks a step',
    {
      'src/register.ts': toyFiles['src/register.ts'].replace(
        "s.call[c] === 'applied'",
        "s.call[c] === 'applied' && c !== 'c2'",
      ),
    },
    /missing: .*Answer/,
  ],
  [
    'the code takes an action that the model never enables for any arguments',
    {
      'specs/Register.tla': toyFiles['specs/Register.tla']
        .replace(
          'Next ==',
          'Steal(c) == call[c] = "never" /\\ value\' = c /\\ UNCHANGED call\nNext ==',
        )
        .replace('Answer(c)\nSpec', 'Answer(c)\n        \\/ \\E c \\in Clients : Steal(c)\nSpec'),
      'test/register.ts': toyFiles['test/register.ts'].replace(
        'Answer:',
        'Steal: (s: State, { c }: Args) => (s.value === c ? { ...s, value: c } : undefined),\n    Answer:',
      ),
      'specs/models.json': { models: [toyModel] },
    },
    /forbidden: .*Steal/,
  ],
  [
    'no model reaches an action',
    {
      'specs/Register.tla': toyFiles['specs/Register.tla']
        .replace(
          'Next ==',
          'Steal(c) == call[c] = "never" /\\ value\' = c /\\ UNCHANGED call\nNext ==',
        )
        .replace('Answer(c)\nSpec', 'Answer(c)\n        \\/ \\E c \\in Clients : Steal(c)\nSpec'),
      'test/register.ts': toyFiles['test/register.ts'].replace(
        'Answer:',
        'Steal: () => undefined,\n    Answer:',
      ),
      'specs/models.json': { models: [toyModel] },
    },
    /no model that was replayed reaches Steal/,
    'next: Replay a model whose constants enable that action',
  ],
  [
    'a mutant survives',
    {
      'specs/mutants.json': [
        {
          ...toyFiles['specs/mutants.json'][1],
          find: ', value: c }',
          replace: ", value: c, note: '' }",
        },
      ],
    },
    /mutant T1 .* survived/,
  ],
  [
    'a patch on the spec no longer applies',
    { 'specs/mutants.json': [{ ...toyFiles['specs/mutants.json'][0], find: 'no such text' }] },
    /mutant T1[^]*find occurs 0 times/,
  ],
  [
    'a patch on the code applies twice',
    { 'specs/mutants.json': [{ ...toyFiles['specs/mutants.json'][1], find: 's.call[c]' }] },
    /mutant T1[^]*find occurs 3 times/,
  ],
  [
    'a mutant violates a different property than the one it names',
    { 'specs/mutants.json': [{ ...toyFiles['specs/mutants.json'][0], property: 'TypeOK' }] },
    /mutant T1 .* survived .* no violation of TypeOK/,
  ],
  [
    'a client history is not linearizable',
    {
      'test/register.ts': toyFiles['test/register.ts'].replace(
        "{ type: 'return', process: c, result: null, status: 'ok' }",
        "[{ type: 'return', process: c, result: null, status: 'ok' }, { type: 'invoke', process: c, op: 'get', key: 'k' }, { type: 'return', process: c, result: 'lost', status: 'ok' }]",
      ),
      'specs/models.json': { models: [toyModel] },
    },
    /history is not linearizable/,
  ],
  [
    'no behaviour contains a client call',
    {
      'test/register.ts': toyFiles['test/register.ts'].replace('history(', 'unused('),
      'specs/models.json': { models: [toyModel] },
    },
    /no history among/,
  ],
];

describe('verify reports a violation and exits with 1 if', () => {
  for (const [title, changedFiles, pattern, advice = 'next: '] of violationCases) {
    it(title, async () => {
      const { stdout, exitCode } = await runInProcess(
        resetProject(changedFiles),
        ['verify', '--json'],
        {
          TLA2TOOLS_JAR: jar,
        },
      );
      const report = verifyReportSchema.parse(JSON.parse(stdout));
      expect([exitCode, report.verdict]).toEqual([1, 'violation']);
      expect(report.problems.join('\n')).toMatch(pattern);
      expect(formatVerifyReport(report)).toContain(advice);
    });
  }

  it('an invariant fails, and annotates the line of its false conjunct', async () => {
    const spec = toyFiles['specs/Register.tla'].replace("value' = c", "value' = value");
    const project = resetProject({
      'specs/Register.tla': spec,
      'specs/models.json': { models: [toyModel] },
    });
    const { stdout, exitCode } = await runInProcess(project, ['verify', '--reporter', 'github'], {
      TLA2TOOLS_JAR: jar,
    });
    const line = spec.split('\n').findIndex((text) => text.startsWith('WrittenInv')) + 1;
    expect(exitCode).toBe(1);
    expect(stdout).toContain(`::error file=specs/Register.tla,line=${line},`);
  });
});
