/**
 * Tests `bisim check --watch`, which prints the engine's result and then TLC's, and repeats both
 * whenever the spec changes.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { differenceOf, safetyOf, type Safety } from '../../../conformance/check/safety.ts';
import { runCheck } from '../../../conformance/commands/check/runCheck.ts';
import { fileChange, runWatch } from '../../../conformance/commands/check/runWatch.ts';
import { specFiles } from '../../../conformance/model/specFiles.ts';
import type { CheckReport, CheckRun } from '../../../conformance/report/schemas/checkReport.ts';
import { writtenSpecs } from '../spec/writtenSpecs.ts';
import { hasJava } from '../tlcPresent.ts';

const { specIn, folder } = writtenSpecs();

const counter = String.raw`
EXTENDS Naturals
VARIABLE n
Init == n = 0
Step(by) == n < 4 /\ n' = n + by
Next == \E by \in {1, 2} : Step(by)
Spec == Init /\ [][Next]_n
SmallInv == n < 7
`;

const flags = { continue: false, allowOverrides: false, cache: false };

/** Collects printed output, so that a test can wait until it matches a pattern. */
class Printed {
  #text = '';
  #wanted: { readonly text: RegExp; readonly found: (text: string) => void } | undefined;

  readonly print = (text: string): void => {
    this.#text += text;
    this.#look();
  };

  until(text: RegExp): Promise<string> {
    return new Promise((found) => {
      this.#wanted = { text, found };
      this.#look();
    });
  }

  #look(): void {
    if (this.#wanted?.text.test(this.#text) !== true) return;
    const { found } = this.#wanted;
    this.#wanted = undefined;
    found(this.#text);
    this.#text = '';
  }
}

describe.skipIf(!hasJava)('check --watch', () => {
  it('reports the result of the engine and then of TLC, and does so again after a change', async () => {
    const module = await specIn('Counter', counter);
    const cfg = 'SPECIFICATION Spec\nINVARIANT SmallInv\nCHECK_DEADLOCK FALSE\n';
    await writeFile(join(folder, 'Counter.cfg'), cfg);
    const ending = new AbortController();
    const { signal } = ending;
    const printed = new Printed();
    const progress = { write: () => true };
    const around = { signal, cwd: folder, environment: {}, progress, print: printed.print };
    const watching = runWatch('Counter.tla', flags, around);
    const first = await printed.until(/watching for changes/);
    expect(first).toMatch(
      /Counter.cfg: safe, according to the engine \(6 distinct.*\n\nTLC:\nCounter.cfg: ok/,
    );
    await writeFile(module, (await readFile(module, 'utf8')).replace('n < 7', 'n < 5'));
    const second = await printed.until(/watching for changes/);
    expect(second).toMatch(
      /violation, according to the engine[^]*Step\(2\)[^]*TLC:\n.*violation \(invariant SmallInv\)/,
    );
    expect(first + second).not.toContain('differ');
    ending.abort();
    await expect(watching).rejects.toThrow(/abort/i);
  });

  it('reports no disagreement over steps that TLC counts twice, or over skipped properties', async () => {
    const guarded = String.raw`Twice == (\A i \in {1, 2} : i > 0 \/ n >= 0) /\ n' = 1 - n`;
    await specIn('Twice', `${counter}${guarded}\nStillProp == [][FALSE]_n\n`);
    await writeFile(join(folder, 'Twice.cfg'), 'INIT Init\nNEXT Twice\nPROPERTY StillProp\n');
    const ending = new AbortController();
    const printed = new Printed();
    const progress = { write: () => true };
    const { signal } = ending;
    const around = { signal, cwd: folder, environment: {}, progress, print: printed.print };
    const watching = runWatch('Twice.tla', { ...flags, liveness: 'off' }, around);
    const text = await printed.until(/watching for changes/);
    expect(text).toMatch(/safe, according to the engine \(2 distinct states, 3 generated[^]*Twice.cfg: ok/);
    expect(text).not.toContain('differ');
    ending.abort();
    await expect(watching).rejects.toThrow(/abort/i);
  });
});

it('a running watch survives a file that is briefly empty', async () => {
  const module = await specIn('Brief', counter);
  const text = await readFile(module, 'utf8');
  await writeFile(join(folder, 'Brief.cfg'), 'SPECIFICATION Spec\n');
  const find = async () => [await specFiles({ spec: 'Brief.tla', from: folder })];
  const { signal } = new AbortController();
  const first = await fileChange(find, signal);
  await writeFile(module, `${text}\n`);
  await first.seen;
  await writeFile(module, '');
  await expect(fileChange(find, signal)).rejects.toThrow(/is empty/);
  const second = await fileChange(find, signal, first);
  await writeFile(module, text);
  await second.seen;
  expect(second.signal.aborted).toBe(true);
});

it('watching files that cannot be watched fails immediately', async () => {
  const files = { module: join(folder, 'gone/No.tla'), cfg: join(folder, 'No.cfg'), name: 'No' };
  const find = () => Promise.resolve([{ ...files, libraryPaths: [], root: folder }]);
  await expect(fileChange(find, new AbortController().signal)).rejects.toThrow(/ENOENT.*gone/);
});

describe.skipIf(!hasJava)('a disagreement with TLC', () => {
  const limits = { timeoutMs: 60_000, memoryMb: 1_024, signal: new AbortController().signal };
  const safe = 'SPECIFICATION Spec\nCHECK_DEADLOCK FALSE\n';

  async function byEngine(body: string, cfg: string): Promise<Safety> {
    await specIn('Counted', `${body}Seen == n\n`);
    await writeFile(join(folder, 'Counted.cfg'), cfg);
    const files = await specFiles({ spec: 'Counted.tla', from: folder });
    return safetyOf({ ...limits, files, deadlock: undefined, jar: undefined });
  }

  const mutated = counter.replace('n < 4', 'n < 3');
  const asked = { ...limits, module: join(folder, 'Counted.tla'), cfg: safe };

  it('is an error that names the conjunct, if the engine has read a different spec', async () => {
    const safety = await byEngine(mutated, safe);
    await specIn('Counted', counter);
    const { signal } = limits;
    const around = { signal, cwd: folder, environment: {}, progress: { write: () => true } };
    const { report } = await runCheck('Counted.tla', flags, around);
    expect((await differenceOf(safety, report as CheckReport, asked))?.split('\n')).toEqual([
      'error: the engine and TLC differ on Counted.cfg: the engine finds 5 distinct states, TLC finds 6.',
      'They diverge at Counted.tla:6:13, `n < 4`: TLC takes this step, the engine rejects it as a step of Step(1).',
      '  from n = 3',
      '  to n = 4',
      expect.stringContaining('Either evaluator may be wrong.'),
    ]);
  });

  it.each([
    ['equal state counts', safe, { verdict: 'ok', distinct: 5 }],
    ['different state counts under a VIEW', `${safe}VIEW Seen`, { verdict: 'ok', distinct: 7 }],
    ['different state counts at a violation', 'SPECIFICATION Spec', { verdict: 'violation', distinct: 7 }],
    ['a violation of liveness', safe, { verdict: 'violation', kind: 'liveness' }],
    ['a run without a verdict', safe, { verdict: 'unknown', distinct: 1 }],
  ])('is not reported for %s', async (_, cfg, run) => {
    const safety = await byEngine(mutated, cfg);
    expect(safety.found).toBeDefined();
    expect(await differenceOf(safety, run as CheckRun, asked)).toBeUndefined();
  });
});
