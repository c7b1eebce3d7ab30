import { driverFor, type CodeBinding } from '../conformance/checks/replay/driver.ts';
import {
  runPaths,
  type GraphRun,
  type RunnerOptions,
} from '../conformance/checks/replay/runner.ts';
import type { StateGraph } from '../conformance/tla/graph/graph.ts';
import type { Path } from '../conformance/tla/graph/tour.ts';

/** Follows the given paths with a running binding, in this thread. */
export async function replayPaths(
  graph: StateGraph,
  binding: CodeBinding,
  options: RunnerOptions & { readonly paths: Iterable<Path> },
): Promise<GraphRun> {
  const driver = driverFor(graph, binding, options);
  return runPaths(driver, options, options.paths, (path) => driver.follow(path));
}
