// With the argument `repeats`, this accepts the first message again.
import { createInterface } from 'node:readline';

const repeats = process.argv[2] === 'repeats';
const say = (reply) => process.stdout.write(`@bisim ${JSON.stringify(reply)}\n`);
let state;

for await (const line of createInterface({ input: process.stdin })) {
  const { bisim, start, steps = [] } = JSON.parse(line);
  if (bisim) say({ version: 1, actions: ['Receive'], hidden: ['coin'] });
  if (start) {
    state = { msgs: start.msgs, latest: start.latest };
    say({ state });
  }
  for (const { args } of steps) {
    const isAccepted = args.m > state.latest || (repeats && args.m === state.latest);
    if (isAccepted) state.latest = args.m;
    say({ state, refused: !isAccepted });
  }
}
