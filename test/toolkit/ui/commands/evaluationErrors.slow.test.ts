/** Tests how bisim check shows evaluation errors and the output that a spec prints. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkModel } from '../../../../conformance/checks/modelCheck/checkModel.ts';
import type { ModelCheck } from '../../../../conformance/checks/modelCheck/checkTypes.ts';
import { toCheckRun } from '../../../../conformance/ui/commands/check/checkRun.ts';
import { checkText } from '../../../../conformance/ui/commands/check/checkText.ts';
import type { CheckRun } from '../../../../conformance/report/schemas/checkReport.ts';
import { nextStep } from '../../../../conformance/report/text/nextStep.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-reasons-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

async function checkQueue(
  lines: readonly string[],
  overrides: Partial<ModelCheck> = {},
): Promise<{ run: CheckRun; text: string }> {
  const module = join(folder, 'Queue.tla');
  const cfg = join(folder, 'Queue.cfg');
  const head = ['---- MODULE Queue ----', 'EXTENDS Naturals, Sequences, TLC', 'VARIABLE q'];
  writeFileSync(module, [...head, ...lines, '====', ''].join('\n'));
  writeFileSync(cfg, 'CONSTANT a = a\nINIT Init\nNEXT Next\nINVARIANT Inv\n');
  const files = { module, cfg, name: 'Queue', libraryPaths: [], root: folder };
  const options = { files, timeoutMs: 60_000, memoryMb: 256, ...overrides };
  const result = await checkModel(options.files, options);
  const run = toCheckRun(result, options, { cwd: folder, mode: 'check', expressions: false });
  return { run, text: checkText(run, result) };
}

const drainingSpec = [
  'CONSTANT a',
  'Init == q = <<a, 2>>',
  "Next == q' = Tail(q)",
  'Inv == Head(q) # 0',
];
const emptyHeadMessage = 'Attempted to apply Head to the empty sequence.';

describe.skipIf(!hasJava)('an invariant that cannot be evaluated', () => {
  beforeAll(testJar);

  it.each([
    ['in a later state', {}],
    ['in a depth-first search, where TLC gives no reason,', { mode: { dfid: 5 } }],
  ] as const)(
    '%s is reported with its reason, location and behaviour',
    async (_where, overrides) => {
      const { run, text } = await checkQueue(drainingSpec, overrides);
      expect(run).toMatchObject({
        verdict: 'error',
        property: 'Inv',
        message: expect.stringContaining(emptyHeadMessage),
        location: { file: 'Queue.tla', line: 7, column: 8 },
      });
      expect(run.trace.map(({ state }) => state['q'])).toEqual(['<<a, 2>>', '<<2>>', '<<>>']);
      expect(text).toContain('Queue.tla:7:8: error: q is empty, so it has no Head');
    },
  );

  it('in an initial state is reported with its reason, location and that state', async () => {
    const lines = [
      ...drainingSpec.slice(0, 1),
      'Init == q \\in {<<a>>, <<>>}',
      ...drainingSpec.slice(2),
    ];
    expect((await checkQueue(lines)).run).toMatchObject({
      message: emptyHeadMessage,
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
    const { run, text } = await checkQueue([
      'CONSTANT a',
      'Init == q = 0 /\\ PrintT(<<"start", a>>)',
      "Next == q' = q",
      'Inv == Print("seen", TRUE)',
    ]);
    expect(run).toMatchObject({ verdict: 'ok', prints: ['"seen"  TRUE', '<<"start", a>>'] });
    expect(text).toContain('printed by the spec:\n  "seen"  TRUE\n  <<"start", a>>\n');
  });
});
