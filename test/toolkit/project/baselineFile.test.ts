import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { readBaseline } from '../../../conformance/project/config/baselineFile.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-baseline-file-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it('gives the entries of a stored baseline the ids of today', () => {
  const path = join(folder, 'bisim.baseline.json');
  const gaps = [
    { id: 'tautology', subject: 'M', name: 'Inv', count: 1 },
    { id: 'constant-property', subject: 'M', name: 'Inv', count: 1 },
    { id: 'no-restarts', subject: 'nodes', count: 1 },
    { id: 'untaken-action', subject: 'M', name: 'Put', count: 1 },
    { id: 'no-property', subject: 'M', count: 1 },
  ];
  writeFileSync(path, JSON.stringify({ schema: 'bisim.baseline.1', gaps, samples: [] }));
  expect(readBaseline(path)!.gaps).toEqual([
    { id: 'ineffective-formula', subject: 'M', name: 'Inv', count: 2 },
    { id: 'event-never-happened', subject: 'nodes', name: 'restart', count: 1 },
    { id: 'untaken-edges', subject: 'M', name: 'Put', count: 1 },
    { id: 'no-property', subject: 'M', count: 1 },
  ]);
});
