// Tests a history format with one access per line: `r(key,value,session,transaction)` for a read
// and `w(...)` for a write. Transaction -1 marks an aborted write.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { FileResult } from '../../../../conformance/history.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-sessions-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function check(text: string, consistency = 'linearizable'): Promise<FileResult> {
  writeFileSync(join(folder, 'h'), text);
  const { files } = await linearizeFiles([join(folder, 'h')], { consistency });
  return files[0] as FileResult;
}

describe('transactions listed by session, without timestamps', () => {
  const writeSkew = 'r(1,0,0,1)\nw(2,1,0,1)\nr(2,0,1,2)\nw(1,1,1,2)\n';

  it('can be checked only at levels that need no timestamps', async () => {
    expect((await check(writeSkew)).verdict).toBe('violation');
    expect((await check(writeSkew, 'snapshot-isolation')).verdict).toBe('ok');
    await expect(check(writeSkew, 'strict-serializable')).rejects.toThrow('has no timestamps');
  });

  it('distinguish aborted transactions and the writes that initialize the store', async () => {
    const aborted = await check('w(1,5,0,-1)\nw(2,5,0,-1)\nr(1,5,1,3)\n');
    expect(aborted.reason).toContain('G1a');
    const withInitialWrites =
      'w(1,0,0,0)\nw(2,0,0,0)\nw(1,3,1,1)\nw(2,3,1,1)\nr(2,3,2,2)\nr(1,0,2,2)\n';
    expect((await check(withInitialWrites)).verdict).toBe('violation');
  });

  it('start as 0, even if 0 is written later', async () => {
    const reset = 'r(1,0,0,0)\nw(1,5,0,1)\nw(1,0,0,2)\n';
    const level = 'strong-session-serializable';
    expect((await check(`${reset}r(1,0,0,3)\n`, level)).verdict).toBe('ok');
    expect((await check(`${reset}r(1,5,0,3)\n`, level)).verdict).toBe('violation');
  });

  it('are rejected at a line that is neither a read nor a write', async () => {
    await expect(check(`${writeSkew}r(1,1,1`)).rejects.toThrow(':5: expected a read or a write');
  });
});
