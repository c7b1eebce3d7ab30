export interface Thermostat {
  readonly target: number;
  readonly isOn: boolean;
}

const max = 20;

export const initial: Thermostat = { target: 18, isOn: true };

export function setTarget(state: Thermostat, degrees: number): Thermostat | undefined {
  if (!state.isOn || degrees > max) return undefined;
  return { ...state, target: degrees };
}

export const toggle = (state: Thermostat): Thermostat => ({ ...state, isOn: !state.isOn });
