/**
 * The Prometheus metrics that every process reports about itself.
 *
 * Invariant: Collecting them does not keep an idle process busy.
 */
import { collectDefaultMetrics, Registry } from 'prom-client';

/** The sampling interval for event loop delay, in milliseconds. The default is 10. */
const eventLoopMonitoringPrecision = 200;

export function processRegistry(): Registry {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision });
  return registry;
}
