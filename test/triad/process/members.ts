/** Helpers that inspect a group's members as the control plane reports them. */
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import type { RegionStatus } from '../../../src/services/control/status/regionStatus.ts';
import { pollMs, type ProcessRegion } from './processRegion.ts';

export type Members = RegionStatus['groups'][number]['members'];

const timeoutMs = 60_000;

const formatMembers = (members: Members): string =>
  members
    .map(({ replica, role, phase, lag }) => `${replica} ${role} ${phase} (lag ${lag})`)
    .join(', ');

export const memberOn = (members: Members, node: string): Members[number] | undefined =>
  members.find((member) => member.node === node);
export const allUp = (members: Members): boolean =>
  members.every(({ phase }) => phase !== 'down' && phase !== 'damaged');
/** Whether no member is a log replica, which stands in temporarily for a failed member. */
export const allStorage = (members: Members): boolean =>
  members.every(({ role }) => role === 'storage');

/** Waits until the members satisfy the predicate, and returns the elapsed time in milliseconds. */
export async function waitForMembers(
  region: ProcessRegion,
  predicate: (members: Members) => boolean,
  group = 1,
): Promise<number> {
  const startMs = performance.now();
  let members: Members = [];
  while (performance.now() - startMs < timeoutMs) {
    const page = await fetchPage(region.dev.region.control, '/status').catch(() => undefined);
    members = (page as RegionStatus | undefined)?.groups[group - 1]?.members ?? [];
    if (members.length > 0 && predicate(members)) return performance.now() - startMs;
    await new Promise((resolve) => setTimeout(resolve, pollMs));
  }
  throw new Error(`the members are ${formatMembers(members)}`);
}
