import { steps } from './steps.mjs';

export const lift = {
  name: 'lift',
  spec: 'Lift.tla',
  model: 'Lift.cfg',
  init: () => 0,
  view: (floor: number) => ({ floor }),
  actions: steps,
};
