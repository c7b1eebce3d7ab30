// Differential test on generated modules: the engine's search must find exactly the steps that TLC
// finds, and its oracle, which checks a given pair of states, must allow exactly those. The long
// tier (BISIM_LONG=1) compares 5,000 modules.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { fromTla } from '../../../../conformance/tla/engine/fromTla.ts';
import type { Program } from '../../../../conformance/tla/engine/program.ts';
import { readProgram } from '../../../../conformance/tla/engine/readProgram.ts';
import { textOf } from '../../../../conformance/tla/engine/tlaValues.ts';
import { emptyTuple, type Value } from '../../../../conformance/tla/engine/value/value.ts';
import { readDot } from '../../../../conformance/tla/graph/readDot.ts';
import { exportXml, readExport } from '../../../../conformance/tla/spec/loadSpec.ts';
import { runTlc } from '../../../../conformance/tla/tlc/run.ts';
import { hasJava } from '../../tlcPresent.ts';
import { anyModule, modelOf } from './anyModule.ts';
import { isLong } from '../../../tier.ts';

const firstSeed = Number(process.env['BISIM_SEED'] ?? 1);
const modulesPerRun = 50;
const runs = isLong ? 100 : 1;
const variables = ['x', 'y', 'which', 'out'];

type State = readonly Value[];

const formatState = (state: State) => state.map(textOf).join(', ');
const sortedTexts = (states: readonly State[]) => [...new Set(states.map(formatState))].sort();

/**
 * Returns each initial state with its successors in TLC's graph. Only initial states have
 * successors.
 */
async function stepsByTlc(module: string, cfg: string) {
  let graph: Awaited<ReturnType<typeof readDot>> | undefined;
  const dump = async (stream: AsyncIterable<Uint8Array>) => {
    graph = await readDot(stream, { variables, label: (action) => ({ action, args: [] }) });
  };
  const tlc = await runTlc({ module, cfg, dump, timeoutMs: 150_000, memoryMb: 1_024, tiny: true });
  expect(tlc.verdict, `${module}: ${tlc.message} ${JSON.stringify(tlc.location)}`).toBe('ok');
  const { values, states, initial, edgeOffset, edgeTarget } = graph!;
  const stateOf = (node: number) =>
    variables.map((_, i) => fromTla(values.value(states[node * variables.length + i]!)));
  return Array.from(initial, (node) => ({
    now: stateOf(node),
    next: Array.from(edgeTarget.slice(edgeOffset[node], edgeOffset[node + 1]), stateOf),
  }));
}

function expectSameSuccessors(program: Program, now: State, next: readonly State[], label: string) {
  const found: State[] = [];
  expect(() => program.step(now, () => found.push([...program.next])), label).not.toThrow();
  expect(sortedTexts(found), label).toEqual(sortedTexts(next));
  // Also offer the oracle every combination of x and y, most of which it must reject.
  const candidateStates = [0, 1].flatMap((x) => [0, 1].map((y) => [x, y, now[2]!, emptyTuple]));
  const allowed = [...candidateStates, ...next].filter(
    (candidate) => program.judge(now, candidate) !== undefined,
  );
  expect(sortedTexts(allowed), `the oracle of ${label}`).toEqual(sortedTexts(next));
}

describe.skipIf(!hasJava)('the engine', () => {
  const seeds = Array.from({ length: runs }, (_, i) => firstSeed + i);
  it.each(seeds)(
    `finds the same steps as TLC in ${modulesPerRun} modules, with BISIM_SEED=%i`,
    async (seed) => {
      const { modules, cfg } = modelOf(
        await fc.sample(anyModule, { seed, numRuns: modulesPerRun }),
      );
      const folder = await mkdtemp(join(tmpdir(), 'bisim-modules-'));
      for (const [name, text] of Object.entries(modules))
        await writeFile(join(folder, `${name}.tla`), `---- MODULE ${name} ----\n${text}\n====\n`);
      await writeFile(join(folder, 'Root.cfg'), cfg);
      const module = join(folder, 'Root.tla');
      const steps = await stepsByTlc(module, cfg);
      expect(steps).toHaveLength(4 * modulesPerRun);
      const syntax = readExport(await exportXml({ module }));
      const { program } = await readProgram({ module, cfgText: cfg, withStepCheck: true }, syntax);
      expect(program.variables).toEqual(variables);
      for (const { now, next } of steps)
        expectSameSuccessors(
          program,
          now,
          next,
          `${join(folder, `Main${textOf(now[2]!)}.tla`)} from ${formatState(now)}`,
        );
      // After a failure the modules remain, for inspection.
      await rm(folder, { recursive: true });
    },
  );
});
