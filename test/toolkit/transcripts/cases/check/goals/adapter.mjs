import { createInterface } from 'node:readline';
import { steps } from './steps.mjs';

const reply = (value) => console.log('@bisim', JSON.stringify(value));
let floor = 0;

function take({ action }) {
  const next = steps[action](floor);
  floor = next ?? floor;
  reply({ refused: next === undefined, state: { floor } });
}

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line);
  if (request.bisim) {
    reply({ version: 1, actions: Object.keys(steps) });
  } else if (request.steps) {
    for (const step of request.steps) take(step);
  } else {
    floor = 0;
    reply({ state: { floor } });
  }
}
