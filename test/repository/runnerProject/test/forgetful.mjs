import leases from './binding.mjs';

export default { ...leases, actions: { ...leases.actions, Release: () => undefined } };
