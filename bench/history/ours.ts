/**
 * Checks history files with the compiled checker, and prints one JSON line per file: the verdict,
 * the median CPU time of the check alone, and the peak memory while reading and checking the file.
 * It is the counterpart of bench/porcupine and takes the same arguments.
 */
import { writeFileSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type * as History from '../../conformance/history.ts';

const built = new URL('../../dist/conformance/history.js', import.meta.url).href;
const { checkLinearizable, kv, readHistoryFile } = (await import(built)) as typeof History;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    timeout: { type: 'string', default: '10000' },
    budget: { type: 'string', default: '300' },
    init: { type: 'string', default: 'null' },
    switches: { type: 'string', default: '{}' },
    explain: { type: 'string', default: '0' },
  },
});
const model = { ...kv, init: JSON.parse(values.init) as unknown };
const budget = Number(values.budget);
setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as (options?: { type: 'minor' }) => void;

/** Rereads the file for every check, so that a check cannot reuse the work of an earlier one. */
async function measureCheck(
  file: string,
): Promise<{ result: History.HistoryResult; cpuMs: number }> {
  const columns = await readHistoryFile(file, { model });
  // Collects the reader's garbage outside the measurement, as the Porcupine harness does. A full
  // collection would also discard compiled code.
  collectGarbage({ type: 'minor' });
  const before = cpuMs();
  const result = check(columns);
  return { result, cpuMs: cpuMs() - before };
}

function check(columns: History.Columns): History.HistoryResult {
  return checkLinearizable(columns, model, {
    limitMs: Number(values.timeout),
    explainMs: Number(values.explain),
    switches: JSON.parse(values.switches) as object,
  });
}

/** Uses CPU time instead of wall time, because the machine may be busy with other work. */
function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Resets the peak memory counter. Without /proc, the peak also covers the earlier files. */
function resetPeakMemory(): void {
  try {
    writeFileSync('/proc/self/clear_refs', '5');
  } catch {
    // Not Linux.
  }
}

/** Runs up to 300 rounds of checks, so that JIT compilation is not measured. */
async function warmUp(): Promise<void> {
  const deadlineMs = cpuMs() + Math.max(2000, 4 * budget);
  const histories: History.Columns[] = [];
  for (const file of positionals) {
    if (cpuMs() < deadlineMs) histories.push(await readHistoryFile(file, { model }));
  }
  for (let round = 0; round < 300 && cpuMs() < deadlineMs; round += 1) {
    for (const columns of histories) if (cpuMs() < deadlineMs) check(columns);
    // Lets background compilation finish.
    await setImmediate();
  }
  // Warms up the reader too. Otherwise its compilation would count towards the check.
  for (const file of positionals) if (cpuMs() < deadlineMs + 500) await measureCheck(file);
}

await warmUp();
for (const file of positionals) {
  resetPeakMemory();
  const costs: number[] = [];
  const startMs = cpuMs();
  let last: History.HistoryResult | undefined;
  while (
    costs.length < 1 ||
    (costs.length < 3 && cpuMs() - startMs < 10 * budget) ||
    (cpuMs() - startMs < budget && costs.length < 50)
  ) {
    const { result, cpuMs: cost } = await measureCheck(file);
    last = result;
    costs.push(cost);
    if (result.verdict === 'unknown') break;
  }
  costs.sort((a, b) => a - b);
  console.log(
    JSON.stringify({
      file,
      verdict: last?.verdict,
      cpuMs: costs[costs.length >> 1],
      reps: costs.length,
      peakMb: process.resourceUsage().maxRSS / 1024,
      operations: last?.operations,
      steps: last?.steps,
    }),
  );
}
