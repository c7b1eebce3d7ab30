/**
 * An expression that fails or does not terminate must be reported with its location in the spec,
 * within bounded time and memory.
 */
import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { exploreYielding } from '../../../../conformance/tla/engine/explore.ts';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import { LimitReached } from '../../../../conformance/tla/engine/errors.ts';
import { withErrorPosition } from '../../../../conformance/tla/engine/program.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

/** Places the expression on line 7, in the only step that the model takes. */
const specWith = (expression: string): string => String.raw`
EXTENDS Integers, FiniteSets, Sequences
VARIABLE x
RECURSIVE Down(_), Both(_)
Down(n) == IF n = -1 THEN 0 ELSE Down(n + 1)
Both(n) == IF n < 2 THEN n ELSE Both(n - 1) + Both(n - 2)
Next == x = 0 /\ x' = ${expression}
Spec == x = 0 /\ [][Next]_x`;

const limits = { memoryMb: 512, signal: new AbortController().signal };
/**
 * The timeout for cases that only a limit can stop. The others get enough time for a busy machine.
 */
const shortTimeoutMs = 1_000;
const longTimeoutMs = 60_000;
/** A script that searches with a memory limit larger than its process's heap. */
const searchScript = `
  const { loadProgram } = await import(process.argv[1] + 'loadProgram.js');
  const { exploreYielding } = await import(process.argv[1] + 'explore.js');
  const limits = { timeoutMs: 100_000, memoryMb: 4_096, signal: new AbortController().signal };
  const program = await loadProgram(JSON.parse(process.argv[2]));
  const found = exploreYielding(program, { ...limits, checkDeadlock: false });
  console.log(String(await found.catch((error) => error)));
`;

const cases: readonly (readonly [title: string, expression: string, message: RegExp])[] = [
  ['infinite recursion', 'Down(1)', /the recursion is too deep/],
  [
    'a CHOOSE without a match',
    String.raw`CHOOSE y \in {1, 2} : y > 2`,
    /CHOOSE finds no matching element/,
  ],
  ['a large CHOOSE without a match', String.raw`CHOOSE y \in 1..100000 : y < 0`, /CHOOSE finds no/],
  [
    'a set of a billion elements',
    'IF {y \\in 1..1000000000 : y < 0} = {} THEN 1 ELSE 2',
    /1000000000 elem/,
  ],
  [
    'the power set of 40 elements',
    String.raw`Cardinality(SUBSET (1..40) \ {{}})`,
    /SUBSET of \d+ elem/,
  ],
  ['exponential recursion', 'Both(60)', /more time/],
  [
    'nested quantifiers',
    String.raw`IF \E a, b, c \in 1..100000 : a + b + c < 0 THEN 1 ELSE 2`,
    /more time/,
  ],
  [
    'a set that does not fit in memory',
    String.raw`Cardinality({<<a, b>> : a \in 1..100000, b \in 1..100000})`,
    /more (time|memory)/,
  ],
  [
    'a function of functions',
    String.raw`Len([i \in 1..100000 |-> [j \in 1..100000 |-> i]])`,
    /more (time|memory)/,
  ],
  ['the head of an empty sequence', 'Head(<<>>)', /Head of the empty sequence/],
];

describe.skipIf(!hasJava)('the engine', () => {
  it.each(cases)(
    'reports the location of %s',
    { tags: 'full' },
    async (_, expression, messagePattern) => {
      const name = `Bound${cases.findIndex(([, candidate]) => candidate === expression)}`;
      const module = await writeModule(name, specWith(expression).trimStart());
      const program = await loadProgram({ module, cfgText: 'SPECIFICATION Spec\n' });
      const timeoutMs = messagePattern.source.includes('more') ? shortTimeoutMs : longTimeoutMs;
      const search = exploreYielding(program, { ...limits, timeoutMs, checkDeadlock: false });
      const error: unknown = await search.catch((thrown: unknown) => thrown);
      expect(error).toBeInstanceOf(Error);
      expect((error as Error).message).toMatch(messagePattern);
      expect((error as Error).message).toMatch(new RegExp(`^${name}\\.tla:[567]:\\d+: `));
      expect((error as Error).message.length).toBeLessThan(500);
    },
  );

  it('stops a search before V8 runs out of memory', { tags: 'full' }, async () => {
    const module = await writeModule(
      'Growing',
      specWith(String.raw`Len([i \in 1..100000 |-> [j \in 1..100000 |-> i]])`).trimStart(),
    );
    const builtEngineUrl = new URL('../../../../dist/conformance/tla/engine/', import.meta.url)
      .href;
    const source = JSON.stringify({ module, cfgText: 'SPECIFICATION Spec\n' });
    const options = ['--max-old-space-size=400', '--input-type=module', '-e', searchScript];
    const output = execFileSync(process.execPath, [...options, builtEngineUrl, source], {
      encoding: 'utf8',
    });
    expect(output).toMatch(/^LimitReached: .*more memory/);
  });

  it('treats an overflowing Map as a reached limit, so that TLC can take over', async () => {
    const module = await writeModule('Full', specWith('1').trimStart());
    const program = await loadProgram({ module, cfgText: 'SPECIFICATION Spec\n' });
    const mapOverflow = new RangeError('Map maximum size exceeded');
    expect(withErrorPosition(mapOverflow, program, () => undefined)).toBeInstanceOf(LimitReached);
  });

  it('reports the location of an undefined operator', async () => {
    const module = await writeModule('Bound', specWith('Up(1)').trimStart());
    const loaded = loadProgram({ module, cfgText: 'SPECIFICATION Spec\n' });
    await expect(loaded).rejects.toThrow(/Bound\.tla:7:\d+.*Up/);
  });
});
