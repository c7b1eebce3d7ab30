import { defineBinding } from 'bisim';
import { drain, reset, route, type Router } from '../src/router.ts';

export const router = defineBinding<Router>({
  name: 'router',
  spec: 'specs/Routes.tla',
  model: 'specs/Routes.cfg',
  init: () => ({
    regions: ['west', 'east', 'central'],
    target: 'none',
    spare: 'west',
  }),
  view: ({ target, spare }) => ({ target, spare }),
  actions: {
    Drain: drain,
    Route: (state, { r }: { r: string }) => route(state, r),
    Reset: reset,
  },
});
