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
import { evenState } from './evenState.ts';
import { applies } from './items.ts';

export interface ForceArgs extends Configuration {
  /** The archived commands that follow a slot which this replica knows to be chosen. */
  readonly archived: { readonly after: number; readonly commands: readonly Command[] };
  readonly nowMs: number;
}

/** Enters a new epoch with the given members, treating the archive and the local log as chosen. */
export function force(state: State, args: ForceArgs): Step | undefined {
  const { group, commit, grants } = state;
  const { archived, members, storage, nowMs } = args;
  if (state.epoch !== args.epoch || state.epoch === 0 || !applies(state)) return undefined;
  if (!storage.includes(group.id) || archived.after > commit) return undefined;
  if (grants.some(({ untilMs }) => untilMs > nowMs)) return undefined;
  const chosen = archived.commands.slice(commit - archived.after);
  const suffix = longer(chosen, state.log.slice(commit + 1), state.epoch);
  // The archive may contain membership changes that this replica has not seen.
  const ended = suffix.filter(({ kind }) => kind === 'reconfigure').length;
  const epoch = state.epoch + ended;
  const commands = [...suffix, { kind: 'reconfigure', epoch, members, storage } as const];
  const log = state.log.replaceAfter(commit, commands);
  const next = { epoch: epoch + 1, members, storage, opened: log.length };
  const entered = enter(state, next, log);
  const applied = { kind: 'apply', first: commit + 1, commands } as const;
  return {
    state: evenState(entered.state, entered.state),
    outputs: [applied, ...entered.outputs],
  };
}

/** Returns the chosen commands, followed by the rest of the local log if the two agree. */
function longer(
  chosen: readonly Command[],
  own: readonly Command[],
  epoch: number,
): readonly Command[] {
  if (!chosen.every((command, i) => i >= own.length || sameCommand(command, own[i]))) return chosen;
  const more = own.slice(chosen.length);
  // Drop a trailing membership change, because it is not known to have been chosen.
  const last = more.at(-1);
  const isStop = last?.kind === 'reconfigure' && last.epoch === epoch;
  return [...chosen, ...(isStop ? more.slice(0, -1) : more)];
}
