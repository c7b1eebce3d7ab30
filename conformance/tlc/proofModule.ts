// Module TLAPS for specs that carry proofs: it comes with the proof system, which who checks a model need not have.
// What must hold: every name that a proof may cite is there, and none means anything, as TLC evaluates no proof.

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
const theorems = ['SetExtensionality', 'NoSetContainsEverything'];

export const proofModule = {
  name: 'TLAPS',
  text: [
    '---- MODULE TLAPS ----',
    ...names.map((name) => `${name} == TRUE`),
    ...theorems.map((name) => `THEOREM ${name} == TRUE`),
    '====',
    '',
  ].join('\n'),
};
