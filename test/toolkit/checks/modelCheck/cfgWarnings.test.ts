/**
 * Tests the warnings about settings in a cfg (TLC's model configuration file) that weaken a "no
 * error" verdict without any notice from TLC.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { cfgWarnings } from '../../../../conformance/checks/modelCheck/warnings.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-overlooked-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const liftModuleLines = [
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

function warningsFor(cfg: string, text: readonly string[] = liftModuleLines): string[] {
  const path = join(folder, 'Lift.tla');
  writeFileSync(path, text.join('\r\n'));
  return cfgWarnings({ cfg: parseCfg(cfg), closure: [path] }).map(
    ({ problem }) => problem!.summary,
  );
}

it('warns that a VIEW merges states', () => {
  expect(warningsFor('VIEW Low')).toEqual([expect.stringContaining('more than Low may be missed')]);
});

it('warns that a constraint bounds the search', () => {
  const warningStart = 'wherever CONSTRAINT Low or ACTION_CONSTRAINT Steps is false';
  expect(warningsFor('CONSTRAINT Low ACTION_CONSTRAINT Steps')).toEqual([
    `${warningStart}, nothing beyond was checked`,
  ]);
  expect(warningsFor('CONSTRAINT Low PROPERTY Leads')[0]).toContain(
    'not checked against any PROPERTY',
  );
});
