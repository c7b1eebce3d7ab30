/**
 * Tests how a node reports its own health when something is wrong. `groupsShortOfStorage` are the groups
 * that are short of a storage replica. `lacking` maps each group of which this node should have an
 * up-to-date replica, but does not, to the reason.
 */
import { describe, expect, it } from 'vitest';
import { nodeHealth } from '../../../../src/services/node/status/nodeHealth.ts';
import type {
  HealthContext,
  MonitoredNode,
} from '../../../../src/services/node/status/nodeHealth.ts';

const healthy: MonitoredNode = {
  mode: 'up',
  slow: false,
  damagedGroups: [],
  hosting: { stoppedGroups: [], groupsShortOfStorage: [] },
  connectedPeers: ['n2'],
  archiver: { failing: undefined, msSinceLastSuccess: 90_000 },
};

const context: HealthContext = { peerCount: 1, lacking: new Map() };

describe('the health of a node', () => {
  it('is good if nothing is wrong, with or without an archive, and for a region’s only node', () => {
    const goodHealth = { ready: true, reasons: [], notes: [] };
    expect(nodeHealth(healthy, context)).toEqual(goodHealth);
    expect(nodeHealth({ ...healthy, archiver: undefined }, context)).toEqual(goodHealth);
    expect(nodeHealth({ ...healthy, connectedPeers: [] }, { ...context, peerCount: 0 })).toEqual(
      goodHealth,
    );
  });

  it.each<[string, Partial<MonitoredNode>, boolean, string]>([
    ['a full disk', { mode: 'readOnly' }, false, 'its disk is full'],
    ['a log that stopped', { mode: 'down' }, false, 'its log has stopped'],
    [
      'a damaged replica that has stopped',
      { damagedGroups: [3], hosting: { stoppedGroups: [3], groupsShortOfStorage: [] } },
      false,
      'do not wipe any node',
    ],
    ['no links', { connectedPeers: [] }, false, 'no connection to any other node'],
    [
      'a log that cannot be scrubbed',
      { logFindings: { corruptFiles: [], failure: new Error('EMFILE') } },
      true,
      'could not be scrubbed: EMFILE',
    ],
    ['a slow disk', { slow: true }, true, 'its disk is slow'],
    [
      'a failing archive',
      { archiver: { failing: new Error('access denied'), msSinceLastSuccess: 61_400 } },
      true,
      'has stalled for 61 s and logs are growing: access denied',
    ],
  ])('reports %s, and whether the node is still ready', (_, problem, ready, reason) => {
    const health = nodeHealth({ ...healthy, ...problem }, context);
    expect(health).toEqual({ ready, reasons: [expect.stringContaining(reason)], notes: [] });
  });

  it('warns about a certificate during its last thirty days', () => {
    const dayMs = 86_400_000;
    const warnings = [undefined, 31, 29.5, 1.5, -1].map((days) => {
      const certificateLeftMs = () => days && days * dayMs;
      const { ready, reasons } = nodeHealth(healthy, { ...context, certificateLeftMs });
      return ready && reasons.map((reason) => reason.split(':')[0]);
    });
    const expiryTexts = ['expires in 29 days', 'expires in a day', 'has expired'];
    expect(warnings).toEqual([[], [], ...expiryTexts.map((text) => [`its certificate ${text}`])]);
  });

  it('reports a key file that cannot be used', () => {
    const health = nodeHealth(healthy, { ...context, keyFileError: () => 'EACCES' });
    expect(health).toMatchObject({ ready: true, reasons: ['EACCES'] });
  });

  it('reports damage only in groups whose replica must be rebuilt', () => {
    const damaged: MonitoredNode = { ...healthy, mode: 'quarantined', damagedGroups: [3, 4] };
    const { ready, reasons } = nodeHealth(damaged, { ...context, lacking: new Map([[3, 'lost']]) });
    expect([ready, reasons]).toEqual([false, [expect.stringContaining('for group 3 is damaged')]]);
    expect(nodeHealth(damaged, context).ready).toBe(true);
  });

  it('is not ready while the node lacks replicas of its groups, and names those groups', () => {
    const lacking = new Map([
      [1, 'lost'],
      [2, 'copying'],
      [3, 'lost'],
    ] as const);
    expect(nodeHealth(healthy, { ...context, lacking })).toEqual({
      ready: false,
      reasons: ['it is waiting for a new replica of groups 1, 3', 'it is copying group 2'],
      notes: [],
    });
  });

  it('is good if a replica is missing elsewhere, but warns against wiping another node', () => {
    const hosting = { stoppedGroups: [], groupsShortOfStorage: [3] };
    const notes = [
      'a replica of group 3 is missing: do not wipe any other node until it is rebuilt',
    ];
    expect(nodeHealth({ ...healthy, hosting }, context)).toEqual({
      ready: true,
      reasons: [],
      notes,
    });
  });

  it('names only the first few of many groups, and lists every problem', () => {
    const damagedGroups = Array.from({ length: 2_000 }, (_, i) => i + 1);
    const { reasons } = nodeHealth(
      { ...healthy, mode: 'quarantined', damagedGroups, slow: true },
      { ...context, lacking: new Map(damagedGroups.map((group) => [group, 'lost'])) },
    );
    expect(reasons).toEqual([
      expect.stringContaining('groups 1, 2, 3, 4, 5, 6, 7, 8 and 1992 more'),
      expect.stringContaining('slow'),
    ]);
  });
});
