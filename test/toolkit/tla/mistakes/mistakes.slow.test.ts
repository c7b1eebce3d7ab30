/** Tests that the diagnostic of a seeded mistake points at its line and leads to its correction. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { reportedCheck, type ReportedCheck } from '../../reportedCheck.ts';
import type { ModelCheckOptions } from '../../../../conformance/checks/modelCheck/checkTypes.ts';
import { toCompletedCheck } from '../../../../conformance/ui/commands/check/checkRun.ts';
import { buildCheckOutcome } from '../../../../conformance/ui/commands/check/runCheck.ts';
import { taskError } from '../../../../conformance/project/tasks/taskError.ts';
import { formatError } from '../../../../conformance/report/text/formatError.ts';
import { githubAnnotations } from '../../../../conformance/ui/reporters/github.ts';
import { checkReportSchema } from '../../../../conformance/results/schemas/checkReport.ts';
import {
  excerptAt,
  formatDiagnostic,
  type Diagnostic,
} from '../../../../conformance/base/errors/diagnostic.ts';
import { loadSyntax } from '../../../../conformance/tla/spec/loadSpec.ts';
import { diagnoseParseError } from '../../../../conformance/tla/spec/mistakes/parseErrors.ts';
import { SpecTexts } from '../../../../conformance/tla/spec/mistakes/specTexts.ts';
import { EngineSystem, fixedTable } from '../../../../conformance/tla/transitions/engineSystem.ts';
import type { ActionError } from '../../../../conformance/tla/transitions/transitionSystem.ts';
import {
  describeSpecError,
  specUsageError,
} from '../../../../conformance/checks/validate/verdict.ts';
import { hasJava } from '../../tlcPresent.ts';
import {
  cfg,
  cfgMistakes,
  evaluationMistakes,
  lookalikeMistakes,
  parseMistakes,
  spec,
  undoneMistakes,
  type Edit,
} from './seeded.ts';

const root = mkdtempSync(join(tmpdir(), 'bisim-mistakes-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const noEdit: Edit = ['', ''];
const apply = (text: string, [from, to]: Edit): string => text.replace(from, () => to);
const folders = new Map<string, string>();

function seed(specEdit: Edit, cfgEdit = noEdit): string {
  const texts = [apply(spec, specEdit), apply(cfg, cfgEdit)] as const;
  const folder = folders.get(texts.join()) ?? join(root, String(folders.size));
  folders.set(texts.join(), folder);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'Shop.tla'), texts[0]);
  writeFileSync(join(folder, 'Shop.cfg'), texts[1]);
  return folder;
}

const options = { checker: 'engine', timeoutMs: 60_000, memoryMb: 256 } as const;

function check(folder: string, overrides: Partial<ModelCheckOptions> = {}): Promise<ReportedCheck> {
  const files = {
    module: join(folder, 'Shop.tla'),
    cfg: join(folder, 'Shop.cfg'),
    libraryPaths: [],
  };
  return reportedCheck(files, { ...options, cwd: folder, ...overrides });
}

describe('a diagnostic', () => {
  const at = (text: string, column: number, endColumn: number): string[] =>
    formatDiagnostic({
      severity: 'error',
      message: 'm',
      ...excerptAt('A.tla', text, { line: 1, column, endColumn }),
    }).split('\n');

  it('keeps its marker under the range after a tab or a control character', () => {
    expect(at('\t\u001b x', 11, 11)).toEqual([
      'A.tla:1:11: error: m',
      '  1 |         \ufffd x',
      '    |           ^',
    ]);
  });

  it('shows the marked part of a long line', () => {
    const [, source, marker] = at(`${'a'.repeat(500)}XY${'b'.repeat(500)}`, 501, 502);
    expect(source!.length).toBeLessThan(170);
    expect(marker!.indexOf('^^')).toBe(source!.indexOf('XY'));
  });
});

describe.skipIf(!hasJava)('a spec that does not parse', () => {
  const unknownMistake: Edit = ['Tail(queue)', 'queue[2:]'];

  async function diagnose(edit: Edit): Promise<Diagnostic> {
    const module = join(seed(edit), 'Shop.tla');
    return taskError('types', await loadSyntax({ module }).catch((error: unknown) => error))
      .diagnostic!;
  }

  it.each(undoneMistakes)('gets its original line back if %j is written %j', async (from, to) => {
    const line = spec.slice(0, spec.indexOf(from)).split('\n').length;
    const fix = expect.stringContaining(`Write: ${spec.split('\n')[line - 1]!.trim()}`);
    expect(await diagnose([from, to])).toMatchObject({ line, fix });
  });

  it.each(parseMistakes)('gets advice if %j is written %j', async (from, to, line, fix) => {
    expect(await diagnose([from, to])).toMatchObject({ line, fix: expect.stringContaining(fix) });
  });

  it("retains SANY's message if the mistake is not recognized", async () => {
    expect((await diagnose(unknownMistake)).notes).toEqual([
      expect.stringContaining('Encountered ":"'),
    ]);
  });

  it('gets a diagnostic wherever SANY may locate the error', () => {
    const texts = new SpecTexts({ module: join(seed(noEdit), 'Shop.tla') });
    const messages = [
      'Encountered',
      'Lexical error',
      "Unknown operator: `x'.",
      'The operator x requires 1 arguments',
    ];
    for (const { line, column } of texts.module('Shop')!.tokens)
      for (const message of messages)
        expect(
          diagnoseParseError({ message, location: { file: 'Shop.tla', line, column } }, texts).line,
        ).toBeGreaterThan(0);
  });

  it('is reported with its source line by every command that loads it', async () => {
    const module = join(seed(['Serve ==', 'Serve =']), 'Shop.tla');
    const failure = taskError(
      'types',
      await loadSyntax({ module }).catch((error: unknown) => error),
    );
    expect(failure.diagnostic).toMatchObject({ line: 21, column: 7 });
    expect(formatError(failure, false).split('\n')).toEqual([
      'bisim: Shop.tla:21:7: a definition needs ==, not =',
      '  21 | Serve = /\\ queue # <<>>',
      '     |       ^',
      'next: Write: Serve == /\\ queue # <<>>',
      '',
    ]);
  });
});

describe.skipIf(!hasJava)('a model that cannot be checked', () => {
  const emptyHead: Edit = ['queue # <<>>', 'TRUE'];
  const endingSpec: Edit = ['![order.client] = "idle"', '![order.client] = "waiting"'];
  const stuckAction: Edit = [
    'Next == \\/',
    'Reset == total = 3 /\\ total = 0 /\\ UNCHANGED <<queue, status, served>>\nNext == \\/ Reset\n        \\/',
  ];

  it.each(evaluationMistakes)('gets advice if %j is written %j', async (from, to, line, fix) => {
    const { diagnostic } = (await check(seed([from, to]))).search;
    expect(diagnostic).toMatchObject({ file: 'Shop.tla', line, fix: expect.stringContaining(fix) });
  });

  it.each(cfgMistakes)('gets advice if the cfg has %j as %j', async (from, to, place, fix) => {
    const { file = '', line, ...rest } = (await check(seed(noEdit, [from, to]))).search.diagnostic!;
    expect([`${basename(file)}:${line}`, rest.fix]).toEqual([place, expect.stringContaining(fix)]);
  });

  it.each(lookalikeMistakes)('gets a warning if %j is written %j', async (from, to, line, fix) => {
    const { lints } = await check(seed([from, to]));
    expect(lints).toContainEqual(
      expect.objectContaining({ line, fix: expect.stringContaining(fix) }),
    );
  });

  it('names the specification whose fairness INIT and NEXT leave out', async () => {
    const property: Edit = ['queue = <<>> \\/ served # {}', 'queue = <<>>'];
    const { lints } = await check(
      seed(property, ['SPECIFICATION Spec', 'INIT Init NEXT Next PROPERTY Progress']),
    );
    expect(lints).toMatchObject([
      { fix: 'Replace INIT and NEXT in the cfg with SPECIFICATION Spec.' },
    ]);
  });

  it('does not relate the components of a tuple to one another', async () => {
    const tuple = '\\A c \\in Clients : <<c, "a">> # <<c, status[c]>>';
    expect((await check(seed(['Cardinality(served) <= 2', tuple]))).lints).not.toContainEqual(
      expect.objectContaining({ message: expect.stringContaining('model value') }),
    );
  });

  it('has no diagnostic and no warning without a mistake', async () => {
    const { verdict, search, lints } = await check(seed(noEdit));
    expect([verdict, search.diagnostic, lints]).toEqual(['ok', undefined, []]);
  });

  it('blames no action for a deadlock at the intended end', async () => {
    const { kind, search } = await check(seed(endingSpec));
    expect([kind, search.diagnostic?.file]).toEqual(['deadlock', undefined]);
    expect(search.diagnostic?.fix).toContain('CHECK_DEADLOCK FALSE to Shop.cfg');
  });

  it('warns of a forgotten prime in an action that a pass never took', async () => {
    const { verdict, lints } = await check(seed(stuckAction));
    expect(verdict).toBe('ok');
    expect(lints).toMatchObject([{ line: 28, fix: expect.stringContaining("total' = 0") }]);
  });

  it(
    "explains TLC's error in the text, the report and the annotation",
    { tags: 'full' },
    async () => {
      const cwd = seed(emptyHead);
      const result = await check(cwd, { checker: 'tlc' });
      const completed = toCompletedCheck(result, options, {
        cwd,
        mode: 'check',
        expressions: false,
      });
      const outcome = buildCheckOutcome('Shop.tla', [completed]);
      expect(outcome.text).toContain(
        [
          'Shop.tla:22:26: error: queue is empty, so it has no Head',
          '  22 |          /\\ LET order == Head(queue)',
          '     |                          ^^^^^^^^^^^',
          '  queue = <<>>',
        ].join('\n'),
      );
      expect(checkReportSchema.parse(outcome.report)).toMatchObject({
        message: 'Attempted to apply Head to the empty sequence.',
        diagnostics: [{ line: 22, values: [{ name: 'queue', value: '<<>>' }] }],
      });
      expect(githubAnnotations(outcome)).toMatch(
        /^::error file=Shop\.tla,line=22,col=26,endColumn=36,.*queue = <<>>.*next: Add a guard.*\n$/,
      );
    },
  );

  it(
    'explains a value that TLC fails to store, for which it prints no trace',
    { tags: 'full' },
    async () => {
      const cwd = seed(
        ['{order.client}', '{[client : order.client]}'],
        ['INVARIANTS TypeOK Bounded', ''],
      );
      const { diagnostic } = (await check(cwd, { checker: 'tlc' })).search;
      expect(diagnostic).toMatchObject({ line: 24, fix: expect.stringContaining('write |->') });
    },
  );

  it('locates a malformed value in the cfg, although TLC gets it as a definition', async () => {
    const { diagnostic } = (await check(seed(noEdit, ['{a, b}', '{c-1, c-2}']), { checker: 'tlc' }))
      .search;
    expect(diagnostic).toMatchObject({ file: 'Shop.cfg', line: 3 });
  });

  it('explains an action that fails while a trace is validated', async () => {
    const source = { module: join(seed(emptyHead), 'Shop.tla'), cfgText: cfg };
    const system = await EngineSystem.load(source, fixedTable([]));
    const error = await Promise.resolve()
      .then(() => system.successors(system.initial()[0]!))
      .catch((thrown: unknown) => thrown);
    const { message, next } = specUsageError([
      describeSpecError('run', undefined, error as ActionError),
    ]);
    expect(message).toContain('Shop.tla:22:26: queue is empty, so it has no Head\n  22 | ');
    expect(next).toContain('queue # <<>>');
  });
});
