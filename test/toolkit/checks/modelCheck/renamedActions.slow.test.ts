// Tests the notes on actions that go by a helper's name, and that a lint's gap gives one advice.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { reportedCheck, type ReportedCheck } from '../../reportedCheck.ts';
import { inferTypes } from '../../../../conformance/checks/types/typesOf.ts';
import { gapText } from '../../../../conformance/report/text/conclusionText.ts';
import { problemsAmong } from '../../../../conformance/checks/modelCheck/caveats.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { loadSyntax } from '../../../../conformance/tla/spec/loadSpec.ts';
import { renamedActions } from '../../../../conformance/tla/spec/renamedActions.ts';
import { keepParser } from '../../../../conformance/tla/tlc/resident/residentParser.ts';
import { hasJava } from '../../tlcPresent.ts';

const spec = String.raw`---- MODULE Names ----
EXTENDS Naturals
VARIABLE x
Init == x = 0
Become(v) == v < 3 /\ x' = v
Go(v) == Become(v)
Reset == Become(0)
Inc == Become(x + 1)
Put(k) == Go(k)
Dead == Become(7)
Either == Become(1) \/ Become(2)
Tick == LET y == 2 IN Become(y)
Merged == Reset \/ Inc \/ Dead \/ Either \/ Tick \/ \E k \in 1..2 : Put(k)

Reset2 == /\ Become(0)
Put2(k) == /\ Go(k)
Either2 == TRUE /\ (Become(1) \/ Become(2))
Tick2 == LET y == 2 IN /\ Become(y)
Edited == Reset2 \/ Either2 \/ Tick2 \/ \E k \in 1..2 : Put2(k)

Send(n) == x' = n
AnySend == \E n \in 1..2 : Send(n)
Group == Reset2 \/ Tick2
Receive == \E m \in {x} : Become(m)
Intended == AnySend \/ Group \/ Receive

Stray == UNCHANGED x
Idling == Reset2 \/ Stray
TypeOK == x \in 0..2
====
`;

let folder = '';
let stopParser = (): Promise<void> => Promise.resolve();
const module = (): string => join(folder, 'Names.tla');
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-renamed-'));
  writeFileSync(module(), spec);
  stopParser = keepParser();
});
afterAll(async () => {
  await stopParser();
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
});

const cfgOf = (next: string): string => `INIT Init NEXT ${next} INVARIANT TypeOK`;
const check = (next: string, checker: 'engine' | 'tlc' = 'engine'): Promise<ReportedCheck> =>
  reportedCheck(
    { module: module(), cfg: cfgOf(next), libraryPaths: [] },
    { timeoutMs: 120_000, memoryMb: 512, checker, cwd: folder },
  );
const counted = ({ search }: ReportedCheck): string[] =>
  search.coverage.flatMap(({ action, initial }) => (initial ? [] : action));
const notesOf = ({ notes }: ReportedCheck): string[] =>
  notes.filter((note) => note.includes('appears as'));
const neverTaken = ({ findings }: ReportedCheck): (string | undefined)[] =>
  findings.gaps.filter(({ id }) => id === 'action-never-taken').map(({ name }) => name);

describe.skipIf(!hasJava)('an action that only calls a helper', { timeout: 120_000 }, () => {
  it('has the name of the helper, and a note at its line', async () => {
    const result = await check('Merged');
    const note = (line: number, name: string, rest: string): string =>
      `Names.tla:${line}:1: the action ${name} appears as Become in counts${rest}`;
    const usual = ', because it only calls';
    expect(counted(result)).toEqual(['Become']);
    expect(notesOf(result)).toEqual([
      note(7, 'Reset', `${usual} Become. To keep its name, write /\\ before Become.`),
      note(8, 'Inc', `${usual} Become. To keep its name, write /\\ before Become.`),
      note(9, 'Put', `${usual} Go. To keep its name, write /\\ before Go.`),
      note(10, 'Dead', `${usual} Become. To keep its name, write /\\ before Become.`),
      note(11, 'Either', `${usual} Become. To keep its name, write its body as TRUE /\\ (…).`),
      note(12, 'Tick', `${usual} Become. To keep its name, write /\\ before Become.`),
    ]);
  });

  it('keeps its own name in the types', async () => {
    const cfg = join(folder, 'Merged.cfg');
    writeFileSync(cfg, cfgOf('Merged'));
    const types = await inferTypes({ module: module(), cfg, libraryPaths: [] });
    const names = ['Reset', 'Inc', 'Dead', 'Either', 'Tick', 'Put'];
    expect(types.actions.map(({ name }) => name)).toEqual(names);
    expect(types.actionsByHelper?.map(({ name }) => name)).toEqual(['Become', 'Tick']);
  });

  it('is a gap only if it was never taken', async () => {
    expect(neverTaken(await check('Merged'))).toEqual(['Dead']);
  });

  it('may never have been taken, as far as TLC alone can tell', { tags: 'full' }, async () => {
    const result = await check('Merged', 'tlc');
    expect(counted(result)).toEqual(['Become']);
    expect(notesOf(result)[3]).toMatch(/Dead .* cannot tell whether it was ever taken/);
  });

  it(
    'keeps its name on both checkers and in the types after the advised edit',
    { tags: 'full' },
    async () => {
      const names = ['Either2', 'Put2', 'Reset2', 'Tick2'];
      for (const checker of ['engine', 'tlc'] as const) {
        const result = await check('Edited', checker);
        expect([counted(result).sort(), notesOf(result)]).toEqual([names, []]);
      }
      const cfg = join(folder, 'Edited.cfg');
      writeFileSync(cfg, cfgOf('Edited'));
      const { actions } = await inferTypes({ module: module(), cfg, libraryPaths: [] });
      expect(actions.map(({ name }) => name).sort()).toEqual(names);
    },
  );

  it('has no note if it quantifies an action, groups several, or picks from the state', async () => {
    const syntax = await loadSyntax({ module: module(), libraryPaths: [] });
    expect(renamedActions(syntax, parseCfg(cfgOf('Intended')))).toEqual([]);
  });
});

describe.skipIf(!hasJava)('the gap of a lint', { timeout: 120_000 }, () => {
  it('gives the fix as its only advice, and is not repeated as a warning', async () => {
    const { findings, caveats, lints } = await check('Idling');
    const gap = findings.gaps.find(({ id }) => id === 'ineffective-formula')!;
    expect(gapText(gap).match(/(?:fix|next): .*/g)).toEqual([`next: ${lints[0]!.fix}`]);
    expect(gap.next).toContain('CHECK_DEADLOCK FALSE');
    expect(problemsAmong(caveats).find(({ kind }) => kind === 'lint')?.restatesGap).toBe(true);
  });
});
