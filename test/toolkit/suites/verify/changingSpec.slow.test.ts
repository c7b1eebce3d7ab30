/** Tests `verify` while a designer adds guards to a spec, changes the code and records the result. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import {
  verifyReportSchema,
  type VerifyReport,
} from '../../../../conformance/report/schemas/verifyReport.ts';
import { formatVerifyReport } from '../../report/verifyTerminal.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { toyFiles, toyModel, ToyProject } from '../../toyProject.ts';

const config = {
  parallel: 1,
  gaps: {
    strict: '0.4',
    accept: { 'unlisted-mutants': 'unused', 'histories-not-checked': 'unused' },
  },
  rooms: [{ specs: 'specs', binding: 'test/register.ts' }],
};
const project = new ToyProject({
  'bisim.config.ts': `export default ${JSON.stringify(config)};`,
  'specs/models.json': { models: [{ ...toyModel, tours: false }] },
  'specs/Register.tla': toyFiles['specs/Register.tla'].replace(
    'Answer(c) ==',
    '$& value # "none" /\\',
  ),
});
afterAll(() => project.remove());

const read = (path: string): string => readFileSync(join(project.root, path), 'utf8');
const edit = (path: string, from: string, to: string): void =>
  project.write({ [path]: read(path).replace(from, to) });
const idleOf = ({ guards }: VerifyReport): string[] =>
  guards!.idle.map(({ status, line, text }) => `${status} ${line} ${text}`);

async function verify(...flags: string[]): Promise<VerifyReport> {
  const environment = { TLA2TOOLS_JAR: (await testJar()).path };
  const { stdout } = await runInProcess(project, ['verify', '--json', ...flags], environment);
  return verifyReportSchema.parse(JSON.parse(stdout));
}

it.skipIf(!hasJava)('follows a change of guards from the spec to the record', async () => {
  // This guard is false in some states, but only where another one is too.
  const first = await verify('--record');
  expect([first.exitCode, idleOf(first)]).toEqual([0, ['unrecorded 11 value # "none"']]);

  // The definition decides steps of Invoke, which must not hide that its use in Apply decides none.
  edit('specs/Register.tla', 'Invoke(c) ==', 'Differs(c) == value # c\n$& Differs(c) /\\');
  edit('specs/Register.tla', 'Apply(c) ==', '$& Differs(c) /\\');
  const manifest = read('specs/models.json');
  const failed = await verify('--record');
  expect(failed.problems.join()).toContain(
    'Register.tla:10:14: the guard that is false there: Differs(c)',
  );
  expect(formatVerifyReport(failed)).toContain('FAILED: ');
  expect(read('specs/models.json')).toBe(manifest);

  edit('src/register.ts', "=== 'idle'", '$& && s.value !== c');
  const changed = await verify('--checker', 'engine');
  expect(changed).toMatchObject({ exitCode: 1, verdict: 'violation' });
  expect(formatVerifyReport(changed)).toMatch(
    /counts changed[^]*next: .*--record[^]*FAILED: .*models.json expects/,
  );
  expect(formatVerifyReport(changed)).not.toMatch(/violation/i);

  const recorded = await verify('--record');
  expect(read('specs/models.json')).toBe(manifest.replace('22', '16'));
  expect(formatVerifyReport(recorded)).toContain('models.json now expects distinct 16');
  expect(recorded.exitCode).toBe(4);
  expect(recorded.gaps![0]).toMatchObject({ id: 'idle-guard', name: 'Apply: Differs(c)' });
  expect(idleOf(await verify('--record', '--checker', 'tlc'))).toEqual(idleOf(recorded));

  project.write({ 'specs/Other.tla': '---- MODULE Other ----\n====\n' });
  edit('specs/Register.tla', 'VARIABLES', '\\* Unlike Other\n$&');
  edit('specs/MCRegister.cfg', 'CONSTANTS', '\\* Two clients\n$&');
  const { report } = await project.verify([], { PATH: '', JAVA_HOME: '' });
  expect(report.models[0]).toMatchObject({ source: 'recording', verdict: 'ok' });
  expect(idleOf(report)).toEqual(['new 12 Differs(c)', 'recorded 13 value # "none"']);

  // Spacing and diagnostics add no guard. Tests of the next state and a copy of an old guard do.
  edit('specs/Register.tla', 'value # "none"', 'value#"none"');
  edit('specs/Register.tla', 'Naturals', '$&, TLC Check(p) == Assert(p, "broken")');
  edit('specs/Register.tla', 'Answer(c) ==', '$& Check(c \\in Clients) /\\ PrintT(c) /\\');
  edit('specs/Register.tla', "value' = c", `$& /\\ value' \\in Clients /\\ call'[c] = "applied"`);
  edit(
    'specs/Register.tla',
    'Invoke(c) ==',
    '$& (c = "none" /\\ Differs(c) /\\ UNCHANGED vars) \\/ (',
  );
  edit('specs/Register.tla', 'UNCHANGED value', '$&)');
  expect(idleOf(await verify('--checker', 'engine'))).toEqual([
    'new 11 Differs(c) (1 of 2)',
    'new 12 Differs(c)',
    "new 12 value' \\in Clients",
    `new 12 call'[c] = "applied"`,
    'recorded 13 value#"none"',
  ]);
});
