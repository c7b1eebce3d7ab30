/** The specs that steps of replicas are held to as they are taken, and how each sees them. */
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
