/**
 * The engine compiles each spec and cfg to a JavaScript program once, and caches it. The copy read
 * from the cache must behave in the same way.
 */
import { randomUUID } from 'node:crypto';
import { describe, expect, it, vi } from 'vitest';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import type { EngineSearchResult } from '../../../../conformance/tla/engine/search/searchTypes.ts';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import {
  fromBytes,
  toBytes,
  type Program,
  type CompiledSpec,
} from '../../../../conformance/tla/engine/program.ts';
import { parseValue } from '../../../../conformance/tla/engine/tlaValues.ts';
import { setOf, show, string } from '../../../../conformance/tla/engine/value/value.ts';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

const liftSpec = String.raw`
EXTENDS Naturals, Sequences
CONSTANTS Top, Doors
VARIABLES floor, door
Init == floor = 0 /\ door = CHOOSE each \in Doors : TRUE
Up == floor < Top /\ floor' = floor + 1 /\ UNCHANGED door
Turn == floor = 2 /\ door' \in Doors /\ UNCHANGED floor
Spec == Init /\ [][Up \/ Turn]_<<floor, door>>
FewInv == floor < 3
Bad == Init /\ [][Up \/ (floor = 2 /\ floor' = Head(<<>>) /\ UNCHANGED door)]_<<floor, door>>
`;
const cfg = (top: number, specification = 'Spec'): string =>
  `SPECIFICATION ${specification}\nCONSTANTS Top = ${top}\nDoors = {"left", ajar, "right"}\n`;

describe.skipIf(!hasJava)('a program', () => {
  const load = async (cfgText: string): Promise<Program> =>
    loadProgram({ module: await writeModule('Lift', liftSpec), cfgText });

  const exploreWith = async (cfgText: string): Promise<EngineSearchResult> =>
    explore(await load(cfgText), { checkDeadlock: false });

  /** Returns a newly compiled program and its copy from the cache. */
  const compileAndReload = async (cfg: string): Promise<readonly [Program, Program]> => {
    const cfgText = `${cfg}\\* ${randomUUID()}\n`;
    const compiled = await load(cfgText);
    // The cache is written in the background, after `loadProgram` has returned.
    const put = vi.spyOn(Cache.prototype, 'put');
    await vi.waitFor(() => expect(put.mock.calls.length).toBeGreaterThan(0));
    await Promise.all(put.mock.results.map(({ value }) => value as unknown));
    const get = vi.spyOn(Cache.prototype, 'get');
    const cached = await load(cfgText);
    expect(get).toHaveBeenCalledTimes(1);
    vi.restoreAllMocks();
    return [compiled, cached];
  };

  it('gives the same results when it is read from the cache', async () => {
    const programs = await compileAndReload(`${cfg(3)}INVARIANT FewInv\n`);
    const [first, fromCache] = programs.map((program) =>
      explore(program, { checkDeadlock: false }),
    );
    expect(first).toMatchObject({ verdict: 'violated', property: 'FewInv' });
    expect(fromCache).toEqual(first);
  });

  it('is compiled again for a different cfg', async () => {
    expect((await exploreWith(cfg(3))).distinct).toBe(8);
    expect((await exploreWith(cfg(4))).distinct).toBe(11);
  });

  it('locates an evaluation error, also when it is read from the cache', async () => {
    for (const program of await compileAndReload(cfg(3, 'Bad')))
      expect(() => explore(program, { checkDeadlock: false })).toThrow(
        /^Lift\.tla:\d+:\d+: Head of the empty/,
      );
  });
});

describe('a compiled spec', () => {
  it('has the same values after serialization', () => {
    const texts = ['{}', '<<1, "a", TRUE>>', '{{}, {-1, 2}}', '[a |-> {m1, m2}, b |-> <<>>]'];
    const literals = texts.map(parseValue);
    const { domain } = setOf([string('type'), string('from'), string('to')]);
    const properties = { invariants: [{ name: 'Inv', reads: 5 }] };
    const original = {
      text: 'return {}',
      literals,
      objects: [domain],
      properties,
    } as unknown as CompiledSpec;
    const decoded = fromBytes(toBytes(original));
    expect(decoded.literals.map(show)).toEqual(literals.map(show));
    expect(decoded.objects[0]).toBe(domain);
    expect(decoded).toMatchObject({ text: 'return {}', properties });
  });
});
