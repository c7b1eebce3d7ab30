// Tests that locations, quoted lines and advice refer to a PlusCal algorithm, not to its translation.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { cacheFolder } from '../../../../conformance/base/cache/cache.ts';
import { findProcessIdError } from '../../../../conformance/checks/modelCheck/pluscal/processIds.ts';
import { loadInput } from '../../../../conformance/checks/prove/loadInput.ts';
import type { CheckReport } from '../../../../conformance/results/schemas/checkReport.ts';
import {
  AlgorithmMap,
  placeTranslation,
} from '../../../../conformance/tla/modules/algorithmMap.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { ModuleText } from '../../../../conformance/tla/spec/mistakes/moduleText.ts';
import { translationOf } from '../../../../conformance/tla/tlc/currentTranslation.ts';
import { keepParser } from '../../../../conformance/tla/tlc/resident/residentParser.ts';
import { loadExplorerModel } from '../../../../conformance/ui/explore/model/loadModel.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava } from '../../tlcPresent.ts';

const timeoutMs = 120_000;
const queue = `---- MODULE Queue ----
EXTENDS Naturals, Sequences, TLC
(* --algorithm queue
variables jobs = <<>>, done = 0;
define
  Pending == Len(jobs)
end define;
macro take(q, v) begin
  v := Head(q) || q := Tail(q);
end macro;
procedure count(n) begin
  Add: done := done + n;
  Back: return;
end procedure;
fair process producer = 0
begin
  Put: jobs := jobs \\o <<1, 2>>;
end process;
fair process worker \\in 1..2
variables job = 0, mine = <<>>;
begin
  Get: await Pending > 0;
       take(jobs, job);
  Run: call count(job);
  End: assert job > 0;
end process;
end algorithm; *)
Small == done < 4
Finishes == <>(done = 3)
====
`;
const lock = `---- MODULE Queue ----
(* --algorithm lock {
  variables held = FALSE, owner = "nobody";
  fair process (client \\in {"a", "b"}) {
    Try: while (TRUE) {
      await ~held;
      held := TRUE;
    Use: owner := self;
    Free: held := FALSE
    }
  }
} *)
Small == owner # "c"
Finishes == \\A c \\in {"a", "b"} : []<>(pc[c] = "Use")
====
`;

let folder = '';
let stopParser = (): Promise<void> => Promise.resolve();
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-pluscal-source-'));
  stopParser = keepParser();
});
afterAll(async () => {
  await stopParser();
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
});

const path = (extension: string): string => join(folder, `Queue.${extension}`);

async function run(text: string, ...args: string[]): Promise<CheckReport> {
  writeFileSync(path('tla'), text);
  const cfg = 'SPECIFICATION Spec\nINVARIANT Small\nPROPERTY Finishes\n';
  const constant = text.includes('procedure') ? 'CONSTANT defaultInitValue = none\n' : '';
  writeFileSync(path('cfg'), cfg + constant);
  const project = { root: folder, temporary: tmpdir(), cache: cacheFolder(process.env) };
  const { stdout } = await runInProcess(project, [...args, 'Queue.tla', '--json']);
  return JSON.parse(stdout) as CheckReport;
}

const translated = async (text: string): Promise<string> =>
  (await translationOf('Queue.tla', text, { module: 'Queue.tla' })).text;

describe.skipIf(!hasJava)('the map of an algorithm', () => {
  it.each([
    ['P', queue],
    ['C', lock],
  ])(
    'takes every name and string in %s syntax to the same text, and maps its own results to themselves',
    async (_, text) => {
      const translation = await translationOf('Queue.tla', text, { module: 'Queue.tla' });
      // Another translator may indent differently.
      const stored = translation.text.replace(/^( +)\/\\ /gm, '$1   /\\  ');
      for (const [written, checked] of [
        [text, placeTranslation(text, translation)],
        [stored, stored],
      ] as const) {
        const map = new AlgorithmMap(written, checked, translation);
        const { tokens, lines } = new ModuleText('Queue.tla', checked);
        const origins = tokens.flatMap((token) => {
          const origin = map.originOf(token);
          const isDeclaration = /^(VARIABLES|vars) /.test(lines[token.line - 1]!);
          return origin && !isDeclaration && /^[\w"]/.test(token.text) ? { token, origin } : [];
        });
        const copied = origins.filter(({ origin }) => /expression|moved/.test(origin.kind));
        expect(copied.length).toBeGreaterThanOrEqual(8);
        const quoted = copied.map(({ origin: { line, column, endColumn } }) =>
          map.line(line).slice(column - 1, endColumn),
        );
        expect(quoted).toEqual(copied.map(({ token }) => token.text));
        expect(origins.flatMap(({ origin }) => map.originOf(origin) ?? [])).toEqual([]);
      }
    },
    timeoutMs,
  );
});

it.skipIf(!hasJava)(
  'the map finds the line of the algorithm that a stored translation lacks',
  async () => {
    const translation = await translationOf('Queue.tla', queue, { module: 'Queue.tla' });
    const lineOf = (text: string): number | undefined =>
      new AlgorithmMap(text, text, translation).firstUntranslatedLine();
    expect(lineOf(translation.text)).toBeUndefined();
    expect(lineOf(translation.text.replace('/\\ Pending > 0', '/\\ Pending > 1'))).toBe(22);
  },
  timeoutMs,
);

describe.skipIf(!hasJava)(
  'a variable with a reserved name',
  () => {
    const translate = (body: string) =>
      translated(`---- MODULE Queue ----\n(* --algorithm q {\n${body}\n} *)\n====\n`);

    it.each([
      ['stack', 'variables n, stack = <<>>; process (w \\in 1..2) { A: stack := <<1>> }'],
      ['stack', 'process (w = 1) variables stack = <<>>; { A: stack := <<1>> }'],
      ['stack', 'variables stack = 0; procedure f() { F: return } { A: call f() }'],
      ['self', 'variables self = 0, n = 0; process (w = 1) { A: n := self }'],
    ])('is rejected at the declaration of %s: %s', async (name, body) => {
      await expect(translate(body)).rejects.toMatchObject({
        diagnostic: {
          line: 3,
          column: body.indexOf(name) + 1,
          fix: expect.stringContaining('Rename'),
        },
      });
    });

    it.each([
      'variables stack = <<0>>; { A: stack[1] := 1 }',
      'process (w \\in 1..2) variables stack = <<>>; { A: stack := <<1>> }',
      'process (w \\in 1..2) variables stack \\in {<<>>, <<0>>}; { A: stack := <<1>> }',
    ])('is accepted where the translation is right: %s', { tags: 'full' }, async (body) => {
      expect(await translate(body)).toContain("stack' = [stack EXCEPT");
    });
  },
  timeoutMs,
);

it.skipIf(!hasJava).each(['tlc', 'engine'])(
  'names the step whose values fairness cannot compare, with the checker %s',
  async (checker) => {
    const text = lock
      .replace('variables held', 'variables result = 0, held')
      .replace('owner := self', 'result := self');
    const { diagnostics } = await run(text, 'check', '--translate', '--checker', checker);
    expect(diagnostics).toMatchObject([
      { line: 8, message: expect.stringMatching(/^Use changes result from 0 to "[ab]"/) },
    ]);
  },
  timeoutMs,
);

interface Mistake {
  readonly name: string;
  readonly text: string;
  /** The text that the diagnostic marks, and its line. */
  readonly marked: readonly [line: number, text: string];
  readonly fix: RegExp;
}

const noAwait = queue.replace('await Pending > 0', 'skip');
const edited = (
  name: string,
  from: string,
  to: string,
  marked: Mistake['marked'],
  fix: RegExp,
): Mistake => ({
  name,
  text: queue.replace(from, to),
  marked,
  fix,
});
const mistakes: readonly Mistake[] = [
  edited(
    'a local variable in define',
    'Len(jobs)',
    'Len(mine)',
    [6, 'mine'],
    /^Move Pending out of the define block.*mine\[id\]/,
  ),
  edited(
    'a generated name in define',
    'Len(jobs)',
    'ProcSet',
    [6, 'ProcSet'],
    /^Move Pending out of the define block/,
  ),
  edited('a shared identifier', 'producer = 0', 'producer = 3 - 1', [19, '1..2'], /of its own/),
  edited('identifiers of two kinds', 'producer = 0', 'producer = "p"', [19, '1..2'], /one kind/),
  edited(
    'a missing fair',
    'fair process worker',
    'process worker',
    [19, 'process worker \\in 1..2'],
    /`fair process`/,
  ),
  {
    name: 'a missing fair+',
    text: lock,
    marked: [4, 'process (client \\in {"a", "b"}) {'],
    fix: /`fair\+ process`/,
  },
  edited('a deadlock', 'Pending > 0', 'Pending > 1', [22, 'Pending > 1'], /`await`/),
  edited(
    'an empty local sequence',
    'assert job > 0',
    'job := Head(mine)',
    [25, 'Head(mine)'],
    /`await mine # <<>>;`/,
  ),
  edited('a missing semicolon', 'Pending > 0;', 'Pending > 0', [22, '0'], /Add a ;/),
  edited(
    'a misspelled name in a procedure',
    'done + n',
    'dne + n',
    [12, 'dne'],
    /Add: done := done \+ n;/,
  ),
  edited('an unknown procedure', 'call count', 'call cuont', [24, 'c'], /Did you mean count/),
  edited(
    'a wrong operand in define',
    'Len(jobs)',
    'Len(done)',
    [6, 'Len(done)'],
    /its initial value/,
  ),
  edited(
    'a definition that comes too late',
    'await Pending > 0',
    'await Small',
    [22, 'Small'],
    /define block/,
  ),
  edited('an incomplete expression', 'done + n', 'done +', [12, '+'], /missing operand/),
];

function expectMarked(report: CheckReport, { marked, fix }: Pick<Mistake, 'marked' | 'fix'>): void {
  const found = (report.diagnostics ?? report.lints)![0]!;
  const { line, column = 1, endLine = line, endColumn = column, source = '' } = found;
  expect([line, source.slice(column - 1, endLine === line ? endColumn : undefined)]).toEqual(
    marked,
  );
  expect(found.fix).toMatch(fix);
}

describe.skipIf(!hasJava)('a mistake in an algorithm', () => {
  it.each(mistakes)(
    'is located there, with advice in PlusCal: $name',
    async (mistake) => {
      expectMarked(await run(mistake.text, 'check', '--translate', '--checker', 'engine'), mistake);
    },
    timeoutMs,
  );

  it(
    "is located in its macro with a stored translation, and so are TLC's own locations",
    { tags: 'full', timeout: timeoutMs },
    async () => {
      const report = await run(await translated(noAwait), 'check', '--checker', 'tlc');
      expectMarked(report, { marked: [9, 'Head(q)'], fix: /`await jobs # <<>>;`/ });
      expect(report.diagnostics![0]!.notes).toEqual(['The macro is called in line 23.']);
      expect(report.location?.line).toBe(9);
      expect(report.actions.find(({ action }) => action === 'Put')?.location.line).toBe(17);
    },
  );

  it(
    'is among the assignments that a violated invariant lists, without those of other branches or variables',
    async () => {
      const text = lock.replace(
        'owner := self;',
        'either owner := "c" or owner := "d"; held := FALSE;',
      );
      const { falseConjunct } = await run(text, 'check', '--translate', '--checker', 'engine');
      expect(falseConjunct?.assignments).toEqual([
        { text: 'owner := "c"', file: 'Queue.tla', line: 8, column: 17 },
      ]);
    },
    timeoutMs,
  );

  it(
    'is reported once if its expression starts with an argument of a macro',
    async () => {
      const text = queue.replace('v := Head(q)', 'v := v + {1}');
      const report = await run(text, 'check', '--translate', '--checker', 'engine');
      expect(report.diagnostics![0]!.notes).toEqual(['The macro is called in line 23.']);
    },
    timeoutMs,
  );

  it(
    'has the lines of the file in types and the explorer if the translation is stale',
    { tags: 'full', timeout: timeoutMs },
    async () => {
      const stale = (await translated(queue)).replace('done + n;', 'dne + n;');
      expectMarked(await run(stale, 'types'), { marked: [12, 'dne'], fix: /done/ });
      const text = stale.replace('dne + n;', 'done + n; Extra: skip;');
      writeFileSync(path('tla'), text);
      const { sources, model } = await loadExplorerModel({ module: path('tla'), cfg: path('cfg') });
      expect(sources['Queue']).toBe(readFileSync(path('tla'), 'utf8'));
      const lines = text.split('\n');
      expect(lines[model.data.invariants[0]!.span.line - 1]).toBe('Small == done < 4');
      const awaits = model.data.conjuncts.filter(({ line, column }) => line === 22 && column > 3);
      expect(awaits).toMatchObject([{ column: 14, endLine: 22, endColumn: 24 }]);
    },
  );
});

describe.skipIf(!hasJava)('a shared identifier', { timeout: timeoutMs }, () => {
  const cfgText = 'SPECIFICATION Spec\nCONSTANT defaultInitValue = none\n';
  const shared = /worker has the same identifier, 2, as process producer/;
  beforeAll(async () => {
    const text = queue
      .replace('(* --', 'CONSTANT Id\n(* --')
      .replace('producer = 0', 'producer = Id');
    writeFileSync(path('tla'), await translated(text));
  }, timeoutMs);

  it('is found in an instance, with its substitutions', async () => {
    const module = join(folder, 'Outer.tla');
    const lines = [
      '---- MODULE Outer ----',
      'CONSTANTS defaultInitValue, Producer',
      'VARIABLES jobs, done, pc, stack, n, job, mine',
      'Inner == INSTANCE Queue WITH Id <- Producer',
      'Spec == Inner!Spec',
      '====',
    ];
    writeFileSync(module, lines.join('\n'));
    const errorFor = (id: number) =>
      findProcessIdError({ module }, parseCfg(`${cfgText}CONSTANT Producer = ${id}`));
    expect((await errorFor(2))?.message).toMatch(shared);
    expect(await errorFor(0)).toBeUndefined();
  });

  it('keeps a proof from starting, unless the cfg leaves it open', async () => {
    writeFileSync(path('cfg'), `${cfgText}CONSTANT Id = 2`);
    await expect(loadInput({ module: path('tla') }, path('cfg'))).rejects.toThrow(shared);
    writeFileSync(path('cfg'), cfgText);
    await expect(loadInput({ module: path('tla') }, path('cfg'))).resolves.toHaveProperty('syntax');
  });
});
