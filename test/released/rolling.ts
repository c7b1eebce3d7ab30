/**
 * Performs rolling restarts of three nodes, each of which runs one of two program versions. An
 * "assignment" says which nodes run the later version, so there are eight. Each step restarts one
 * node in the other version.
 */
import { expect } from 'vitest';
import { survey } from '../../src/services/deployment/survey.ts';
import { upgradePlan } from '../../src/services/deployment/upgradePlan.ts';
import { program } from '../../src/services/region/formats.ts';
import type { RegionConfig } from '../../src/services/region/regionConfig.ts';

const nodeSequence = (digits: string): readonly string[] => [...digits].map((digit) => `n${digit}`);

/**
 * The node that switches its version at each step. The sequence visits all eight assignments, and ends
 * with every node rolled back.
 */
export const allAssignments = nodeSequence('12131213');
/**
 * All 24 possible steps: each node is upgraded and downgraded under each assignment of the other
 * two.
 */
export const allSteps = nodeSequence('112123321332322121133213');

export interface RollingRestartOptions {
  readonly region: RegionConfig;
  readonly steps: readonly string[];
  /** Stops a node with SIGTERM, and restarts it in the later or the earlier version. */
  readonly restart: (node: string, useLaterVersion: boolean) => Promise<void>;
  /** Resolves once clients have been served again. */
  readonly waitUntilServed: () => Promise<unknown>;
}

/**
 * Restarts each node as soon as `triad upgrade --check` would allow it. Returns the assignments
 * that were visited.
 */
export async function rollingRestart({
  region,
  steps,
  restart,
  waitUntilServed,
}: RollingRestartOptions): Promise<readonly string[]> {
  const upgradedNodes = new Set<string>();
  const visitedAssignments = [''];
  const waitUntilSafeToRestart = (node: string): Promise<void> => {
    const verdict = async (): Promise<string> => {
      const regionSurvey = await survey({
        region,
        keys: undefined,
        folder: undefined,
        endpoints: [],
      });
      const plan = upgradePlan(regionSurvey, program, node);
      const isUp = regionSurvey.processes.find(({ name }) => name === node)?.state === 'ready';
      return isUp ? [plan.verdict, ...plan.reasons].join(': ') : `${node} is not ready`;
    };
    return expect.poll(verdict, { timeout: 120_000, interval: 100 }).toBe('go');
  };
  for (const node of steps) {
    await waitUntilSafeToRestart(node);
    await waitUntilServed();
    if (!upgradedNodes.delete(node)) upgradedNodes.add(node);
    await restart(node, upgradedNodes.has(node));
    visitedAssignments.push([...upgradedNodes].sort().join());
  }
  await waitUntilSafeToRestart('n1');
  await waitUntilServed();
  return visitedAssignments;
}
