import { createRequire } from 'node:module';
import { demand, Reason } from './rules.ts';

const require = createRequire(import.meta.url);
const { Refusal } = require('./errors.cjs');
const { codeLength } = require('./limits.json');

export default async function redeem(store, code, user) {
  try {
    demand(code.length === codeLength, Reason.Malformed);
    demand((await store.owner(code)) === undefined, Reason.Used);
    demand(await store.claim(code, user), Reason.Used);
    return 'redeemed';
  } catch (error) {
    if (error instanceof Refusal) return error.message;
    throw error;
  }
}
