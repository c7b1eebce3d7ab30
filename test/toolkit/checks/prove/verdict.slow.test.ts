// Tests the verdicts and reports of inductive proofs, on a token bucket spec. The exit code is 0 if
// the proof succeeds, 1 if it is refuted and 4 if it is inconclusive.

import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { loadInput } from '../../../../conformance/checks/prove/loadInput.ts';
import { outcomeText } from '../../../../conformance/report/text/outcomeText.ts';
import { prove } from '../../../../conformance/checks/prove/prove.ts';
import type { ProofRequest } from '../../../../conformance/checks/prove/request.ts';
import type { ProofTools } from '../../../../conformance/checks/prove/run.ts';
import { openSolver } from '../../../../conformance/checks/prove/solver/solver.ts';
import { specGaps } from '../../../../conformance/checks/prove/specGaps.ts';
import { proveOutcome } from '../../../../conformance/report/outcomes/proveOutcome.ts';
import {
  proveReportSchema,
  type ProveReport,
} from '../../../../conformance/results/schemas/proveReport.ts';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import { hasJava } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';
import { bucketCfg, bucketSpec } from './bucketSpec.ts';

const project = new ToyProject({ 'Bucket.tla': bucketSpec });
const solver = await openSolver();
const cache = new Cache({ folder: project.cache });
afterAll(() => {
  solver.close();
  project.remove();
});

/** Runs a proof, and checks that its reports agree. */
async function outcomeOf(
  request: Partial<ProofRequest>,
  cfg = bucketCfg(),
  tools: Partial<ProofTools> = {},
): Promise<{ report: ProveReport; text: string }> {
  project.write({ 'Bucket.cfg': cfg });
  const files = { spec: join(project.root, 'Bucket.tla'), cfg: join(project.root, 'Bucket.cfg') };
  const input = await loadInput({ module: files.spec }, files.cfg);
  // A scope lists either the constants that keep their cfg values (`fixed`) or those that are
  // arbitrary (`any`).
  const defaults = { invariants: ['Inv'], properties: ['Bounded'], scope: { fixed: [] } };
  const whole = { ...input, ...defaults, ...request };
  const proof = await prove(whole, { solver, cache, ...tools });
  const outcome = proveOutcome(files, proof.report, {
    sourceGaps: specGaps(whole, proof.report),
    hasPropertyFlag: request.properties !== undefined,
  });
  const { report, cases } = outcome;
  expect(proveReportSchema.parse(report)).toEqual(report);
  expect(cases.every(({ verdict }) => verdict === 'passed')).toBe(proof.verdict === 'proved');
  return { report: report as ProveReport, text: outcomeText(outcome, true) };
}

const proveAndReport = async (...args: Parameters<typeof outcomeOf>): Promise<string> =>
  (await outcomeOf(...args)).text;

const idsWith = ({ obligations }: ProveReport, wanted: string): string[] =>
  obligations.filter(({ status }) => status === wanted).map(({ id }) => id);

describe.skipIf(!hasJava)('a successful proof', () => {
  it(
    'covers all constants, and lists the cfg entries that it ignores',
    { tags: 'full' },
    async () => {
      const text = await proveAndReport(
        {},
        bucketCfg({ extraEntries: 'CONSTRAINT Small PROPERTY Drains' }),
      );
      expect(text).toContain(
        'ok: proved that Inv is inductive and implies Bounded for any Capacity, Clients that ASSUME allows',
      );
      expect(text).toMatch(/Not used +CONSTRAINT Small[^]*\[unproved-property\] .*PROPERTY Drains/);
      expect(await proveAndReport({})).toContain('cached (exit 0)');
    },
  );

  it('names a constant that had to keep its cfg value, and is inconclusive if that constant must be arbitrary', async () => {
    const invariants = ['Inv', 'FewServed'];
    expect(await proveAndReport({ invariants })).toMatch(
      /Clients +fixed: \{a, b\} .*Bucket.tla:18:.*IsFiniteSet\(Clients\)[^]*\nok: proved .*for any Capacity that ASSUME allows, with Clients fixed;/,
    );
    expect(await proveAndReport({ invariants, scope: { any: ['Clients'] } })).toContain('(exit 4)');
  });

  it(
    'fixes a counted set if the proof for any size is undecided, unless the set must be arbitrary',
    { tags: 'full' },
    async () => {
      project.write({
        'Pairs.tla': String.raw`---- MODULE Pairs ----
EXTENDS Naturals, FiniteSets
CONSTANTS Node, Limit
ASSUME IsFiniteSet(Node) /\ Limit \in Nat
VARIABLE links
Init == links = {}
Next == \E link \in Node \X Node : links' = links \cup {link}
Inv == links \subseteq Node \X Node /\ Cardinality(links) <= Cardinality(Node) * Cardinality(Node)
====`,
        'Pairs.cfg': 'INIT Init NEXT Next CONSTANTS Node = {a, b} Limit = 1',
      });
      const module = join(project.root, 'Pairs.tla');
      const input = await loadInput({ module }, join(project.root, 'Pairs.cfg'));
      const request = { ...input, invariants: ['Inv'], properties: [], rlimit: 200_000 };
      const proveFor = (scope: ProofRequest['scope']) =>
        prove({ ...request, scope, mayFixCountedSets: true }, { solver, cache });
      const { verdict, scope, report } = await proveFor({ fixed: [] });
      expect([verdict, scope?.open]).toEqual(['proved', ['Limit']]);
      expect(report.constants[0]?.reason).toBe('counting it for any size is inconclusive');
      expect(report.otherInstances).toHaveLength(7);
      expect((await proveFor({ any: ['Node'] })).verdict).toBe('undecided');
    },
  );

  it('shows that two Byzantine quorums share a correct node', async () => {
    project.write({
      'Echo.tla': String.raw`---- MODULE Echo ----
EXTENDS Naturals, FiniteSets
CONSTANTS Node, Faulty, Value, F
ASSUME /\ IsFiniteSet(Node) /\ Faulty \subseteq Node /\ F \in Nat
       /\ Cardinality(Node) > 3 * F /\ Cardinality(Faulty) <= F
VARIABLE echoed
Init == echoed = [v \in Value |-> {}]
Next == \E v \in Value, n \in Node : /\ n \in Faulty \/ \A w \in Value : n \notin echoed[w]
                                     /\ echoed' = [echoed EXCEPT ![v] = @ \cup {n}]
Inv == /\ echoed \in [Value -> SUBSET Node]
       /\ \A n \in Node \ Faulty, v, w \in Value : n \in echoed[v] \cap echoed[w] => v = w
IsBacked(v) == Cardinality(echoed[v]) >= Cardinality(Node) - F
Agreement == \A v, w \in Value : IsBacked(v) /\ IsBacked(w) => v = w
====`,
      'Echo.cfg':
        'INIT Init NEXT Next CONSTANTS Node = {a, b, c, d} Faulty = {d} Value = {x, y} F = 1',
    });
    const input = await loadInput(
      { module: join(project.root, 'Echo.tla') },
      join(project.root, 'Echo.cfg'),
    );
    const request = {
      ...input,
      invariants: ['Inv'],
      properties: ['Agreement'],
      skipInstance: true,
    };
    const scope = { any: ['Node', 'Faulty', 'Value', 'F'] };
    expect((await prove({ ...request, scope }, { solver, cache })).verdict).toBe('proved');
  });

  it('has a gap for an action that is never enabled', async () => {
    expect(await proveAndReport({}, bucketCfg({ next: 'NextOrOverflow' }))).toMatch(
      /\[action-never-taken\] .*Overflow is never enabled[^]*exit 0/,
    );
  });

  it.each([false, true])(
    'has a gap if the assumptions exclude the cfg’s constants (skipInstance: %s)',
    async (skipInstance) => {
      expect(await proveAndReport({ skipInstance }, bucketCfg({ capacity: 0 }))).toMatch(
        /\[cfg-outside-proof\] .*violate an ASSUME/,
      );
    },
  );

  it('claims inductiveness only together with the type invariant that it added', async () => {
    expect(await proveAndReport({ invariants: ['Conserved'] })).toContain(
      'TypeOK /\\ Conserved is inductive',
    );
  });

  it('keeps a cfg override that does not merely bound the model', async () => {
    const text = await proveAndReport({}, bucketCfg({ extraEntries: 'Bounded <- Small' }));
    expect(text).toMatch(/Bounded +fixed: Small[^]*exit 1/);
  });

  it('is inconclusive if a counterexample exists only with the cfg’s override', async () => {
    const text = await proveAndReport(
      { scope: { any: ['Count'] } },
      bucketCfg({ extraEntries: 'Count <- Bit' }),
    );
    expect(text).toMatch(/\[cfg-outside-proof\] .*not with the cfg’s overrides[^]*exit 4/);
  });
});

describe.skipIf(!hasJava)('a refuted proof', () => {
  it('prefers a counterexample with the constants of the cfg', async () => {
    const text = await proveAndReport({ invariants: ['Weak'] });
    expect(text).toMatch(/Refill does not preserve Bounded[^]*Capacity = 3[^]*exit 1/);
    expect(text).not.toContain('ASSUME');
  });

  it('finds a bug that needs larger constants, and says how to exclude them', async () => {
    const properties = ['Small'];
    expect(await proveAndReport({ properties })).toMatch(
      /Capacity = \d{4}[^]*ASSUME or pass --fixed Capacity[^]*exit 1/,
    );
    expect(await proveAndReport({ properties, scope: { fixed: ['Capacity'] } })).toContain(
      '(exit 0)',
    );
  });

  it('reports an undefined expression', async () => {
    expect(await proveAndReport({}, bucketCfg({ next: 'Outside' }))).toMatch(
      /Outside is not always defined[^]*exit 1/,
    );
  });
});

describe.skipIf(!hasJava)('the short model check', () => {
  /** Makes the solver answer `unknown` instead of `hidden`. */
  function withoutAnswers(...hidden: string[]): Partial<ProofTools> {
    const check = solver.check.bind(solver);
    const spy = vi.spyOn(solver, 'check').mockImplementation(async (script, settings) => {
      const answer = await check(script, settings);
      return hidden.includes(answer) ? 'unknown' : answer;
    });
    onTestFinished(() => spy.mockRestore());
    return { cache: undefined };
  }

  it.each<[Partial<ProofRequest>, string, string[]]>([
    [{ invariants: ['Inv', 'Thrifty'] }, 'consecution/Take/Thrifty', ['Take', 'Take', 'Take']],
    [
      { invariants: ['Inv', 'Thrifty'], focus: 'Thrifty' },
      'consecution/Take/Thrifty',
      ['Take', 'Take', 'Take'],
    ],
    [{ lemmas: ['Thrifty'], skipInstance: true }, 'implication//Thrifty', ['Take', 'Take', 'Take']],
    [{ properties: ['Monotone'] }, 'implication/Refill/Monotone', ['Take', 'Refill']],
    [{ properties: ['Empty'] }, 'implication/Init/Empty', []],
  ])(
    'refutes %j with a shortest behaviour, although the solver finds no model',
    async (request, id, actions) => {
      const { report } = await outcomeOf(request, bucketCfg(), withoutAnswers('sat'));
      expect([report.exitCode, idsWith(report, 'refuted')]).toEqual([1, [id]]);
      const { reachability, steps } = report.obligations.find(
        (each) => each.id === id,
      )!.counterexample!;
      expect([reachability, steps[0]!.state['tokens']]).toEqual(['reachable', '3']);
      expect(steps.slice(1).map(({ action }) => action)).toEqual(actions);
    },
  );

  it('shows that a proof is not vacuous, and vouches only for the actions that it took', async () => {
    const { report } = await outcomeOf(
      { skipInstance: true, rlimit: 200_000 },
      bucketCfg({ next: 'NextOrOverflow' }),
      withoutAnswers('sat'),
    );
    const witnessed = report.satisfiability.filter(({ isFromModelCheck }) => isFromModelCheck);
    expect(report.result).toBe('proved');
    expect(witnessed.map(({ name }) => name)).toEqual(
      expect.arrayContaining(['ASSUME', 'Init', 'Inv', 'Take']),
    );
    expect(report.gaps).toMatchObject([{ name: 'Overflow' }]);
  });

  it('vouches for nothing if the cfg violates an assumption', async () => {
    const request = { skipInstance: true, rlimit: 200_000 };
    const { report } = await outcomeOf(request, bucketCfg({ capacity: 0 }), withoutAnswers('sat'));
    expect([report.result, report.problems[0]?.kind]).toEqual(['undecided', 'vacuous']);
  });
});

describe.skipIf(!hasJava)('an intermediate lemma', () => {
  it('is proved once, also if it is a property, and is no part of the invariant', async () => {
    const { report } = await outcomeOf({ lemmas: ['Bounded', 'Conserved'] });
    expect(report).toMatchObject({
      result: 'proved',
      invariants: ['Inv'],
      lemmas: ['TypeOK', 'Conserved'],
      intermediateLemmas: ['Bounded'],
    });
    const ids = report.obligations.filter(({ goal }) => goal === 'Bounded').map(({ id }) => id);
    expect(ids).toEqual(['implication//Bounded']);
  });

  it.each([
    [['Small', 'AlsoSmall'], 'Small'],
    [['AlsoSmall', 'Small'], 'AlsoSmall'],
    [['Both'], 'Both!2'],
    [['Partial'], 'Partial'],
  ])(
    'among %j is refuted if it does not follow from those before it',
    { tags: 'full' },
    async (lemmas, name) => {
      const { report } = await outcomeOf({ lemmas, properties: ['Small'] });
      expect([report.exitCode, idsWith(report, 'refuted')]).toEqual([1, [`implication//${name}`]]);
    },
  );

  it('is a hypothesis of the steps, which then prove nothing unless it holds', async () => {
    const { report } = await outcomeOf({
      invariants: ['Weak'],
      lemmas: ['Conserved'],
      skipInstance: true,
    });
    expect(idsWith(report, 'proved')).toContain('consecution/Refill/Bounded');
    expect([report.result, idsWith(report, 'refuted')]).toEqual([
      'refuted',
      ['implication//Conserved'],
    ]);
  });

  it('is not assumed of the next state', async () => {
    const { report } = await outcomeOf({
      invariants: ['TypeOK', 'Small'],
      lemmas: ['AlsoSmall'],
      properties: [],
    });
    expect(idsWith(report, 'refuted')).toContain('consecution/Refill/Small');
  });
});

describe.skipIf(!hasJava)('a timeout', () => {
  it('leaves a gap for each action that a finished proof had not yet shown to be enabled', async () => {
    const controller = new AbortController();
    const { report } = await outcomeOf({ skipInstance: true }, bucketCfg(), {
      signal: controller.signal,
      onProgress({ activity }) {
        if (activity.endsWith('satisfy Take'))
          controller.abort(new DOMException('', 'TimeoutError'));
      },
    });
    expect(report).toMatchObject({
      result: 'proved',
      gaps: [{ id: 'action-never-taken', name: 'Take' }],
    });
  });

  it.each([true, false])(
    'names what is open, and agrees with the progress (skipInstance: %s)',
    async (skipInstance) => {
      const controller = new AbortController();
      const counts: number[] = [];
      const { report, text } = await outcomeOf({ skipInstance }, bucketCfg(), {
        signal: controller.signal,
        onProgress({ proved, activity }) {
          counts.push(proved);
          if (activity.includes('Take preserves Conserved'))
            controller.abort(new DOMException('', 'TimeoutError'));
        },
      });
      expect(counts.at(-1)).toBe(idsWith(report, 'proved').length);
      expect(report.problems).toMatchObject([
        { kind: 'timeout', open: idsWith(report, 'skipped') },
      ]);
      expect(report.problems[0]!.open).toContain('implication//Bounded');
      expect(text).toContain('not yet tried for the invariant: Bounded');
    },
  );
});

describe.skipIf(!hasJava)('nothing is proved', () => {
  it.each<[string, Partial<ProofRequest>, Parameters<typeof bucketCfg>[0], RegExp]>([
    [
      'false assumptions',
      { scope: { any: [] } },
      { capacity: 0 },
      /Bucket.tla:4:.*no constants that satisfy/,
    ],
    ['no initial state', {}, { init: 'NoInit' }, /Bucket.tla:26:.*no initial states/],
    ['no enabled action', {}, { next: 'Overflow' }, /no enabled actions/],
    ['recursion', { properties: ['Recursive'] }, {}, /Bucket.tla:2\d:.*Sum/],
    ['a low resource limit', { rlimit: 1 }, {}, /--rlimit/],
    [
      'a model beyond the engine’s integers',
      { properties: ['Fits'], scope: { any: ['Capacity'] } },
      {},
      /not confirmed by the engine/,
    ],
    ['only some obligations tried', { focus: 'Conserved' }, {}, /skipped/],
  ])('with %s', { tags: 'full' }, async (_, request, cfg, reason) => {
    const text = await proveAndReport(request, bucketCfg(cfg));
    expect(text).toMatch(reason);
    expect(text).toContain('(exit 4)');
  });

  it.each([
    [bucketCfg({ next: 'Typo' }), 'NEXT names Typo'],
    ['SPECIFICATION Typo', 'SPECIFICATION names Typo'],
    ['INIT Init NEXT Next', 'gives no value to Capacity, Clients'],
  ])('with invalid cfg %#', async (cfg, message) => {
    await expect(proveAndReport({}, cfg)).rejects.toThrow(message);
  });

  it('if the property holds only for small sets', async () => {
    expect(await proveAndReport({ properties: ['NotFive'] })).toMatch(/exit [14]/);
  });

  it('after a timeout, even if only the satisfiability checks remain', async () => {
    const controller = new AbortController();
    const text = await proveAndReport({ skipInstance: true }, bucketCfg(), {
      signal: controller.signal,
      onProgress({ proved, total }) {
        if (proved === total) controller.abort(new DOMException('', 'TimeoutError'));
      },
    });
    expect(text).toMatch(/the time limit was reached[^]*exit 4/);
  });

  it.each<[Partial<ProofRequest>, string]>([
    [{ invariants: ['Typo'] }, 'Bucket does not define "Typo"'],
    [{ invariants: ['Refill'] }, 'Refill is not a state predicate'],
    [{ lemmas: ['Typo'] }, 'Bucket does not define "Typo"'],
    [{ lemmas: ['Refill'] }, 'Refill is not a state predicate'],
    [{ lemmas: ['Drains'] }, 'Drains is not a state predicate'],
    [{ properties: ['Sum'] }, 'Sum takes arguments'],
    [{ scope: { fixed: ['Typo'] } }, '"Typo" is not a constant'],
    // `uses` maps a proof obligation to the lemmas to try first as hypotheses.
    [{ uses: { 'Typo/Conserved': [] } }, '"Typo" is not an action'],
    [{ uses: { Conserved: ['Bounded'] } }, '"Bounded" is not a lemma'],
  ])('with %j', async (request, message) => {
    await expect(proveAndReport(request)).rejects.toThrow(message);
  });
});
