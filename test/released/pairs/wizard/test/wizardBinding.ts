import { defineBinding } from 'bisim';
import { back, forward, initial, send, type Wizard } from '../src/features/wizard';

export const wizard = defineBinding<Wizard>({
  name: 'wizard',
  spec: 'specs/Wizard.tla',
  model: 'specs/Wizard.cfg',
  init: () => initial,
  view: ({ page, sent }) => ({ page, sent }),
  actions: { Forward: forward, Back: back, Send: send },
});
