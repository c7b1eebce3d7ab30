/**
 * The engine rechecks a property only when a variable that it reads changes. It must still find
 * every violation.
 */
import { describe, expect, it } from 'vitest';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

const clockSpec = String.raw`
EXTENDS Naturals
VARIABLE hour
Tick == hour' = (hour + 1) % 4
Early == hour < 3
Spec == hour = 0 /\ [][Tick]_hour
`;

/** The clock's `hour` is a field of the second of three variables, not a variable of its own. */
const stationSpec = String.raw`
EXTENDS Naturals
VARIABLES train, board, door
vars == <<train, board, door>>
Clock == INSTANCE Clock WITH hour <- board.hour
Init == train = 0 /\ board = [hour |-> 0, line |-> 0] /\ door = FALSE
Open == door' = ~door /\ UNCHANGED <<train, board>>
Arrive == train' = (train + 1) % 3 /\ board' = [board EXCEPT !.line = train'] /\ UNCHANGED door
Wait(by) == board' = [board EXCEPT !.hour = (@ + by) % 4] /\ UNCHANGED <<train, door>>
Next == Open \/ Arrive \/ Wait(1)
Skip == Next \/ (door /\ train = 2 /\ Wait(2))
Spec == Init /\ [][Next]_vars
Skipping == Init /\ [][Skip]_vars
EarlyInv == Clock!Early
ClockSpec == Clock!Spec
Down == [][door => train' >= train]_vars
Hidden == \EE h : [][h' = door]_h
`;

describe.skipIf(!hasJava)('a property under an INSTANCE', () => {
  const check = async (cfg: string) => {
    await writeModule('Clock', clockSpec);
    const program = await loadProgram({
      module: await writeModule('Station', stationSpec),
      cfgText: cfg,
    });
    const { verdict, property, trace, distinct } = explore(program, { checkDeadlock: false });
    return { verdict, property, steps: trace.length, distinct };
  };

  it('holds if every step satisfies it', async () => {
    const cfg = 'SPECIFICATION Spec\nPROPERTY ClockSpec\n';
    expect(await check(cfg)).toMatchObject({ verdict: 'ok', distinct: 24 });
  });

  it('makes the engine leave the whole model to TLC if it uses an unsupported temporal formula', async () => {
    const cfg = 'SPECIFICATION Spec\nPROPERTY Hidden\n';
    await expect(check(cfg)).rejects.toThrow('the temporal formula Hidden');
  });

  it('can be used directly through an unnamed INSTANCE', async () => {
    await writeModule('Clock', clockSpec);
    const module = await writeModule('Wall', 'EXTENDS Naturals\nVARIABLE hour\nINSTANCE Clock\n');
    const program = await loadProgram({ module, cfgText: 'SPECIFICATION Spec\n' });
    expect(explore(program, { checkDeadlock: true })).toMatchObject({ verdict: 'ok', distinct: 4 });
  });

  it('is violated by the single step that breaks it', async () => {
    const cfg = 'SPECIFICATION Skipping\nPROPERTY ClockSpec\n';
    const violation = { verdict: 'violated', property: 'ClockSpec', steps: 5 };
    expect(await check(cfg)).toMatchObject(violation);
  });

  it('is rechecked if only the state before the step is new', async () => {
    const cfg = 'SPECIFICATION Spec\nPROPERTY Down\n';
    expect(await check(cfg)).toMatchObject({ verdict: 'violated', property: 'Down', steps: 5 });
  });

  it('is violated by the first state that breaks it', async () => {
    const cfg = 'SPECIFICATION Spec\nINVARIANT EarlyInv\n';
    expect(await check(cfg)).toMatchObject({ verdict: 'violated', property: 'EarlyInv', steps: 4 });
  });
});
