/**
 * Evaluating actions one at a time must find the same steps as Next, however Next invokes them.
 * With given arguments, it must find only the matching steps. A leaf is one action that Next is
 * split into. `program.step` enumerates all successors of a state, and `program.act` those of one
 * action; both leave each successor in `program.next`.
 */
import { expect, it } from 'vitest';
import { leafRoute, type ArgumentFilter } from '../../../../conformance/tla/engine/actionSteps.ts';
import { anyValue, exactly } from '../../../../conformance/tla/engine/filters.ts';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import type { Program } from '../../../../conformance/tla/engine/program.ts';
import { show, string, type Value } from '../../../../conformance/tla/engine/value/value.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { leavesOf } from '../../../../conformance/tla/spec/declarations.ts';
import { contentKey } from '../../../../conformance/tla/spec/contentKey.ts';
import { loadSyntax } from '../../../../conformance/tla/spec/loadSpec.ts';
import { leafActionName } from '../../../../conformance/tla/spec/nextLeaves.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

/**
 * Has a parameterized group of actions, an argument that is an expression, and extra conjuncts next
 * to the actions.
 */
const deskSpec = String.raw`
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

const formatState = (state: readonly Value[]): string => state.map(show).join(' ');

function collectSuccessors(program: Program, search: (onState: () => void) => void): string[] {
  const successors = new Set<string>();
  search(() => successors.add(formatState(program.next)));
  return [...successors].sort();
}

async function loadActions(module: string) {
  const syntax = await loadSyntax({ module }, await contentKey({ module }));
  const actions = leavesOf(syntax, { module, cfg: parseCfg(cfgText) }).map((leaf) => {
    const params = leaf.operator === undefined ? [] : syntax.parameters(leaf.operator);
    return { name: leafActionName(leaf), params, routes: [leafRoute(syntax, leaf, params)] };
  });
  return { actions, program: await loadProgram({ module, cfgText, actions }) };
}

it.skipIf(!hasJava)('splits Next into actions, and finds their steps by argument', async () => {
  const { actions, program } = await loadActions(await writeModule('Desk', deskSpec));
  const states = new Map<string, readonly Value[]>();
  const addState = (): void => void states.set(formatState(program.next), [...program.next]);
  program.init(addState);
  for (const state of states.values()) program.step(state, addState);
  expect(states.size).toBeGreaterThan(50);
  for (const state of states.values()) {
    const unconstrained = actions.map(({ params }) => params.map(() => anyValue));
    const successorsOf = (i: number, filters: readonly ArgumentFilter[]): string[] =>
      collectSuccessors(program, (onState) => program.runAction(i, state, filters, onState));
    const allSuccessors = collectSuccessors(program, (onState) => program.step(state, onState));
    expect(
      [...new Set(unconstrained.flatMap((filters, i) => successorsOf(i, filters)))].sort(),
    ).toEqual(allSuccessors);
    for (const [i, { name, params }] of actions.entries()) {
      if (params.length === 0) continue;
      const filtersByPerson = ['ann', 'bob', 'eve'].map((person) => [
        exactly(string(person)),
        ...unconstrained[i]!.slice(1),
      ]);
      const [ann, bob, eve] = filtersByPerson.map((args) => successorsOf(i, args));
      expect([...new Set([...ann!, ...bob!])].sort(), name).toEqual(
        successorsOf(i, unconstrained[i]!),
      );
      expect(eve).toEqual([]);
      if (name !== 'Go') continue;
      const byDestination = [0, 1, 2, 3, 4].flatMap((n) => successorsOf(i, [anyValue, exactly(n)]));
      expect([...new Set(byDestination)].sort()).toEqual(successorsOf(i, unconstrained[i]!));
    }
  }
});

it.skipIf(!hasJava)('does not enumerate a set if the element is given', async () => {
  const body = "EXTENDS Naturals\nVARIABLE x\nInit == x = 0\nPut(n) == x' = n\n";
  const { program } = await loadActions(
    await writeModule('Any', `${body}Next == \\E n \\in Nat : Put(n)`),
  );
  const successorsFor = (n: Value): string[] =>
    collectSuccessors(program, (onState) => program.runAction(0, [0], [exactly(n)], onState));
  expect([successorsFor(7), successorsFor(-1)]).toEqual([['7'], []]);
});

it.skipIf(!hasJava)('does not split a group of actions that the cfg disables', async () => {
  const module = await writeModule('Desk', deskSpec);
  const syntax = await loadSyntax({ module }, await contentKey({ module }));
  const cfg = parseCfg(`${cfgText}CONSTANT Person = FALSE\n`);
  expect(leavesOf(syntax, { module, cfg }).map(leafActionName)).toContain('Person');
});
