// Tests PlusCal from the command line: the manual's page as written, and edited algorithms. The
// transcripts in `check/pluscal` and `check/noProgramCounter` have the rest.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { CheckReport } from '../../../../conformance/results/schemas/checkReport.ts';
import { cacheFolder } from '../../../../conformance/base/cache/cache.ts';
import { compareTranslations } from '../../../../conformance/tla/modules/pluscal.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { assertBuildIsFresh } from '../../toyProject.ts';

const repository = fileURLToPath(new URL('../../../..', import.meta.url));
const cli = join(repository, 'dist/conformance/cli.js');
const longTimeoutMs = 300_000;
let folder = '';

beforeAll(async () => {
  assertBuildIsFresh();
  folder = mkdtempSync(join(tmpdir(), 'bisim-pluscal-'));
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true });
  symlinkSync(repository, join(folder, 'node_modules/bisim'));
  const script = `#!/bin/sh\nexec '${process.execPath}' '${cli}' "$@"\n`;
  writeFileSync(join(folder, 'node_modules/.bin/bisim'), script, { mode: 0o755 });
  if (hasJava) await testJar();
});
afterAll(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));

function run(command: string, args: readonly string[], cwd = folder) {
  const env = { ...process.env, NO_COLOR: '1' };
  const { status, stdout, stderr } = spawnSync(command, args, { cwd, env, encoding: 'utf8' });
  return { exit: status, out: stdout, err: stderr };
}

async function bisim(...args: string[]) {
  const project = { root: folder, temporary: tmpdir(), cache: cacheFolder(process.env) };
  const { exitCode, stdout, stderr } = await runInProcess(project, args, { NO_COLOR: '1' });
  return { exit: exitCode, out: stdout, err: stderr };
}

const engineAlone = ['--checker', 'engine'];

const countingSpec = (limit: number): string => `---- MODULE Count ----
EXTENDS Naturals
(* --algorithm count
variable x = 0;
begin
  Up: while x < ${limit} do x := x + 1; end while;
end algorithm; *)
====
`;

it('a translation is stale only if both its text and its checksum differ from a new one', () => {
  const translation = (checksum: string, variables: string, step: string): string =>
    `\\* BEGIN TRANSLATION (chksum(pcal) = "${checksum}")\nVARIABLES ${variables}\nUp == ${step}\n\\* END TRANSLATION`;
  const fresh = translation('1', 'x, pc', "x' = x + 1");
  expect(compareTranslations(translation('2', 'pc, x', "x' =  x + 1"), fresh)).toBe('same');
  expect(compareTranslations(translation('1', 'x, pc', "x' = x + 2"), fresh)).toBe('different');
  expect(compareTranslations(translation('2', 'x, pc', "x' = x + 2"), fresh)).toBe('stale');
});

it('tells whitespace that changes the meaning of a translation from whitespace that does not', () => {
  const translation = (checksum: string, indent: number, text = 'a b'): string =>
    String.raw`\* BEGIN TRANSLATION (chksum(pcal) = "1" /\ chksum(tla) = "${checksum}")
Up == \/ x = 0
      \/ x = 1
${' '.repeat(indent)}/\ y = "${text}"
\* END TRANSLATION`;
  const fresh = translation('1', 9);
  expect(compareTranslations(translation('2', 12), fresh)).toBe('same');
  expect(compareTranslations(translation('2', 4), fresh)).toBe('stale');
  expect(compareTranslations(translation('2', 9, 'a  b'), fresh)).toBe('stale');
  expect(compareTranslations(translation('1', 4), fresh)).toBe('respaced');
});

describe.skipIf(!hasJava)('the manual’s section on PlusCal', () => {
  it(
    'works from an empty folder, with each command as written',
    { tags: 'full', timeout: longTimeoutMs },
    () => {
      // The config of `init` is strict about gaps, which the specs of the other tests have.
      onTestFinished(() => rmSync(join(folder, 'bisim.config.ts'), { force: true }));
      const page = readFileSync(join(repository, 'docs/bisim/reference/checkers.md'), 'utf8');
      const section = page.split(/^## /m).find((text) => text.startsWith('PlusCal'))!;
      const blocks = [...section.matchAll(/^```sh\n([^]*?)^```/gm)].map(([, text]) => text);
      // npx takes longer to start than most of these commands take to run.
      const npx = 'npx() { "node_modules/.bin/$1" "${@:2}"; }';
      const { exit, out, err } = run('bash', [
        '-c',
        `set -euo pipefail\n${npx}\n${blocks.join('\n')}`,
      ]);
      expect(exit, `${out}\n${err}`).toBe(0);
      expect(out).toMatch(/Ask +\d+ +\d+\n +Enter +\d+ +\d+\n +Leave/);
      expect(out).toContain('ok: lock on Lock: the code took 57 of 57 transitions');
      expect(out).toMatch(/failed \(invariant LineInv\)[^]*\d\. Enter\(self = "\w+"\)/);
      expect(out).toContain('the bug is found');
      expect(out).not.toContain('checksum');
    },
  );
});

describe.skipIf(!hasJava)('check --translate', () => {
  it('lists a translation without a checksum as a gap of proofs and validations, if it differs', async () => {
    const path = join(folder, 'Edited.tla');
    const spec = countingSpec(3).replace('Count', 'Edited');
    writeFileSync(path, spec);
    writeFileSync(join(folder, 'Edited.cfg'), 'SPECIFICATION Spec');
    await bisim('check', 'Edited.tla', ...engineAlone, '--write-translation');
    const edited = readFileSync(path, 'utf8')
      .replace(/TRANSLATION \(chksum.*/, 'TRANSLATION')
      .replace('x < 3 do', 'x < 4 do')
      .replace(/^====/m, 'TypeOK == x \\in 0..3 /\\ pc \\in {"Up", "Done"}\n====');
    writeFileSync(path, edited);
    const header = '{"bisim":"trace","version":1,"process":"p"}';
    writeFileSync(join(folder, 'run.ndjson'), `${header}\n{"action":"Up","changed":{"x":1}}\n`);
    for (const args of [
      ['prove', 'Edited.tla', '--invariant', 'TypeOK'],
      ['validate', 'Edited.tla', 'run.ndjson'],
    ]) {
      const { out, err } = await bisim(...args, '--json');
      const { gaps = [] } = JSON.parse(out) as CheckReport;
      expect(
        gaps.map(({ id }) => id),
        out + err,
      ).toContain('different-translation');
    }
  }, 120_000);

  it(
    'checks an edited algorithm as it is now, even of an extended module and with a warm cache',
    { tags: 'full', timeout: 120_000 },
    async () => {
      const inner = join(folder, 'Inner.tla');
      writeFileSync(inner, countingSpec(3).replace('Count', 'Inner'));
      writeFileSync(
        join(folder, 'Outer.tla'),
        '---- MODULE Outer ----\nEXTENDS Inner\nLow == x < 4\n====',
      );
      writeFileSync(join(folder, 'Outer.cfg'), 'SPECIFICATION Spec INVARIANT Low');
      const check = ['check', 'Outer.tla', ...engineAlone];
      expect((await bisim(...check, '--write-translation')).exit).toBe(0);
      expect((await bisim('types', 'Outer.tla')).exit).toBe(0);
      const edited = readFileSync(inner, 'utf8').replace('x < 3 do', 'x < 5 do');
      writeFileSync(inner, edited);
      // Another process has translated nothing yet, and finds the caches as this one leaves them.
      const exitOfProcess = (...args: string[]) => run(process.execPath, [cli, ...args]).exit;
      expect((await bisim(...check)).exit).toBe(1);
      expect((await bisim('simulate', 'Outer.tla')).exit).toBe(1);

      writeFileSync(join(folder, 'Inner.cfg'), 'SPECIFICATION Spec');
      const header = '{"bisim":"trace","version":1,"process":"p"}';
      const steps = [1, 2, 3, 4].map((x) => `{"action":"Up","changed":{"x":${x}}}`);
      writeFileSync(join(folder, 'four.ndjson'), `${[header, ...steps].join('\n')}\n`);
      const validate = ['validate', 'Inner.tla', 'four.ndjson'];
      expect([(await bisim(...validate)).exit, exitOfProcess(...validate)]).toEqual([0, 0]);
      expect(readFileSync(inner, 'utf8')).toBe(edited);

      expect((await bisim('types', 'Outer.tla', '--check')).exit).toBe(0);
      writeFileSync(inner, edited.replace('variable x = 0;', 'variables x = 0, y = 0;'));
      expect((await bisim('types', 'Outer.tla', '--check')).exit).toBe(1);
    },
  );
});
