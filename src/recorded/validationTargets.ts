/**
 * The specs against which a replica's steps are checked at runtime, and how each step is
 * translated.
 */
import * as members from './memberStep/binding.ts';
import { statesOf as memberStates } from './memberStep/states.ts';
import type { ReplicaStep } from './memberStep/replicaStep.ts';
import type { StateView } from './memberStep/values.ts';
import * as calls from './replicationStep/binding.ts';
import { statesOf as callStates } from './replicationStep/states.ts';

export interface ValidationTarget {
  readonly name: string;
  readonly spec: { readonly spec: string; readonly model: string; readonly libraries: string[] };
  readonly isCoveredBySpec: (step: ReplicaStep) => boolean;
  /** Translates a step into the spec's states before and after it. */
  readonly statesOf: (step: ReplicaStep) => readonly [StateView, StateView];
}

export const validationTargets: readonly ValidationTarget[] = [
  {
    name: 'Membership',
    spec: members.memberStep,
    isCoveredBySpec: members.isCoveredBySpec,
    statesOf: memberStates,
  },
  {
    name: 'Replication',
    spec: calls.replicationStep,
    isCoveredBySpec: calls.isCoveredBySpec,
    statesOf: callStates,
  },
];
