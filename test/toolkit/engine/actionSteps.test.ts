/**
 * Evaluating actions one at a time must find the same steps as Next, however Next invokes them.
 * With given arguments, it must find only the matching steps.
 */
import { expect, it } from 'vitest';
import { leafRoute, type ArgumentFilter } from '../../../conformance/engine/actionSteps.ts';
import { anyValue, exactly } from '../../../conformance/engine/filters.ts';
import { loadProgram } from '../../../conformance/engine/loadProgram.ts';
import type { Program } from '../../../conformance/engine/program.ts';
import { show, string, type Value } from '../../../conformance/engine/value/value.ts';
import { parseCfg } from '../../../conformance/spec/cfg.ts';
import { leavesOf } from '../../../conformance/spec/declarations.ts';
import { contentKey } from '../../../conformance/spec/contentKey.ts';
import { loadSyntax } from '../../../conformance/spec/loadSpec.ts';
import { nameOf } from '../../../conformance/spec/nextLeaves.ts';
import { writtenSpecs } from '../spec/writtenSpecs.ts';
import { hasJava } from '../tlcPresent.ts';

const { specIn } = writtenSpecs();

/**
 * Has a parameterized group of actions, an argument that is an expression, and extra conjuncts next
 * to the actions.
 */
const desk = String.raw`
EXTENDS Naturals
VARIABLES at, last, count
Who == {"ann", "bob"}
Go(who, to) == at[who] # to /\ at' = [at EXCEPT ![who] = to] /\ UNCHANGED last
Stay(who) == last' = who /\ UNCHANGED at
Leave == at' = [who \in Who |-> 0] /\ UNCHANGED last
Person(self) == (\E n \in 0..2 : Go(self, n)) \/ Stay(self)
Init == at = [who \in Who |-> 0] /\ last = "none" /\ count = 0
Next == \/ (\E p \in Who : Person(p)) /\ count' = (count + 1) % 2
        \/ \E who \in Who : Go(who, at[who] + 1) /\ at[who] < 4 /\ UNCHANGED count
        \/ Leave /\ UNCHANGED count
`;
const cfgText = 'INIT Init\nNEXT Next\n';

const text = (state: readonly Value[]): string => state.map(show).join(' ');

function found(program: Program, search: (take: () => void) => void): string[] {
  const all = new Set<string>();
  search(() => all.add(text(program.next)));
  return [...all].sort();
}

async function takenApart(module: string) {
  const syntax = await loadSyntax({ module }, await contentKey({ module }));
  const actions = leavesOf(syntax, { module, cfg: parseCfg(cfgText) }).map((leaf) => {
    const params = leaf.operator === undefined ? [] : syntax.parameters(leaf.operator);
    return { name: nameOf(leaf), params, routes: [leafRoute(syntax, leaf, params)] };
  });
  return { actions, program: await loadProgram({ module, cfgText, actions }) };
}

it.skipIf(!hasJava)('splits Next into actions, and finds their steps by argument', async () => {
  const { actions, program } = await takenApart(await specIn('Desk', desk));
  const states = new Map<string, readonly Value[]>();
  const keep = (): void => void states.set(text(program.next), [...program.next]);
  program.init(keep);
  for (const now of states.values()) program.step(now, keep);
  expect(states.size).toBeGreaterThan(50);
  for (const now of states.values()) {
    const open = actions.map(({ params }) => params.map(() => anyValue));
    const one = (i: number, given: readonly ArgumentFilter[]): string[] =>
      found(program, (take) => program.act(i, now, given, take));
    const whole = found(program, (take) => program.step(now, take));
    expect([...new Set(open.flatMap((given, i) => one(i, given)))].sort()).toEqual(whole);
    for (const [i, { name, params }] of actions.entries()) {
      if (params.length === 0) continue;
      const who = ['ann', 'bob', 'eve'].map((each) => [
        exactly(string(each)),
        ...open[i]!.slice(1),
      ]);
      const [ann, bob, eve] = who.map((args) => one(i, args));
      expect([...new Set([...ann!, ...bob!])].sort(), name).toEqual(one(i, open[i]!));
      expect(eve).toEqual([]);
      if (name !== 'Go') continue;
      const to = [0, 1, 2, 3, 4].flatMap((n) => one(i, [anyValue, exactly(n)]));
      expect([...new Set(to)].sort()).toEqual(one(i, open[i]!));
    }
  }
});

it.skipIf(!hasJava)('does not enumerate a set if the element is given', async () => {
  const body = "EXTENDS Naturals\nVARIABLE x\nInit == x = 0\nPut(n) == x' = n\n";
  const { program } = await takenApart(
    await specIn('Any', `${body}Next == \\E n \\in Nat : Put(n)`),
  );
  const after = (n: Value): string[] =>
    found(program, (take) => program.act(0, [0], [exactly(n)], take));
  expect([after(7), after(-1)]).toEqual([['7'], []]);
});

it.skipIf(!hasJava)('does not split a group of actions that the cfg disables', async () => {
  const module = await specIn('Desk', desk);
  const syntax = await loadSyntax({ module }, await contentKey({ module }));
  const cfg = parseCfg(`${cfgText}CONSTANT Person = FALSE\n`);
  expect(leavesOf(syntax, { module, cfg }).map(nameOf)).toContain('Person');
});
