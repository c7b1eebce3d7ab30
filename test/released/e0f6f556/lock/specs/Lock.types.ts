// bisim types {"spec":"Lock.tla","cfg":"Lock.cfg","libraries":[],"from":"bisim","made":"750501cdb0fd30240c02a40d8c1df6142812301ac4db9bfcaa2fce0e223859df","form":2,"text":"84224cec55fdd7b499af4de3729d552c5529fd21a61f851ac4c2de3dc04c05c6"}
// Made by bisim types from Lock; do not edit.
import { z } from 'bisim';
import type { Bound as ActionsOf, Schemas, TypedBinding, TypedRunningBinding } from 'bisim';

/** The variables of a state, as bindings are given it and give it back. */
export type State = {
  readonly holder: string;
  readonly line: ReadonlyArray<string>;
};

/** The constants, as a cfg gives them. */
export type Constants = {
  readonly Clients: ReadonlySet<string>;
  readonly Nobody: string;
};

/** By action: its arguments. */
export type Arguments = {
  readonly Ask: { readonly c: string };
  readonly Grant: Readonly<Record<never, never>>;
  readonly GiveBack: { readonly c: string };
};

export type Action = keyof Arguments;

export const actions = ['Ask', 'Grant', 'GiveBack'] as const satisfies readonly Action[];

export const variables = {
  holder: z.string(),
  line: z.array(z.string()),
} satisfies Schemas<State>;

export const state: z.ZodType<State> = z.strictObject(variables);

export const constants = {
  Clients: z.set(z.string()),
  Nobody: z.string(),
} satisfies Schemas<Constants>;

export const argumentsOf = {
  Ask: z.strictObject({ c: z.string() }),
  Grant: z.strictObject({}),
  GiveBack: z.strictObject({ c: z.string() }),
} satisfies Schemas<Arguments>;

export interface Spec {
  readonly state: State;
  readonly constants: Constants;
  readonly arguments: Arguments;
}

/** For `defineBinding<Code, LockBinding<Code>>`: an action that is missing does not compile. */
export type LockBinding<Code> = TypedBinding<Code, Spec>;
export type RunningLockBinding<Subject> = TypedRunningBinding<Subject, Spec>;
export type Bound<Code> = ActionsOf<Code, Spec>;
