/**
 * Every kind of key and value that a user can pass is read back unchanged: from memory, from disk
 * after a restart, from rebuilt replicas, and from the archive.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import * as fc from 'fast-check';
import pino from 'pino';
import { expect, it } from 'vitest';
import { startControl } from '../../../../src/services/control/control.ts';
import { freePorts } from '../../../../src/services/local/freePorts.ts';
import { startNode } from '../../../../src/services/node/nodeProcess.ts';
import type { NodeProcess } from '../../../../src/services/node/nodeProcess.ts';
import type { RegionConfig } from '../../../../src/services/region/regionConfig.ts';
import { connect } from '../../../../src/services/requests/client.ts';
import { keyBytesMax, valueBytesMax } from '../../../../src/services/requests/requestLimits.ts';
import { scrub } from '../../../../src/services/scrub/scrub.ts';
import { ids, threeNodes } from '../region/threeNodes.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const testTimeoutMs = 240_000;
const groups = 2;
const logger = pino({ level: 'silent' });

/** Each string is used both as a key and as a value. */
const edgeCases = [
  '',
  ' ',
  'k',
  '0',
  '10',
  '9',
  '01',
  '-0',
  'null',
  'undefined',
  'false',
  '[]',
  '{"a":1}',
  '__proto__',
  'constructor',
  'toString',
  'hasOwnProperty',
  '\n',
  '\r\n',
  '\t',
  '../..',
  '%00',
  '\0',
  '\0\0',
  'k\0',
  '\0k',
  '\u007f',
  '\u0080',
  '\u00ff',
  '\u2028',
  '\u202e',
  '\u200b',
  // A byte order mark, the replacement character, noncharacters, and multi-unit characters.
  '\ufeff',
  '\ufeffk',
  '\ufffd',
  '\uffff',
  '\u{10ffff}',
  '\u{10000}',
  '😀',
  '👩‍👩‍👧',
  'ß',
  'ẞ',
  // Two strings that look the same but differ, and two that UTF-16 and UTF-8 order differently.
  '\u00e9',
  'e\u0301',
  '\uff5e',
  '\u{1f600}k',
  String.fromCharCode(...Array.from({ length: 256 }, (_, code) => code)),
  'k'.repeat(keyBytesMax),
  'é'.repeat(keyBytesMax / 2),
  '\0'.repeat(keyBytesMax),
];

async function generateItems(): Promise<ReadonlyMap<string, string>> {
  const text = fc
    .string({ unit: 'binary', maxLength: 40 })
    .filter((each) => !/\p{Surrogate}/u.test(each));
  const sampled = await fc.sample(fc.tuple(text, text), { seed, numRuns: 60 });
  const items = new Map(sampled);
  for (const [i, key] of edgeCases.entries())
    items.set(key, edgeCases[(i * 7 + seed) % edgeCases.length]!);
  for (const [i, value] of edgeCases.entries()) items.set(`value ${i}`, value);
  return items.set('large', 'v'.repeat(valueBytesMax));
}

async function regionConfigIn(folder: string): Promise<RegionConfig> {
  const ports = await freePorts(7, '127.0.0.1');
  const nextAddress = () => ({ host: '127.0.0.1', port: ports.pop()! });
  const archive = { kind: 'directory', path: join(folder, 'archive') } as const;
  const config = threeNodes({ leaseMs: 1_000, driftMs: 50, inMemory: false, archive }, groups);
  const nodes = config.nodes.map((node) => ({
    ...node,
    address: nextAddress(),
    http: nextAddress(),
  }));
  return { ...config, nodes, control: nextAddress() };
}

/**
 * Polls the node's readiness page, without sending any other request, until the next node may be
 * stopped.
 */
async function waitUntilReady({ node }: NodeProcess): Promise<void> {
  const { host, port } = node.entry.http;
  while ((await fetch(`http://${host}:${port}/ready`)).status !== 200) await setTimeout(50);
}

/**
 * Reads all items through `nodes`, and returns each mismatch as its key and the two value lengths.
 * `get` reads from the leader, and `eventualGet` from any replica on those nodes.
 */
async function findMismatches(
  { nodes }: Pick<RegionConfig, 'nodes'>,
  items: ReadonlyMap<string, string>,
  readMethod: 'get' | 'eventualGet',
): Promise<unknown[]> {
  const client = connect(nodes, groups, { timeoutMs: testTimeoutMs });
  const mismatches = await Promise.all(
    [...items].map(async ([key, value]) => {
      const actual = await client[readMethod](key);
      return actual === value ? [] : [[key.slice(0, 20), value.length, actual?.length]];
    }),
  );
  client.close();
  return mismatches.flat();
}

it(
  `every key and value is read back unchanged (seed ${seed})`,
  { tags: 'full', timeout: testTimeoutMs },
  async () => {
    const folder = await mkdtemp(join(tmpdir(), 'triad-values-'));
    const region = await regionConfigIn(folder);
    const start = (node: string, fresh = false): Promise<NodeProcess> =>
      startNode({ region, node, folder, logger, fresh });
    const control = await startControl(region, logger);
    const running = new Map<string, NodeProcess>();
    const items = await generateItems();
    try {
      for (const id of ids) running.set(id, await start(id, true));
      const client = connect(region.nodes, groups, { timeoutMs: testTimeoutMs });
      // Regression: an empty value that was read before it reached the disk failed its checksum.
      await Promise.all([...items].map(([key, value]) => client.put(key, value)));
      expect(await findMismatches(region, items, 'get')).toEqual([]);
      // Any replica may answer, and followers learn of chosen slots slightly later.
      const pollOptions = { timeout: testTimeoutMs, interval: 100 };
      await expect
        .poll(() => findMismatches(region, items, 'eventualGet'), pollOptions)
        .toEqual([]);
      const smallItems = [...items].filter(([, { length }]) => length <= keyBytesMax);
      const conditionResults = await Promise.all(
        smallItems.map(([key, value]) => client.putIf(key, value, value)),
      );
      expect(conditionResults).toEqual(smallItems.map(() => true));
      client.close();

      // Replace each machine with an empty one, as soon as the previous one is ready.
      for (const node of region.nodes) {
        await running.get(node.id)!.close();
        await rm(join(folder, node.id), { recursive: true });
        running.set(node.id, await start(node.id));
        await waitUntilReady(running.get(node.id)!);
        expect(await findMismatches({ nodes: [node] }, items, 'eventualGet')).toEqual([]);
      }

      const scrubReport = await scrub({ region, signal: new AbortController().signal });
      expect(scrubReport.groups.map(({ verdict }) => verdict)).toEqual(['equal', 'equal']);

      await Promise.all([...running.values()].map((each) => each.close()));
      for (const id of ids) running.set(id, await start(id));
      expect(await findMismatches(region, items, 'get')).toEqual([]);
    } finally {
      await control.close();
      await Promise.all([...running.values()].map((each) => each.close()));
      await rm(folder, { recursive: true, force: true });
    }
  },
);
