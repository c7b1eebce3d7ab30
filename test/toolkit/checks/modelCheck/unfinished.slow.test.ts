/** Tests what a search reports when it is stopped. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { reportedCheck } from '../../reportedCheck.ts';
import type { ModelCheckOptions } from '../../../../conformance/checks/modelCheck/checkTypes.ts';
import { profileLines } from '../../../../conformance/report/text/unfinishedText.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { folder, writeModule } = createSpecFolder();
const files = { module: join(folder, 'Mail.tla'), cfg: join(folder, 'Mail.cfg'), libraryPaths: [] };

beforeAll(() =>
  writeModule(
    'Mail',
    String.raw`EXTENDS Naturals, Sequences
VARIABLES inbox, sent, light, dial
vars == <<inbox, sent, light, dial>>
Init == inbox = <<>> /\ sent = 0 /\ light = "red" /\ dial \in 0..4
Send == inbox' = Append(inbox, 0) /\ sent' = sent + 1 /\ UNCHANGED <<light, dial>>
Receive == inbox # <<>> /\ inbox' = Tail(inbox) /\ UNCHANGED <<sent, light, dial>>
Switch == light' \in {"red", "green"} /\ UNCHANGED <<inbox, sent, dial>>
Spec == Init /\ [][Send \/ Receive \/ Switch]_vars /\ WF_vars(Send)
Sends == <>(sent > 0)`,
  ),
);

function check(cfg: string, options: Partial<ModelCheckOptions>) {
  writeFileSync(files.cfg, `SPECIFICATION Spec ${cfg}\n`);
  return reportedCheck(files, { timeoutMs: 120_000, memoryMb: 2_048, ...options });
}

describe.skipIf(!hasJava)('a search that is stopped', { timeout: 120_000 }, () => {
  it.each([
    ['both', ''],
    ['engine', ''],
    ['engine', 'PROPERTY Sends'],
  ] as const)('names the growing variables, with %s and %j', async (checker, cfg) => {
    const controller = new AbortController();
    let reported = 0;
    const { kind, distinct, search } = await check(cfg, {
      checker,
      signal: controller.signal,
      onProgress: (progress) => {
        reported = progress.distinct;
        if (progress.depth > 20) controller.abort();
      },
    });
    expect(kind).toBe('interrupted');
    expect(distinct).toBeGreaterThanOrEqual(reported);
    expect(search.coverage.reduce((sum, each) => sum + each.distinct, 5)).toBe(distinct);
    const byName = Object.fromEntries(search.profile!.variables.map((each) => [each.name, each]));
    expect(byName).toMatchObject({
      inbox: { growth: { measure: 'size' } },
      sent: { growth: { measure: 'integer' } },
    });
    expect(search.profile!.variables.slice(2)).toEqual([
      { name: 'dial', values: 5 },
      { name: 'light', values: 2 },
    ]);
    expect(search.message).toMatch(/Still growing with the depth: (inbox, sent|sent, inbox)\.$/);
    expect(profileLines(search.profile!, distinct).join('\n')).toMatch(
      /inbox +[\d,]+ +size \d+ → /,
    );
  });

  it('says so if the spec makes TLC stop early', { tags: 'full' }, async () => {
    await writeModule(
      'Quit',
      String.raw`EXTENDS Naturals, TLC
VARIABLE n
Spec == n = 0 /\ [][n' = n + 1]_n
Stop == TLCSet("exit", n = 2)`,
    );
    const { verdict, notes } = await reportedCheck(
      { ...files, module: join(folder, 'Quit.tla'), cfg: 'SPECIFICATION Spec\nINVARIANT Stop\n' },
      { checker: 'tlc', timeoutMs: 120_000, memoryMb: 256 },
    );
    expect(verdict).toBe('ok');
    expect(notes.join()).toContain('not every state was searched');
  });

  it(
    'is no pass if TLC stops itself at the time limit, and has either final or dated counts',
    { tags: 'full' },
    async () => {
      const { verdict, kind, generated, search } = await check('', {
        checker: 'tlc',
        timeoutMs: 2_000,
      });
      expect([verdict, kind]).toEqual(['unknown', 'timeout']);
      expect(search.tlcProcess!.command).toContain('-Dtlc2.TLC.stopAfter=2');
      // On a busy machine, TLC may be killed before it has stopped.
      const wasKilled = search.tlcProcess!.exitCode === undefined;
      const actions = search.coverage.filter(({ initial }) => !initial);
      expect(wasKilled || (actions.length > 0 && generated > 5)).toBe(true);
      expect(wasKilled || search.countsAgeSeconds === undefined).toBe(true);
    },
  );
});
