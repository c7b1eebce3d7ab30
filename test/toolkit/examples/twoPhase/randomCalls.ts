/** The recipe of docs/bisim/code.md: fast-check generates and shrinks calls, and the spec judges them. */
import assert from 'node:assert/strict';
import { createOracle } from 'bisim';
import * as fc from 'fast-check';
import { twoPhase } from './binding.ts';
import type * as TwoPhase from './twoPhase.ts';

const managers = ['rm1', 'rm2', 'rm3']; // As in the cfg.
const oracle = await createOracle(twoPhase, { from: import.meta.dirname });

const call = fc.record({
  action: fc.constantFrom('Prepare', 'GiveUp', 'ReadVote', 'Commit', 'Abort', 'Obey'),
  rm: fc.constantFrom(...managers),
});

export function followsSpec(code: typeof TwoPhase) {
  return fc.property(fc.array(call, { size: 'medium' }), (calls) => {
    let state = code.begin(managers);
    for (const { action, rm } of calls) {
      const vote = state.inFlight.find((sent) => sent.type === 'prepared' && sent.rm === rm);
      const decision = state.inFlight.find((sent) => sent.type !== 'prepared');
      const next = {
        Prepare: () => code.prepare(state, rm),
        GiveUp: () => code.giveUp(state, rm),
        ReadVote: () => vote && code.readVote(state, vote),
        Commit: () => code.decide(state, 'commit'),
        Abort: () => code.decide(state, 'abort'),
        Obey: () => decision && code.obey(state, rm, decision),
      }[action]();
      if (next === undefined) continue; // The code refused the call.
      // The oracle throws if no action allows the step, and otherwise names one that does.
      assert.equal(oracle.step(state, next, action).action, action);
      state = next;
    }
  });
}
