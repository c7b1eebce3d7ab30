/**
 * The native key-value client of a triad region. Create one with {@link find} or {@link connect}.
 *
 * @module bisim/client
 */
export { Client, connect, OutcomeUnknown, Unavailable, WrongRegion } from './client.ts';
export type { CallOptions, ClientOptions, NodeAddress } from './client.ts';
export { find } from './find.ts';
export type { Value } from './values.ts';
