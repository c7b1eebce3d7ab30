/**
 * A node's status page is sent in full when any part has changed. Otherwise the response only
 * confirms the client's cached version.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fetchPage } from '../../../../src/services/region/fetchPage.ts';
import type { FetchOptions } from '../../../../src/services/region/fetchPage.ts';
import { freePorts } from '../../../../src/services/local/freePorts.ts';
import { startHttpServer } from '../../../../src/services/region/httpServer.ts';
import type { HttpServer, Page } from '../../../../src/services/region/httpServer.ts';
import { statusPage } from '../../../../src/services/node/status/nodeStatus.ts';
import type { GroupStatus, NodeStatus } from '../../../../src/services/node/status/nodeStatus.ts';

const group: GroupStatus = {
  group: 1,
  replica: 'n1-1',
  role: 'storage',
  phase: 'leader',
  serving: true,
  leader: 'n1-1',
  epoch: 1,
  members: ['n1-1', 'n2-1', 'n3-1'],
  storage: ['n1-1', 'n2-1', 'n3-1'],
  copied: 3,
  round: 2,
  logBallot: { epoch: 1, round: 1, replica: 'n1-1' },
  log: 3,
  base: 0,
  commit: 3,
};
const baseStatus: NodeStatus = {
  node: 'n1',
  zone: 'z1',
  region: 'local',
  mode: 'up',
  peers: ['n2'],
  groups: [group],
};
const changedGroup: Required<{ [F in keyof GroupStatus]: GroupStatus[F] }> = {
  group: 2,
  replica: 'n1-2',
  role: 'log',
  phase: 'follower',
  serving: false,
  leader: '',
  epoch: 2,
  members: ['n1-1'],
  storage: ['n1-1'],
  copied: 4,
  pieces: 1,
  silent: ['n2-1'],
  stalled: ['n2-1'],
  copyFailure: 'the leader did not answer',
  logBallot: { epoch: 1, round: 2, replica: 'n1-1' },
  round: 3,
  log: 4,
  base: 1,
  commit: 4,
};

describe('the status page of a node', () => {
  const variants: [string, NodeStatus][] = [
    ['mode', { ...baseStatus, mode: 'readOnly' }],
    ['peers', { ...baseStatus, peers: ['n2', 'n3'] }],
    ['reasons', { ...baseStatus, reasons: ['its disk is slow'] }],
    ['damaged', { ...baseStatus, damaged: [1] }],
    ['groups', { ...baseStatus, groups: [group, { ...group, group: 2 }] }],
    ...Object.entries(changedGroup).map(([field, value]): [string, NodeStatus] => {
      return [field, { ...baseStatus, groups: [{ ...group, [field]: value }] }];
    }),
  ];
  it.each(variants)('is sent again if %s has changed, and only then', (_, changedStatus) => {
    let currentStatus = baseStatus;
    // The second argument identifies the run of the process. The page takes the client's ETag.
    const page = statusPage(() => currentStatus, 'run');
    const { tag } = page('') as Page;
    currentStatus = { ...baseStatus, groups: [{ ...group }] };
    expect(page(tag!)).toEqual({ matchedEtag: tag });
    currentStatus = changedStatus;
    expect(JSON.parse((page(tag!) as Page).body)).toEqual(changedStatus);
  });

  it('is sent again by a new process, even if it is unchanged', () => {
    const { tag } = statusPage(() => baseStatus, 'before')('') as Page;
    expect(statusPage(() => baseStatus, 'after')(tag!)).toHaveProperty('body');
  });
});

describe('a cached page', () => {
  let currentStatus = baseStatus;
  let httpServer: HttpServer;
  const address = { host: '127.0.0.1', port: 0 };
  beforeAll(async () => {
    [address.port = 0] = await freePorts(1, address.host);
    httpServer = await startHttpServer(address, {
      '/status': statusPage(() => currentStatus, 'run'),
    });
  });
  afterAll(() => httpServer.close());

  it('is reused until the status changes', async () => {
    const cache: FetchOptions['cache'] = new Map();
    const fetchStatus = (options: FetchOptions): Promise<unknown> =>
      fetchPage(address, '/status', options);
    const firstStatus = await fetchStatus({ cache });
    const cachedStatus = await fetchStatus({ cache });
    const uncached = await fetchStatus({});
    currentStatus = { ...baseStatus, mode: 'readOnly' };
    const changedStatus = await fetchStatus({ cache });
    expect(firstStatus).toEqual(baseStatus);
    expect(cachedStatus).toBe(firstStatus);
    expect(uncached).toEqual(baseStatus);
    expect(changedStatus).toEqual(currentStatus);
  });
});
