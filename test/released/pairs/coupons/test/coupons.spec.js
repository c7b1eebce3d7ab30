import assert from 'node:assert/strict';
import { assertOk, replayBinding } from 'bisim';
import { normalize } from '../src/coupons.js';

describe('coupons', () => {
  it('ignore case', () => {
    assert.equal(normalize(' spring'), 'SPRING');
  });

  it('keep their limit under concurrent use', async () => {
    assertOk(await replayBinding('test/races.js', { steps: 300 }));
  });
});
