import { defineBinding } from 'bisim';
import type { ThermostatBinding } from '../specs/Thermostat.types.ts';
import { initial, setTarget, toggle, type Thermostat } from '../src/thermostat.ts';

export const thermostat = defineBinding<Thermostat, ThermostatBinding<Thermostat>>({
  name: 'thermostat',
  spec: 'specs/Thermostat.tla',
  model: 'specs/Thermostat.cfg',
  init: () => initial,
  view: ({ target, isOn }) => ({ target, isOn }),
  actions: {
    SetTarget: (state, { degrees }) => setTarget(state, degrees),
    Toggle: toggle,
  },
});
