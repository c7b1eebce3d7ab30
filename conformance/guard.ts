/**
 * The package entry `bisim/internal/guard`, with which `bisim/dynamodb` stops the requests that would
 * leave its scratch tables. It is not public.
 */
export { usageError as storeError } from './base/postgres/errors.ts';
export { refuse, requireOwnProcess } from './base/postgres/refusal.ts';
export { commandScope, currentHost } from './base/runtime/storeHost.ts';
