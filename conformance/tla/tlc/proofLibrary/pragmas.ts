// The definitions of module TLAPS: pragmas that select a prover or tactic. Their values are those
// of the real module.

const provers = [
  'SMT',
  'CVC3',
  'CVC4',
  'Yices',
  'veriT',
  'Zipper',
  'Z3',
  'Spass',
  'LS4',
  'Zenon',
  'Isa',
  'AllProvers',
  'AllSMT',
  'AllIsa',
];
const tactics = ['Auto', 'Force', 'SimplifyAndSolve', 'Simplification', 'Blast'];
const others = [
  'SimpleArithmetic',
  'PTL',
  'IsaWithSetExtensionality',
  'AutoBlast',
  'ExpandENABLED',
  'ExpandCdot',
  'AutoUSE',
  'Lambdify',
  'ENABLEDaxioms',
  'LevelComparison',
  'Trivial',
  'SlowZenon',
  'SlowerZenon',
  'VerySlowZenon',
  'SlowestZenon',
];

const names = [
  ...provers.flatMap((name) => [name, `${name}T(X)`]),
  ...tactics.flatMap((name) => ['', 'Slow', 'Slower', 'Slowest'].map((speed) => speed + name)),
  'IsaM(X)',
  'IsaMT(X, Y)',
  ...others,
];

export const pragmas: readonly string[] = [
  ...names.map((name) => `${name} == TRUE`),
  'EnabledWrapper(Op(_)) == FALSE',
  'CdotWrapper(Op(_)) == FALSE',
];
