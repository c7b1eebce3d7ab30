/**
 * A state `key` for bindings whose code compares values by content, never by identity. Replay's
 * default key distinguishes equal states that share objects differently, and would therefore expand
 * one state several times.
 */
const collectionsToArrays = (_: string, value: unknown): unknown =>
  value instanceof Set || value instanceof Map ? [...value] : value;

export const contentKey = (state: unknown): string => JSON.stringify(state, collectionsToArrays);
