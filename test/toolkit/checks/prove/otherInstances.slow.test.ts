/** A proof settles for a fixed constant only after it has tried other values, and then has a gap. */
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { loadInput } from '../../../../conformance/checks/prove/loadInput.ts';
import { prove } from '../../../../conformance/checks/prove/prove.ts';
import type { ProofRequest } from '../../../../conformance/checks/prove/request.ts';
import { openSolver } from '../../../../conformance/checks/prove/solver/solver.ts';
import { proveOutcome } from '../../../../conformance/report/outcomes/proveOutcome.ts';
import type { ProveReport } from '../../../../conformance/results/schemas/proveReport.ts';
import { hasJava } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';

// No ASSUME calls Node finite, and Twice recurs on Limit, so neither can be generalized.
const project = new ToyProject({
  'Sizes.tla': String.raw`---- MODULE Sizes ----
EXTENDS Naturals, FiniteSets
CONSTANTS Node, Limit
ASSUME Limit \in Nat /\ Limit # 3
VARIABLES up, spare
Init == up = {} /\ spare = FALSE
Next == \E n \in Node : up' = up \cup {n} /\ UNCHANGED spare
TypeOK == up \subseteq Node /\ spare \in BOOLEAN
RECURSIVE Twice(_)
Twice(n) == IF n = 0 THEN 0 ELSE 2 + Twice(n - 1)
Few == Cardinality(up) < 8
FewSpare == spare => Few
NotSix == Twice(Limit) = 6 => up = {}
NotTwelve == Twice(Limit) = 12 => up = {}
Always == up = up
Three == {"a", "b", "c"}
====`,
  'Sizes.cfg': 'INIT Init NEXT Next CONSTANTS Node <- Three Limit = 2',
});
const files = { spec: join(project.root, 'Sizes.tla'), cfg: join(project.root, 'Sizes.cfg') };
const solver = await openSolver();
afterAll(() => {
  solver.close();
  project.remove();
});

async function proveLemma(name: string, more: Partial<ProofRequest> = {}): Promise<ProveReport> {
  const input = await loadInput({ module: files.spec }, files.cfg);
  const request = { ...input, invariants: ['TypeOK', name], properties: [], scope: { fixed: [] } };
  const { report } = await prove({ ...request, mayFixCountedSets: true, ...more }, { solver });
  return proveOutcome(files, report).report as ProveReport;
}

describe.skipIf(!hasJava)('a constant that has to stay fixed', { timeout: 120_000 }, () => {
  it.each([
    ['Few', 'Node', expect.stringMatching(/^\{([^,]+,){7}[^,]+\}$/) as string],
    ['NotTwelve', 'Limit', '6'],
  ])(
    'does not hide that %s is false for another %s',
    { tags: 'full' },
    async (lemma, constant, value) => {
      const { exitCode, obligations } = await proveLemma(lemma);
      expect(exitCode).toBe(1);
      expect(obligations.find(({ status }) => status === 'refuted')).toMatchObject({
        counterexample: { reachability: 'reachable', constants: { [constant]: value } },
        chosenConstants: expect.arrayContaining([constant]) as string[],
      });
    },
  );

  it('is a gap, and takes only values that the assumptions allow', async () => {
    const { exitCode, gaps, otherInstances } = await proveLemma('NotSix');
    expect([exitCode, gaps]).toMatchObject([0, [{ id: 'fixed-constant', name: 'Limit' }]]);
    expect(otherInstances?.map(({ constants }) => constants['Limit']).join()).toBe('1,4,5,6,7,8');
  });

  it('has a further gap if another value has only a counterexample to induction', async () => {
    const { exitCode, gaps } = await proveLemma('FewSpare');
    expect(exitCode).toBe(0);
    expect(gaps?.map(({ id }) => id)).toEqual(['fixed-constant', 'fixed-constant']);
  });
});

it.skipIf(!hasJava)(
  'accepts constants that the user fixes, but not a trivial property',
  async () => {
    const { gaps } = await proveLemma('Few', { scope: { any: ['Limit'] }, properties: ['Always'] });
    expect(gaps?.map(({ id, name, accepted }) => [id, name, accepted !== undefined])).toEqual([
      ['ineffective-formula', 'Always', false],
      ['fixed-constant', 'Node', true],
    ]);
  },
);
