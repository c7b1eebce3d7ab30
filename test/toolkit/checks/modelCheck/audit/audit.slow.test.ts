/** Tests what an audit accepts and rejects. faults.long.test.ts measures how much it finds. */
import { describe, expect, it } from 'vitest';
import { hasJava } from '../../../tlcPresent.ts';
import { auditDesk, deskCfg, searchDesk } from './desk.ts';
import { faults } from './faults.ts';
import { faultyEngine, mutatedCode } from './faultyEngine.ts';

describe.skipIf(!hasJava)('an audit', () => {
  it.each([
    'SYMMETRY Symmetry VIEW Variables INVARIANT TypeOK',
    'VIEW Computed ACTION_CONSTRAINT TakesTurns PROPERTY Grows',
  ])('confirms every step of a small search by two threads with %s', async (sections) => {
    const cfg = deskCfg(3, sections);
    const search = await searchDesk(cfg, { workers: 2, fixedBatchSize: 8 });
    const { distinct, generated, initial } = search.counts();
    expect(await auditDesk(search, cfg)).toEqual({
      status: 'confirmed',
      states: distinct,
      steps: generated - initial,
    });
  });

  const plain = deskCfg(2);
  const wider = deskCfg(2, '', 'WiderSpec');
  const stuck = deskCfg(2, '', 'StuckSpec');

  it.each([
    ['an ASSUME', plain, deskCfg(1)],
    ['initial state that the engine lacks', plain, wider],
    ['initial state that TLC lacks', wider, plain],
    ['step that TLC lacks', plain, deskCfg(2, 'ACTION_CONSTRAINT TakesTurns')],
    ['step that TLC lacks', deskCfg(2, '', 'ResetSpec'), plain],
    ['deadlock', stuck, stuck],
    ['StartsFull', plain, deskCfg(2, 'PROPERTY StartsFull')],
    ['Bounded', plain, deskCfg(2, 'INVARIANT Bounded')],
    ['OftenFalseStep', deskCfg(4), deskCfg(4, 'PROPERTY OftenFalseStep')],
  ])('finds a difference: %s', { tags: 'full' }, async (cause, searched, audited) => {
    const { status, reason } = await auditDesk(await searchDesk(searched), audited);
    expect([status, reason]).toEqual(['differed', expect.stringContaining(cause)]);
  });

  it('fails if TLC cannot evaluate the model', async () => {
    const audit = await auditDesk(await searchDesk(plain), deskCfg(2, 'INVARIANT Undefined'));
    expect(audit.status).toBe('failed');
  });

  it.each(faults.filter(({ isQuick }) => isQuick))(
    'exposes $name',
    { tags: 'full' },
    async (fault) => {
      const cfg = deskCfg(5, fault.sections);
      const search = await searchDesk(cfg, fault.options, await faultyEngine(fault.mutation));
      const audit = await auditDesk(search, cfg);
      expect(audit.status, audit.reason).toBe('differed');
    },
  );
});

it('can still seed every fault', () => {
  for (const { mutation } of faults) expect(() => mutatedCode(mutation)).not.toThrow();
});
