/** Tests how bisim check handles verdicts of TLC that are known to be unreliable. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { reportedCheck } from '../../reportedCheck.ts';
import type { ModelCheckOptions } from '../../../../conformance/checks/modelCheck/checkTypes.ts';
import { simulate } from '../../../../conformance/checks/modelCheck/library.ts';
import { conclude } from '../../../../conformance/base/verdict/conclude.ts';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-verdicts-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const limits = { timeoutMs: 120_000, memoryMb: 256 };

/** Writes a module and a cfg of the same name, and checks them. */
function check(
  name: string,
  { text, cfg }: { text: string; cfg: string },
  overrides: Partial<ModelCheckOptions> = {},
): ReturnType<typeof reportedCheck> {
  const [module, cfgPath] = [join(folder, `${name}.tla`), join(folder, `${name}.cfg`)];
  writeFileSync(module, `---- MODULE ${name} ----\n${text}\n====\n`);
  writeFileSync(cfgPath, cfg);
  const files = { module, cfg: cfgPath, name, libraryPaths: [], root: folder };
  return reportedCheck(files, { ...limits, ...overrides });
}

const lampSpec = `VARIABLE lit
Init == lit = FALSE
Next == lit' \\in BOOLEAN
Spec == Init /\\ [][Next]_lit
AtMostOnce == [](lit => [](~lit => []~lit))
Switches == [][lit' # lit]_lit`;

describe.skipIf(!hasJava)('a search by several workers', () => {
  beforeAll(testJar);

  it(
    'checks temporal properties with one worker on TLC 2.18, which otherwise misses violations',
    { tags: 'full' },
    async () => {
      const isAffected = (await testJar()).version === '2.18';
      const cfg = 'SPECIFICATION Spec\nPROPERTY AtMostOnce\n';
      const result = await check('Lamp', { text: lampSpec, cfg }, { workers: 2 });
      expect([result.verdict, result.property, result.search.workers]).toEqual([
        'violation',
        'AtMostOnce',
        isAffected ? 1 : 2,
      ]);
      expect(result.notes.join().includes('one worker searched')).toBe(isAffected);
    },
  );

  it('keeps several workers if the property only constrains single steps', async () => {
    const cfg = 'SPECIFICATION Spec\nPROPERTY Switches\n';
    const result = await check('Lamp', { text: lampSpec, cfg }, { workers: 2 });
    expect([result.verdict, result.search.workers]).toEqual(['ok', 2]);
  });
});

describe.skipIf(!hasJava)('a spec that uses RandomElement', () => {
  beforeAll(testJar);

  it(
    'is never cached, and the report notes that another run may differ',
    { tags: 'full' },
    async () => {
      const text = `EXTENDS Naturals, TLC
VARIABLE n
Init == n = RandomElement(1..1000)
Next == UNCHANGED n`;
      const cfg = 'INIT Init\nNEXT Next\n';
      const cache = new Cache({ folder: join(folder, 'cache') });
      for (const _time of [1, 2]) {
        const result = await check('Dice', { text, cfg }, { cache });
        expect([result.verdict, result.cached]).toEqual(['ok', false]);
        expect(result.notes.join()).toContain('the spec has RandomElement');
      }
    },
  );
});

describe.skipIf(!hasJava)('a counterexample that TLC may have got wrong', () => {
  beforeAll(testJar);

  const bathSpec = `EXTENDS Naturals
VARIABLE water
Init == water = 3
Drain == water' = IF water > 0 THEN water - 1 ELSE water
Wait == water = 0 /\\ UNCHANGED water
Next == Drain \\/ Wait
Fair == Init /\\ [][Next]_water /\\ WF_water(Drain)
Lazy == Init /\\ [][Drain]_water
Empties == <>[](water = 0)`;
  const simulationOptions = { mode: { simulate: { num: 3, depth: 8, seed: 1 } } } as const;

  it('from a simulation is not a violation if its behaviour satisfies the property', async () => {
    const cfg = 'SPECIFICATION Fair\nPROPERTY Empties\n';
    const result = await check('Bath', { text: bathSpec, cfg }, simulationOptions);
    expect([result.verdict, result.trace]).toEqual(['ok', []]);
    expect(result.warnings.join()).toContain('all properties hold when it rechecks');
  });

  it(
    'does not make a simulation discard the behaviours that it was asked to produce',
    { tags: 'full' },
    async () => {
      const module = join(folder, 'Bath.tla');
      writeFileSync(module, `---- MODULE Bath ----\n${bathSpec}\n====\n`);
      const cfg = 'SPECIFICATION Fair\nPROPERTY Empties\n';
      const { tlc, traces } = await simulate({
        module,
        cfg,
        ...limits,
        ...simulationOptions.mode.simulate,
      });
      expect([tlc.verdict, traces.length]).toEqual(['ok', 3]);
    },
  );

  it(
    'is distinguished from a real one: without fairness, the bath stays full',
    { tags: 'full' },
    async () => {
      const cfg = 'SPECIFICATION Lazy\nPROPERTY Empties\n';
      const result = await check('Bath', { text: bathSpec, cfg }, simulationOptions);
      expect([result.verdict, result.kind, result.property]).toEqual([
        'violation',
        'liveness',
        'Empties',
      ]);
      expect(result.trace.at(-1)?.state).not.toEqual({ water: '0' });
    },
  );

  const gossipSpec = `EXTENDS FiniteSets, TLC
CONSTANTS Node, Word
VARIABLES said, heard
Init == said = {} /\\ heard = [n \\in Node |-> {}]
Say(w) == said = {} /\\ said' = w /\\ UNCHANGED heard
Hear(n, w) == said = w /\\ heard[n] = {} /\\ heard' = [heard EXCEPT ![n] = w] /\\ UNCHANGED said
Next == (\\E w \\in Word : Say(w)) \\/ (\\E n \\in Node, w \\in Word : Hear(n, w))
Fair == \\A n \\in Node, w \\in Word : WF_<<said, heard>>(Hear(n, w))
Spec == Init /\\ [][Next]_<<said, heard>> /\\ Fair
Arrives == \\A w \\in Word : (said = w) ~> (\\A n \\in Node : heard[n] = w)
Same == Permutations(Node) \\union Permutations(Word)`;

  it('does not arise under SYMMETRY, which a check of liveness leaves out', async () => {
    const cfg = `SPECIFICATION Spec\nCONSTANTS Node = {a, b}\nWord = {v, w}
PROPERTY Arrives\nSYMMETRY Same\nCHECK_DEADLOCK FALSE\n`;
    const result = await check('Gossip', { text: gossipSpec, cfg });
    expect(result.symmetry?.status).toBe('dropped');
    expect(conclude(result.findings).exitCode).toBe(0);
  });

  it(
    'is completed with the state that violates the invariant if TLC omits it',
    { tags: 'full' },
    async () => {
      const text = `EXTENDS Integers
VARIABLES seat, since
Init == seat = "free" /\\ since = 0
Sit == seat = "free" /\\ since < 2 /\\ since' = since + 1 /\\ UNCHANGED seat
Take == since = 2 /\\ since' = since /\\ (seat' = "taken" \\/ seat' = seat + 1)
Next == Sit \\/ Take
Free == seat = "free"`;
      const result = await check('Seat', { text, cfg: 'INIT Init\nNEXT Next\nINVARIANT Free\n' });
      expect([result.verdict, result.property]).toEqual(['violation', 'Free']);
      expect(result.trace.map(({ state }) => [state['seat'], state['since']])).toEqual([
        ['"free"', '0'],
        ['"free"', '1'],
        ['"free"', '2'],
        ['"taken"', '2'],
      ]);
    },
  );
});
