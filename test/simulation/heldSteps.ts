/**
 * Checks each step of a simulated region's replicas, as it is taken, against
 * specs/membership/Membership.tla and specs/replication/Replication.tla. The translation to spec
 * states is in src/recorded/memberStep and src/recorded/replicationStep.
 */
import { createOracle, StepRefused, type StepOracle } from 'bisim';
import type { TlaValue } from '../../conformance/value/value.ts';
import type { Output, State } from '../../src/protocol/membership/state.ts';
import { sizeOf } from '../../src/services/replica/commandCodec.ts';
import { ItemsDamaged } from '../../src/storage/items/itemCodec.ts';
import { Drive } from '../../src/world/drive.ts';
import { heldTo } from '../../src/recorded/heldTo.ts';
import type { HeldTo } from '../../src/recorded/heldTo.ts';
import { root } from '../../src/recorded/memberStep/binding.ts';
import { TooMany } from '../../src/recorded/memberStep/names.ts';
import type { Taken } from '../../src/recorded/memberStep/taken.ts';
import type { Restarted } from './durability.ts';

type View = Readonly<Record<string, TlaValue>>;

export interface StepCounts {
  readonly spec: string;
  judged: number;
  /**
   * Steps that were not checked, because the spec's constants are too small or the items are
   * corrupt.
   */
  skipped: number;
  /** How often each action was checked, if the spec's steps are those of replicas. */
  readonly actions?: Map<string, number>;
}

export interface HeldSteps {
  readonly counts: readonly Readonly<StepCounts>[];
  /** Describes the first step that the spec rejects. */
  readonly wrong: string | undefined;
  /** Checks a restart, which is the only step that a replica does not take by itself. */
  readonly restarted?: Restarted;
  end(): void;
}

/** Counted like an action: a step that adopts more log entries than fit in one chunk of a copy. */
export const largeBatch = 'large batch';
const largeBatchBytes = 1 << 20;

function isLargeBatch({ args }: Taken): boolean {
  const { entries = [] } =
    args.message !== undefined && 'entries' in args.message ? args.message : args;
  return entries.reduce((bytes, command) => bytes + sizeOf(command), 0) > largeBatchBytes;
}

let made: Promise<readonly StepOracle<View>[]> | undefined;

/** The oracles are cached, so that SANY parses the specs only once. */
function oracles(): Promise<readonly StepOracle<View>[]> {
  const oracleOf = ({ spec }: HeldTo): Promise<StepOracle<View>> =>
    createOracle({ ...spec, view: (state: View) => state }, { from: root });
  return (made ??= Promise.all(heldTo.map(oracleOf)));
}

export async function holdSteps(): Promise<HeldSteps> {
  const all = await oracles();
  const counts = heldTo.map(({ name }): StepCounts => ({
    spec: name,
    judged: 0,
    skipped: 0,
    actions: new Map(),
  }));
  const status = { failure: undefined as string | undefined };
  const judgeBy = ({ name, isOfSpec, statesOf }: HeldTo, taken: Taken, i: number): void => {
    if (status.failure !== undefined || !isOfSpec(taken)) return;
    try {
      all[i]!.step(...statesOf(taken));
      const { actions } = counts[i]!;
      counts[i]!.judged += 1;
      for (const name of [taken.action, ...(isLargeBatch(taken) ? [largeBatch] : [])])
        actions?.set(name, (actions.get(name) ?? 0) + 1);
    } catch (error) {
      // Looking up the value that a call should see may hit corruption that the replica has not
      // read yet.
      if (error instanceof TooMany || error instanceof ItemsDamaged) {
        counts[i]!.skipped += 1;
        return;
      }
      const { id } = taken.before.group;
      const why = error instanceof StepRefused ? error.message : String((error as Error).stack);
      status.failure = `${taken.action} of ${id} is no step of ${name}: ${why}`;
    }
  };
  const judge = (taken: Taken): void => heldTo.forEach((spec, i) => judgeBy(spec, taken, i));
  const { act } = Drive.prototype;
  Drive.prototype.act = function (this: Drive<State, Output>, name, action, args) {
    const taking: typeof action = (before, given) => {
      const step = action(before, given);
      if (step !== undefined)
        judge({ action: name, args: given, before, after: step.state, outputs: step.outputs });
      return step;
    };
    return act.call(this, name, taking as never, args);
  } as typeof act;
  return {
    counts,
    get wrong() {
      return status.failure;
    },
    restarted: (before, after) => {
      // The start time was not observed, so it is derived from the grant. The invariants check the
      // grant's duration.
      const { leaseMs, driftMs } = after.group;
      const nowMs = (after.grants[0]?.untilMs ?? 0) - leaseMs - driftMs;
      judge({ action: 'Restart', args: { nowMs }, before, after, outputs: [] });
      return status.failure;
    },
    end: () => {
      Drive.prototype.act = act;
    },
  };
}
