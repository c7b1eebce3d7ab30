/**
 * The schema and loader of a region's config file, which lists its storage nodes, replication
 * groups and timings. Every process of the region starts from this file.
 */
import { readFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
// Every process loads this module. Import only the part of zod that takes 3 MB of memory, not all
// 14 MB.
import { z } from 'zod/v3';
import { regionConfigErrors } from './configValidation.ts';
import { decodeFile } from '../../platform/utf8.ts';

const address = z.strictObject({
  host: z.string().min(1).default('127.0.0.1'),
  port: z.number().int().min(1).max(65_535),
});

const id = z.string().regex(/^[a-z0-9][a-z0-9-]{0,63}$/, 'lower-case letters, digits and -');

const node = z.strictObject({
  id,
  zone: id,
  /**
   * Nodes in one rack of a zone lose power together. `triad gameday` uses this to rehearse power
   * failures.
   */
  rack: id.optional(),
  /** A `log` node hosts only log replicas, which stand in for failed replicas. */
  role: z.enum(['storage', 'log']).default('storage'),
  /** The listen address for peers and clients. */
  address,
  /** The listen address for health, metrics and status over HTTP. */
  http: address,
  /**
   * Set this to move the node's replicas to other nodes. The node stays listed, because it may be
   * an initial member of a group.
   */
  leaving: z.boolean().optional(),
});

/** An instance of the metadata service, which maps each table's key hash ranges to groups. */
const metadata = z.strictObject({
  id,
  /** The listen address for nodes and endpoints. */
  address,
  /** The listen address for health, metrics and status over HTTP. */
  http: address,
});

const member = z.strictObject({
  /** The replica's name. A replica that lost its disk rejoins under a new name. */
  replica: id,
  node: id,
  /** A log replica stores only the log. It never leads or serves requests. */
  role: z.enum(['storage', 'log']),
});

const group = z.strictObject({
  number: z.number().int().min(1).max(0xffff_ffff),
  members: z.array(member).min(1).max(7),
});

/** Where logs are archived. Credentials always come from the environment, not from the config. */
const archive = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('directory'),
    /** A directory shared by all nodes, relative to the config file. */
    path: z.string().min(1),
  }),
  z.strictObject({
    kind: z.literal('s3'),
    bucket: z.string().min(3),
    /** Prepended to every object name. */
    prefix: z.string().max(512).default(''),
    endpoint: z.string().url().optional(),
    region: z.string().min(1).optional(),
    forcePathStyle: z.boolean().default(false),
  }),
]);

/**
 * The Kinesis service for tables with a Kinesis destination. Credentials come from the environment.
 */
const kinesis = z
  .strictObject({ endpoint: z.string().url().optional(), region: z.string().min(1).optional() })
  .refine(
    ({ endpoint, region }) => (endpoint ?? region) !== undefined,
    'specify its endpoint or its AWS region',
  );

export const regionSchema = z
  .strictObject({
    region: id,
    /** The control plane's HTTP address. */
    control: address,
    nodes: z.array(node).min(1),
    /** Without a metadata service, endpoints learn routes only from the nodes. */
    metadata: z.array(metadata).optional(),
    groups: z.array(group),
    /** The duration of a leader's lease. */
    leaseMs: z.number().int().min(100).default(2_000),
    /** The maximum drift between two clocks during one lease. */
    driftMs: z.number().int().min(0).default(100),
    /** Persists nothing. For experiments only. */
    inMemory: z.boolean().default(false),
    /** Without an archive, logs are never truncated, unless `inMemory` is set. */
    archive: archive.optional(),
    /** For how many past days the region can be restored from its archive. Default: 35. */
    backupDays: z.number().min(1).max(36_500).optional(),
    /** Required for tables to have a Kinesis destination. */
    kinesis: kinesis.optional(),
    /** A table's group is split when it exceeds this size. Default: 10 GB. */
    splitBytes: z.number().int().min(1_000).optional(),
    /**
     * Replicas are moved off a node that exceeds this many write units per second. Default: 5,000.
     */
    nodeWrites: z.number().positive().optional(),
    /**
     * The zones that must run a canary, a client that continuously measures availability. An alarm
     * is raised for each of these zones that has none.
     */
    canaries: z.array(id).optional(),
    /**
     * Every group is scrubbed (its replicas' checksums are verified) once within this many hours.
     * Default: 24.
     */
    scrubHours: z
      .number()
      .positive()
      .max(24 * 30)
      .optional(),
    /**
     * The mTLS mode. With either value, a process does not start without its key file. `offered`
     * also accepts peers without certificates, so that a running region can migrate to mTLS.
     */
    keys: z.enum(['required', 'offered']).optional(),
  })
  .superRefine((region, context) => {
    for (const message of regionConfigErrors(region)) context.addIssue({ code: 'custom', message });
  });

export type RegionConfig = z.infer<typeof regionSchema>;
export type NodeEntry = z.infer<typeof node>;
export type MetadataEntry = z.infer<typeof metadata>;
export type Member = z.infer<typeof member>;
export type ArchiveConfig = z.infer<typeof archive>;
export type KinesisConfig = z.infer<typeof kinesis>;
export type GroupConfig = z.infer<typeof group>;

/** A config file that cannot be used; the message says where and why. */
export class BadConfig extends Error {
  override readonly name = 'BadConfig';
}

/** Formats each issue with its path in the config file. */
function formatIssues({ issues }: z.ZodError): string {
  return issues
    .map(({ message, path }) => `${message}${path.length > 0 ? ` at ${path.join('.')}` : ''}`)
    .join('; ');
}

export async function readRegion(path: string): Promise<RegionConfig> {
  const bytes = await readFile(path).catch((cause: NodeJS.ErrnoException) => {
    const hint = "Pass a region's config file; `triad dev --data DIR` creates DIR/region.json.";
    const reason = cause.code === 'ENOENT' ? 'there is no such file' : cause.message;
    throw new BadConfig(`${path}: ${reason}. ${hint}`, { cause });
  });
  let json: unknown;
  try {
    json = JSON.parse(decodeFile(bytes, path));
  } catch (cause) {
    const { message } = cause as Error;
    const isSyntax = cause instanceof SyntaxError;
    throw new BadConfig(isSyntax ? `${path} is not valid JSON: ${message}` : message, { cause });
  }
  const parsed = regionSchema.safeParse(json);
  if (!parsed.success) throw new BadConfig(`${path}: ${formatIssues(parsed.error)}`);
  const { archive: archiveConfig } = parsed.data;
  if (archiveConfig?.kind !== 'directory') return parsed.data;
  // Make the path absolute, because processes that are sent this config run in other directories.
  return {
    ...parsed.data,
    archive: { ...archiveConfig, path: resolve(dirname(path), archiveConfig.path) },
  };
}
