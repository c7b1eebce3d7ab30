/**
 * The generator. Each seed has only a few kinds of fault, and lowers only some limits, because a run
 * with everything at once reaches few deep states (swarm testing).
 */
import { defaultLimits } from '../../../src/services/replica/limits.ts';
import type { Limits } from '../../../src/services/replica/limits.ts';
import { faultInjectors } from '../faults.ts';
import type { FaultKind } from '../faults.ts';
import { lastingFaults } from '../lastingFaults.ts';
import type { LastingKind } from '../lastingFaults.ts';
import { SeededRandom } from '../seededRandom.ts';
import { trapTypes } from '../traps.ts';
import { backgrounds } from './background.ts';
import { hasKeysInTable, possibleIn } from './needs.ts';
import { actions } from './optionsOf.ts';
import type { Action, Background, Plan, Setting, StepName, WorkloadKind } from './plan.ts';

const planStream = 77;
/** With a stream of their own, further options leave the rest of each seed's plan as it is. */
const extraStream = 78;
/** A slow link takes up to 0.75 leases, and from 1.5 seconds on no new connection opens over it. */
const longLeaseMs = 1_900;
const stagedFraction = 0.4;
/** In these stages a fault strikes a node that is being repaired, which independent choices seldom do. */
const interruptedFraction = 0.35;

/** A workload is listed as often as it is meant to be drawn. The last two cost the most. */
const stagedWorkloads: readonly WorkloadKind[] = ['keys', 'keys', 'keys', 'splits'];
const briefWorkloads: readonly WorkloadKind[] = [
  ...(['keys', 'keys', 'keys', 'keys', 'changes', 'changes', 'copies', 'copies'] as const),
  ...(['splits', 'splits', 'throttled', 'throttled', 'tables', 'transactions'] as const),
];

/** These take a second or more to have their effect, such as the replacement of a member. */
const longFaults: readonly FaultKind[] = [
  ...(['isolate', 'isolate', 'mute', 'deafen', 'away', 'fade', 'suspend', 'stop'] as const),
  ...(['unseen', 'unheard', 'overtaken', 'dropReplies', 'lagLogReplica', 'lagLogReplica'] as const),
];

const several = <T>(count: number, draw: () => T): T[] => Array.from({ length: count }, draw);

function drawSetting(random: SeededRandom, isStaged: boolean): Setting {
  const workload = random.pick(isStaged ? stagedWorkloads : briefWorkloads);
  // More groups than a node elects or copies at once cost too much in a staged run.
  const groupCounts = isStaged ? [1, 1, 2, 3, 6] : [1, 1, 1, 2, 2, 3, 6, 40];
  const logHosts = random.pick([0, 1, 1, 2]);
  return {
    workload,
    groups: workload === 'keys' ? random.pick(groupCounts) : random.pick([1, 1, 2]),
    members: random.pick([3, 3, 3, 3, 3, 3, 5, 5, 7]),
    logHosts: workload === 'changes' ? Math.max(1, logHosts) : logHosts,
    hasSpareNode: workload === 'copies' || random.chance(0.4),
    controlPlanes: random.pick([1, 1, 2]),
    leaseMs: isStaged ? random.pick([1_000, 1_000, longLeaseMs]) : random.pick([300, 300, 1_000]),
  };
}

/**
 * A staged run lasts minutes, so frequent timers would be most of its cost. With small batches and
 * segments, a slow disk would also fall ever further behind, and count as hung.
 */
function drawLimits(random: SeededRandom, isStaged: boolean): Partial<Limits> {
  const pace = isStaged
    ? {
        floorMs: 500,
        commitMs: 500,
        truncateMs: 2_000,
        commitSampleMs: 1_000,
        batchBytes: 65_536,
        segmentBytes: 16_384,
      }
    : { commitMs: random.pick([50, 150]), batchBytes: random.pick([1_024, 65_536]) };
  return {
    ...pace,
    truncateAfterSlots: isStaged ? 1 : random.pick([1, 1, 4, 32]),
    truncateAfterBytes: random.pick([512, defaultLimits.truncateAfterBytes]),
    tokens: random.pick([20, 100, defaultLimits.tokens]),
    recordBytes: random.pick([1, 500, 65_536]),
    sharedPrefixBytes: random.pick([1, 500, 65_536]),
    evictAfterBytes: random.pick([1_024, 32 << 20]),
    logScrubPauseMs: random.pick([1_000, defaultLimits.logScrubPauseMs]),
  };
}

function drawStages(random: SeededRandom, setting: Setting): Plan['stages'] {
  const kinds = possibleIn(setting, Object.keys(lastingFaults) as LastingKind[]);
  const targets = possibleIn(setting, ['leader', 'follower', 'free', 'spare']);
  const likelyTargets = [...targets, 'leader', 'follower'] as const;
  const possibleActions = possibleIn(setting, Object.keys(actions) as Action[]);
  const drawStep = (): StepName =>
    random.chance(0.5)
      ? `${random.pick(kinds)} ${random.pick(likelyTargets)}`
      : random.pick(possibleActions);
  const disturbances = possibleIn(setting, ['rebuild', 'wipe', 'rotLog', 'drain']);
  const drawStage = (): StepName[] =>
    random.chance(interruptedFraction)
      ? [random.pick(disturbances), `${random.pick(kinds)} last`]
      : several(random.between(1, 2), drawStep);
  return several(random.between(1, 3), drawStage);
}

/** Real regions meet these limits only with hundreds of groups, or with megabytes of items. */
function drawScale(random: SeededRandom): Partial<Limits> {
  return {
    ...(random.chance(0.3) && { electionsMax: 1 }),
    ...(random.chance(0.3) && { snapshotTransfersMax: 1 }),
    ...(random.chance(0.4) && { chunkBytes: random.pick([1, 300]) }),
  };
}

export function drawPlan(seed: number): Plan {
  const random = new SeededRandom(seed, planStream);
  const isStaged = random.chance(stagedFraction);
  const setting = drawSetting(random, isStaged);
  const hasEndpoints = ['tables', 'transactions'].includes(setting.workload);
  const kinds = possibleIn(setting, Object.keys(faultInjectors) as FaultKind[]);
  const triggers = [
    ...trapTypes,
    'change',
    'reconfigure',
    ...(hasKeysInTable(setting) ? (['split', 'split', 'split'] as const) : []),
    ...(hasEndpoints ? (['steps', 'steps', 'steps'] as const) : []),
  ] as const;
  const hasLargeValues = setting.workload === 'keys' && !isStaged && random.chance(0.1);
  const isCalm = isStaged || hasEndpoints || hasLargeValues;
  const plan: Plan = {
    ...setting,
    limits: drawLimits(random, isStaged),
    clients: isCalm ? 2 : random.between(2, 4),
    thinkTimeUs: isStaged ? 1_500_000 : isCalm ? 500_000 : random.pick([40_000, 140_000]),
    valueBytes: hasLargeValues ? 300_000 : random.pick([0, 200]),
    // The specs' constants name only five replicas.
    held: setting.members === 3 && !isCalm && random.chance(0.2),
    pollDelayUs: random.pick([0, 200_000]),
    timerDelayUs: random.pick([0, 0, 20_000]),
    faultsUs: isCalm ? random.pick([0, 2_000_000]) : random.pick([2_000_000, 4_000_000]),
    faults: several(random.between(1, 5), () => random.pick(kinds)),
    triggers: several(random.between(1, 3), () => random.pick(triggers)),
    longFault: random.chance(0.6) ? random.pick(possibleIn(setting, longFaults)) : undefined,
    stages: isStaged ? drawStages(random, setting) : [],
    ...(!isStaged && {
      lastsFromMidway: random.chance(0.3),
      soleSourceLoss: random.chance(0.15) ? random.pick(['items', 'disk'] as const) : undefined,
    }),
  };
  const extraRandom = new SeededRandom(seed, extraStream);
  const background = isStaged ? [] : possibleIn(setting, Object.keys(backgrounds) as Background[]);
  return {
    ...plan,
    limits: { ...plan.limits, ...drawScale(extraRandom) },
    background: background.filter(() => extraRandom.chance(0.3)),
  };
}
