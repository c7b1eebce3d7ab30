/** The engine must split Next into the actions of TLC's coverage table, with the same counts. */
import { describe, expect, it } from 'vitest';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import { runTlc } from '../../../../conformance/tla/tlc/run.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

const switchSpec = String.raw`VARIABLES v, w
Up == v = 0 /\ v' = 1 /\ w' = w
Down == v = 1 /\ v' = 0 /\ w' = w
Flip == Up \/ Down`;

const counterSpec = String.raw`EXTENDS Naturals
VARIABLES x, y
S == INSTANCE Switch WITH v <- y, w <- x
Inc(n) == x < 5 /\ x' = x + n /\ UNCHANGED y
Set(n) == x' = n /\ UNCHANGED y
Put(n) == x' = n /\ UNCHANGED y
Never == x > 100 /\ UNCHANGED <<x, y>>
Some == \E n \in 0..x : Set(n)
vars == <<x, y>>
Init == x = 0 /\ y = 0
Next == \/ \E n \in 1..2 : Inc(n)
        \/ Never \/ Some \/ Put(x \div 2) \/ S!Flip
        \/ x = 3 /\ Inc(3)
        \/ x = 4 /\ Inc(3)
        \/ LET Jump == x = 2 /\ Set(9) IN Jump
Spec == Init /\ [][Next \/ (x = 9 /\ Set(11))]_<<x, y>>`;

describe.skipIf(!hasJava)('the counts by action', () => {
  it.each(['INIT Init NEXT Next', 'SPECIFICATION Spec'])('match TLC for %s', async (behaviour) => {
    // Which action reaches a state first depends on the order of steps, which is TLC's under a VIEW.
    const cfg = `${behaviour} VIEW vars\n`;
    await writeModule('Switch', switchSpec);
    const module = await writeModule('Counter', counterSpec);
    const limits = { timeoutMs: 150_000, memoryMb: 512 };
    const tlc = await runTlc({ module, cfg, coverage: true, tiny: true, workers: 1, ...limits });
    const result = explore(await loadProgram({ module, cfgText: cfg }), { checkDeadlock: true });
    const rows = result.actions.map(({ name, span, ...counts }) => ({
      action: name,
      module: span.module,
      location: { file: `${span.module}.tla`, line: span.line, column: span.column },
      ...counts,
    }));
    const tlcRows = tlc.coverage.filter(({ initial }) => initial !== true);
    expect(new Set(rows)).toEqual(new Set(tlcRows));
    expect(result).toMatchObject({ initial: 1, initialGenerated: 1, queue: 0 });
  });
});
