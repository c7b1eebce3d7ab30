/** A spec whose `Result` shows how the overrides of a cfg were read. */
export const innerSpec = String.raw`EXTENDS Integers
CONSTANT K
LOCAL INSTANCE FiniteSets
Size == Cardinality({K})
Tens == 10 * K
Unit(n) == n
Units == Unit(1)
Never == K # K`;

export const rootSpec = String.raw`EXTENDS Inner
CONSTANTS Expected, Guard(_)
VARIABLE x
I == INSTANCE Inner WITH K <- 5
Two == 2
Three == 3
Double(n) == 2 * n
Triple(n) == 3 * n
Five(S) == 5
Always == TRUE
Bits == {0, 1}
IsNat == IF 5 \in Nat THEN 1 ELSE 0
Offset == 0
Total(n) == 0
Sum(n) == IF n = 0 THEN 0 ELSE n + Total(n - 1)
Shift(a, b) == 0
Result == Tens + Units + Offset + Total(3) + Shift(2, 2) + (I!Tens - 50)
IsExpected == Result = Expected
Flag == TRUE
Either(n) == x < 3 \/ n > 0
TypeOK == x \in 0..3
Init == x = 0
Up(n) == x < 3 /\ x' = x + n
Jump(m) == x = 0 /\ x' = 3 * m
Reset == x = 3 /\ x' = 0
Moves == Up(1) \/ Reset
Next == Moves
Flagged == Flag /\ Up(1)
Guarded == (\A n \in {1, 2} : Guard(n)) /\ Up(1)`;

/** A constant may have only one entry, so one in `constants` replaces its default. */
export function cfgOf(constants: string, sections = 'NEXT Next'): string {
  const words = constants.split(' ');
  const defaults = ['K = 0', 'Expected = 0', 'Guard <- Either'].filter(
    (entry) => !words.includes(entry.split(' ')[0]!),
  );
  return `INIT Init\n${sections}\nCHECK_DEADLOCK FALSE\nCONSTANTS ${defaults.join(' ')}\n${constants}\n`;
}

const results: [title: string, constants: string, result: number][] = [
  ['yields to an INSTANCE', 'K <- Two', 21],
  ['may call the definition that it replaces', 'Total <- Sum', 7],
  ['may be an operator of a standard module', 'Shift <- +', 5],
  ['of a definition takes the value of its substitute', 'Offset <- Two Two = 7', 8],
  ['of a constant takes the value of its substitute', 'K <- Two Two = 7', 71],
  ['within a module does not affect a substitute', 'Total <- Unit Unit <- [Inner] Triple', 6],
  ['within a module yields to one in the root', 'Unit <- Double Unit <- [Inner] Triple', 2],
  ['within a module follows one in the root', 'Unit <- [Inner] Double Double <- Triple', 3],
  ['within a module reaches a module that it extends', 'Unit <- [Overridden] Triple', 3],
  ['within a module reaches the instances of one that it extends', 'Tens = [Overridden] 30', 11],
  ['within a module reaches a standard module', 'Offset <- IsNat Nat <- [Inner] Bits', 1],
  ['within a module reaches its LOCAL INSTANCE', 'Offset <- Size Cardinality <- [Inner] Five', 6],
];

/** Each cfg has an invariant that holds only for the expected result. */
export const resultCases = results.map(([title, constants, result]): [string, string] => [
  title,
  cfgOf(`Expected = ${result} ${constants}`, 'NEXT Next INVARIANT IsExpected'),
]);
