import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { withConstantsOfTraces } from '../../../conformance/project/config/modelOfTraces.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-saved-'));
afterAll(() => rmSync(folder, { recursive: true }));

function traceWith(name: string, constants: string[]): string {
  const meta = { cfg: 'S.cfg', modelFlags: JSON.stringify({ constants }) };
  writeFileSync(join(folder, name), JSON.stringify({ '#meta': meta, vars: [], states: [] }));
  return name;
}

it('replaces only the saved constants that a flag names', () => {
  const traces = [
    traceWith('a.itf.json', ['Max=3', 'Other=5']),
    traceWith('b.itf.json', ['Max=4', 'Other=5']),
  ];
  const request = withConstantsOfTraces(traces, folder, { constants: ['Max=2'] });
  expect(request?.savedConstants?.entries).toEqual(['Other=5']);
  expect(() => withConstantsOfTraces(traces, folder, { constants: ['Other=1'] })).toThrow(
    'different values of --constant',
  );
});
