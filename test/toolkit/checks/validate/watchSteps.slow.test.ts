/**
 * Tests runtime monitoring: a worker thread checks the steps of a running two-phase commit against
 * its spec. `monitor.see(before, after)` submits a step, `judged` counts the steps that got a
 * verdict, and `share` is the fraction of a core that the monitor may use.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { watchSteps, type RefusedStep, type StepWatch } from '../../../../conformance/index.ts';
import { twoPhase } from '../../examples/twoPhase/binding.ts';
import { begin, prepare, type System } from '../../examples/twoPhase/twoPhase.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';

const exampleFolder = join(import.meta.dirname, '../../examples/twoPhase');
const start = begin(['rm1', 'rm2', 'rm3']);
const prepared = prepare(start, 'rm1')!;
const committedWithoutVotes: System = {
  ...start,
  coordinator: { decision: 'commit', votes: [] },
  inFlight: [{ type: 'commit' }],
};

const waitOptions = { timeout: 60_000, interval: 20 };

it('installs no signal handlers when the toolkit is imported', { tags: 'full' }, () => {
  const program = `await import('bisim'); console.log(process.eventNames().join())`;
  const args = ['--input-type=module', '--eval', program];
  const output = execFileSync(process.execPath, args, {
    encoding: 'utf8',
    cwd: import.meta.dirname,
  });
  expect(output).not.toContain('SIG');
});

it('throws immediately if share is not a valid fraction of a core', () => {
  for (const share of [0, 5, NaN])
    expect(() =>
      watchSteps(twoPhase, { from: exampleFolder, share, onRefused: () => undefined }),
    ).toThrow(`share is ${share}`);
});

describe.skipIf(!hasJava)('a monitored process', () => {
  let activeMonitor: StepWatch<System> | undefined;
  afterEach(() => activeMonitor?.close());

  it('is notified of a step that the spec rejects, with the action and location', async () => {
    await testJar();
    const refusedSteps: RefusedStep[] = [];
    const monitor = watchSteps(twoPhase, {
      from: exampleFolder,
      share: 1,
      onRefused: (step) => refusedSteps.push(step),
    });
    activeMonitor = monitor;
    monitor.see(start, prepared);
    // The monitor checks one step at a time, so it skips this one.
    monitor.see(start, committedWithoutVotes);
    await vi.waitFor(() => expect(monitor.judged).toBe(1), waitOptions);
    expect(refusedSteps).toEqual([]);
    monitor.see(start, committedWithoutVotes);
    await vi.waitFor(() => expect(refusedSteps).toHaveLength(1), waitOptions);
    expect(refusedSteps[0]).toMatchObject({ action: 'Commit', location: { file: 'TwoPhase.tla' } });
    expect(monitor).toMatchObject({ seen: 3, judged: 2, refused: 1, undecided: 0 });
  });

  it('keeps running if its steps cannot be checked, and is notified of the reason', async () => {
    const onMonitorEnded = vi.fn();
    const broken = { ...twoPhase, view: () => ({ votes: Symbol('none') }) as never };
    const monitor = watchSteps(broken, {
      from: exampleFolder,
      onRefused: () => undefined,
      onEnded: onMonitorEnded,
    });
    activeMonitor = monitor;
    monitor.see(start, prepared);
    await vi.waitFor(() => expect(onMonitorEnded).toHaveBeenCalledOnce(), waitOptions);
    expect(String(onMonitorEnded.mock.calls)).toContain('not a TLA+ value');
    monitor.see(start, prepared);
    expect(monitor).toMatchObject({ seen: 2, judged: 0 });
  });
});
