/** A process that is held to its spec while it runs: two-phase commit, in a thread beside it. */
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

it('keeps its signals to itself: the toolkit listens to none by being imported', () => {
  const program = `await import('bisim'); console.log(process.eventNames().join())`;
  const args = ['--input-type=module', '--eval', program];
  const said = execFileSync(process.execPath, args, { encoding: 'utf8', cwd: import.meta.dirname });
  expect(said).not.toContain('SIG');
});

it('refuses a share that is no part of a core before the process begins', () => {
  for (const share of [0, 5, NaN])
    expect(() => watchSteps(twoPhase, { from, share, onRefused: () => undefined })).toThrow(
      `share is ${share}`,
    );
});

describe.skipIf(!hasJava)('a watched process', () => {
  let watch: StepWatch<System> | undefined;
  afterEach(() => watch?.close());

  it('is told of the step that its spec refuses, with the action and the place', async () => {
    await presentJar();
    const refused: RefusedStep[] = [];
    const own = watchSteps(twoPhase, { from, share: 1, onRefused: (step) => refused.push(step) });
    watch = own;
    own.see(start, prepared);
    // One at a time: this one passes by.
    own.see(start, tooEarly);
    await vi.waitFor(() => expect(own.judged).toBe(1), slowly);
    expect(refused).toEqual([]);
    own.see(start, tooEarly);
    await vi.waitFor(() => expect(refused).toHaveLength(1), slowly);
    expect(refused[0]).toMatchObject({ action: 'Commit', location: { file: 'TwoPhase.tla' } });
    expect(own).toMatchObject({ seen: 3, judged: 2, refused: 1, undecided: 0 });
  });

  it('goes on where its steps cannot be judged, and hears why', async () => {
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
