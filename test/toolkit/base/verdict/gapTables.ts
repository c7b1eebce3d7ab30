import type { GapKindTable } from '../../../../conformance/base/verdict/gaps/gapKind.ts';
import { checkGaps } from '../../../../conformance/base/verdict/gaps/check.ts';
import { fuzzGaps } from '../../../../conformance/base/verdict/gaps/fuzz.ts';
import { generalGaps } from '../../../../conformance/base/verdict/gaps/general.ts';
import { harnessGaps } from '../../../../conformance/base/verdict/gaps/harness.ts';
import { historyGaps } from '../../../../conformance/base/verdict/gaps/history.ts';
import { mutateGaps } from '../../../../conformance/base/verdict/gaps/mutate.ts';
import { proveGaps } from '../../../../conformance/base/verdict/gaps/prove.ts';
import { replayGaps } from '../../../../conformance/base/verdict/gaps/replay.ts';
import { scheduleGaps } from '../../../../conformance/base/verdict/gaps/schedules.ts';
import { storeGaps } from '../../../../conformance/base/verdict/gaps/stores.ts';
import { validateGaps } from '../../../../conformance/base/verdict/gaps/validate.ts';
import { verifyGaps } from '../../../../conformance/base/verdict/gaps/verify.ts';

interface GapTable {
  readonly title: string;
  readonly kinds: GapKindTable;
  /** The commands whose flags a kind's `next` may name without naming the command. */
  readonly commands: readonly string[];
}

/** In the order of the manual. */
export const gapTables: readonly GapTable[] = [
  { title: 'Any command', kinds: generalGaps, commands: [] },
  { title: 'Model checking', kinds: checkGaps, commands: ['check', 'simulate', 'graph'] },
  { title: 'Proofs', kinds: proveGaps, commands: ['prove'] },
  { title: 'Replay', kinds: replayGaps, commands: ['replay', 'coverage'] },
  { title: 'Schedules and faults', kinds: scheduleGaps, commands: ['replay'] },
  { title: 'Stores, and races without a spec', kinds: storeGaps, commands: ['replay'] },
  { title: 'Mutation testing', kinds: mutateGaps, commands: ['mutate'] },
  { title: 'Trace validation', kinds: validateGaps, commands: ['validate'] },
  { title: 'Client histories', kinds: historyGaps, commands: ['linearize'] },
  { title: 'Fuzzing a cluster', kinds: fuzzGaps, commands: ['fuzz'] },
  { title: 'Whole systems', kinds: harnessGaps, commands: ['verify'] },
  { title: 'A project', kinds: verifyGaps, commands: ['verify'] },
];
