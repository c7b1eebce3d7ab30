/**
 * The environment variable that marks a process as a role of a local region. A terminal sends
 * Ctrl-C to all roles at once, so they ignore the first one and let their parent stop them in
 * order.
 */
export const roleVariable = 'TRIAD_DEV_ROLE';
