// README: pMemoize "returns a memoized version of the given function", so it has the same results.
import assert from 'node:assert/strict';

const { default: pMemoize, pMemoizeClear } = await import(process.argv[2] ?? 'p-memoize');

const memoized = pMemoize(async () => 'value');
await memoized('key');
const call = memoized('key');
pMemoizeClear(memoized);
const result = await call;

assert.ok(result === 'value', `the call returned ${result}, which the function never does`);
