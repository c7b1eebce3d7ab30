/**
 * A binding's `key` function tells replay which states of the code are the same. This one compares
 * states by content, which suits code that never depends on object identity. The default key
 * distinguishes equal states that share objects differently, and so would explore one state several
 * times.
 */
const collectionsToArrays = (_: string, value: unknown): unknown =>
  value instanceof Set || value instanceof Map ? [...value] : value;

export const contentKey = (state: unknown): string => JSON.stringify(state, collectionsToArrays);
