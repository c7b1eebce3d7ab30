import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');

it('quotes real output in "Reading a result"', () => {
  const [, quoted] = /^```text test=.*\n([^]*?)^```/m.exec(read('../../../docs/bisim/gaps.md'))!;
  const output = read('cases/exitCodes/dial/check.transcript').replace(/^\| ?/gm, '');
  for (const lines of quoted!.split('…\n')) expect(output).toContain(lines);
});
