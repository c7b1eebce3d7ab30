/**
 * Checks the examples in docs/triad. The configs must parse, and the example client must run
 * against the example region, which is started locally and in memory. That region must also reject
 * oversized requests and keep serving.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import pino from 'pino';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { connect, OutcomeUnknown } from '../../../src/services/requests/client.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { NodeLink } from '../../../src/services/requests/nodeLink.ts';
import { regionSchema } from '../../../src/services/region/regionConfig.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import { startNode } from '../../../src/services/node/nodeProcess.ts';
import type { NodeProcess } from '../../../src/services/node/nodeProcess.ts';
import { keyBytesMax, valueBytesMax } from '../../../src/services/requests/requestLimits.ts';
import { realClock } from '../../../src/platform/clock.ts';
import { realWire } from '../../../src/platform/wire.ts';

const repository = join(import.meta.dirname, '../../..');
const page = ['operating/deploy.md', 'client.md']
  .map((name) => readFileSync(join(repository, 'docs/triad', name), 'utf8'))
  .join('\n');
const exampleRegion: unknown = JSON.parse(
  readFileSync(join(repository, 'docs/triad/operating/region.json'), 'utf8'),
);
const limitMs = 60_000;

function codeBlocks(language: string): string[] {
  return [...page.matchAll(/^```(\w+)[^\n]*\n(.*?)^```$/gms)].flatMap(([, blockLanguage, text]) =>
    blockLanguage === language && text !== undefined ? [text] : [],
  );
}

let folder: string;
let region: RegionConfig;
let nodes: readonly NodeProcess[] = [];
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'triad-page-'));
  const documented = regionSchema.parse(exampleRegion);
  const ports = await freePorts(2 * documented.nodes.length, '127.0.0.1');
  const nextAddress = (): RegionConfig['control'] => ({ host: '127.0.0.1', port: ports.pop()! });
  const { archive, ...withoutArchive } = documented;
  expect(archive?.kind).toBe('s3');
  const localNodes = documented.nodes.map((node) => ({
    ...node,
    address: nextAddress(),
    http: nextAddress(),
  }));
  region = { ...withoutArchive, nodes: localNodes, inMemory: true };
  const logger = pino({ level: 'silent' });
  nodes = await Promise.all(
    localNodes.map(({ id: node }) => startNode({ region, node, folder, logger, fresh: true })),
  );
});
afterAll(async () => {
  await Promise.all(nodes.map((node) => node.close()));
  rmSync(folder, { recursive: true });
});

describe('docs/triad', () => {
  it('shows valid configs', () => {
    const [archive, ...otherBlocks] = codeBlocks('json').map((text): unknown => JSON.parse(text));
    expect(otherBlocks).toEqual([]);
    expect(regionSchema.parse(exampleRegion).groups).toHaveLength(2);
    expect(regionSchema.parse({ ...region, archive }).archive).toMatchObject({ kind: 's3' });
  });

  it('shows a client that runs', { tags: 'full', timeout: limitMs }, async () => {
    // The other blocks are fragments.
    const [example, ...otherBlocks] = codeBlocks('js').filter((text) => text.includes('import '));
    expect(otherBlocks).toEqual([]);
    // Link the package as a dependency, so that the import resolves through its exports.
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(repository, join(folder, 'node_modules/bisim'), 'dir');
    writeFileSync(join(folder, 'region.json'), JSON.stringify(region));
    const file = join(folder, 'example.mjs');
    expect(example).toContain("from 'bisim/client'");
    writeFileSync(file, example!);
    const { stdout } = await promisify(execFile)(process.execPath, [file], { cwd: folder });
    expect(stdout).toBe('true tea, milk\ntea, milk\nnull\n');
  });
});

describe('a region', () => {
  it('rejects an oversized key or value, and keeps serving', { timeout: limitMs }, async () => {
    const client = connect(region.nodes, region.groups.length, { region: region.region });
    const value = 'v'.repeat(valueBytesMax);
    await client.put('k'.repeat(keyBytesMax), value);
    await expect(client.put('k'.repeat(keyBytesMax + 1), '')).rejects.toThrow('a key of more');
    await expect(client.put('k', `${value}v`)).rejects.toThrow('a value of more');
    await expect(client.putIf('k', null, 'é'.repeat(valueBytesMax / 2 + 1))).rejects.toThrow(
      'an expected value of more',
    );
    // A client that skips the size check loses its connection, and no node crashes.
    const { id, address } = region.nodes[0]!;
    const link = new NodeLink({
      id,
      address,
      region: region.region,
      wire: realWire,
      clock: realClock,
    });
    const op = { kind: 'put', token: 't', value: 'v'.repeat(10 * valueBytesMax) } as const;
    expect(await link.ask({ group: 1, key: 'k', op }, limitMs)).toBe('unanswered');
    await client.put('k', 'small');
    expect(await client.get('k')).toBe('small');
    client.close();
  });

  it(
    'handles more data in one event loop turn than fits in a frame',
    { tags: 'full', timeout: 2 * limitMs },
    async () => {
      // The nodes and the client share one thread, so allow extra time on a busy machine.
      const options = { region: region.region, timeoutMs: limitMs };
      const client = connect(region.nodes, region.groups.length, options);
      const value = 'v'.repeat(valueBytesMax - 1);
      await client.put('k', value);
      // Eighteen values of this size exceed the limit of one frame.
      const reads = await Promise.all(Array.from({ length: 18 }, () => client.get('k')));
      expect(reads.every((read) => read === value)).toBe(true);
      // On a busy machine a write may be retried, and then the outcome of its first attempt is
      // unknown.
      const writes = Array.from({ length: 18 }, (_, i) =>
        client.putIf(`${i}`, value, 'none').catch((error: unknown) => {
          if (error instanceof OutcomeUnknown) return false;
          throw error;
        }),
      );
      expect(await Promise.all(writes)).toEqual(writes.map(() => false));
      client.close();
    },
  );
});
