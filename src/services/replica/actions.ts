/**
 * The actions that a replica takes from src/protocol/membership and src/protocol/replication, keyed
 * by their names in the specs.
 *
 * Invariant: An action that Membership defines uses Membership's implementation. Any other action
 * is Replication's, and stays within one epoch.
 */
import { announce, install, reconfigure } from '../../protocol/membership/change.ts';
import * as epoch from '../../protocol/membership/epoch.ts';
import { copy, truncate } from '../../protocol/membership/truncation.ts';
import type { Output, State, Step } from '../../protocol/membership/state.ts';
import * as append from '../../protocol/replication/append.ts';
import * as calls from '../../protocol/replication/calls.ts';
import * as lease from '../../protocol/replication/lease.ts';
import type { Message, State as ReplicationState } from '../../protocol/replication/state.ts';
import type { Step as ReplicationStep } from '../../protocol/replication/state.ts';
import { normalizeFieldOrder } from './normalizeFieldOrder.ts';
import { force } from './force.ts';

export type Action<A> = (
  state: State,
  args: A,
) => { state: State; outputs: readonly Output[] } | undefined;

/** Runs an action. Returns false if it is not enabled. */
export type RunAction = <A extends object>(name: string, action: Action<A>, args: A) => boolean;

/** Adapts a Replication action, which leaves the epoch unchanged. */
function inEpoch<A>(
  action: (state: ReplicationState, args: A) => ReplicationStep | undefined,
): (state: State, args: A) => Step | undefined {
  return (state, args) => {
    const step = action(state, args);
    return step && { state: normalizeFieldOrder(step.state, state), outputs: step.outputs };
  };
}

/** Adapts a Replication action that does not change the state. */
function readOnly<A>(
  action: (state: ReplicationState, args: A) => ReplicationStep | undefined,
): (state: State, args: A) => Step | undefined {
  return (state, args) => {
    const step = action(state, args);
    return step && { state, outputs: step.outputs };
  };
}

/** Adapts a Membership action that builds its state with a different field order. */
function normalized<A>(
  action: (state: State, args: A) => Step | undefined,
): (state: State, args: A) => Step | undefined {
  return (state, args) => {
    const step = action(state, args);
    return step && { state: normalizeFieldOrder(step.state, step.state), outputs: step.outputs };
  };
}

export const actions = {
  Reconfigure: reconfigure,
  Announce: announce,
  Install: normalized(install),
  Copy: normalized(copy),
  Truncate: normalized(truncate),
  StartElection: epoch.startElection,
  Put: epoch.put,
  Commit: epoch.commit,
  Renew: epoch.renew,
  StrongRead: epoch.strongRead,
  EventualRead: readOnly(calls.eventualRead),
  Recognize: inEpoch(calls.recognize),
  Reply: inEpoch(calls.reply),
  Resend: inEpoch(append.resend),
  Persisted: inEpoch(append.persisted),
  Force: force,
  Relinquish: inEpoch(lease.relinquish),
} as const;

type MessageHandlers = {
  readonly [T in Message['type']]: readonly [
    string,
    Action<{ message: Extract<Message, { type: T }>; nowMs: number }>,
  ];
};

/** The action that handles each type of message between the members of an epoch. */
export const messageHandlers: MessageHandlers = {
  prepare: ['Promise', epoch.promise],
  promise: ['ReceivePromise', epoch.receivePromise],
  join: ['Join', epoch.join],
  accept: ['Accept', epoch.accept],
  accepted: ['ReceiveAccepted', epoch.receiveAccepted],
  commit: ['LearnCommit', epoch.learnCommit],
  renew: ['Grant', epoch.grant],
  grant: ['ReceiveGrant', epoch.receiveGrant],
  relinquish: ['ReceiveRelinquish', inEpoch(lease.receiveRelinquish)],
};

/**
 * Whether a step changed only leases, so that there is nothing to persist, send or reply. `grants`
 * are the leases that this replica gave, and `held` those that it received.
 */
export function changesOnlyLeases(before: State, after: State): boolean {
  const leasesChanged = after.grants !== before.grants || after.held !== before.held;
  const isRestUnchanged = after.unsynced === before.unsynced && after.phase === before.phase;
  return leasesChanged && isRestUnchanged && after.waiting.length === 0;
}

/** Whether a step may have changed which replicas request leases or are granted them. */
export function changesGrants(before: State, after: State): boolean {
  const isSame =
    after.promised === before.promised &&
    after.phase === before.phase &&
    after.ballot === before.ballot &&
    after.group === before.group;
  return !isSame;
}
