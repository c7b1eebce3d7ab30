/**
 * Tests which settings nodes must agree on before they cooperate, and which configs are compatible
 * with a node's data. The last argument of `buildHandshakeInfo` is the history ID, which tells
 * apart two regions with the same name.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  findLegacyConfigMismatch,
  findConfigMismatch,
} from '../../../../src/services/region/configMismatch.ts';
import type { LegacyLog } from '../../../../src/services/region/configMismatch.ts';
import { effectiveLeaseMs } from '../../../../src/services/region/leaseDuration.ts';
import { placement } from '../../../../src/storage/placement.ts';
import type { RegionConfig } from '../../../../src/services/region/regionConfig.ts';
import {
  initialMemberships,
  findIncompatibility,
  findControlPlaneMismatch,
  parseHandshakeInfo,
  buildHandshakeInfo,
} from '../../../../src/services/region/handshakeInfo.ts';
import type { Identity } from '../../../../src/storage/identity.ts';
import { threeNodes } from './threeNodes.ts';
import { forAll } from '../../../forAll.ts';

const leaseSettings = { leaseMs: 2_000, driftMs: 100 };
const region = threeNodes(leaseSettings, 2);
const [firstGroup, secondGroup] = region.groups;
const changedGroup = {
  ...secondGroup!,
  members: [{ ...firstGroup!.members[0]!, replica: 'n1-9' }],
};

describe('two nodes', () => {
  const local = buildHandshakeInfo(region, 'n1', 'abc');

  it.each<[string, Partial<RegionConfig>, string]>([
    ['the region', { region: 'shop' }, 'region is local on n1 and shop on n2'],
    ['the number of groups', { groups: [firstGroup!] }, 'number of groups is 2 on n1 and 1 on n2'],
    [
      'the initial membership of a group',
      { groups: [firstGroup!, changedGroup] },
      'group membership is ',
    ],
    ['inMemory', { inMemory: false }, 'inMemory is true on n1 and false on n2'],
  ])('reject each other if %s differs, and explain the remedy', (_, overrides, text) => {
    const reason = findIncompatibility(
      local,
      buildHandshakeInfo({ ...region, ...overrides }, 'n2', 'abc'),
    );
    expect(reason).toContain(text);
    expect(reason).toMatch(/\. Give n1 and n2 the region's original region\.json, and /);
  });

  it('reject each other if their data is from two different regions with the same name', () => {
    const reason = findIncompatibility(local, buildHandshakeInfo(region, 'n2', 'def'));
    expect(reason).toContain("the region's history ID is abc on n1 and def on n2. ");
    expect(findIncompatibility(local, buildHandshakeInfo(region, 'n2', ''))).toBeUndefined();
  });

  it('are not healed by a control plane with a different config', () => {
    const handshake = buildHandshakeInfo(region, 'n2', 'abc');
    expect(findControlPlaneMismatch(region, handshake)).toBeUndefined();
    const nodes = region.nodes.map((node) => ({ ...node, role: 'log' as const }));
    expect(findControlPlaneMismatch({ ...region, nodes }, handshake)).toContain(
      'role of n2 is log at the control ',
    );
    const fewerGroupsMismatch = findControlPlaneMismatch(
      { ...region, groups: [firstGroup!] },
      handshake,
    );
    expect(fewerGroupsMismatch).toContain('groups is 1 on the control plane and 2 on n2. Give ');
  });

  it('cooperate if only lease times, addresses or the order of groups differ', () => {
    const { nodes } = threeNodes(leaseSettings);
    const movedNodes = nodes.map((node) => ({ ...node, address: { host: 'elsewhere', port: 1 } }));
    const groups = [...region.groups].reverse();
    const peerHandshake = buildHandshakeInfo(
      { ...region, nodes: movedNodes, groups, leaseMs: 9_000 },
      'n2',
      'abc',
    );
    expect(
      findIncompatibility(
        local,
        parseHandshakeInfo(JSON.stringify({ ...peerHandshake, later: 1 }))!,
      ),
    ).toBeUndefined();
  });

  const msArbitrary = fc.integer({ min: 0, max: 10_000 });
  const leaseArbitrary = fc.record({
    leaseMs: fc.integer({ min: 100, max: 10_000 }),
    driftMs: msArbitrary,
  });
  forAll([leaseArbitrary, leaseArbitrary, msArbitrary, msArbitrary])(
    'never let a leader rely on a lease for longer than its grantor honours it',
    (leader, grantor, latencyMs, fraction) => {
      // The grantor counts from the arrival of the request, on a clock that runs as fast as the
      // drift allows.
      const clockGainMs = (leader.driftMs * fraction) / 10_000;
      const grantEndsMs = latencyMs + grantor.leaseMs + grantor.driftMs - clockGainMs;
      const reliedOnMs = effectiveLeaseMs(leader, grantor);
      expect(reliedOnMs).toBeLessThanOrEqual(leader.leaseMs);
      expect(reliedOnMs).toBeLessThanOrEqual(grantEndsMs);
      if (leader.driftMs === grantor.driftMs) {
        expect(reliedOnMs).toBe(Math.min(leader.leaseMs, grantor.leaseMs));
      }
    },
  );
});

describe('the data of a node', () => {
  const local: Identity = {
    region: 'local',
    node: 'n1',
    history: 'abc',
    placement,
    grantMs: 2_100,
    groups: initialMemberships(region.groups),
  };

  it.each<[string, Partial<RegionConfig>, string]>([
    [
      'an extra group',
      { groups: threeNodes(leaseSettings, 3).groups },
      'groups is 3 in region.json but 2 in its data',
    ],
    ['a missing group', { groups: [firstGroup!] }, 'groups is 1 in region.json but 2 in its data'],
    [
      'other members',
      { groups: [firstGroup!, changedGroup] },
      'the members of group 2 are n1-9 on n1 (storage)',
    ],
    [
      'another name',
      { region: 'shop' },
      "belongs to the region 'local', but region.json names 'shop'",
    ],
  ])('rejects a config with %s', (_, overrides, text) => {
    const reason = findConfigMismatch(local, { ...region, ...overrides }, 'n1');
    expect(reason).toContain(text);
    expect(reason).toContain("Restore the region's original region.json");
  });

  it('rejects another node, but accepts settings that may change', () => {
    expect(findConfigMismatch(local, region, 'n2')).toMatch(
      /^the data in its folder belongs to n1\. Start n1 /,
    );
    const overrides = { ...region, leaseMs: 500, groups: [...region.groups].reverse() };
    expect(findConfigMismatch(local, overrides, 'n1')).toBeUndefined();
  });

  /** Builds a log from before identity files existed. */
  const legacyLog = (replicas: Record<number, string>): LegacyLog => ({
    mode: 'up',
    groups: Object.keys(replicas).map(Number),
    replicaIdOf: (group) => replicas[group],
  });

  it('rejects the same mismatches without an identity file, as far as the log reveals them', () => {
    expect(
      findLegacyConfigMismatch(legacyLog({ 1: 'n1-1', 2: 'n1-1' }), region, 'n1'),
    ).toBeUndefined();
    expect(findLegacyConfigMismatch(legacyLog({ 1: 'n1-1', 3: 'n1-1' }), region, 'n1')).toContain(
      'contains group 3',
    );
    expect(findLegacyConfigMismatch(legacyLog({ 1: 'n1-1' }), region, 'n1')).toContain(
      'lists group 2 with the initial replica ',
    );
    expect(findLegacyConfigMismatch(legacyLog({ 1: 'n2-1' }), region, 'n1')).toContain(
      'belongs to n2: n2-1 of group 1',
    );
    // This node lost its disk, and only one of its replicas has been rebuilt so far.
    expect(
      findLegacyConfigMismatch(legacyLog({ 1: 'n1-0a1b2c3d4e5f' }), region, 'n1'),
    ).toBeUndefined();
    expect(findLegacyConfigMismatch(legacyLog({}), region, 'n1')).toBeUndefined();
  });
});
