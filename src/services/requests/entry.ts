/**
 * The native key-value client of a triad region. Create one with {@link find} or {@link connect}.
 *
 * @module bisim/client
 */
export { connect, OutcomeUnknown, Unavailable, WrongRegion } from './client.ts';
export type { CallOptions, Client, ClientOptions, NodeAddress } from './client.ts';
export { find } from './find.ts';
export type { Value } from './values.ts';
