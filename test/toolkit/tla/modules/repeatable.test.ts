/**
 * Tests the detection of specs for which TLC may give a different result on each run, because they
 * use randomness, time, files, or a module that was not found (here, Weather).
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { findUnrepeatableName } from '../../../../conformance/tla/modules/repeatable.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-repeatable-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function unrepeatableName(text: string, cfg = ''): string | undefined {
  const path = join(folder, 'Top.tla');
  writeFileSync(path, `---- MODULE Top ----\n${text}\n====\n`);
  return findUnrepeatableName([path], cfg);
}

describe('the detection of unrepeatable specs', () => {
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
  ])('flags %j', (text, word) => {
    expect(unrepeatableName(text)).toBe(word);
  });

  it.each(['\\* an INSTANCE when needed', '(* (* a *) EXTENDS it *)', 'A == "INSTANCE when"'])(
    'finds no import in %j',
    (text) => {
      expect(unrepeatableName(text)).toBe(undefined);
    },
  );

  it('flags a cfg that substitutes an unrepeatable operator', () => {
    expect(unrepeatableName('CONSTANT Pick(_)', 'CONSTANT Pick <- RandomElement')).toBe(
      'RandomElement',
    );
  });

  it('terminates when many comments follow EXTENDS', () => {
    const comments = '(***** of the paper *****)\n'.repeat(200);
    expect(unrepeatableName(`EXTENDS Naturals\n${comments}VARIABLE x`)).toBe(undefined);
    expect(unrepeatableName(`EXTENDS\n${comments}Weather`)).toBe('Weather');
  });

  it('does not flag PrintT or inner modules', () => {
    const inner = '---- MODULE Inner ----\nA == 1\n====\nB == INSTANCE Inner';
    expect(
      unrepeatableName(`EXTENDS Naturals, SequencesExt, TLAPS, TLC\nP == PrintT("x")\n${inner}`),
    ).toBe(undefined);
  });
});
