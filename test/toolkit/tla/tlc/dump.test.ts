// Tests streaming the file into which TLC dumps its state graph while TLC is still writing it.

import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { runWithDump } from '../../../../conformance/tla/tlc/run.ts';
import type { JvmRun } from '../../../../conformance/tla/tlc/jvm.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-dump-'));
afterAll(() => rmSync(folder, { recursive: true }));

const path = join(folder, 'graph.dot');
const exitedRun: JvmRun = { end: 'exited', exitCode: 0, seconds: 0, stderr: '' };
const backlog = 'edge\n'.repeat(400_000);

describe('runWithDump', () => {
  it('streams during the run and delivers everything written before the exit', async () => {
    const chunks: Uint8Array[] = [];
    const read = async (stream: AsyncIterable<Uint8Array>): Promise<void> => {
      for await (const chunk of stream) chunks.push(chunk);
    };
    const result = await runWithDump({ path, read, timeoutMs: 600_000 }, async () => {
      appendFileSync(path, 'head');
      await expect.poll(() => chunks.length, { timeout: 60_000 }).toBe(1);
      appendFileSync(path, backlog);
      return exitedRun;
    });
    expect(result).toEqual({ jvmRun: exitedRun });
    expect(Buffer.concat(chunks).equals(Buffer.from(`head${backlog}`))).toBe(true);
  });

  it.each([
    ['aborted', { timeoutMs: 600_000, signal: AbortSignal.abort() }],
    ['timeout', { timeoutMs: 0 }],
  ])('stops reading after the exit and reports the run as %s', async (end, limits) => {
    let bytes = 0;
    const read = async (stream: AsyncIterable<Uint8Array>): Promise<void> => {
      for await (const chunk of stream) bytes += chunk.length;
    };
    const { jvmRun } = await runWithDump({ path, read, ...limits }, () => {
      appendFileSync(path, backlog);
      return Promise.resolve(exitedRun);
    });
    expect(jvmRun.end).toBe(end);
    expect(bytes).toBeLessThan(backlog.length);
  });
});
