// Tests the interface to the SMT solvers, and the cache of their answers. `rlimit` is the solver's
// deterministic resource limit, and a strategy is a numbered set of solver options.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { decide } from '../../../../conformance/checks/prove/portfolio.ts';
import { AnswerCache } from '../../../../conformance/checks/prove/solver/answerCache.ts';
import { Solver, openSolver } from '../../../../conformance/checks/prove/solver/solver.ts';
import { SolverFailure } from '../../../../conformance/checks/prove/solver/solverProcess.ts';
import { parseCpuTimeMs } from '../../../../conformance/checks/prove/solver/stall.ts';
import { strategyCount } from '../../../../conformance/checks/prove/solver/strategies.ts';
import type { Query } from '../../../../conformance/tla/smt/translation.ts';
import { Cache } from '../../../../conformance/base/cache/cache.ts';

const settings = { rlimit: 20_000 };
const satisfiableScript = '(declare-const x Int)(assert (> x 0))';
const contradiction = `${satisfiableScript}(assert (< x 0))`;

/**
 * A script that puts `holes + 1` pigeons into distinct holes. It is unsatisfiable, and
 * exponentially hard.
 */
function pigeonhole(holes: number): string {
  const pigeons = Array.from({ length: holes + 1 }, (_, i) => `p${i}`);
  const declarations = pigeons.map(
    (name) => `(declare-const ${name} Int)(assert (<= 1 ${name} ${holes}))`,
  );
  return `${declarations.join('')}(assert (distinct ${pigeons.join(' ')}))`;
}

const wasmSolver = await openSolver();
afterAll(() => wasmSolver.close());

for (const name of [undefined, 'z3', 'cvc5']) {
  const availableSolver = name
    ? await openSolver({ solver: name }).catch(() => undefined)
    : wasmSolver;
  describe.skipIf(availableSolver === undefined)(name ?? 'z3-solver', () => {
    const solver = availableSolver!;

    it('gives no answer to a script with an error', async () => {
      await expect(solver.check(`${contradiction}(assert y)`, settings)).rejects.toThrow(
        SolverFailure,
      );
    });

    it('starts every session empty, with every strategy', async () => {
      for (let strategy = 0; strategy < strategyCount(solver.program); strategy++) {
        expect(await solver.check(contradiction, { ...settings, strategy })).toBe('unsat');
        expect(await solver.check(satisfiableScript, { ...settings, strategy })).toBe('sat');
      }
    });

    it('answers unknown at the resource limit', async () => {
      expect(await solver.check(pigeonhole(20), settings)).toBe('unknown');
    });
  });
}

it('the solver spends the same resources on a query regardless of earlier queries', async () => {
  const resourceCount = (strategy: number): Promise<string> =>
    wasmSolver.session({ rlimit: 1e6, strategy }, (send) =>
      send(`${pigeonhole(4)}(check-sat)(get-info :rlimit)`),
    );
  const first = await resourceCount(0);
  expect(await resourceCount(1)).not.toBe(first);
  expect(await resourceCount(0)).toBe(first);
});

it('applies the options that Z3 reads only when it creates a solver', async () => {
  const matchingLoop = `(declare-fun p (Int) Bool)(declare-fun f (Int) Int)(declare-fun g (Int) Int)
    (assert (forall ((x Int)) (! (=> (p x) (and (p (f x)) (p (g x)))) :pattern ((p x)))))(assert (p 0))`;
  const script = matchingLoop + pigeonhole(3);
  expect(await wasmSolver.check(script, settings)).toBe('unsat');
  expect(await wasmSolver.check(script, { ...settings, strategy: 3 })).toBe('unknown');
});

it('stops a running query when the signal is aborted', async () => {
  const controller = new AbortController();
  const solver = new Solver(wasmSolver.program, controller.signal);
  const answer = solver.session({ rlimit: 2e9 }, (send) => {
    setTimeout(() => controller.abort(new Error('stopped')), 50);
    return send(`${pigeonhole(20)}(check-sat)`);
  });
  await expect(answer).rejects.toThrow('stopped');
});

it.each([
  ['no-such-solver', 'was not found'],
  [process.execPath, 'is neither z3 nor cvc5'],
])('refuses the solver %s', async (solver, message) => {
  await expect(openSolver({ solver })).rejects.toThrow(message);
});

describe('cached answers', () => {
  function emptyCache(): Cache {
    const folder = mkdtempSync(join(tmpdir(), 'bisim-answers-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    return new Cache({ folder });
  }

  /** A fake solver that prints `output` in reply to check-sat, and then exits. */
  function brokenSolver(output: string, version = wasmSolver.program.version): Solver {
    const script = `process.stdin.on('data', (text) => text.includes('check-sat')
      ? process.stdout.write(${JSON.stringify(output)}, () => process.exit(1))
      : console.log('bisim-end-of-reply'))`;
    const solver = new Solver({ ...wasmSolver.program, version, args: ['-e', script] });
    onTestFinished(solver.close);
    return solver;
  }

  it.each([
    'unsat\n',
    'unsat\nsat\nbisim-end-of-reply\n',
    'unsupported\nunsat\nbisim-end-of-reply\n',
  ])('never come from the broken reply %j', async (output) => {
    const cache = emptyCache();
    const answers = new AnswerCache(brokenSolver(output), cache);
    expect(await answers.check(satisfiableScript, settings)).toBe('unknown');
    expect(answers.failures.size).toBe(1);
    expect(await new AnswerCache(wasmSolver, cache).check(satisfiableScript, settings)).toBe('sat');
  });

  /** A fake solver that runs `delay` before it answers unsat, unless the script says `quickly`. */
  function slowSolver(delay: string): Solver {
    const script = `process.stdin.on('data', (text) => {
      if (text.includes('check-sat') && !text.includes('quickly')) { ${delay} }
      console.log(text.includes('check-sat') ? 'unsat\\nbisim-end-of-reply' : 'bisim-end-of-reply');
    })`;
    const solver = new Solver({ ...wasmSolver.program, args: ['-e', script] });
    onTestFinished(solver.close);
    return solver;
  }

  it('never come from a stalled call, which is abandoned for the next attempt and not repeated', async () => {
    const [cache, solver] = [emptyCache(), slowSolver('for (;;);')];
    const sessions = vi.spyOn(solver, 'session');
    const answers = new AnswerCache(solver, cache);
    const query = { script: (lemmas) => (lemmas ? 'quickly' : satisfiableScript) } as Query;
    const [stalling, quick] = [
      { ...settings, patience: 0.01 },
      { ...settings, lemmas: [] },
    ];
    const attempts = [stalling, { ...stalling, rlimit: 40_000 }, quick];
    expect(await decide(query, attempts, answers)).toEqual({ answer: 'unsat', attempt: quick });
    expect([answers.stalled.size, sessions.mock.calls.length]).toEqual([1, 2]);
    expect(await new AnswerCache(wasmSolver, cache).check(satisfiableScript, settings)).toBe('sat');
  });

  it.skipIf(process.platform === 'win32')(
    'are awaited from a solver that gets no CPU time',
    async () => {
      const solver = slowSolver(
        'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_000);',
      );
      expect(await solver.check(contradiction, { ...settings, patience: 0.04 })).toBe('unsat');
    },
  );

  it('apply only to the same script, limit and version', async () => {
    const cache = emptyCache();
    await new AnswerCache(wasmSolver, cache).check(contradiction, settings);
    const cacheWithBrokenSolver = (version?: string): AnswerCache =>
      new AnswerCache(brokenSolver('', version), cache);
    expect(await cacheWithBrokenSolver().check(contradiction, settings)).toBe('unsat');
    expect(await cacheWithBrokenSolver().check(satisfiableScript, settings)).toBe('unknown');
    expect(await cacheWithBrokenSolver().check(contradiction, { rlimit: 1 })).toBe('unknown');
    expect(await cacheWithBrokenSolver('0.1').check(contradiction, settings)).toBe('unknown');
  });
});

it.each([
  ['  1:02.50\n', 62_500],
  ['1-02:00:03', 93_603_000],
])('reads the CPU time %j of ps', (text, expectedMs) => {
  expect(parseCpuTimeMs(text)).toBe(expectedMs);
});

it('does not treat a model found under fewer hypotheses as a counterexample', async () => {
  const query = { script: (lemmas) => (lemmas ? satisfiableScript : contradiction) } as Query;
  const withoutLemmas = { ...settings, lemmas: [] };
  expect(await decide(query, [withoutLemmas], new AnswerCache(wasmSolver))).toEqual({
    answer: 'unknown',
  });
  expect(await decide(query, [withoutLemmas, settings], new AnswerCache(wasmSolver))).toEqual({
    answer: 'unsat',
    attempt: settings,
  });
});
