/**
 * Compares single puts with transactions of two 1 KB puts, each with an idempotency token. It runs
 * bench/endpoint.ts for these two operations, and takes the same flags.
 */
process.argv.push('--only', 'put,transact', '--alone');
await import('./endpoint.ts');
