// An adapter with one call for two actions. Its argument is the outcome of a call that loses.
import { createInterface } from 'node:readline';

const reply = (message) => console.log('@bisim', JSON.stringify(message));

let held = false;

function tryToHold() {
  const outcome = held ? process.argv[2] : null;
  held = true;
  reply({ outcome, state: { held } });
}

for await (const line of createInterface({ input: process.stdin })) {
  const { bisim, start, steps = [] } = JSON.parse(line);
  if (bisim) reply({ version: 1, actions: [['Win', 'Lose']] });
  if (start) {
    held = false;
    reply({ state: { held } });
  }
  steps.forEach(tryToHold);
}
