/**
 * Tests substitution: arguments that are passed from one operator to another, and definitions that
 * a cfg overrides. Steps are checked both by the search, which enumerates successors, and by the
 * oracle, which checks a given pair of states. `program.step` is the search, and `program.judge` is
 * the oracle.
 */
import { describe, expect, it } from 'vitest';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import type { Program } from '../../../../conformance/tla/engine/program.ts';
import { nearestAction } from '../../../../conformance/tla/transitions/nearestAction.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

const swappedSpec = String.raw`
EXTENDS Pair, Integers
Step == (x' = x + 1 /\ UNCHANGED y) \/ (x' = 0 /\ UNCHANGED y)
`;

const spec = String.raw`
EXTENDS Pair, Integers
CONSTANT F(_)
INSTANCE Swapped WITH x <- y, y <- x
Init == x = 0 /\ y = 0
Any == x' \in 0..1 /\ y' = 0
Keep(w) == UNCHANGED w
Same(v) == Keep(v)
SameSum(v) == Keep(v + 0)
Bump(w) == w' = w + 1
Raise(v) == Bump(v)
SameLet(v) == LET w == v + 1 IN w' = w
Follow(v) == LET w == v + 1 IN x' \in 0..1 /\ y' = w
Still(v) == [FALSE]_v
Handed == Any /\ Same(x)
InSum == Any /\ SameSum(x)
Assigned == Raise(x) /\ y' = 0
InLet == Any /\ SameLet(x)
Primed == Follow(x')
Subscript == Any /\ Still(x)
Recursive == Any /\ \E c \in {1} :
  LET RECURSIVE Sum(_)
      Sum(n) == IF n = 0 THEN c ELSE x + Sum(n - 1)
  IN Sum(2)' = Sum(2)
Ahead(n) == x + n
Apply(G(_)) == G(1)
Applied == x' = Apply(F) /\ y' = y
Up == x < 2 /\ x' = x + 1 /\ y' = y
Down == x > -2 /\ x' = x - 1 /\ y' = y
Positive == x >= 0
Stays == [][Same(x)]_<<x, y>>
Steps(n) == [][x < n /\ Down]_<<x, y>>
Hidden == Init /\ Steps(2)
Can(A) == ENABLED A
FilterHead == x' \in 0..1 /\ y' = IF Can(x' = 1) THEN 1 ELSE 0
Branch == x' \in 0..1 /\ IF UNCHANGED x THEN y' = 0 ELSE y' = 1
Either == Branch \/ Down
Moves(v) == ENABLED <<Up>>_v
Stuck == ~Moves(x)
Grows == LET w == x + 0 IN w < 2 => ENABLED (Up /\ w' > w)
Mark == Up \/ (x' = x /\ y' = 1)
MarksLast == [][y' # y => ~Can(Up)]_<<x, y>>
Small == 0..3
Kept == \/ x = 0 /\ x' = 1 /\ y' = {n \in Nat : n > x}
        \/ x = 1 /\ 1 \in y /\ x' = -1 /\ y' = y
RECURSIVE Endless(_)
Endless(n) == Endless(n + 1)
Guarded == x' = 7 /\ y' = Endless(x)
`;

async function load(cfg: string): Promise<Program> {
  await writeModule('Pair', 'VARIABLES x, y\n');
  await writeModule('Swapped', swappedSpec);
  const cfgText = `${cfg}\nCONSTANT F <- Ahead\n`;
  return loadProgram({
    module: await writeModule('Handed', spec),
    cfgText,
    withStepCheck: true,
    explainsSteps: true,
  });
}

const states = [0, 1, 2].flatMap((x) => [0, 1, 2].map((y) => [x, y]));

describe.skipIf(!hasJava)('a substituted expression', () => {
  // The expected steps are TLC's.
  it.each([
    ['Handed', ['0,0']],
    ['InSum', ['0,0']],
    ['Assigned', ['1,0']],
    ['InLet', ['0,0']],
    ['Primed', ['0,1', '1,2']],
    ['Subscript', ['0,0']],
    ['FilterHead', ['0,1', '1,1']],
    ['Step', ['0,0', '0,1']],
  ])('yields the expected steps of %s in both the search and the oracle', async (action, steps) => {
    const program = await load(`INIT Init\nNEXT ${action}`);
    const found: string[] = [];
    program.step([0, 0], () => found.push(program.next.map(Number).join()));
    const allowed = states.filter((next) => program.judge([0, 0], next) !== undefined);
    expect([found.sort(), allowed.map(String)]).toEqual([steps, steps]);
  });

  it('is primed in a property, too', async () => {
    const program = await load('INIT Init\nNEXT Up\nPROPERTY Stays');
    expect(explore(program, { checkDeadlock: false }).verdict).toBe('violated');
  });

  it.each([
    ['NEXT Up\nINVARIANT Stuck', 'violated'],
    ['NEXT Up\nINVARIANT Grows', 'ok'],
    ['NEXT Mark\nPROPERTY MarksLast', 'violated'],
  ])('is evaluated on the states of the enclosing ENABLED in %j', async (cfg, verdict) => {
    expect(explore(await load(`INIT Init\n${cfg}`), { checkDeadlock: false }).verdict).toBe(
      verdict,
    );
  });

  it('keeps the value of the state that built it if the cfg overrides Nat', async () => {
    const program = await load('INIT Init\nNEXT Kept\nINVARIANT Positive\nCONSTANT Nat <- Small');
    expect(explore(program, { checkDeadlock: false }).verdict).toBe('violated');
  });

  it('is allowed to change when only an IF condition tests whether it is UNCHANGED', async () => {
    const program = await load('INIT Init\nNEXT Either');
    expect(program.judge([0, 0], [1, 1])?.action).toBe('Branch');
  });

  it('is reevaluated in each state if the cfg supplies it as an operator', async () => {
    const program = await load('INIT Init\nNEXT Applied');
    const steps = [0, 1].map((x) => program.judge([x, 0], [x + 1, 0])?.action);
    expect(steps).toEqual([expect.any(String), expect.any(String)]);
  });

  it('also replaces a name that the cfg itself refers to', async () => {
    const program = await load('INIT Init\nNEXT Up\nINVARIANT Positive\nCONSTANT Up <- Down');
    expect(explore(program, { checkDeadlock: false }).verdict).toBe('violated');
  });

  it.each([
    ['INIT Init\nNEXT Recursive', 'a primed name'],
    ['SPECIFICATION Hidden', 'this form of specification'],
  ])('is left to TLC in %j', async (cfg, message) => {
    await expect(load(cfg)).rejects.toThrow(message);
  });

  it('may recurse forever behind a false guard, and the guard is then blamed', async () => {
    const program = await load('INIT Init\nNEXT Guarded');
    const { line, column } = nearestAction(program, [0, 0], [1, 0]).conjunct!;
    expect(spec.split('\n')[line - 2]!.slice(column - 1)).toBe("x' = 7 /\\ y' = Endless(x)");
  });
});
