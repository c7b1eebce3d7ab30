// Tests the definitions that are generated for TLC: numbers that a cfg cannot hold, and the
// evaluation of functions in a simulation.

import { describe, expect, it } from 'vitest';
import { searchWithOutput } from '../../../../conformance/checks/modelCheck/tlcSearch.ts';
import { textOf } from '../../../../conformance/tla/engine/tlaValues.ts';
import { formatCfg, parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { queryInitAndNext, queryTlc } from '../../../../conformance/tla/spec/tlcQuery.ts';
import { defineNumbers } from '../../../../conformance/tla/tlc/cfgNumbers.ts';
import { runTlc } from '../../../../conformance/tla/tlc/run.ts';
import { cfgText, moduleOf, valuesByEngine, valuesByTlc } from '../engine/valuesByTlc.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

describe('negative numbers and ranges in a cfg', () => {
  it('are parsed and written back', () => {
    const cfg = parseCfg('CONSTANTS A = 1 .. 3 B = -2..-1 C = {0..1, - 4} D = [M] 0..0');
    expect(cfg.constants.map(({ value }) => value)).toEqual([
      '1..3',
      '-2..-1',
      '{ 0..1 , -4 }',
      '0..0',
    ]);
    expect(parseCfg(formatCfg(cfg))).toEqual(cfg);
  });

  it.each([
    ['1..N', 'the bounds of the range 1..N are not both numbers'],
    ['{a..3}', 'the bounds of the range a..3 are not both numbers'],
    ['0..100000', 'the range 0..100000 has more than 100000 elements'],
  ])('exclude %s', (value, message) => {
    expect(() => parseCfg(`CONSTANT S = ${value}`)).toThrow(message);
  });

  it('leave other cfgs unchanged, and all other text on its line', () => {
    const plain = 'CONSTANTS A = "-1" B = {1, b} C <- D \\* E = 1..2\n';
    expect(defineNumbers(plain)).toEqual({ cfg: plain, lines: [] });
    const { cfg } = defineNumbers('CONSTANT A = {-1,\n 2} B = 1\nINIT Init');
    expect(cfg.split('\n').map((line) => line.trim().replace(/ +/g, ' '))).toEqual([
      'CONSTANT A <- BisimValue1',
      'B = 1',
      'INIT Init',
    ]);
  });

  it.skipIf(!hasJava)(
    'mean the same to TLC and the engine',
    { tags: 'full', timeout: 120_000 },
    async () => {
      const expressions = [
        'N',
        'Span',
        'Empty',
        'Mixed = {-1, None}',
        'Nested',
        'Defined',
        'CHOOSE s \\in {"a", "z"} : TRUE',
        'Words',
      ];
      const definitions = 'CONSTANTS N, Span, Empty, Mixed, None, Nested, Words\nDefined == 5';
      const cfg = `CONSTANTS N=-1, Span = -2..1 Empty = 3..2 Mixed = {None, -1} None = None
      Nested = {1..2, {-3}} Defined = -5 Words = {"z", "a"}`;
      const module = await writeModule('Numbers', moduleOf(expressions, definitions));
      const model = { module, cfg, count: expressions.length };
      const values = (await valuesByTlc(model)).map(textOf);
      expect(values.slice(0, 4)).toEqual(['-1', '{-2, -1, 0, 1}', '{}', 'TRUE']);
      expect(values.slice(5, 7)).toEqual(['-5', '"z"']);
      expect((await valuesByEngine(model)).map(textOf)).toEqual(values);
    },
  );

  it.skipIf(!hasJava)(
    'label the steps of a spec that does not extend Integers',
    { tags: 'full', timeout: 120_000 },
    async () => {
      const body =
        "CONSTANT S\nVARIABLE x\nInit == x = 0\nSet(v) == x' = v\nNext == \\E v \\in S : Set(v)";
      const { graph } = await searchWithOutput({
        timeoutMs: 60_000,
        memoryMb: 256,
        tiny: true,
        module: await writeModule('Signed', body),
        cfg: 'INIT Init NEXT Next CONSTANT S = -1..0',
      });
      expect(graph?.labels.map(({ args }) => args[0])).toEqual([-1, 0]);
    },
  );
});

describe.skipIf(!hasJava)('generated definitions', { timeout: 120_000 }, () => {
  const limits = { timeoutMs: 60_000, memoryMb: 256, tiny: true };
  const body = `EXTENDS Naturals
CONSTANT Low
VARIABLE x
Init == x = Low
Next == x' = x + 1
LOCAL Small == x < 1`;
  const cfg = 'INIT Init NEXT Next CONSTANT Low = -1';

  it('do not hide a LOCAL definition from the cfg', { tags: 'full' }, async () => {
    const result = await runTlc({
      ...limits,
      module: await writeModule('Private', body),
      cfg: `${cfg} INVARIANT Small`,
      mode: { simulate: { num: 1, depth: 5, seed: 1, variables: ['x'] } },
    });
    expect(result).toMatchObject({ verdict: 'violation', property: 'Small' });
  });

  it(
    'may hold negative numbers in a query of a spec without Integers',
    { tags: 'full' },
    async () => {
      const definitions = ['BisimInit == x = -1', 'BisimNext == UNCHANGED x'];
      const options = { module: await writeModule('Queried', body), cfg: parseCfg(cfg) };
      expect(await queryTlc({ definitions }, queryInitAndNext, options)).toMatchObject({
        verdict: 'ok',
        distinct: 1,
      });
    },
  );
});

describe.skipIf(!hasJava)('a simulation', () => {
  // TLC leaves the function in `Reset` unevaluated, and every later step adds an EXCEPT to it.
  const body = (n: string): string => String.raw`EXTENDS Naturals
VARIABLES f, ${n}
Init == ${n} = 0 /\ f = [a |-> [c |-> 0], b |-> [c |-> 0]]
Ones(g) == [i \in DOMAIN g |-> [j \in DOMAIN g[i] |-> 1]]
Reset == ${n} = 0 /\ ${n}' = 1 /\ LET r == <<Ones(f)>> IN f' = r[1]
Bump == ${n} > 0 /\ ${n}' = ${n} + 1 /\ f' = [f EXCEPT !["a"]["c"] = @ + 1]
Next == Reset \/ Bump
Goes == TRUE`;

  // A spec with the variable bisimStep cannot be wrapped, so it is simulated as it is.
  it.each([
    ['Wrapped', 'n'],
    ['Unwrapped', 'bisimStep'],
  ])(
    'has the values of lazily evaluated functions: %s',
    { tags: 'full', timeout: 120_000 },
    async (name, counter) => {
      const module = await writeModule(name, body(counter));
      const { traces = [] } = await searchWithOutput({
        module,
        cfg: cfgText(),
        timeoutMs: 60_000,
        memoryMb: 256,
        tiny: true,
        mode: { simulate: { num: 1, depth: 5, seed: 1 } },
      });
      const { values, states, variables, length } = traces[0]!;
      const column = variables.indexOf('f');
      expect(Array.from({ length }, (_, i) => values.format(states[2 * i + column]!))).toEqual(
        [0, 1, 2, 3, 4].map((n) => `[a |-> [c |-> ${n}], b |-> [c |-> ${Math.min(n, 1)}]]`),
      );
    },
  );
});
