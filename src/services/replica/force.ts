/**
 * Forced recovery, in which an operator overrides a majority that is permanently lost. It has no
 * action in specs/membership/Membership.tla, because the recovered group may lack acknowledged
 * writes.
 *
 * Invariants: The replica keeps its log, except where the archive contradicts it. The archive is
 * never contradicted. All leases that the replica granted have expired.
 */
import { enter } from '../../protocol/membership/operators.ts';
import type { Configuration, State, Step } from '../../protocol/membership/state.ts';
import { sameCommand } from '../../protocol/replication/commandLog.ts';
import type { Command } from '../../protocol/replication/commandLog.ts';
import { normalizeFieldOrder } from './normalizeFieldOrder.ts';
import { isStorageReplica } from './items.ts';

export interface ForceArgs extends Configuration {
  /** The archived commands that follow a slot which this replica knows to be chosen. */
  readonly archived: { readonly after: number; readonly commands: readonly Command[] };
  readonly nowMs: number;
}

/** Enters a new epoch with the given members, treating the archive and the local log as chosen. */
export function force(state: State, args: ForceArgs): Step | undefined {
  const { group, commit, grants } = state;
  const { archived, members, storage, nowMs } = args;
  if (state.epoch !== args.epoch || state.epoch === 0 || !isStorageReplica(state)) return undefined;
  if (!storage.includes(group.id) || archived.after > commit) return undefined;
  if (grants.some(({ untilMs }) => untilMs > nowMs)) return undefined;
  const chosen = archived.commands.slice(commit - archived.after);
  const suffix = mergeWithArchive(chosen, state.log.slice(commit + 1), state.epoch);
  // The archive may contain membership changes that this replica has not seen.
  const endedEpochs = suffix.filter(({ kind }) => kind === 'reconfigure').length;
  const epoch = state.epoch + endedEpochs;
  const commands = [...suffix, { kind: 'reconfigure', epoch, members, storage } as const];
  const log = state.log.replaceAfter(commit, commands);
  const next = { epoch: epoch + 1, members, storage, opened: log.length };
  const entered = enter(state, next, log);
  const applied = { kind: 'apply', first: commit + 1, commands } as const;
  return {
    state: normalizeFieldOrder(entered.state, entered.state),
    outputs: [applied, ...entered.outputs],
  };
}

/** Returns the chosen commands, followed by the rest of the local log if the two agree. */
function mergeWithArchive(
  chosen: readonly Command[],
  local: readonly Command[],
  epoch: number,
): readonly Command[] {
  if (!chosen.every((command, i) => i >= local.length || sameCommand(command, local[i])))
    return chosen;
  const rest = local.slice(chosen.length);
  // Drop a trailing membership change, because it is not known to have been chosen.
  const last = rest.at(-1);
  const isStopSign = last?.kind === 'reconfigure' && last.epoch === epoch;
  return [...chosen, ...(isStopSign ? rest.slice(0, -1) : rest)];
}
