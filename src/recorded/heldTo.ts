/**
 * The specs against which a replica's steps are checked at runtime, and how each step is
 * translated.
 */
import * as members from './memberStep/binding.ts';
import { statesOf as memberStates } from './memberStep/states.ts';
import type { Taken } from './memberStep/taken.ts';
import type { View } from './memberStep/values.ts';
import * as calls from './replicationStep/binding.ts';
import { statesOf as callStates } from './replicationStep/states.ts';

export interface HeldTo {
  readonly name: string;
  readonly spec: { readonly spec: string; readonly model: string; readonly libraries: string[] };
  readonly isOfSpec: (taken: Taken) => boolean;
  /** Translates a step into the spec's states before and after it. */
  readonly statesOf: (taken: Taken) => readonly [View, View];
}

export const heldTo: readonly HeldTo[] = [
  {
    name: 'Membership',
    spec: members.memberStep,
    isOfSpec: members.isOfSpec,
    statesOf: memberStates,
  },
  {
    name: 'Replication',
    spec: calls.replicationStep,
    isOfSpec: calls.isOfSpec,
    statesOf: callStates,
  },
];
