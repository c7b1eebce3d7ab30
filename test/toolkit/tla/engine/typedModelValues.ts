/** Expressions over typed model values, with TLC's results. 'stops' means that TLC fails with an error. */
export const typedCases: readonly (readonly [string, boolean | 'stops'])[] = [
  ['A1 = A1 /\\ A1 # A2 /\\ A1 # m /\\ m # B1', true],
  ['Short = 1 \\/ Long = "s" \\/ Short = A1', false],
  ['A1 \\in {A2, m, A1} /\\ A1 \\notin {A2, m}', true],
  ['(A1 :> 1 @@ A2 :> 2)[A2] = 2', true],
  ['{A1, A2} = {B1}', false],
  ['{A1} = {B1}', 'stops'],
  ['<<1, A1>> = <<2, B1>>', false],
  ['A1 \\in {A1} \\cup Nat', true],
  ['A1 \\in 1..0', false],
  ['(CHOOSE v \\in {A2, A1} : TRUE) = A1', true],
  ['A1 = B1', 'stops'],
  ['A1 # 1', 'stops'],
  ['"s" = A1', 'stops'],
  ['{} = A1', 'stops'],
  ['<<A1, 1>> = <<B1, 2>>', 'stops'],
  ['[f |-> A1, g |-> 1] = [f |-> B1, g |-> 1]', 'stops'],
  ['A1 \\in Nat', 'stops'],
  ['A1 \\in 1..3', 'stops'],
  ['A1 \\in [f : Nat]', 'stops'],
];

export const constants = 'CONSTANTS m = m A1 = a_1 A2 = a_2 B1 = b_1 Short = a_ Long = ab_1';
