/**
 * Set in the environment of a process that is a role of a local region. A terminal sends Ctrl-C to all of them at
 * once: they leave the first one to their starter, which ends them in order.
 */
export const roleVariable = 'TRIAD_DEV_ROLE';
