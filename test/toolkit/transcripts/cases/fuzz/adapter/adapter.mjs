// An adapter whose nodes count their timers. Its argument selects how it misbehaves at a count of 3.
import { spawn } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { createInterface } from 'node:readline';

const [fault, pidFile] = process.argv.slice(2);
const print = (reply) => console.log(`@bisim ${JSON.stringify(reply)}`);
const greetings = {
  greeting: { version: 1, nodes: ['a'], timer: ['tick'] },
  replay: { version: 1, actions: ['Tick'] },
};
const faults = {
  crash() {
    console.error('panic: the third tick');
    process.exit(7);
  },
  hang: () => setInterval(() => undefined, 1_000),
  garbage: () => console.log('@bisim {"view":'),
  address: () => print({ view: {}, sent: [{ to: 'z', id: 0 }] }),
  encoding: () => print({ adapterError: 'a set\u001b' }),
  random: () => print({ view: { count: Math.random() } }),
};

if (pidFile !== undefined) {
  const child = spawn('sleep', ['600'], { stdio: 'ignore' });
  child.unref();
  appendFileSync(pidFile, `${process.pid}\n${child.pid}\n`);
}

let count = 0;
for await (const line of createInterface({ input: process.stdin })) {
  const { op } = JSON.parse(line);
  count = op === 'timer' ? count + 1 : 0;
  if (op === 'hello') {
    const stepMs = fault === 'hang' ? 500 : 60_000;
    print(
      greetings[fault] ?? {
        version: 1,
        nodes: ['a'],
        timers: ['tick'],
        converge: ['count'],
        stepMs,
      },
    );
  } else if (count === 3 && fault in faults) faults[fault]();
  else print({ view: { count } });
}
