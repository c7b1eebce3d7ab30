/**
 * The steps of the generated module. What must hold: an event is one step, or the steps it is
 * composed of with no other event between them; silent steps stand between events alone.
 *
 * Of one order, `bisimAt` counts the events that were taken. Where every order of several recordings
 * is tried, it counts those of each, and the next event is that of any recording whose causes were
 * taken; `bisimTrace` then is the recording that a composed event was begun of, else 1.
 */
import type { TracePlan } from './tracePlan.ts';

/** False once every event of every recording was taken: the order of them is TLC's counterexample. */
export const openName = 'BisimOpen';
/** The state constraint: checks the invariants, then reports how far the trace has come. */
export const reachedName = 'BisimReached';
/** What a counterexample shows in place of the variables. */
export const shownName = 'BisimShown';

/** Registers of TLC, far from those of the traces. */
const stepsRegister = 1_000_005;
const furthestRegister = 1_000_006;

export const ownNames = ['bisimTrace', 'bisimAt', 'bisimPart', 'bisimBase', 'bisimSilent'];

export function ownVariables(plan: TracePlan): string[] {
  const composed = plan.composes ? ['bisimPart', 'bisimBase'] : [];
  const silent = plan.rules.silent.length > 0 ? ['bisimSilent'] : [];
  return ['bisimTrace', 'bisimAt', ...composed, ...silent];
}

/** How the next event is found, and what taking it changes. */
interface Course {
  readonly head: readonly string[];
  readonly moved: readonly string[];
  readonly progress: readonly string[];
  /** What `bisimTrace` is while an event is taken in part. */
  readonly begun: string;
  readonly step: readonly string[];
}

const oneOrder: Course = {
  head: [
    'BisimEvent == BisimTraces[bisimTrace][BisimPlus(bisimAt, 1)]',
    'BisimMore == BisimLess(bisimAt, BisimLengths[bisimTrace])',
  ],
  moved: ["  /\\ bisimAt' = BisimPlus(bisimAt, 1)", "  /\\ bisimTrace' = bisimTrace"],
  progress: ['  /\\ BisimReach(bisimTrace, bisimAt)'],
  begun: 'bisimTrace',
  step: ['BisimStep == BisimMore /\\ BisimTaken(bisimTrace, BisimEvent)'],
};

const anyOrder = ({ composes }: TracePlan, stepsMax: number): Course => ({
  head: [
    `ASSUME BisimClear({${stepsRegister}, ${furthestRegister}})`,
    'BisimMore == bisimAt # BisimLengths',
    // TLC checks invariants on states that the constraint drops, too.
    `${openName} == BisimMore \\/ ~BisimStateOk`,
    `${shownName} == [bisimAt |-> bisimAt]`,
    'BisimNextOf(bisimS) == BisimTraces[bisimS][BisimPlus(bisimAt[bisimS], 1)]',
    'BisimReady(bisimE) == \\A bisimC \\in bisimE[4] :',
    '  \\E bisimN \\in bisimC : ~BisimLess(bisimAt[bisimN[1]], bisimN[2])',
  ],
  moved: ["  /\\ bisimAt' = [bisimAt EXCEPT ![bisimS] = BisimPlus(@, 1)]", "  /\\ bisimTrace' = 1"],
  progress: [
    '  /\\ \\A bisimS \\in DOMAIN bisimAt : BisimReach(bisimS, bisimAt[bisimS])',
    `  /\\ BisimFurther(${furthestRegister}, bisimAt)`,
  ],
  begun: 'bisimS',
  step: [
    'BisimStep == \\E bisimS \\in DOMAIN BisimLengths :',
    '  /\\ BisimLess(bisimAt[bisimS], BisimLengths[bisimS])',
    ...(composes ? ['  /\\ (bisimPart = 0 \\/ bisimS = bisimTrace)'] : []),
    '  /\\ BisimReady(BisimNextOf(bisimS))',
    `  /\\ BisimSpend(${stepsRegister}, ${stepsMax})`,
    '  /\\ BisimTaken(bisimS, BisimNextOf(bisimS))',
  ],
});

/** Of one order; with `stepsMax` of any, of which no more steps than that are looked at. */
export function stepLines(plan: TracePlan, stepsMax?: number): string[] {
  const course = stepsMax === undefined ? oneOrder : anyOrder(plan, stepsMax);
  const part = plan.composes ? 'BisimPlus(bisimPart, 1)' : '1';
  const last = 'BisimLast(bisimS, bisimE)';
  const taken = plan.composes
    ? `IF BisimLess(${part}, BisimParts(bisimE)) THEN BisimEarlier(bisimS, bisimE) ELSE ${last}`
    : last;
  return [
    ...course.head,
    `${last} ==`,
    `  /\\ BisimTake(BisimCalls[bisimE[1]][${part}])`,
    '  /\\ BisimFits(bisimE)',
    ...course.moved,
    ...(plan.composes ? ["  /\\ bisimPart' = 0 /\\ bisimBase' = <<>>"] : []),
    ...(plan.rules.silent.length > 0 ? ["  /\\ bisimSilent' = 0"] : []),
    '  /\\ BisimStepOk',
    `${reachedName} ==`,
    '  /\\ BisimStateOk',
    ...course.progress,
    ...(plan.composes ? earlierParts(plan, course) : []),
    `BisimTaken(bisimS, bisimE) == ${taken}`,
    ...course.step,
    ...silentLines(plan),
  ];
}

/** The steps of a composed event before its last: nothing is compared after them. */
function earlierParts({ spec, rules }: TracePlan, { begun }: Course): string[] {
  const variables = `<<${spec.declarations.variables.join(', ')}>>`;
  return [
    'BisimParts(bisimE) == BisimSize(BisimCalls[bisimE[1]])',
    'BisimEarlier(bisimS, bisimE) ==',
    '  /\\ BisimTake(BisimCalls[bisimE[1]][BisimPlus(bisimPart, 1)])',
    "  /\\ bisimPart' = BisimPlus(bisimPart, 1)",
    `  /\\ bisimBase' = IF bisimBase = <<>> THEN ${variables} ELSE bisimBase`,
    `  /\\ bisimTrace' = ${begun} /\\ bisimAt' = bisimAt`,
    ...(rules.silent.length > 0 ? ["  /\\ bisimSilent' = bisimSilent"] : []),
    '  /\\ BisimStepOk',
  ];
}

export const silentNames = ({ rules }: TracePlan): string[] =>
  rules.silent.length > 0 ? ['BisimSilentStep'] : [];

function silentLines(plan: TracePlan): string[] {
  const { rules } = plan;
  if (rules.silent.length === 0) return [];
  const steps = plan.silent.map(
    ({ action, args }) => `\\/ BisimAct${action}(<<${args.map(() => '<<>>').join(', ')}>>)`,
  );
  const others = ownVariables(plan).filter((name) => name !== 'bisimSilent');
  return [
    'BisimSilentStep ==',
    `  /\\ BisimMore /\\ BisimLess(bisimSilent, ${rules.silentMax})`,
    `  /\\ (${steps.join(' ')})`,
    "  /\\ bisimSilent' = BisimPlus(bisimSilent, 1)",
    `  /\\ UNCHANGED <<${others.join(', ')}>>`,
    '  /\\ BisimStepOk',
  ];
}
