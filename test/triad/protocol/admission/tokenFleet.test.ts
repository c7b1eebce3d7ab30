/** Tests the steps of a token server, with amounts that the models of TokenFleet are too small for. */
import { describe, expect, it } from 'vitest';
import * as fleet from '../../../../src/protocol/admission/tokenFleet.ts';

const setup: fleet.Setup = {
  rate: 1,
  bucketCap: 10,
  chunk: 8,
  reportAt: 2,
  overdraftMax: 6,
  lowWater: 1,
  lifetime: 1,
  askInterval: 1,
  restartBudget: 0,
  lastNumber: 0,
};
const message = { type: 'Request', router: 'r', number: 1 } as const;
const full = fleet.init(setup);
const granter = fleet.grant(full, { message }, setup)!.state;
const reported = fleet.report(granter, setup)!;

describe('Grant', () => {
  it('waits until the server has reported its earlier grants', () => {
    expect(fleet.grant(granter, { message }, setup)).toBeUndefined();
    expect(fleet.grant(reported.state, { message }, setup)!.message.tokens).toBe(2);
  });
});

describe('Observe', () => {
  it('lowers a level, and never raises one', () => {
    expect([1, 10].map((seen) => fleet.observe(granter, { seen })!.bucket)).toEqual([1, 2]);
  });
});

describe('Report', () => {
  it('overdraws a server that has granted the same tokens, within its limit', () => {
    const overdrawn = fleet.receiveReport(granter, reported.report, setup);
    expect(overdrawn).toMatchObject({ bucket: -6, isGranter: false });
    expect(fleet.invariants.TypeOK(overdrawn, setup)).toBe(true);
    expect(fleet.invariants.TypeOK({ ...overdrawn, bucket: -7 }, setup)).toBe(false);
  });

  it('passes a copy on to a restarted server, but lowers no other with it', () => {
    const copy = fleet.report(fleet.receiveReport(full, reported.report, setup), setup)!.report;
    const restarted = fleet.receiveReport(fleet.restart(setup), copy, setup);
    expect(restarted).toMatchObject({ bucket: 2, isLearning: false });
    expect(fleet.receiveReport({ ...full, bucket: 9 }, copy, setup).bucket).toBe(9);
  });
});

describe('Restart', () => {
  it('leaves a server that grants nothing', () => {
    expect(fleet.grant(fleet.restart(setup), { message }, setup)).toBeUndefined();
  });
});

describe('StopLearning', () => {
  it('gives a full bucket only to a server that has no level', () => {
    expect(fleet.stopLearning(fleet.restart(setup))).toEqual(full);
    expect(fleet.stopLearning(granter)).toBeUndefined();
  });
});
