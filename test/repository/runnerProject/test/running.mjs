import { defineRunningBinding } from 'bisim';
import leases from './binding.mjs';

/** Each call waits for an hour, so the replay ends only if the timers are virtual. */
const afterAnHour = (step) => async (server, args) => {
  await new Promise((resolve) => setTimeout(resolve, 3_600_000));
  const next = step(server.state, args);
  server.state = next ?? server.state;
  return next !== undefined;
};

export default defineRunningBinding({
  name: 'running',
  spec: 'Leases.tla',
  deterministic: true,
  start: (constants) => ({ state: leases.init(constants) }),
  observe: ({ state }) => state,
  actions: { Take: afterAnHour(leases.actions.Take), Release: afterAnHour(leases.actions.Release) },
});
