/** Tests how bisim check shows evaluation errors and the output that a spec prints. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkModel, type ModelCheck } from '../../../conformance/check/checkModel.ts';
import { checkRun } from '../../../conformance/commands/check/checkRun.ts';
import { checkText } from '../../../conformance/commands/check/checkText.ts';
import type { CheckRun } from '../../../conformance/report/schemas/checkReport.ts';
import { nextStep } from '../../../conformance/report/nextStep.ts';
import { hasJava, presentJar } from '../tlcPresent.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-reasons-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

async function checked(
  lines: readonly string[],
  o: Partial<ModelCheck> = {},
): Promise<{ run: CheckRun; text: string }> {
  const module = join(folder, 'Queue.tla');
  const cfg = join(folder, 'Queue.cfg');
  const head = ['---- MODULE Queue ----', 'EXTENDS Naturals, Sequences, TLC', 'VARIABLE q'];
  writeFileSync(module, [...head, ...lines, '====', ''].join('\n'));
  writeFileSync(cfg, 'CONSTANT a = a\nINIT Init\nNEXT Next\nINVARIANT Inv\n');
  const files = { module, cfg, name: 'Queue', libraryPaths: [], root: folder };
  const options = { files, timeoutMs: 60_000, memoryMb: 256, ...o };
  const result = await checkModel(options.files, options);
  const run = checkRun(result, options, { cwd: folder, mode: 'check', expressions: false });
  return { run, text: checkText(run, result) };
}

const take = ['CONSTANT a', 'Init == q = <<a, 2>>', "Next == q' = Tail(q)", 'Inv == Head(q) # 0'];
const empty = 'Attempted to apply Head to the empty sequence.';

describe.skipIf(!hasJava)('an invariant that cannot be evaluated', () => {
  beforeAll(presentJar);

  it.each([
    ['in a later state', {}],
    ['in a depth-first search, where TLC gives no reason,', { mode: { dfid: 5 } }],
  ] as const)('%s is reported with its reason, location and behaviour', async (_where, o) => {
    const { run, text } = await checked(take, o);
    expect(run).toMatchObject({
      verdict: 'error',
      property: 'Inv',
      message: expect.stringContaining(empty),
      location: { file: 'Queue.tla', line: 7, column: 8 },
    });
    expect(run.trace.map(({ state }) => state['q'])).toEqual(['<<a, 2>>', '<<2>>', '<<>>']);
    expect(text).toContain(`${empty}\nat Queue.tla, line 7, column 8`);
  });

  it('in an initial state is reported with its reason, location and that state', async () => {
    const lines = [...take.slice(0, 1), 'Init == q \\in {<<a>>, <<>>}', ...take.slice(2)];
    expect((await checked(lines)).run).toMatchObject({
      message: empty,
      location: { file: 'Queue.tla', line: 7, column: 8 },
      trace: [{ state: { q: '<<>>' } }],
    });
  });
});

it('explains how to specify the behaviour if the cfg does not', () => {
  const message = 'The configuration file did not specify the next state predicate.';
  expect(nextStep('config', message)).toContain('INIT Init and NEXT Next');
});

describe.skipIf(!hasJava)('a spec that prints', () => {
  it('is shown with the lines it printed', async () => {
    const { run, text } = await checked([
      'CONSTANT a',
      'Init == q = 0 /\\ PrintT(<<"start", a>>)',
      "Next == q' = q",
      'Inv == Print("seen", TRUE)',
    ]);
    expect(run).toMatchObject({ verdict: 'ok', prints: ['"seen"  TRUE', '<<"start", a>>'] });
    expect(text).toContain('printed by the spec:\n  "seen"  TRUE\n  <<"start", a>>\n');
  });
});
