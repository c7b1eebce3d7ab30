/** Compares the run that dumps the steps across a CONSTRAINT with TLC's run of the user's own cfg. */
import { describe, expect, it } from 'vitest';
import {
  checkWithoutGraph,
  prepareModel,
  replayGraphOfModel,
} from '../../../../conformance/tla/spec/graphOf.ts';
import { hasJava } from '../../tlcPresent.ts';
import { createSpecFolder } from './specFolder.ts';

const { writeModule } = createSpecFolder();

const body = String.raw`EXTENDS Naturals
CONSTANT Deep
VARIABLES x, y
Init == x \in {0, 1} /\ y = 0
Up == x' = x + 1 /\ UNCHANGED y
Jump == y = 0 /\ y' = 1 /\ x' = x + 2
Next == Up \/ Jump
Bound == x < 4
Tight == x < 1
Mistyped == IF x < 4 THEN TRUE ELSE Deep
Small == x < 6
Grows == [][x' > x]_x
StaysSmall == [][x' < 5]_x
Arrives == <>(x = 2)
Returns == [](x > 3 => <>(x = 0))`;

describe.skipIf(!hasJava)('the graph for replay of a model with a constraint', () => {
  it.each([
    { checks: 'Bound INVARIANT Small PROPERTY Grows', verdict: 'ok', isOneRun: true },
    { checks: 'Bound INVARIANT Bound', verdict: 'violation', isOneRun: false },
    { checks: 'Bound PROPERTY StaysSmall', verdict: 'violation', isOneRun: false },
    { checks: 'Bound PROPERTY Arrives', verdict: 'violation', isOneRun: false },
    { checks: 'Bound PROPERTY Returns', verdict: 'ok', isOneRun: false },
    { checks: 'Tight INVARIANT Small', verdict: 'ok', isOneRun: false },
    { checks: 'Mistyped CHECK_DEADLOCK FALSE', verdict: 'error', isOneRun: false },
  ])('has the verdict and the counts of $checks', async ({ checks, verdict, isOneRun }) => {
    const module = await writeModule('Climb', body);
    const cfg = `CONSTANT Deep = True\nINIT Init\nNEXT Next\nCONSTRAINT ${checks}\n`;
    const options = { module, cfg, timeoutMs: 300_000, memoryMb: 256, tiny: true };
    const { model } = await prepareModel(options, 'replay');
    const { distinct, generated, depth, initial } = (await checkWithoutGraph(model!, options)).tlc;

    const { tlc, graph } = await replayGraphOfModel(model!, options);
    expect(tlc).toMatchObject({ verdict, distinct, generated, depth, initial });
    expect(tlc.command.includes('-dump')).toBe(isOneRun);
    if (verdict === 'ok') expect(graph!.nodeCount).toBeGreaterThan(distinct);
    else expect(graph).toBeUndefined();
  });
});
