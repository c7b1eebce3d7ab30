import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { seedOfTraces } from '../../../conformance/project/config/modelOfTraces.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-model-of-traces-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function savedWith(seed?: number): string {
  const name = `seed-${seed}.itf.json`;
  const meta = { cfg: 'Lock.cfg', modelSettings: JSON.stringify({ seed }) };
  writeFileSync(join(folder, name), JSON.stringify({ '#meta': meta }));
  return name;
}

it('takes the seed of the traces that have one', () => {
  expect(seedOfTraces([savedWith(), savedWith(4)], folder)).toBe(4);
});

it('refuses traces with different seeds', () => {
  expect(() => seedOfTraces([savedWith(1), savedWith(4)], folder)).toThrow('values of --seed');
});
