/** Tests the engine's check of temporal properties, alone and beside TLC. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { reportedCheck, type ReportedCheck } from '../../reportedCheck.ts';
import type { ModelCheckOptions } from '../../../../conformance/checks/modelCheck/checkTypes.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { folder, writeModule } = createSpecFolder();
const files = { module: join(folder, 'Lock.tla'), cfg: join(folder, 'Lock.cfg'), libraryPaths: [] };

const lockSpec = String.raw`EXTENDS Naturals, TLC
CONSTANT Ticks
VARIABLES pc, clock
vars == <<pc, clock>>
P == 1..3
Init == pc = [p \in P |-> "idle"] /\ clock = 0
Move(p, from, to) == pc[p] = from /\ pc' = [pc EXCEPT ![p] = to]
Ask(p) == Move(p, "idle", "waits") /\ UNCHANGED clock
Enter(p) == (\A q \in P : pc[q] # "holds") /\ Move(p, "waits", "holds") /\ UNCHANGED clock
Leave(p) == Move(p, "holds", "idle") /\ clock' = (clock + 1) % Ticks
Next == \E p \in P : Ask(p) \/ Enter(p) \/ Leave(p)
Unfair == Init /\ [][Next]_vars
Weak == Unfair /\ \A p \in P : WF_vars(Enter(p)) /\ WF_vars(Leave(p))
Strong == Unfair /\ \A p \in P : SF_vars(Enter(p)) /\ WF_vars(Leave(p))
Busy == Strong /\ []<>(pc[1] = "waits")
Served == \A p \in P : pc[p] = "waits" ~> pc[p] = "holds"
Released == \A p \in P : []<>(pc[p] # "holds")
Progress == (\E p \in P : pc[p] = "waits") ~> (\E p \in P : pc[p] = "holds")
Fair == SF_vars(Enter(2))
Wraps == \A t \in 0..Ticks - 1 : []<>(clock = t)
Leaves == []<><<Leave(1)>>_vars
Settles == <>[](clock = 0)
Idle == \A p \in P : [](pc[p] # "holds")
Counted == []<>(\E p \in P : pc[p] = "idle" \/ TLCGet("level") >= 0)
Undefined == []<>(1 \div clock > 0)
Counters == pc
True == TRUE`;

function check(
  cfg: string,
  options: Partial<ModelCheckOptions> = {},
  ticks = 2,
): Promise<ReportedCheck> {
  writeFileSync(files.cfg, `CONSTANT Ticks = ${ticks} SPECIFICATION ${cfg}\n`);
  const limits = { timeoutMs: 120_000, memoryMb: 256, tlcDefaults: { tiny: true } };
  return reportedCheck(files, { ...limits, ...options });
}

const alone = { checker: 'engine' } as const;
const gapIds = ({ findings }: ReportedCheck): string[] => findings.gaps.map(({ id }) => id);

describe.skipIf(!hasJava)('temporal properties', { timeout: 180_000 }, () => {
  beforeAll(() => writeModule('Lock', lockSpec));

  it(
    'that hold are confirmed by both checkers, with over 32 atoms and 500 states',
    { tags: 'full' },
    async () => {
      const liveness = ['Served', 'Released', 'Progress', 'Fair', 'Wraps', 'Leaves'];
      const result = await check(`Busy PROPERTIES ${liveness.join(' ')}`, {}, 26);
      expect(result).toMatchObject({ verdict: 'ok', distinct: 520 });
      expect(result.secondOpinion).toMatchObject({ status: 'agreed', liveness, tlcOnly: [] });
    },
  );

  const violations = [
    ['Weak PROPERTIES Progress Served', 'Served'],
    ['Weak PROPERTIES Released Fair', 'Fair'],
    ['Strong PROPERTIES Served Leaves', 'Leaves'],
    ['Busy PROPERTIES Wraps Settles', 'Settles'],
    ['Unfair PROPERTY Released', 'Released'],
  ] as const;

  it.each(violations)(
    'of %s have the same lasso with and without a host',
    { tags: 'full' },
    async (cfg, property) => {
      const fast = await check(cfg, alone);
      expect(fast).toMatchObject({ verdict: 'violation', kind: 'liveness', property });
      const { trace, search, distinct, depth } = await check(`${cfg} POSTCONDITION True`, alone);
      const { lasso, message } = search;
      expect(fast).toMatchObject({ trace, distinct, depth, search: { lasso, message } });
    },
  );

  it.each(violations.slice(0, 4))(
    'of %s are named from TLC’s lasso',
    { tags: 'full' },
    async (cfg, property) => {
      expect(await check(cfg, { checker: 'tlc' })).toMatchObject({ kind: 'liveness', property });
    },
  );

  it('are doubtful if they are violated only through merged states', async () => {
    const merged = await check('Busy PROPERTY Wraps VIEW Counters', alone);
    expect(merged).toMatchObject({ verdict: 'unknown', kind: 'doubtful', property: 'Wraps' });
    const real = await check('Unfair PROPERTY Released VIEW Counters', alone);
    expect(real).toMatchObject({ verdict: 'violation', search: { lasso: 'stuttering' } });
  });

  it(
    'are violated by a [] under a quantifier, whichever checker searches',
    { tags: 'full' },
    async () => {
      const violation = { verdict: 'violation', property: 'Idle' };
      expect(await check('Weak PROPERTY Idle', alone)).toMatchObject(violation);
      expect(await check('Weak PROPERTY Idle')).toMatchObject(violation);
    },
  );

  it('give an evaluation error its trace', async () => {
    const { kind, trace } = await check('Weak PROPERTY Undefined', alone);
    expect([kind, trace.length]).toEqual(['evaluation', 1]);
  });

  it('that need a host leave the engine its opinion on safety', async () => {
    expect((await check('Weak PROPERTY Counted', alone)).verdict).toBe('ok');
    const result = await check('Weak PROPERTY Counted');
    expect(result.secondOpinion).toMatchObject({ status: 'agreed', tlcOnly: ['Counted'] });
    expect(gapIds(result)).toContain('tlc-only');
  });
});
