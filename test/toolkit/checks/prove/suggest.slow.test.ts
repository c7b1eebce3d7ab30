// Tests the search for lemmas that make an invariant inductive. The search conjectures lemmas from
// the reachable states, and revises them after each counterexample.

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { orderRules } from '../../../../conformance/tla/engine/readProgram.ts';
import { runYielding } from '../../../../conformance/tla/engine/runYielding.ts';
import { prove } from '../../../../conformance/checks/prove/prove.ts';
import type { ProofRequest } from '../../../../conformance/checks/prove/request.ts';
import { openSolver, type Solver } from '../../../../conformance/checks/prove/solver/solver.ts';
import { collectAtoms } from '../../../../conformance/checks/prove/suggest/atoms.ts';
import { hasBit, hittingSets } from '../../../../conformance/checks/prove/suggest/learner.ts';
import { LemmaSearch } from '../../../../conformance/checks/prove/suggest/lemmaSearch.ts';
import { suggest } from '../../../../conformance/checks/prove/suggest/suggest.ts';
import { atRoot } from '../../../../conformance/checks/prove/suggest/terms.ts';
import { withDefinitions } from '../../../../conformance/tla/modules/withDefinitions.ts';
import { suggestionText } from '../../../../conformance/report/text/proofText.ts';
import { Random } from '../../../../conformance/base/runtime/random.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { contentKey } from '../../../../conformance/tla/spec/contentKey.ts';
import { loadSyntax } from '../../../../conformance/tla/spec/loadSpec.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

const limits = { timeoutMs: 60_000, memoryMb: 512, signal: new AbortController().signal };

const formulas = String.raw`x - (y - 1) >= (x * 2) % 3
(x = 1 \/ y # 2) /\ ~(x < -y) => (\E i, j \in 1 .. x : i = j)
{(i \in {1}) : i \in {j \in 1 .. 2 : j > x}} \subseteq BOOLEAN
[a |-> <<x, "\"">>].a[1] = (IF x = 0 THEN 1 ELSE 2)
\A <<i, j>> \in {1} \X (DOMAIN <<y>>) : {i} \in SUBSET ({j} \ {x})`.split('\n');

const spec = String.raw`
EXTENDS Integers
CONSTANT Max
VARIABLES x, y
TypeOK == x \in Nat /\ y \in Nat
Init == x = 0 /\ y = 0
Lemma1 == x # 3
Follow == (x < Max /\ x' = x + 1 /\ y' = y) \/ (y # x /\ y' = y + 1 /\ x' = x)
Bounded == y <= Max
Behind == [][y' > y => y < x]_y
Double == x' = x + 1 /\ y' = y + 2
Related == x = 1000 => y = 2000
${formulas.map((text, i) => `F${i} == ${text}`).join('\n')}`;

const sizesSpec = String.raw`
EXTENDS Integers, FiniteSets
CONSTANTS Token, Pair, Ids, Fixed
ASSUME Cardinality(Pair) = 2
ASSUME \A n \in Nat : n + Fixed > 0
VARIABLE held
TypeOK == held \subseteq Token
Init == held = {}
Next == \E t \in Token : held' = {t}
Safe == Cardinality(held) <= 1
Guarded == \E s \in SUBSET Token : s = held /\ Cardinality(s) = 2
Listed == \A t \in Token, p \in Pair, i \in Ids : <<t, p, i>> \in held \X Pair \X Ids`;
const sizesCfg =
  'INIT Init NEXT Next CONSTANTS Token = {a, b} Pair = {"x", "y"} Ids = {1, 5} Fixed = 1';

describe.skipIf(!hasJava)('suggest', () => {
  let solver: Solver;
  let base: ProofRequest;

  beforeAll(async () => {
    const source = { module: await writeModule('Counters', spec) };
    const syntax = await loadSyntax(source, await contentKey(source));
    const cfg = parseCfg('INIT Init NEXT Follow CONSTANT Max = 5');
    base = {
      source,
      syntax,
      cfg,
      invariants: ['TypeOK'],
      properties: ['Bounded'],
      // `any` lists the constants that are arbitrary; the others keep their cfg values.
      scope: { any: [] },
    };
    solver = await openSolver();
  });
  afterAll(() => solver.close());

  async function suggestFor(changes: Partial<ProofRequest>, signal = new AbortController().signal) {
    const request = { ...base, ...changes };
    return suggest(request, await prove(request, { solver }), { solver, signal });
  }

  const searchFor = async (property: string, cfg = base.cfg): Promise<LemmaSearch> =>
    new LemmaSearch(
      { ...base, cfg, properties: [property] },
      await orderRules({ ...base.source, cfgText: '' }),
    );

  it(
    'completes a proof with only the needed lemmas, under unused names',
    { tags: 'full' },
    async () => {
      const found = await suggestFor({});
      expect(found).toMatchObject({ result: 'proved', states: 21, truncated: false });
      expect(found.definitions.map(({ body }) => body).sort()).toEqual([
        String.raw`TypeOK /\ Bounded /\ Lemma2 /\ Lemma3`,
        'x <= Max',
        'x >= y',
      ]);
    },
  );

  it('does not claim a proof for constants that violate the property', async () => {
    const found = await suggestFor({ scope: { any: ['Max'] } });
    // 'finite': the lemmas are proved only for the constants in the cfg.
    expect(found.result).toBe('finite');
    expect(suggestionText(found)).toContain('and in all 28 with Max = 6:');
    expect(found.detail).toContain('Bounded is false in a reachable state, with Max = -');
  });

  it('grows the open constants that the assumptions allow to grow', async () => {
    const source = { module: await writeModule('Sizes', sizesSpec) };
    const syntax = await loadSyntax(source, await contentKey(source));
    const cfg = parseCfg(sizesCfg);
    const input = { syntax, cfg, invariants: ['TypeOK'], properties: ['Safe'] };
    const search = new LemmaSearch(input, await orderRules({ ...source, cfgText: '' }));
    await runYielding(search.prepare(), limits);
    expect(await runYielding(search.enlarge(['Token', 'Pair', 'Ids']), limits)).toEqual({
      constants: { Token: '{a, b, extraToken}', Ids: '{1, 5, 6}' },
      states: 4,
      truncated: false,
    });
  });

  it('applies a guard on a subset to the state, and quantifies several parameters', async () => {
    const source = { module: await writeModule('Sizes', sizesSpec) };
    const syntax = await loadSyntax(source, await contentKey(source));
    const cfg = parseCfg(sizesCfg);
    const input = { syntax, cfg, invariants: ['TypeOK'], properties: [] };
    const { shapes, instance } = new LemmaSearch(
      input,
      await orderRules({ ...source, cfgText: '' }),
    );
    const formulas = ['Guarded', 'Listed'].map((name) => instance.evaluator.named(name));
    const texts = collectAtoms(shapes, formulas).map(({ text }) => text);
    expect(texts).toContain('Cardinality(held) = 2');
    expect(texts).toContainEqual(expect.stringMatching(/^\\E \w+ \\in Token, \w+ \\in Pair : <</));
  });

  it('never proposes a lemma that fails with larger constants', { tags: 'full' }, async () => {
    const search = await searchFor('Bounded', parseCfg('INIT Init NEXT Follow CONSTANT Max = 1'));
    await runYielding(search.prepare(), limits);
    await runYielding(search.enlarge(['Max']), limits);
    const lemmas = await runYielding(search.conjecture(), limits);
    expect(lemmas.map(({ text }) => text).sort()).toEqual(['x <= Max', 'x >= y']);
  });

  it('suggests nothing for a false property', async () => {
    expect(await suggestFor({ properties: ['Lemma1'] })).toMatchObject({
      result: 'violated',
      definitions: [],
    });
  });

  it('reports a truncated search and an incomplete result', async () => {
    const cfg = { ...base.cfg, next: 'Double' };
    const found = await suggestFor({ cfg, properties: ['Related'] });
    expect(found).toMatchObject({ result: 'incomplete', truncated: true });
    expect(suggestionText(found)).toContain('do not suffice');
  });

  it('ends quietly at the time limit, and throws when interrupted', async () => {
    const timedOutSignal = AbortSignal.abort(new DOMException('', 'TimeoutError'));
    expect(await suggestFor({}, timedOutSignal)).toMatchObject({
      result: 'incomplete',
      definitions: [],
    });
    await expect(suggestFor({}, AbortSignal.abort(new Error('Ctrl-C')))).rejects.toThrow('Ctrl-C');
  });

  it('finds the lemma that an action property needs', async () => {
    const search = await searchFor('Behind');
    await runYielding(search.prepare(), limits);
    expect(await runYielding(search.conjecture(), limits)).toMatchObject([{ text: 'x >= y' }]);
  });

  it('replaces a lemma that holds only for the constants in the cfg, even if it is refuted repeatedly', async () => {
    const search = await searchFor('Bounded', parseCfg('INIT Init NEXT Follow CONSTANT Max = 1'));
    await runYielding(search.prepare(), limits);
    const lemmas = await runYielding(search.conjecture(), limits);
    expect(lemmas.map(({ text }) => text)).toContain('x <= 1');
    const steps = ['0', '1', '2'].map((x) => ({ args: [], state: { x, y: '0' } }));
    const counterexample = {
      title: '',
      confirmed: true,
      constants: { Max: '2' },
      overrides: {},
      steps,
    };
    for (let i = 0; i < 2; i++)
      await runYielding(
        search.learn({ ...counterexample, reachability: 'reachable' }, lemmas),
        limits,
      );
    const revised = await runYielding(search.conjecture(), limits);
    expect(revised.map(({ text }) => text)).toContain('x <= Max');
  });

  it('prints formulas as they were parsed', async () => {
    const { terms } = (await searchFor('Bounded')).shapes;
    const bodies = formulas.map((_, i) => terms.evaluator.reader.named(`F${i}`)!.body);
    expect(bodies.map((body) => terms.print(terms.resolve(atRoot(body))!))).toEqual(formulas);
  });
});

it('inserts definitions at the end of the outermost module', () => {
  const head =
    '==== (*\n---- MODULE A ----\n(* (* *)\n====\n*) S == "====" \\* ====\n---- MODULE B ----\n====\n';
  const tail = '======\nnotes\n====\n';
  expect(withDefinitions(head + tail, 'L == TRUE')).toBe(`${head}\nL == TRUE\n${tail}`);
});

it('finds the same hitting sets as brute force', () => {
  // A hitting set is a set of bit positions such that every row differs from `target` in one of
  // them.
  const random = new Random(1);
  const positions = Array.from({ length: 64 }, (_, i) => i);
  const pairs = positions.flatMap((i) => positions.slice(0, i).map((j) => [i, j]));
  const randomBits = (): Int32Array => Int32Array.of(random.below(2 ** 32), random.below(2 ** 32));
  for (let count = 3; count < 30; count++) {
    const [target, rows] = [randomBits(), Array.from({ length: count }, randomBits)];
    const isHittingSet = (set: number[]): boolean =>
      rows.every((row) => set.some((i) => hasBit(row, i) !== hasBit(target, i)));
    const found = hittingSets(target, rows, 2, Infinity);
    const isCovered = (pair: number[]): boolean =>
      found.some((set) => set.every((i) => pair.includes(i)));
    expect(pairs.filter(isCovered)).toEqual(pairs.filter(isHittingSet));
  }
});
