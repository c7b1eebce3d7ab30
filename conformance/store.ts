/** The package entry `bisim/store`: what the adapter of a store, such as `bisim/dynamodb`, needs. */
export { hostOf, usageError as storeError } from './base/postgres/errors.ts';
export { refuse } from './base/postgres/refusal.ts';
export type { StoreCall } from './base/runtime/controller.ts';
export { currentRun, suspectedRuns } from './base/runtime/guardedRun.ts';
export type { GuardedRun } from './base/runtime/guardedRun.ts';
export { commandScope, currentHost } from './base/runtime/storeHost.ts';
export type { AttachedStore, StoreChoice, StoreDump, StoreHost } from './base/runtime/storeHost.ts';
