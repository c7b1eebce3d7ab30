/**
 * A search with several threads must give exactly the result of one, which must agree with TLC. The
 * seed chooses the steps of the model.
 */
import { once } from 'node:events';
import type { Worker } from 'node:worker_threads';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  explore,
  exploreYielding,
  SearchLimitReached,
} from '../../../../conformance/tla/engine/explore.ts';
import type { ExploreOptions } from '../../../../conformance/tla/engine/search/searchTypes.ts';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import { defaultMemoPolicy } from '../../../../conformance/tla/engine/memo/searchMemo.ts';
import type { Program } from '../../../../conformance/tla/engine/program.ts';
import type { Limits } from '../../../../conformance/tla/engine/runYielding.ts';
import { textOf } from '../../../../conformance/tla/engine/tlaValues.ts';
import { model, type Value } from '../../../../conformance/tla/engine/value/value.ts';
import { runTlc } from '../../../../conformance/tla/tlc/run.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();
const seed = Number(process.env['BISIM_SEED'] ?? 1);

/** New messages, sets and strings appear on every level, so workers must skip some states. */
const mailSpec = String.raw`EXTENDS Integers, Sequences, FiniteSets, TLC
CONSTANTS Nodes, Seed, Rounds
VARIABLES clock, mail, last
vars == <<clock, mail, last>>
Init == clock = [n \in Nodes |-> 0] /\ mail = {} /\ last \in {<<>>, <<"start">>}
Send(n, to) == /\ n # to /\ clock[n] < Rounds /\ Cardinality(mail) < 2
               /\ clock' = [clock EXCEPT ![n] = @ + 1] /\ last' = <<"sent">>
               /\ mail' = mail \cup {[to |-> to, at |-> clock[n], body |-> (Seed * (clock[to] + 1)) % 5]}
Receive == \E m \in mail : /\ mail' = mail \ {m} /\ last' = <<"got", m.to, m.body * 300000000>>
                           /\ clock' = [clock EXCEPT ![m.to] = IF m.at > @ THEN m.at ELSE @]
Next == (\E n, to \in Nodes : Send(n, to)) \/ Receive \/ (mail # {} /\ UNCHANGED vars)
Late == \A n \in Nodes : clock[n] >= 2
Failing == Next \/ (Late /\ last' = Tail(<<>>) /\ UNCHANGED <<clock, mail>>)
Alike == Permutations(Nodes)
Blurred == <<clock, {m.to : m \in mail}, Len(last)>>
Sparse == Cardinality({m.at : m \in mail}) < 2
Calm == Len(last) = 3 => Len(last') # 3
Bounded == \A m \in mail : m.at < Rounds
Early == ~Late
Quiet == ~Late \/ mail = {}
EvenEarlier == ~Late \/ Cardinality(mail) < 2
Monotonic == [][\A n \in Nodes : clock'[n] >= clock[n]]_clock
Frozen == [][~Late]_mail`;

/** Two model values with equal hashes, which the canonical form must still order. */
const collidingNames = ['ni10', 'nrov'];

const cfgOf = (sections: string, rounds = 2): string =>
  `INIT Init CONSTANTS Nodes = {a, ${collidingNames.join(', ')}} Seed = ${seed % 1_000} Rounds = ${rounds}\n${sections}\n`;

async function load(sections: string, rounds?: number): Promise<Program> {
  const module = await writeModule('Mail', mailSpec);
  return loadProgram({ module, cfgText: cfgOf(sections, rounds) });
}

const limits: Limits = {
  timeoutMs: 150_000,
  memoryMb: 2_048,
  signal: new AbortController().signal,
};
const search = (program: Program, options: Partial<ExploreOptions & Limits>) =>
  exploreYielding(program, { ...limits, checkDeadlock: false, ...options });
const inThreads = { workers: 3, fixedBatchSize: 7 };
/** The search starts other threads after its warm-up. */
const withoutWarmUp = { ...defaultMemoPolicy, warmUpStates: 0 };
/** The model then has far more states than any test visits. */
const endlessRounds = 1_000;

const formatState = (state: readonly Value[]): string => state.map(textOf).join();

/** Returns the whole outcome of a search, including its states in their order. */
async function outcomeOf(program: Program, options: Partial<ExploreOptions>) {
  const states: string[] = [];
  const onComplete: ExploreOptions['onComplete'] = (reached) => {
    for (let i = 0, state: Value[] = []; i < reached.size; i++) {
      reached.read(i, state);
      states.push(formatState(state));
    }
  };
  const { workers, trace, ...result } = await search(program, { ...options, onComplete });
  return { workers, outcome: { ...result, trace: trace.map(formatState), states } };
}

/** Collects the threads that the current test starts. */
function watchThreads(): Worker[] {
  const threads: Worker[] = [];
  const onWorker = (worker: Worker): void => void threads.push(worker);
  process.on('worker', onWorker);
  onTestFinished(() => void process.off('worker', onWorker));
  return threads;
}

async function expectEnded(threads: readonly Worker[]): Promise<void> {
  expect(threads).not.toEqual([]);
  await Promise.all(
    threads.filter(({ threadId }) => threadId >= 0).map((each) => once(each, 'exit')),
  );
}

describe.skipIf(!hasJava)(`a search with several threads, with BISIM_SEED=${seed}`, () => {
  it.each([
    'INVARIANT Bounded PROPERTY Monotonic CONSTRAINT Sparse ACTION_CONSTRAINT Calm',
    'VIEW Blurred INVARIANT Bounded PROPERTY Monotonic',
    'SYMMETRY Alike INVARIANT Bounded PROPERTY Monotonic',
  ])('finds the states of one thread, and as many as TLC, for %s', async (sections) => {
    expect(new Set(collidingNames.map((name) => model(name).hash)).size).toBe(1);
    const program = await load(`NEXT Next ${sections}`);
    const { outcome } = await outcomeOf(program, {});
    const threaded = await outcomeOf(program, { ...inThreads, memoPolicy: withoutWarmUp });
    expect(threaded.outcome).toEqual(outcome);
    expect(threaded.workers.count).toBe(3);
    expect(threaded.workers.delegated).toBeGreaterThan(outcome.distinct / 2);
    const { verdict, distinct, generated, depth } = await runTlc({
      ...limits,
      module: await writeModule('Mail', mailSpec),
      cfg: cfgOf(`NEXT Next ${sections} CHECK_DEADLOCK FALSE`),
      workers: 1,
      tiny: true,
    });
    expect(outcome).toMatchObject({ verdict, distinct, generated, depth });
  });

  it.each([
    ['an invariant', 'INVARIANT Early', {}, { property: 'Early' }],
    ['an action property', 'PROPERTY Frozen', {}, { property: 'Frozen' }],
    ['a deadlock', '', { checkDeadlock: true }, { verdict: 'deadlock' }],
    ['a violation under a SYMMETRY', 'SYMMETRY Alike INVARIANT Quiet', {}, { property: 'Quiet' }],
    [
      'a whole level',
      'INVARIANT EvenEarlier Early',
      { finishesLevel: true },
      { verdict: 'violated' },
    ],
  ])(
    'gives the counterexample of one thread for %s',
    { tags: 'full' },
    async (_, sections, options, expected) => {
      const program = await load(`NEXT Next ${sections}`);
      const { outcome } = await outcomeOf(program, options);
      const threaded = await outcomeOf(program, { ...options, ...inThreads });
      expect(outcome).toMatchObject(expected);
      expect(threaded.outcome).toEqual(outcome);
      expect(threaded.workers.count).toBe(3);
    },
  );

  it('gives the result of one thread once a worker uses its memo', { tags: 'full' }, async () => {
    const program = await load('NEXT Next INVARIANT Bounded PROPERTY Monotonic', 3);
    const threaded = await outcomeOf(program, { workers: 2, fixedBatchSize: 50 });
    expect(threaded.outcome).toEqual((await outcomeOf(program, {})).outcome);
    expect(threaded.workers.delegated).toBeGreaterThan(3 * defaultMemoPolicy.warmUpStates);
  });

  it('locates an evaluation error', { tags: 'full' }, async () => {
    const program = await load('NEXT Failing');
    expect(() => explore(program, { checkDeadlock: false, ...inThreads })).toThrow(
      /^Mail\.tla:14:\d+: Tail of the empty sequence/,
    );
  });

  it(
    'gives the result of one thread when it takes batches back unfinished',
    { tags: 'full' },
    async () => {
      const program = await load('NEXT Next INVARIANT Bounded', 3);
      const { outcome } = await outcomeOf(program, {});
      // This thread dawdles until the head of the queue jumps, which shows that the worker has started.
      const pause = new Int32Array(new SharedArrayBuffer(4));
      let lastHead = 0;
      let hasJumped = false;
      const onProgress: ExploreOptions['onProgress'] = (distinct, _, counts) => {
        const head = distinct - counts().queue;
        hasJumped ||= head - lastHead > 32;
        lastHead = head;
        if (!hasJumped) Atomics.wait(pause, 0, 0, head < 1_000 ? 10 : 40);
      };
      const threaded = await outcomeOf(program, {
        workers: 2,
        onProgress,
        memoPolicy: withoutWarmUp,
      });
      expect(threaded.outcome).toEqual(outcome);
      expect(threaded.workers).toMatchObject({ count: 2 });
    },
  );

  it('continues without a worker that dies, and says so', { tags: 'full' }, async () => {
    const program = await load('NEXT Next');
    const { outcome } = await outcomeOf(program, {});
    const threads = watchThreads();
    const onProgress = (distinct: number): void => {
      if (distinct > outcome.distinct / 2) void threads[0]?.terminate();
    };
    const threaded = await outcomeOf(program, {
      ...inThreads,
      onProgress,
      memoPolicy: withoutWarmUp,
    });
    expect(threaded.outcome).toEqual(outcome);
    expect(threaded.workers.note).toMatch(/a worker thread ended/);
  });

  it('ends its threads when it is aborted', { tags: 'full' }, async () => {
    const program = await load('NEXT Next', endlessRounds);
    const threads = watchThreads();
    const abort = new AbortController();
    const onProgress = (distinct: number): void => {
      if (distinct > 1_000) abort.abort(new Error('interrupted'));
    };
    const result = search(program, { ...inThreads, onProgress, signal: abort.signal });
    await expect(result).rejects.toThrow('interrupted');
    await expectEnded(threads);
  });

  it('ends its threads at the time limit, with the counts reached', { tags: 'full' }, async () => {
    const program = await load('NEXT Next', endlessRounds);
    const threads = watchThreads();
    const result = search(program, { ...inThreads, timeoutMs: 1_000 });
    await expect(result).rejects.toThrow(/more time/);
    await expect(result).rejects.toMatchObject({ counts: { initial: 2 } });
    await expectEnded(threads);
  });

  it('uses one thread where it must, and says why', async () => {
    const program = await load('NEXT Next', 1);
    const noteOf = async (options: Partial<ExploreOptions>, searched = program) =>
      (await search(searched, { ...inThreads, ...options })).workers.note;
    const threads = watchThreads();
    expect(await noteOf({ onStep: () => undefined })).toMatch(/reports every step/);
    expect(await noteOf({ memoryMb: 300 })).toBe('the memory limit allows 1 of 3 threads');
    expect(await noteOf({}, { ...program })).toMatch(/cannot be copied/);
    expect(threads).toEqual([]);
  });

  it('starts no thread for a small model', async () => {
    const program = await load('NEXT Next', 0);
    const threads = watchThreads();
    expect((await search(program, { workers: 4 })).workers).toEqual({ count: 1, delegated: 0 });
    await new Promise(setImmediate);
    expect(threads).toEqual([]);
  });
});

describe.skipIf(!hasJava)('a search whose states do not fit in memory', () => {
  it('ends with the counts reached', { tags: 'full' }, async () => {
    const module = await writeModule(
      'Growing',
      String.raw`EXTENDS Sequences
VARIABLE x
Spec == x = <<>> /\ [][x' = Append(x, 1000000)]_x`,
    );
    const program = await loadProgram({ module, cfgText: 'SPECIFICATION Spec\n' });
    const error = await search(program, { memoryMb: 16 }).catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(SearchLimitReached);
    const { message, counts } = error as SearchLimitReached;
    expect(message).toMatch(/more memory/);
    // The states of the first n levels take 2n² bytes.
    expect(2 * counts.distinct ** 2).toBeLessThan(16 * 2 ** 20);
    expect(counts.depth).toBeGreaterThan(100);
    expect(counts.depth).toBe(counts.distinct);
  });
});
