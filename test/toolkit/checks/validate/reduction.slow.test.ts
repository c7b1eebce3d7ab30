/** Tests the analysis that decides runs whose files have too many orders to try. */
import { afterAll, describe, expect, it } from 'vitest';
import { runSync } from '../../../../conformance/checks/validate/matchTrace.ts';
import {
  interleavingOf,
  splitRecordings,
} from '../../../../conformance/checks/validate/orderByTlc.ts';
import { OrderSearch } from '../../../../conformance/checks/validate/orders/searchOrders.ts';
import {
  findContradiction,
  findImpossibleValue,
  findUnsupplied,
} from '../../../../conformance/checks/validate/orders/unmatchable.ts';
import type { RunModel } from '../../../../conformance/checks/validate/runModel.ts';
import { type ValidateOutcome } from '../../../../conformance/checks/validate/validateTraces.ts';
import { EventReader } from '../../../../conformance/project/recording/eventReader.ts';
import { mergeRun } from '../../../../conformance/project/recording/mergeRecordings.ts';
import { isLong, seedOfTier } from '../../../tier.ts';
import { hasJava } from '../../tlcPresent.ts';
import {
  faults,
  loadNodeSpec,
  nodeSpecFiles,
  pick,
  randomLogs,
  recordingLines,
  seeded,
  type LogLine,
  type Random,
} from '../../../../bench/validate/nodeLogs.ts';
import { Recordings } from './voting.ts';
import { validateTraces } from '../../withoutConfig.ts';

const recordings = new Recordings();
afterAll(() => recordings.remove());

function searchOf(
  runModel: RunModel,
  logs: readonly (readonly LogLine[])[],
  stepsMax = 1e6,
): OrderSearch | undefined {
  const files = logs.map((log, i) => {
    const reader = new EventReader({ name: `n${i}`, modelValues: new Set() });
    reader.lines(recordingLines(log, i));
    return reader.recording();
  });
  const [trace] = runModel.plan.plan([mergeRun(files)]);
  const lanes = trace && splitRecordings(trace);
  if (lanes === undefined) return undefined;
  const problem = { runModel, starts: runModel.starts([]), events: trace!.events, stepsMax };
  return new OrderSearch({ ...problem, interleaving: interleavingOf(lanes) });
}

/** A short run of a few actions, with faults, omitted arguments, and events of two actions. */
function medleyLogs(runModel: RunModel, random: Random, joinsEvents: boolean): LogLine[][] {
  const all = runModel.plan.listActions().map(({ name }) => name);
  const writers = ['SetAdd', 'QueuePush', 'CellPut', 'TableFlip', 'BagPut'];
  const writer = pick(writers, random);
  const related = all.filter((name) => name[0] === writer[0]);
  const others = Array.from({ length: random(3) }, () => pick(all, random));
  const actions = [writer, pick(related, random), pick(related, random), ...others];
  const options = { actions, recordsValue: () => random(15) === 0 };
  return randomLogs(runModel, 6 + random(7), random, options).map((correct) => {
    const plant = pick(Object.values(faults), random);
    const log = (random(2) === 0 ? plant(correct, random(correct.length)) : correct).map((line) =>
      random(8) === 0 ? { ...line, args: { n: (line.args as { n: number }).n } } : line,
    );
    const [a, b] = log;
    if (!joinsEvents || a === undefined || b === undefined || random(6) > 0) return log;
    return [{ action: [a.action, b.action], args: [a.args, b.args] } as LogLine, ...log.slice(2)];
  });
}

describe.skipIf(!hasJava)('the analysis of a run’s orders', () => {
  const runs = Number(process.env['BISIM_FUZZ'] ?? (isLong ? 20_000 : 100));

  it.each([
    ['plain events', {}, runs],
    ['optional actions', { optional: ['QueuePop', 'SetTake', 'CellLock'] }, runs / 5],
    ['silent steps', { silent: ['SetTake', 'QueuePop'], silentMax: 1 }, runs / 5],
  ])(`agrees with the exhaustive search on %s (seed ${seedOfTier})`, async (_, rules, count) => {
    const runModel = await loadNodeSpec('Medley', rules);
    const random = seeded(seedOfTier);
    const tally = { accepted: 0, rejected: 0, contradiction: 0, unsupplied: 0, impossible: 0 };
    for (let i = 0; i < count; i++) {
      const logs = medleyLogs(runModel, random, !('silent' in rules));
      const search = searchOf(runModel, logs);
      if (search === undefined) continue;
      const { verdict } = runSync(search.search({}));
      const footprints = runSync(search.analyse())!;
      const reduced = runSync(search.search(search.reductionBy(footprints)));
      expect(reduced.verdict, JSON.stringify(logs)).toBe(verdict);
      tally[verdict as 'accepted' | 'rejected'] += 1;
      const contradiction = findContradiction(footprints);
      const proofs = contradiction
        ? { contradiction }
        : {
            unsupplied: runSync(findUnsupplied(footprints)),
            impossible: runSync(findImpossibleValue(footprints, { lane: 0, position: 0 }, 2_000)),
          };
      for (const [name, proof] of Object.entries(proofs)) {
        if (proof === undefined) continue;
        expect(verdict, `${name} ${JSON.stringify(logs)}`).toBe('rejected');
        tally[name as keyof typeof tally] += 1;
      }
    }
    if (process.env['BISIM_FUZZ']) process.stdout.write(`${JSON.stringify(tally)}\n`);
    const { accepted, rejected, contradiction, unsupplied, impossible } = tally;
    expect(Math.min(accepted, rejected)).toBeGreaterThan(0);
    expect(contradiction).toBeGreaterThan(0);
    // These apply to one run in a hundred, so the tests below have an example of each.
    if (count >= 10_000) expect(Math.min(unsupplied, impossible)).toBeGreaterThan(0);
  });

  async function validate(
    spec: string,
    logs: readonly (readonly LogLine[])[],
    stepsMax = 50_000,
  ): Promise<ValidateOutcome> {
    const paths = logs.map((log, i) => recordings.write(`n${i + 1}`, recordingLines(log, i)));
    return validateTraces({ files: await nodeSpecFiles(spec) }, paths, {
      from: recordings.folder,
      stepsMax,
    });
  }

  const turns = (n: number): LogLine[] =>
    Array.from({ length: 20 }, () => ['Request', 'Acquire', 'Write', 'Release'])
      .flat()
      .map((action) => ({ action, args: { n } }));

  it('rejects a write without the lock at its line, although the lock allows every order', async () => {
    const logs = [1, 2, 3, 4, 5].map(turns);
    const { traces } = await validate('Mutex', logs.with(2, faults['swapped']!(logs[2]!, 42)));
    expect(traces[0]!.rejection).toMatchObject({
      event: { file: 'n3', line: 45, actions: ['Write'] },
      falseGuard: { text: 'holder = n' },
    });
  });

  it('rejects a value that a channel delivers twice', async () => {
    const log = (n: number): LogLine[] =>
      Array.from({ length: 40 }, (_, i) => [
        { action: 'Send', args: { n, to: (n % 5) + 1, v: (i % 4) + 1 } },
        { action: 'Receive', args: { n, from: ((n + 3) % 5) + 1, v: (i % 4) + 1 } },
      ]).flat();
    const logs = [1, 2, 3, 4, 5].map(log);
    const { traces } = await validate('Channels', logs.with(1, faults['repeated']!(logs[1]!, 41)));
    expect(traces[0]!.rejection!.event).toMatchObject({ file: 'n2', line: 44 });
  });

  it('searches up to its limit although it makes no progress for long', async () => {
    // Node 1 keeps the lock, so it must go last. But the search first lets it go first.
    const turn = (n: number): LogLine[] =>
      ['Request', 'Acquire', 'Release'].map((action) => ({ action, args: { n } }));
    const logs = [turn(1).slice(0, 2), ...[2, 3, 4, 5].map(turn)];
    const runModel = await loadNodeSpec('Mutex');
    const stepsMax = Array.from({ length: 30 }, (_, i) => 10 * i).find(
      (limit) => runSync(searchOf(runModel, logs, limit)!.search({})).verdict === 'accepted',
    )!;
    const search = searchOf(runModel, logs, stepsMax)!;
    expect(runSync(search.search({ stallMax: stepsMax / 5 })).verdict).toBe('unknown');
    expect(runSync(search.run()).verdict).toBe('accepted');
  });

  it('proves that a message which nobody sends is never received', async () => {
    const ask = { action: 'Ask', args: { n: 1, to: 2, id: 1 } };
    const answers = [1, 2].map((id) => ({ action: 'Answer', args: { n: 2, from: 1, id } }));
    const search = searchOf(await loadNodeSpec('Requests'), [[ask], answers])!;
    expect(runSync(findUnsupplied(runSync(search.analyse())!))).toEqual({ lane: 1, position: 1 });
  });

  it('names the likeliest line if TLC cannot decide either', { tags: 'full' }, async () => {
    // Two nodes end while they hold the lock, which neither log shows by itself.
    const logs = [1, 2, 3, 4, 5].map((n) => turns(n).slice(0, n <= 2 ? -1 : undefined));
    const { verdict, problems } = await validate('Mutex', logs, 5_000);
    expect(verdict).toBe('unknown');
    expect(problems.join()).toMatch(/The likeliest fault is n\d:\d+/);
  });
});
