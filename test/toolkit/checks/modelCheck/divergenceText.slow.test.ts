/**
 * Tests locating the expression at which Bisim's own evaluator (the engine) and TLC diverge. To
 * provoke a divergence, the engine's cfg overrides definitions with values that differ from those
 * in TLC's cfg. The spec itself never changes, so it is parsed only once.
 */
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import { divergenceInGraph } from '../../../../conformance/tla/transitions/divergence.ts';
import { runYielding } from '../../../../conformance/tla/engine/runYielding.ts';
import type { StateGraph } from '../../../../conformance/tla/graph/graph.ts';
import {
  describeDivergence,
  type TlcFinding,
} from '../../../../conformance/checks/modelCheck/divergence.ts';
import { searchWithOutput } from '../../../../conformance/checks/modelCheck/tlcSearch.ts';
import { runTlc } from '../../../../conformance/tla/tlc/run.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule, folder } = createSpecFolder();

const counterModule = String.raw`EXTENDS Naturals
VARIABLE n
First == 0  Last == 4  More == 0  Small == 9  Bound == 9  Rise == 2
ASSUME Rise > 0
Init == n = First
Step(by) ==
  /\ n < Last
  /\ n' = n + by + More
Next == \E by \in {1, 2} : Step(by)
SmallInv == n < Small
Bounded == n < Bound
SlowProp == [][n' <= n + Rise]_n`;

const module = join(folder, 'Counter.tla');
const limits = { timeoutMs: 60_000, memoryMb: 512, signal: new AbortController().signal };
const cfgOf = (constants: string): string =>
  `INIT Init NEXT Next INVARIANT SmallInv PROPERTY SlowProp CONSTRAINT Bounded CONSTANTS ${constants}`;
const requestFor = (constants: string) => ({
  ...limits,
  module,
  cfg: cfgOf(constants),
  // Tunes the JVM for a short run.
  tiny: true,
});
const programOf = (constants: string) =>
  loadProgram({ module, cfgText: cfgOf(constants), explainsSteps: true });

async function divergenceFor(
  engineConstants: string,
  tlcResult: TlcFinding,
  checkDeadlock = false,
): Promise<string> {
  const program = await programOf(engineConstants);
  const explored = explore(program, { checkDeadlock });
  return describeDivergence(() => ({ program, explored }), tlcResult, requestFor(engineConstants));
}

describe.skipIf(!hasJava)('a divergence between the engine and TLC', () => {
  beforeAll(() => writeModule('Counter', counterModule).then(() => undefined));

  describe('is located along a counterexample', () => {
    let tlcResult: TlcFinding;
    beforeAll(async () => {
      tlcResult = await runTlc(requestFor('Small = 4'));
    });

    it.each([
      [
        'Small = 4 Last = 2',
        ':8:6, `n < Last`: TLC takes this step, the engine rejects it as a step of Step(2).\n  from n = 2\n  to n = 4',
      ],
      ['Small = 4 More = 5', ":9:6, `n' = n + by + More`: TLC takes this step"],
      ['Small = 4 First = 1', ':6:1, `Init == n = First`: TLC begins in this state'],
      ['Small = 5', ':11:13, `n < Small`: TLC finds SmallInv false, the engine does not'],
      ['Small = 2', ':11:13, `n < Small`: the engine finds SmallInv false, TLC does not'],
      ['Small = 4 Bound = 2', ':12:12, `n < Bound`: the engine finds Bounded false'],
      ['Small = 4 Rise = 1', ":13:15, `[n' <= n + Rise]_n`: the engine finds SlowProp false"],
      ['Small = 4 Rise = 0', ':5:8, `Rise > 0`: the engine finds this ASSUME false'],
    ])('with %s', async (constants, text) => {
      expect(await divergenceFor(constants, tlcResult)).toContain(
        `They diverge at Counter.tla${text}`,
      );
    });

    it('but not if both use the same constants', async () => {
      expect(await divergenceFor('Small = 4', tlcResult)).toMatch(
        /^No diverging expression was found/,
      );
    });
  });

  it('is located at the action that leaves a state which TLC reports as a deadlock', async () => {
    expect(await divergenceFor('Last = 5', await runTlc(requestFor('Last = 4')))).toMatch(
      /^They diverge at Counter.tla:7:1, .*: the engine takes this step of Step\([12]\).*\n {2}from n = 4/,
    );
  });

  describe('is located in a state graph', () => {
    let graph: StateGraph;
    beforeAll(async () => {
      graph = (await searchWithOutput({ ...requestFor('Bound = 5'), deadlock: false })).graph!;
    });

    it.each([
      ['Bound = 5 Last = 3', 8, 'TLC takes this step, the engine rejects it as a step of Step(1)'],
      ['Bound = 6', 7, 'the engine takes this step of Step(2) within Bounded, TLC does not'],
      ['Bound = 4', 12, 'the engine finds Bounded false, TLC does not'],
      ['Bound = 5 Small = 3', 11, 'the engine finds SmallInv false, TLC does not'],
      ['Bound = 5', undefined, undefined],
    ])('with %s', async (constants, line, description) => {
      const divergence = await runYielding(
        divergenceInGraph(await programOf(constants), graph),
        limits,
      );
      expect([divergence?.at?.line, divergence?.description]).toEqual([line, description]);
    });
  });

  it('is located at the expression that the engine finds false, if the graph is too large to dump', async () => {
    const tlcResult = { verdict: 'ok', distinct: 1_000_000 };
    expect(await divergenceFor('Small = 3', tlcResult)).toMatch(
      /:11:13, .*the engine finds SmallInv false/,
    );
    expect(await divergenceFor('Last = 4', tlcResult, true)).toMatch(
      /:10:9, .*finds no step.*\n {2}in n = 4/,
    );
    expect(await divergenceFor('Last = 4', tlcResult)).toMatch(
      /up to 200,000 states: try smaller constants/,
    );
  });
});
