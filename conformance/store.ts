/** The package entry `bisim/store`, through which the adapter of a store pauses its requests. */
export { hostOf } from './base/postgres/errors.ts';
export type { StoreCall } from './base/runtime/controller.ts';
export type { AttachedStore, StoreChoice, StoreDump, StoreHost } from './base/runtime/storeHost.ts';
