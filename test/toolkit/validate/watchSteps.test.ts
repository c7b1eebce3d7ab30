/**
 * Tests runtime monitoring: a worker thread checks the steps of a running two-phase commit against
 * its spec.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { watchSteps, type RefusedStep, type StepWatch } from '../../../conformance/index.ts';
import { twoPhase } from '../examples/twoPhase/binding.ts';
import { begin, prepare, type System } from '../examples/twoPhase/twoPhase.ts';
import { hasJava, presentJar } from '../tlcPresent.ts';

const from = join(import.meta.dirname, '../examples/twoPhase');
const start = begin(['rm1', 'rm2', 'rm3']);
const prepared = prepare(start, 'rm1')!;
const tooEarly: System = {
  ...start,
  coordinator: { decision: 'commit', votes: [] },
  inFlight: [{ type: 'commit' }],
};

const slowly = { timeout: 60_000, interval: 20 };

it('installs no signal handlers when the toolkit is imported', () => {
  const program = `await import('bisim'); console.log(process.eventNames().join())`;
  const args = ['--input-type=module', '--eval', program];
  const said = execFileSync(process.execPath, args, { encoding: 'utf8', cwd: import.meta.dirname });
  expect(said).not.toContain('SIG');
});

it('throws immediately if share is not a valid fraction of a core', () => {
  for (const share of [0, 5, NaN])
    expect(() => watchSteps(twoPhase, { from, share, onRefused: () => undefined })).toThrow(
      `share is ${share}`,
    );
});

describe.skipIf(!hasJava)('a monitored process', () => {
  let watch: StepWatch<System> | undefined;
  afterEach(() => watch?.close());

  it('is notified of a step that the spec rejects, with the action and location', async () => {
    await presentJar();
    const refused: RefusedStep[] = [];
    const own = watchSteps(twoPhase, { from, share: 1, onRefused: (step) => refused.push(step) });
    watch = own;
    own.see(start, prepared);
    // The monitor checks one step at a time, so it skips this one.
    own.see(start, tooEarly);
    await vi.waitFor(() => expect(own.judged).toBe(1), slowly);
    expect(refused).toEqual([]);
    own.see(start, tooEarly);
    await vi.waitFor(() => expect(refused).toHaveLength(1), slowly);
    expect(refused[0]).toMatchObject({ action: 'Commit', location: { file: 'TwoPhase.tla' } });
    expect(own).toMatchObject({ seen: 3, judged: 2, refused: 1, undecided: 0 });
  });

  it('keeps running if its steps cannot be checked, and is notified of the reason', async () => {
    const ended = vi.fn();
    const broken = { ...twoPhase, view: () => ({ votes: Symbol('none') }) as never };
    const own = watchSteps(broken, { from, onRefused: () => undefined, onEnded: ended });
    watch = own;
    own.see(start, prepared);
    await vi.waitFor(() => expect(ended).toHaveBeenCalledOnce(), slowly);
    expect(String(ended.mock.calls)).toContain('not a TLA+ value');
    own.see(start, prepared);
    expect(own).toMatchObject({ seen: 2, judged: 0 });
  });
});
