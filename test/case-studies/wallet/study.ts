/** Checks the wallet without a spec, on a real server. */
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { replayBinding } from '../../../conformance/index.ts';
import type { ReplayReport } from '../../../conformance/results/schemas/replayReport.ts';
import { startPostgres, type PostgresServer } from '../../../bench/postgres/server.ts';
import { deferredIf } from '../../tier.ts';
import type { Bug } from './wallet.ts';

let server: PostgresServer;

export async function check(
  bug: Bug | undefined,
  options: { steps: number },
): Promise<ReplayReport> {
  vi.stubEnv('POSTGRES_URL', server.url);
  vi.stubEnv('WALLET_BUG', bug);
  onTestFinished(() => void vi.unstubAllEnvs());
  const binding = new URL('races.ts', import.meta.url);
  return (await replayBinding(binding, { ...options, gaps: {} })).report;
}

/** A bug, the kind of its failure, and an action that it involves. */
type Symptom = [bug: Bug, kind: string, action: string];

/** Starts a server for the enclosing suite, and declares a test for each bug. The gate runs only the first. */
export function testBugs(symptoms: readonly Symptom[]): void {
  beforeAll(async () => void (server = await startPostgres()), 120_000);
  afterAll(() => server.stop(), 120_000);

  for (const [index, [bug, kind, action]] of symptoms.entries()) {
    it(`fails with ${bug}`, deferredIf(index > 0), async () => {
      const [failure] = (await check(bug, { steps: 10_000 })).failures;
      expect(failure?.kind).toBe(kind);
      const { lanes, events } = failure!.schedule!;
      expect(lanes.some(({ label }) => label.startsWith(action))).toBe(true);
      expect(events.some(({ source }) => source?.includes('wallet.ts:'))).toBe(true);
    });
  }
}
