/** The specifications for which TLC's pass of a liveness property needs no search for a fair behaviour. */
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { SpecTerms } from '../../../../conformance/checks/modelCheck/lint/modelTerms.ts';
import { isMachineClosed } from '../../../../conformance/checks/modelCheck/machineClosure.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { loadSyntax } from '../../../../conformance/tla/spec/loadSpec.ts';
import { hasJava } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';

const closed = [
  'WF_x(Next)',
  'WF_x(Reset) /\\ SF_x(x = 1 /\\ Reset)',
  '\\A q \\in Proc : WF_x(Step(q))',
  '\\A q \\in Proc : Fair(q)',
  'WF_x(\\E q \\in Proc : Add(q) \\/ Swap(q, q))',
  '\\A a, b \\in Proc : SF_x(Move(a, b))',
];
const unknown = [
  'WF_x(Jump)',
  'WF_x(Reset) /\\ WF_x(Jump)',
  'WF_x(Reset \\/ Jump)',
  'WF_x(Add(7))',
  '\\A q \\in 1..9 : Fair(q)',
  '\\A q \\in Proc : WF_x(Add(q + 1))',
  '\\A a, b \\in Proc : WF_x(Swap(a, b))',
  'WF_x(Guarded)',
  'WF_x(Unreached)',
  '[]<>(x = 50)',
];
const conditions = [...closed, ...unknown];

const project = new ToyProject({
  'Fairness.tla': String.raw`---- MODULE Fairness ----
EXTENDS Naturals
VARIABLE x
Proc == 1..2
Add(p) == x' = x + p
Swap(p, q) == x' = p - q
Move(p, q) == x' = p * q
Step(p) == Add(p) \/ Swap(p, p)
Reset == x' = 0
Jump == x' = 100
Guarded == x' = 200
Unreached == x' = 300
Next ==
  \/ Reset
  \/ \E p \in Proc : Step(p) \/ \E q \in Proc : Move(p, q)
  \/ x = 50 /\ Guarded
  \/ \E p \in {} : Unreached
Fair(p) == WF_x(Add(p))
${conditions.map((each, i) => String.raw`Spec${i} == x = 0 /\ [][Next]_x /\ ${each}`).join('\n')}
====`,
});
afterAll(() => project.remove());

async function isRecognized(condition: string): Promise<boolean> {
  const syntax = await loadSyntax({ module: join(project.root, 'Fairness.tla') });
  const cfg = parseCfg(`SPECIFICATION Spec${conditions.indexOf(condition)}`);
  return isMachineClosed(new SpecTerms(syntax, cfg).behaviour);
}

describe.skipIf(!hasJava)('a specification', { timeout: 60_000 }, () => {
  it.each(closed)('with %s is machine closed', async (condition) => {
    expect(await isRecognized(condition)).toBe(true);
  });

  it.each(unknown)('with %s is not known to be machine closed', async (condition) => {
    expect(await isRecognized(condition)).toBe(false);
  });
});
