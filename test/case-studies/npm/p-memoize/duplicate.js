// README: "Promises returned from a memoized function will be cached internally".
import assert from 'node:assert/strict';

const { default: pMemoize } = await import(process.argv[2] ?? 'p-memoize-6.0.2');

let executions = 0;
const memoized = pMemoize(async () => (executions += 1));
await Promise.all([memoized('key'), memoized('key')]);

assert.ok(executions === 1, `two concurrent calls ran the function ${executions} times`);
