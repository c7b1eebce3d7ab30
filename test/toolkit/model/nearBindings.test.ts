import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { nearBindings } from '../../../conformance/model/nearBindings.ts';

it('discovers a running binding, unless a pure one binds the same spec', () => {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-near-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const write = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const named = [write('first.ts', "defineBinding({ spec: 'First.tla' })")];
  const running = write('running.ts', "defineRunningBinding({ spec: 'Second.tla' })");
  expect(nearBindings(named, 'Second.tla')).toEqual([running]);
  const pure = write('pure.ts', "defineBinding({ spec: 'Second.tla' })");
  expect(nearBindings(named, 'Second.tla')).toEqual([pure]);
});
