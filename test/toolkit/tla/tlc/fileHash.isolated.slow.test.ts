import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { sha256OfFile } from '../../../../conformance/tla/tlc/download.ts';

it('hashes a file again after its content was replaced by as many bytes', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-hash-'));
  // An hour later, the file is old enough for its hash to be remembered.
  const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 3_600_000);
  onTestFinished(() => {
    clock.mockRestore();
    rmSync(folder, { recursive: true });
  });
  const path = join(folder, 'tool.jar');
  for (const [modifiedAt, content] of ['one', 'two'].entries()) {
    writeFileSync(path, content);
    utimesSync(path, modifiedAt, modifiedAt);
    const expected = createHash('sha256').update(content).digest('hex');
    expect([await sha256OfFile(path), await sha256OfFile(path)]).toEqual([expected, expected]);
  }
});
