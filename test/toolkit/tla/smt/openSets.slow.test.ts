// Tests that a proof for any constants is true of every instance in which Bisim's own evaluator (the
// engine) checks it, including instances whose sets overlap, are empty or contain the spec's literals.
import { afterEach, describe, expect, it, vi } from 'vitest';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import { ite, atMost } from '../../../../conformance/tla/smt/logic/operators.ts';
import { integer } from '../../../../conformance/tla/smt/logic/expr.ts';
import { Counting } from '../../../../conformance/tla/smt/symbolic/counting.ts';
import { Atoms } from '../../../../conformance/tla/smt/symbolic/atoms.ts';
import { Untranslatable } from '../../../../conformance/tla/smt/translation.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';
import {
  catchUntranslatable,
  parse,
  programOf,
  proofResult,
  seeds,
  solverForTests,
  Tally,
  translationOf,
  tryEvaluate,
  type ParsedModule,
} from './harness.ts';
import {
  atomOrder,
  generateSpecs,
  header,
  instances,
  instancesOfOtherKinds,
  openConstants,
  sample,
  type OpenSetSpec,
} from './openSetSpecs.ts';
import { isLong } from '../../../tier.ts';

const { writeModule } = createSpecFolder();
const check = await solverForTests(50_000);

interface Attempt {
  readonly result: 'proved' | 'failed' | 'unknown' | 'refused' | 'crashed';
  /** Whether the claim assumes nothing beyond the spec's ASSUMEs. */
  readonly assumesNothing: boolean;
}

async function attemptProof(module: ParsedModule, { cfg }: OpenSetSpec): Promise<Attempt> {
  const translation = catchUntranslatable(() =>
    translationOf(module, `${cfg} ${sample}`, openConstants),
  );
  if (translation instanceof Untranslatable) return { result: 'refused', assumesNothing: false };
  const result = await proofResult(translation, check);
  return {
    result: result === 'proved' || result === 'unknown' ? result : 'failed',
    assumesNothing: translation.assumed.length === 0,
  };
}

/** Returns the first instance that satisfies the ASSUMEs and violates the claim. */
async function findViolation(
  module: ParsedModule,
  { cfg }: OpenSetSpec,
  { assumesNothing }: Attempt,
  tally: Tally,
): Promise<string | undefined> {
  for (const instance of [...instances, ...(assumesNothing ? instancesOfOtherKinds : [])]) {
    const program = await programOf(module, `${cfg} ${instance}`, atomOrder);
    if (!tryEvaluate(() => program.assumptions.every(({ holds }) => holds()))) continue;
    const verdict = tryEvaluate(() => explore(program, { checkDeadlock: false }).verdict);
    tally.add(`instances ${verdict ?? 'error'}`);
    // The engine refuses to compare an integer with a string, whose result TLA+ leaves open.
    const isUndefined = verdict === undefined && assumesNothing && instances.includes(instance);
    if (verdict === 'violated' || isUndefined) return instance;
  }
  return undefined;
}

describe.skipIf(!hasJava).each(seeds(4))(
  'generated specs with open sets, BISIM_SEED=%i',
  async (seed) => {
    const specs = await generateSpecs(seed, isLong ? 250 : 40);
    const violatedSpecs: OpenSetSpec[] = [];
    let module: ParsedModule;
    afterEach(() => vi.restoreAllMocks());

    it('are proved only if no instance violates them', { timeout: 900_000 }, async () => {
      const text = [header, ...specs.map(({ definitions }) => definitions)].join('\n');
      module = await parse(await writeModule('OpenSets', text));
      const tally = new Tally();
      for (const spec of specs) {
        const attempt = await attemptProof(module, spec).catch((error: unknown) => {
          expect.soft(error, `${spec.definitions}\n${spec.cfg}\n`).toBeUndefined();
          return { result: 'crashed', assumesNothing: false } as const;
        });
        const { result } = attempt;
        const violation = await findViolation(module, spec, attempt, tally);
        tally.add(`${violation === undefined ? 'safe' : 'violated'} ${result}`);
        if (violation === undefined) continue;
        if (result !== 'crashed') violatedSpecs.push(spec);
        expect.soft(result, `${spec.definitions}\n${spec.cfg} ${violation}\n`).not.toBe('proved');
      }
      if (isLong) console.log(JSON.stringify(tally.counts));
      expect(violatedSpecs.length).toBeGreaterThan(specs.length / 4);
      expect(tally.countOf('safe proved')).toBeGreaterThan(specs.length / 5);
    });

    async function hasFalseProof(): Promise<boolean> {
      for (const spec of violatedSpecs)
        if ((await attemptProof(module, spec)).result === 'proved') return true;
      return false;
    }

    it('expose a translation that keeps open sets disjoint', async () => {
      vi.spyOn(Atoms.prototype, 'refine').mockReturnValue(undefined);
      expect(await hasFalseProof()).toBe(true);
    }, 900_000);

    it(
      'expose the false lemma that every set has an element to count',
      { tags: 'full', timeout: 900_000 },
      async () => {
        const cardinality = Counting.prototype.cardinality;
        vi.spyOn(Counting.prototype, 'cardinality').mockImplementation(function (
          this: Counting,
          set,
        ) {
          const count = cardinality.call(this, set);
          return ite(atMost(count, integer(0)), integer(1), count);
        });
        expect(await hasFalseProof()).toBe(true);
      },
    );
  },
);
