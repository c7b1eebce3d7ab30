/** Runs the recipes of docs/bisim/reference/stores.md in a copy, with their pinned libraries. */
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { hasPostgres, needsPostgres } from '../../../../../bench/postgres/server.ts';
import { replayReportSchema } from '../../../../../conformance/results/schemas/replayReport.ts';
import { describeAccidents } from './accidents.ts';
import { useServer } from './fixtures.ts';

const server = useServer(afterAll);
const root = join(import.meta.dirname, '../../../../..');

/** Each binding, with the text of its accounts.ts that prevents a lost update. */
const recipes = [
  ['prisma/races.ts', "isolationLevel: 'Serializable'"],
  ['typeorm/races.ts', "lock: { mode: 'pessimistic_write' },"],
  ['http/fastifyRaces.ts', ' FOR UPDATE'],
  ['http/expressRaces.ts', ' FOR UPDATE'],
] as const;

describe.skipIf(!hasPostgres)(`the recipes for clients ${needsPostgres}`, () => {
  let cwd: string;

  beforeAll(async () => {
    cwd = mkdtempSync(join(tmpdir(), 'bisim-clients-'));
    cpSync(join(root, 'test/toolkit/examples/stores/clients'), cwd, { recursive: true });
    const env = {
      NODE_EXTRA_CA_CERTS: process.env['BISIM_EXTRA_CA_CERTS'] ?? '',
      // Prisma would send telemetry, and download a program that `generate` does not need.
      CHECKPOINT_DISABLE: '1',
      PRISMA_SCHEMA_ENGINE_BINARY: process.execPath,
    };
    const run = execa({ cwd, env, preferLocal: true });
    await run('npm', ['ci', '--no-audit', '--no-fund']);
    // As in a user's project, Bisim and the libraries share one copy of pg.
    rmSync(join(cwd, 'node_modules/pg'), { recursive: true });
    symlinkSync(join(root, 'node_modules/pg'), join(cwd, 'node_modules/pg'));
    symlinkSync(root, join(cwd, 'node_modules/bisim'));
    await run('prisma', ['generate']);
    await run(process.execPath, [join(root, 'node_modules/typescript7/bin/tsc')]);
  }, 600_000);
  afterAll(() => rmSync(cwd, { recursive: true }));

  describeAccidents(
    'Prisma',
    server,
    () => cwd,
    `import { PrismaPg } from '@prisma/adapter-pg';
    import { PrismaClient } from '../prisma/generated/client.ts';
    const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: process.env.DATABASE_URL }) });
    export const send = async (text) => await prisma.$executeRawUnsafe(text);
    export const end = () => prisma.$disconnect();`,
  );

  async function replay(binding: string) {
    const args = [
      join(root, 'dist/conformance/cli.js'),
      'replay',
      binding,
      '--steps',
      '400',
      '--json',
    ];
    const env = { POSTGRES_URL: server().url, DATABASE_URL: server().url };
    const { stdout } = await execa(process.execPath, args, { cwd, env, reject: false });
    return replayReportSchema.parse(JSON.parse(stdout));
  }

  it.each(recipes)('%s passes the correct code, with faults', async (binding) => {
    const { verdict, failures, gaps } = await replay(binding);
    expect([verdict, failures]).toEqual(['ok', []]);
    const ids = gaps!.map(({ id }) => id);
    for (const id of ['uncontrolled-await', 'faults-not-injected']) expect(ids).not.toContain(id);
  });

  it.each(recipes)('%s finds a lost update', async (binding, protection) => {
    const file = join(cwd, binding, '../accounts.ts');
    const correct = readFileSync(file, 'utf8');
    onTestFinished(() => writeFileSync(file, correct));
    writeFileSync(file, correct.replace(protection, ''));
    const { verdict, failures } = await replay(binding);
    expect(verdict).toBe('violation');
    const { events } = failures[0]!.schedule!;
    expect(events.filter(({ kind }) => ['fault', 'crash'].includes(kind))).toEqual([]);
    const writers = events.filter(({ text }) => text.includes('UPDATE')).map(({ lane }) => lane);
    expect(new Set(writers).size).toBeGreaterThan(1);
  });
});
