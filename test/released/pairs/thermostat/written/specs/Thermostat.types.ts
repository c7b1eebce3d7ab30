// bisim types {"spec":"Thermostat.tla","cfg":"Thermostat.cfg","libraries":[],"from":"bisim","made":"83bec1aeddaa4ebc1c097bb824343ca3b36b713d3019647cdbed23f8e96b79f8","form":2,"text":"efc039f006c1f90ef36e5879d0f4eb71b0306b0b1967b37904c1dff69efe2f28"}
// Made by bisim types from Thermostat; do not edit.
import { z } from 'bisim';
import type { Bound as ActionsOf, Schemas, TypedBinding, TypedRunningBinding } from 'bisim';

/** The variables of a state, as bindings are given it and give it back. */
export type State = {
  readonly target: number;
  readonly isOn: boolean;
};

/** The constants, as a cfg gives them. */
export type Constants = Readonly<Record<never, never>>;

/** By action: its arguments. */
export type Arguments = {
  readonly SetTarget: { readonly degrees: number };
  readonly Toggle: Readonly<Record<never, never>>;
};

export type Action = keyof Arguments;

export const actions = ['SetTarget', 'Toggle'] as const satisfies readonly Action[];

export const variables = {
  target: z.int().min(16).max(20),
  isOn: z.boolean(),
} satisfies Schemas<State>;

export const state: z.ZodType<State> = z.strictObject(variables);

export const constants = {} satisfies Schemas<Constants>;

export const argumentsOf = {
  SetTarget: z.strictObject({ degrees: z.int().min(16).max(21) }),
  Toggle: z.strictObject({}),
} satisfies Schemas<Arguments>;

export interface Spec {
  readonly state: State;
  readonly constants: Constants;
  readonly arguments: Arguments;
}

/** For `defineBinding<Code, ThermostatBinding<Code>>`: an action that is missing does not compile. */
export type ThermostatBinding<Code> = TypedBinding<Code, Spec>;
export type RunningThermostatBinding<Subject> = TypedRunningBinding<Subject, Spec>;
export type Bound<Code> = ActionsOf<Code, Spec>;
