/** Tests that applying an INSTANCE's substitutions before compiling preserves its meaning. */
import { describe, expect, it } from 'vitest';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import { hasJava } from '../../tlcPresent.ts';
import { createSpecFolder } from '../spec/specFolder.ts';

const { writeModule } = createSpecFolder();

const counter = String.raw`
EXTENDS Integers
CONSTANTS By, Adjust(_)
VARIABLES n, other
RECURSIVE Times(_)
Times(k) == IF k = 0 THEN n ELSE By + Times(k - 1)
Add == LET sum == Adjust(Times(1)) IN n' = sum /\ UNCHANGED <<other>>
Overwrite == n' = By /\ other' = 1
CanOverwrite == ENABLED Overwrite
`;

const doubled = String.raw`
EXTENDS Integers
CONSTANT Half
VARIABLES a, b
Inner == INSTANCE Counter WITH n <- b, other <- a, By <- 2 * Half, Adjust <- LAMBDA v : v
Scaled(k) == INSTANCE Counter WITH n <- b, other <- a, By <- k * Half, Adjust <- LAMBDA v : v
AddScaled == \E k \in {1, 2} : Scaled(k)!Add
`;

const base = String.raw`
EXTENDS Integers
VARIABLES x, y
---- MODULE Nested ----
CONSTANT p
Set == x' = p /\ y' = y
====
With(q) == INSTANCE Nested WITH p <- q
SetToTwo == With(2)!Set
`;

const root = String.raw`
EXTENDS Base
Swapped == INSTANCE Base WITH x <- y, y <- x
SwappedFor(k) == INSTANCE Base WITH x <- IF k = 1 THEN y ELSE x, y <- x
NestedModule == Swapped!SetToTwo
NestedModuleWithParameter == SwappedFor(1)!SetToTwo
Same(v) == v
X == INSTANCE Counter WITH n <- x, other <- y, By <- 1, Adjust <- Same
Y == INSTANCE Counter WITH n <- y, other <- x, By <- 2, Adjust <- Same
Fixed == INSTANCE Counter WITH n <- x, other <- 0, By <- 2, Adjust <- LAMBDA v : v + 1
Outer == INSTANCE Doubled WITH a <- y, b <- x, Half <- 1
Init == x = 0 /\ y = 0
Twice == X!Add \/ Y!Add
WithConstant == Fixed!Add /\ y' = 1
Contradicted == Fixed!Overwrite /\ y' = 1
Nested == Outer!Inner!Add
NestedWithParameter == Outer!AddScaled
InLet == \E k \in {1, 3} :
  LET by == k
      Local == INSTANCE Counter WITH n <- y, other <- x, By <- by, Adjust <- Same
  IN Local!Add
Stay == UNCHANGED <<x, y>>
Renamed == X!CanOverwrite
NotRenamed == Fixed!CanOverwrite
`;

async function load(cfg: string) {
  await writeModule('Base', base);
  await writeModule('Counter', counter);
  await writeModule('Doubled', doubled);
  const module = await writeModule('Root', root);
  return loadProgram({ module, cfgText: `INIT Init\n${cfg}\n`, withStepCheck: true });
}

const states = [0, 1, 2, 3].flatMap((x) => [0, 1, 2, 3].map((y) => [x, y]));

describe.skipIf(!hasJava)('an action of an instantiated module', () => {
  it.each([
    ['Twice', ['0,2', '1,0']],
    ['WithConstant', ['3,1']],
    ['Contradicted', []],
    ['Nested', ['2,0']],
    ['NestedWithParameter', ['1,0', '2,0']],
    ['NestedModule', ['0,2']],
    ['InLet', ['0,1', '0,3']],
  ])('has the expected steps in %s, in both the search and the oracle', async (action, steps) => {
    const program = await load(`NEXT ${action}`);
    const found: string[] = [];
    program.step([0, 0], () => found.push(program.next.map(Number).join()));
    const allowed = states.filter((next) => program.judge([0, 0], next) !== undefined);
    expect([found.sort(), allowed.map(String)]).toEqual([steps, steps]);
  });

  it('is left to TLC if a nested module needs the substitutions of a parameterized INSTANCE', async () => {
    await expect(load('NEXT NestedModuleWithParameter')).rejects.toThrow('a nested module');
  });

  it('is ENABLED by values of its own variables, whatever replaces them', async () => {
    const verdictOf = async (invariant: string) =>
      explore(await load(`NEXT Stay\nINVARIANT ${invariant}`), { checkDeadlock: false }).verdict;
    expect(await verdictOf('Renamed')).toBe('ok');
    expect(await verdictOf('NotRenamed')).toBe('ok');
  });
});
