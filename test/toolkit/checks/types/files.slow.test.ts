/**
 * Tests the files that `bisim types` generates. They are written next to the spec, and become stale
 * when the spec, the cfg or the file itself changes. The transcripts in `utilities/types` have the
 * warnings and errors.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { format } from 'prettier';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { specFiles } from '../../../../conformance/project/config/specFiles.ts';
import { typesReportSchema } from '../../../../conformance/results/schemas/typesReport.ts';
import { findGeneratedFiles, staleTypes } from '../../../../conformance/checks/types/staleTypes.ts';
import { renderDoc } from '../../../../conformance/checks/types/layout.ts';
import { inferTypes } from '../../../../conformance/checks/types/typesOf.ts';
import { typeDoc } from '../../../../conformance/checks/types/typeText.ts';
import { writeTypes } from '../../../../conformance/checks/types/writeTypes.ts';
import { typesOutcome } from '../../../../conformance/report/outcomes/typesOutcome.ts';

const repository = fileURLToPath(new URL('../../../..', import.meta.url));
const root = mkdtempSync(join(tmpdir(), 'bisim-types-files-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const path = (name: string): string => join(root, name);
const read = (name: string): string => readFileSync(path(name), 'utf8');
const runTypes = (check: boolean, spec = 'MCVoting.tla') =>
  writeTypes({ spec, check, cwd: root, signal: new AbortController().signal }).then(typesOutcome);

beforeAll(async () => {
  writeFileSync(path('package.json'), '{"name":"toy","type":"module"}');
  for (const name of ['MCVoting.tla', 'MCVoting.cfg', 'Voting.tla']) {
    cpSync(join(repository, 'test/toolkit/specs', name), path(name));
  }
  await runTypes(false);
});

/** Replaces the content of a file while the callback runs, and then restores it. */
async function withFileContent<T>(
  name: string,
  content: string,
  callback: () => Promise<T>,
): Promise<T> {
  const old = read(name);
  writeFileSync(path(name), content);
  try {
    return await callback();
  } finally {
    writeFileSync(path(name), old);
  }
}

describe('a generated file', () => {
  it('is current after generation, even if it is reformatted', async () => {
    expect(await staleTypes(root)).toEqual([]);
    expect(await findGeneratedFiles(root)).toEqual([path('MCVoting.types.ts')]);
    const { exitCode, report } = await runTypes(true);
    expect([exitCode, typesReportSchema.parse(report).state]).toEqual([0, 'current']);
    const reformatted = await format(read('MCVoting.types.ts'), {
      parser: 'typescript',
      printWidth: 60,
    });
    expect(await withFileContent('MCVoting.types.ts', reformatted, () => staleTypes(root))).toEqual(
      [],
    );
  });

  it('is recognized and current with a byte order mark and CRLF', async () => {
    const saved = `\ufeff${read('MCVoting.types.ts').replaceAll('\n', '\r\n')}`;
    await withFileContent('MCVoting.types.ts', saved, async () => {
      expect(await findGeneratedFiles(root)).toEqual([path('MCVoting.types.ts')]);
      expect(await staleTypes(root)).toEqual([]);
      expect((await runTypes(true)).exitCode).toBe(0);
    });
  });

  it.each([
    ['Voting.tla', (text: string) => text.replace('"answer"}', '"answer", "nack"}')],
    ['MCVoting.tla', (text: string) => text.replace('{1, 2}', '{1, 2, 3}')],
    ['MCVoting.cfg', (text: string) => text.replace('{s1, s2}', '{"s1", "s2"}')],
    ['MCVoting.types.ts', (text: string) => text.replace("'ask'", "'asks'")],
  ])(
    'is stale after %s changes, and the report says how to regenerate it',
    async (name, change) => {
      const text = change(read(name));
      expect(text).not.toBe(read(name));
      const [stale, checked] = await withFileContent(name, text, async () => [
        await staleTypes(root),
        await runTypes(true),
      ]);
      // `repeat` is the command that regenerates the file.
      expect(stale.map(({ repeat }) => repeat)).toEqual([
        'bisim types MCVoting.tla --config MCVoting.cfg --out MCVoting.types.ts',
      ]);
      expect([checked.exitCode, checked.report.verdict]).toEqual([1, 'violation']);
    },
  );

  it('stays current if only comments change', async () => {
    const addComments = (text: string): string =>
      `A remark.\n${text.replace('EXTENDS', '\\* "Why\nEXTENDS')}`;
    const checkStaleness = async () => [await staleTypes(root), (await runTypes(true)).exitCode];
    expect(
      await withFileContent('Voting.tla', addComments(read('Voting.tla')), checkStaleness),
    ).toEqual([[], 0]);
  });
});

const queueModule = `---- MODULE Queue ----
EXTENDS Naturals, Sequences
CONSTANT Names, Nil
VARIABLES queue, held, table, pair, odd, tree
vars == <<queue, held, table, pair, odd, tree>>
Pick == CHOOSE x : x \\notin Names
Init == /\\ queue = <<>> /\\ held = Nil /\\ table = [x \\in 0..2 |-> {}]
        /\\ pair \\in Names \\X BOOLEAN /\\ odd = Pick /\\ tree = [left |-> 1]
Push(x, k) ==
  /\\ queue' = Append(queue, [name |-> x, at |-> Len(queue)])
  /\\ held' = x
  /\\ table' = [table EXCEPT ![k] = @ \\cup {x}]
  /\\ UNCHANGED <<pair, odd, tree>>
Next == \\E x \\in Names, k \\in {0, 2} : Push(x, k)
Spec == Init /\\ [][Next]_vars
====
`;

describe('a spec without TypeOK', () => {
  it('is typed from the assignments in Init and the actions, and falls back to TlaValue with a reason', async () => {
    writeFileSync(path('Queue.tla'), queueModule);
    writeFileSync(
      path('Queue.cfg'),
      'SPECIFICATION Spec\nCONSTANTS Names = {"a", "b"} Nil = Nil\n',
    );
    const types = await inferTypes(await specFiles({ spec: 'Queue.tla', from: root }));
    const typeTexts = types.variables.map(({ name, type }) => [
      name,
      renderDoc(typeDoc(type), 0, -Infinity),
    ]);
    expect(Object.fromEntries(typeTexts)).toEqual({
      queue: 'ReadonlyArray<{ readonly name: string; readonly at: number }>',
      held: 'ModelValue | string',
      table: 'ReadonlyMap<number, ReadonlySet<string>>',
      pair: 'readonly [string, boolean]',
      odd: 'TlaValue',
      tree: '{ readonly left: number }',
    });
    expect(types.unknown).toEqual([
      expect.stringMatching(/^odd: Queue.tla line 6: CHOOSE without a set/),
    ]);
    const { args } = types.actions[0]!;
    expect(args).toMatchObject({ x: { kind: 'string' }, k: { kind: 'integer', min: 0, max: 2 } });
  });
});

describe('this repository', () => {
  it('has no stale generated types', async () => {
    // What a release wrote is kept as it was, apart from the spec that it came from.
    const released = join(repository, 'test/released');
    const stale = await staleTypes(repository);
    expect(stale.filter((file) => !file.path.startsWith(released))).toEqual([]);
  });
});

it('warns only of the variables that no invariant constrains, whatever its name', async () => {
  const lines = [
    '---- MODULE Flags ----',
    'VARIABLES typed, untyped',
    'Init == typed = TRUE /\\ untyped = TRUE',
    "Next == typed' = ~typed /\\ UNCHANGED untyped",
    'InitialTypes == typed \\in BOOLEAN',
    '====',
  ];
  writeFileSync(path('Flags.tla'), lines.join('\n'));
  writeFileSync(path('Flags.cfg'), 'INIT Init NEXT Next INVARIANT InitialTypes');
  const { cases } = await runTypes(false, 'Flags.tla');
  expect(cases[0]!.problems).toMatchObject([
    { severity: 'warning', summary: expect.stringContaining('constrains untyped;') },
  ]);
});
