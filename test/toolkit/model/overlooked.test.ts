/**
 * Tests the warnings about cfg settings that weaken a "no error" verdict without any notice from
 * TLC.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { cfgWarnings } from '../../../conformance/check/warnings.ts';
import { parseCfg } from '../../../conformance/spec/cfg.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-overlooked-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const lift = [
  '---- MODULE Lift ----',
  'EXTENDS Naturals',
  "(* Small == [](at < 3)  is what the Toolbox would ask, and Up' nothing. *)",
  'CONSTANT Top',
  'VARIABLE at',
  "Next == at < Top /\\ at' = at",
  'Low == at < Top',
  'Small == Low /\\ at >= 0',
  'Always == []Small',
  "Never(n) == at' # n",
  'Steps == [Never(9)]_at',
  'Leads == Small ~> Low',
  'Other == INSTANCE Stairs',
  'There == Other!Spec',
  '====',
];

function notes(cfg: string, text: readonly string[] = lift): string[] {
  const path = join(folder, 'Lift.tla');
  writeFileSync(path, text.join('\r\n'));
  return cfgWarnings({ cfg: parseCfg(cfg), closure: [path] });
}

describe('a PROPERTY', () => {
  it.each(['Always', 'Steps', 'Leads', 'There', 'Unknown'])('%s needs no warning', (name) => {
    expect(notes(`PROPERTY ${name}`)).toEqual([]);
  });

  it('that is a state predicate gets a warning, because only initial states are checked', () => {
    const told =
      'Small is a state predicate: as a PROPERTY it was checked only in the initial states';
    expect(notes('PROPERTIES Always Small')).toEqual([expect.stringContaining(told)]);
    expect(notes('INVARIANT Small PROPERTY Small')).toEqual([]);
  });

  it('that the cfg overrides is judged by its replacement', () => {
    expect(notes('CONSTANT Small <- Always PROPERTY Small')).toEqual([]);
  });
});

describe('warns that the cfg merges states', () => {
  const crew = [
    lift[0]!,
    'CONSTANTS Crew, boss',
    'Same == Permutations(Crew)',
    'Free == {boss} \\union Crew',
    '====',
  ];

  it('by a SYMMETRY that includes a value which the spec names', () => {
    const told = 'SYMMETRY Same treats boss like any other value of the set';
    const cfg = 'CONSTANTS boss = boss SYMMETRY Same CONSTANT Crew =';
    expect(notes(`${cfg} {ann, boss}`, crew)).toEqual([expect.stringContaining(told)]);
    expect(notes(`${cfg} {ann, bob}`, crew)).toEqual([]);
  });

  it('by a VIEW', () => {
    expect(notes('VIEW Low')).toEqual([expect.stringContaining('more than Low may be missed')]);
  });
});

it('warns that a constraint bounds the search', () => {
  const beyond = 'the search ended where CONSTRAINT Low or ACTION_CONSTRAINT Steps is false';
  expect(notes('CONSTRAINT Low ACTION_CONSTRAINT Steps')).toEqual([
    `${beyond}: nothing beyond it was checked`,
  ]);
  expect(notes('CONSTRAINT Low PROPERTY Leads')[0]).toContain('not checked against any PROPERTY');
});

it('warns that a constant with two values takes the last', () => {
  expect(notes('CONSTANTS Top = 5 Top = 2')).toEqual([
    'the cfg gives Top more than once: TLC took the last, 2',
  ]);
  expect(notes('CONSTANTS Top = 5 CONSTANT Top = 5')).toEqual([]);
});

it('warns that a PlusCal translation without a checksum may be out of date', () => {
  const algorithm = ['(* --algorithm Lift { } *)', '\\* BEGIN TRANSLATION', '\\* END TRANSLATION'];
  const sure = algorithm.map((line) => line.replace(/^.*BEGIN.*/, '$& (chksum(pcal) = "1")'));
  const translated = (lines: readonly string[]): string[] => [lift[0]!, ...lines, '===='];
  expect(notes('INIT Init', translated(algorithm))).toEqual([
    expect.stringContaining('the translation in Lift.tla has no checksum'),
  ]);
  expect(notes('INIT Init', translated(sure))).toEqual([]);
});
