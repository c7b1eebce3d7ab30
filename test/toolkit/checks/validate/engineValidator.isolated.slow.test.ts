/**
 * Trace validation checks recorded runs against a spec, first with Bisim's own evaluator (the
 * engine), and then with TLC for the runs that the engine leaves undecided. These tests check that
 * the engine stays within its share of the time and step limits.
 */
import { writeFileSync } from 'node:fs';
import { afterAll, afterEach, expect, it, vi } from 'vitest';
import { specFiles } from '../../../../conformance/project/config/specFiles.ts';
import { EngineValidator } from '../../../../conformance/checks/validate/engineValidator.ts';
import { loadModel } from '../../../../conformance/checks/validate/loadModel.ts';
import { readTraces } from '../../../../conformance/checks/validate/readTraces.ts';
import { TracePlan } from '../../../../conformance/checks/validate/tracePlan.ts';
import { hasJava } from '../../tlcPresent.ts';
import { header, Recordings } from './voting.ts';

const recordings = new Recordings();
afterAll(() => recordings.remove());
afterEach(() => vi.restoreAllMocks());

/** Each step has sixty possible updates of the hidden variable. */
const spec = `---- MODULE Wide ----
EXTENDS Naturals
VARIABLES n, hidden
Init == n = 0 /\\ hidden = [i \\in 1..6 |-> 0]
Add == n' = n + 1 /\\ \\E i \\in 1..6, v \\in 0..9 : hidden' = [hidden EXCEPT ![i] = v]
Next == Add
====
`;

const writeRun = (name: string, values: readonly number[]): string =>
  recordings.write(name, [header, ...values.map((n) => ({ action: 'Add', changed: { n } }))]);

type Limits = { readonly timeoutMs: number; readonly stepsMax: number };

/**
 * Returns a function that counts how many runs the engine decides. Each run is given as its
 * successive values of `n`.
 */
async function createDecisionCounter(): Promise<
  (limits: Limits, ...runs: number[][]) => Promise<number>
> {
  writeFileSync(recordings.path('Wide.tla'), spec);
  writeFileSync(recordings.path('Wide.cfg'), 'INIT Init\nNEXT Next\n');
  const files = await specFiles({ spec: recordings.path('Wide.tla'), from: recordings.folder });
  const model = await loadModel(files);
  const rules = { hidden: ['hidden'], silent: [], silentMax: 2, composed: {}, optional: [] };
  const plan = new TracePlan(model, rules);
  return async ({ timeoutMs, stepsMax }, ...runs) => {
    const paths = runs.map((values, i) => writeRun(`run${i}`, values));
    const { traces } = await readTraces(paths, { modelValues: model.modelValues });
    const limits = { ...files, timeoutMs, memoryMb: 512 };
    const results = await new EngineValidator({ plan, limits, stepsMax }).judge(plan.plan(traces));
    // A known-bad case is a corrupted copy of an accepted run, which the engine must reject.
    expect(results.negativeControls).toEqual({ rejected: 1, total: 1 });
    return results.decided.size;
  };
}

const shortRun = [1, 2];
const hardRun = [1, 2, 3, 4, 5, 6, 7, 8, 9, 99];

it.skipIf(!hasJava)(
  'divides its time among runs, so that a hard run does not starve the others',
  { tags: 'full' },
  async () => {
    const countDecided = await createDecisionCounter();
    // A fake clock that advances 1 ms per read. The engine gets half of the timeout, so 100 reads use
    // up its time.
    let clockReads = 0;
    vi.spyOn(performance, 'now').mockImplementation(() => ++clockReads);
    const limits = { timeoutMs: 200, stepsMax: 1_000_000 };
    expect(await countDecided(limits, shortRun, hardRun)).toBe(1);
    expect(await countDecided(limits, hardRun, shortRun)).toBe(1);
  },
);

it.skipIf(!hasJava)(
  'shortens the corrupted copy of a run (its known-bad case) if rejecting it exceeds the step limit',
  async () => {
    const countDecided = await createDecisionCounter();
    // The run matches immediately, but rejecting its corrupted copy requires a search of all hidden
    // states.
    expect(await countDecided({ timeoutMs: 60_000, stepsMax: 1_000 }, shortRun)).toBe(1);
    expect(await countDecided({ timeoutMs: 60_000, stepsMax: 10 }, shortRun)).toBe(1);
  },
);
