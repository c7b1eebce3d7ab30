/**
 * Recognizes Jepsen's Kafka workload (logs with offsets), which Bisim cannot check, in order to
 * give a helpful error.
 */
const logOperations = [
  'send',
  'poll',
  'txn',
  'assign',
  'subscribe',
  'crash',
  'debug-topic-partitions',
];

export const logWorkloadError =
  "these are logs with offsets (send, poll), as in Jepsen's Kafka workload, which no built-in model supports: " +
  'use its own checker (jepsen.tests.kafka), or pass a file that exports a model: --model ./model.ts';

export function isLogWorkload(names: readonly string[]): boolean {
  return names.includes('poll') && names.every((name) => logOperations.includes(name));
}

/**
 * Recognizes a transaction of that workload, whose micro-operations are `["send", key, value]` and
 * `["poll"]`.
 */
export function isLogTransaction(value: unknown): boolean {
  if (!Array.isArray(value) || value.length === 0) return false;
  return value.every((part) => Array.isArray(part) && ['send', 'poll'].includes(part[0] as string));
}
