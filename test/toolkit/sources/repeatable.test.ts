/** Which specs TLC answers alike each time. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { unrepeatable } from '../../../conformance/sources/repeatable.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-repeatable-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function why(text: string, cfg = ''): string | undefined {
  const path = join(folder, 'Top.tla');
  writeFileSync(path, `---- MODULE Top ----\n${text}\n====\n`);
  return unrepeatable([path], cfg);
}

describe('a spec that may be answered otherwise the next time', () => {
  it.each([
    ['EXTENDS TLC\nInit == n = RandomElement(1..9)', 'RandomElement'],
    ['EXTENDS TLC\nInit == n = JavaTime', 'JavaTime'],
    ['EXTENDS TLC\nShort == TLCGet("duration") < 9', 'TLCGet'],
    ['EXTENDS TLC\nCount == TLCSet(1, 2)', 'TLCSet'],
    ['EXTENDS Randomization\nInit == n \\in RandomSubset(3, S)', 'Randomization'],
    ['EXTENDS Naturals, IOUtils\nN == IOEnv.N', 'IOUtils'],
    ['LOCAL INSTANCE Json\nRows == JsonDeserialize("rows.json")', 'JsonDeserialize'],
    ['EXTENDS Naturals, \\* numbers\n  (* and *) Weather', 'Weather'],
    ['Other == INSTANCE Weather WITH n <- m', 'Weather'],
    ['(* \\* " *) INSTANCE(* " *)Weather', 'Weather'],
    ['EXTENDS Weather \\* see MODULE Weather', 'Weather'],
  ])('is one with %j', (text, word) => {
    expect(why(text)).toBe(word);
  });

  it.each(['\\* an INSTANCE when needed', '(* (* a *) EXTENDS it *)', 'A == "INSTANCE when"'])(
    'finds no import in %j',
    (text) => {
      expect(why(text)).toBe(undefined);
    },
  );

  it('is one whose cfg puts such an operator in', () => {
    expect(why('CONSTANT Pick(_)', 'CONSTANT Pick <- RandomElement')).toBe('RandomElement');
  });

  it('is none that has many comments behind its modules: reading them once took for ever', () => {
    const comments = '(***** of the paper *****)\n'.repeat(200);
    expect(why(`EXTENDS Naturals\n${comments}VARIABLE x`)).toBe(undefined);
    expect(why(`EXTENDS\n${comments}Weather`)).toBe('Weather');
  });

  it('is none that has TLC print, or modules of its own', () => {
    const inner = '---- MODULE Inner ----\nA == 1\n====\nB == INSTANCE Inner';
    expect(why(`EXTENDS Naturals, Sequences, TLAPS, TLC\nP == PrintT("x")\n${inner}`)).toBe(
      undefined,
    );
  });
});
