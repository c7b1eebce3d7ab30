// Raft elects at most one leader per term. Here two vote requests reach c while it reads its log,
// which is liferaft's own Log on an in-memory database.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import Raft from 'liferaft';
import Log from 'liferaft/log.js';
import adapter from 'memdown';

const options = { Log, adapter, 'election min': 1e6, 'election max': 1e6 };
const [a, b, c] = ['a', 'b', 'c'].map((name) => new Raft(name, { ...options, path: name }));
for (const node of [a, b, c]) {
  for (const peer of [a, b, c]) {
    node.join(peer.address, (packet, done) => {
      // A partition separates a from b. Both reach c.
      if (node !== c && peer !== c) return;
      const reply = (answer) => setImmediate(done, undefined, answer);
      setImmediate(() => peer.emit('data', packet, reply));
    });
  }
}
const elected = [];
for (const node of [a, b]) {
  node.on('leader', () => elected.push(`${node.address} in term ${node.term}`));
  node.promote();
}
await sleep(500);
for (const node of [a, b, c]) node.end();

const inFirstTerm = elected.filter((leader) => leader.endsWith('term 1'));
assert.ok(inFirstTerm.length <= 1, `two leaders: ${inFirstTerm.join(' and ')}`);
