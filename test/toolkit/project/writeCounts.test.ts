/** Tests how `--record` edits models.json. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { writeCounts } from '../../../conformance/project/config/writeCounts.ts';

const manifest = (depth: number): string => `{"models": [\r
\t{"model":"A", "cfg":"A.cfg", "mode":"check", "reach":["X","Y"], "expect":{"depth":3}},
  {"expect": { "depth" :  ${depth}, "distinct": 3e0 }, "about": "\\"depth\\": 3, }]", "model": "B",
   "cfg": "B.cfg", "mode": "check", "simulate": {"num": 1, "depth": 3, "seed": -1}}]}`;

it('changes only the given counts of one model', () => {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-counts-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'models.json');
  writeFileSync(file, manifest(3));
  writeCounts(file, 'B.cfg', { depth: 12 });
  expect(readFileSync(file, 'utf8')).toBe(manifest(12));
});
