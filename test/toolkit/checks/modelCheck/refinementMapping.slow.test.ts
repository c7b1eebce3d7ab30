/** Tests ENABLED and fairness under a refinement mapping, where they range over the refined spec's variables. */
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { reportedCheck } from '../../reportedCheck.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { folder, writeModule } = createSpecFolder();

const dial = String.raw`EXTENDS Naturals
VARIABLES n, mark
vars == <<n, mark>>
Turn(k) == n < 3 /\ n' = n + k /\ UNCHANGED mark
Reset == n = 3 /\ n' = 0 /\ mark' \in {mark, 7}
Next == Turn(1) \/ Reset
Weak == WF_vars(Turn(1)) /\ WF_vars(Reset)
Strong == \A k \in {1} : SF_n(Turn(k))
Marks == SF_mark(Reset)
Large == \A k \in 1..2 : n > k
CanDiffer == ENABLED (n' = 0 /\ mark' = 1)
CanTurn(k) == ENABLED <<Turn(k)>>_vars
CanGrow == ENABLED (Turn(1) /\ Large')
CanStay == ENABLED (UNCHANGED vars /\ n' = 2)
CanPair == ENABLED (n' \in 0..3 /\ mark' = n' + mark /\ mark' = 3)
CanTurnNext == CanTurn(1)'
Given(A) == ENABLED (A /\ mark' = 0)
CanResetGiven == Given(n' = 0)
Twice == ENABLED (Turn(1) /\ CanTurn(1)')
Local == LET One == n' = 1 IN ENABLED (One /\ n' = 2 /\ mark' = mark)
Partial == ENABLED <<n' = n>>_vars`;

const gauge = String.raw`EXTENDS Naturals
VARIABLE level
D == INSTANCE Dial WITH n <- level % 4, mark <- 0`;

const clock = String.raw`EXTENDS Naturals
VARIABLES t, noise
vars == <<t, noise>>
Tick == t' = (t + 1) % 8 /\ UNCHANGED noise
Hum == noise' = (noise + 1) % 150 /\ UNCHANGED t
Lazy == t = 0 /\ noise = 0 /\ [][Tick \/ Hum]_vars
Eager == Lazy /\ WF_vars(Tick)
Half == INSTANCE Dial WITH n <- t \div 2, mark <- 0
Same == INSTANCE Dial WITH n <- t, mark <- t
For(k) == INSTANCE Dial WITH n <- t + k, mark <- 0
G == INSTANCE Gauge WITH level <- t + 1
Facts == /\ Half!CanDiffer /\ Same!CanDiffer
         /\ Half!CanTurn(1) <=> t < 6
         /\ ~Half!CanTurn(0)
         /\ Half!CanGrow <=> t \in {4, 5}
         /\ Same!CanStay <=> t = 2
         /\ Same!CanPair <=> t <= 3
         /\ \A k \in 0..1 : For(k)!CanTurn(1) <=> t + k < 3
         /\ G!D!CanTurn(1) <=> (t + 1) % 4 < 3
Primed == [][Half!CanTurnNext <=> t' < 6]_vars
Weak == Half!Weak
Strong == Half!Strong
Nested == G!D!Weak
Marks == Half!Marks
Given == Half!CanResetGiven
Twice == Half!Twice
Local == For(0)!Local
NotLocal == ~Half!Local
Partial == Half!Partial`;

const check = (cfg: string, checker?: 'engine') =>
  reportedCheck(
    { module: join(folder, 'Clock.tla'), cfg: `SPECIFICATION ${cfg}\n`, libraryPaths: [] },
    { timeoutMs: 120_000, memoryMb: 256, tlcDefaults: { tiny: true }, ...(checker && { checker }) },
  );

describe.skipIf(!hasJava)('under a refinement mapping', { timeout: 180_000 }, () => {
  beforeAll(async () => {
    await writeModule('Dial', dial);
    await writeModule('Gauge', gauge);
    await writeModule('Clock', clock);
  });

  it(
    'ENABLED and fairness hold in both checkers, with and without the memo',
    { tags: 'full' },
    async () => {
      const result = await check('Eager INVARIANT Facts PROPERTIES Weak Strong Nested');
      expect(result).toMatchObject({ verdict: 'ok', distinct: 1_200 });
      expect(result.secondOpinion).toMatchObject({ status: 'agreed', tlcOnly: [] });
    },
  );

  // TLC finds this ENABLED true: it evaluates a LET definition in the root module's variables.
  it('a LET definition refers to the next state of the ENABLED that uses it', async () => {
    expect(await check('Eager INVARIANT NotLocal', 'engine')).toMatchObject({ verdict: 'ok' });
  });

  it('a primed ENABLED starts from the next state', async () => {
    expect(await check('Eager PROPERTY Primed', 'engine')).toMatchObject({ verdict: 'ok' });
  });

  // The mapping keeps `mark` at 0, so only the refined spec can change it.
  const violations = [
    ['Eager', 'Marks'],
    ['Lazy', 'Weak'],
    ['Lazy', 'Strong'],
    ['Lazy', 'Nested'],
  ];
  it.each(violations)('%s violates %s', async (spec, property) => {
    const result = await check(`${spec} PROPERTY ${property}`, 'engine');
    expect(result).toMatchObject({ verdict: 'violation', kind: 'liveness', property });
  });

  it.each(['Given', 'Local', 'Twice', 'Partial'])(
    'the engine leaves %s to TLC',
    async (invariant) => {
      const result = await check(`Eager INVARIANT ${invariant}`, 'engine');
      expect(result).toMatchObject({ verdict: 'unknown', kind: 'unsupported' });
    },
  );
});
