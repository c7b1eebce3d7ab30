// An adapter for Mail.tla. Its arguments name the faults to inject. It appends its process ID to
// `pids` and every request to `requests`, in the current directory.
import { spawn } from 'node:child_process';
import { appendFileSync, existsSync, writeFileSync, writeSync } from 'node:fs';
import { createInterface } from 'node:readline';

const has = (fault) => process.argv.includes(fault);
const sleep = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
appendFileSync('pids', `${process.pid}\n`);
if (has('child')) {
  const child = spawn(process.execPath, ['-e', 'setTimeout(() => {}, 60_000)']);
  appendFileSync('pids', `${child.pid}\n`);
}

let state;
let starts = 0;
const remove = (m) => (state.msgs = state.msgs.filter(({ n }) => n !== m.n));

const actions = {
  Send({ u }) {
    if (state.sent === 2) {
      if (has('mutates') && u === 'ann') state.last = 'bob';
      return false;
    }
    state.sent += 1;
    if (has('leaks') && starts > 3) state.last = u;
    state.msgs.push({ to: u, n: state.sent });
  },
  Receive({ m }) {
    if (!state.msgs.some(({ n, to }) => n === m.n && to === m.to)) throw new Error('never sent');
    if (state.inbox[m.to].length > 0 && !has('lax')) return false;
    state.inbox[m.to].push(m.n);
    remove(m);
  },
  Lose({ m = state.msgs[0] }) {
    if (state.msgs.length < 2) return false;
    remove(has('swaps') ? state.msgs.find(({ n }) => n !== m.n) : m);
  },
  Read({ u, n }) {
    if (has('strict') && n === 2) return false;
    if (has('logs')) writeSync(1, 'reading\nwithout a newline');
    if (has('crashes') || (has('crashes-once') && !existsSync('crashed'))) {
      writeFileSync('crashed', '');
      writeSync(2, 'the inbox is on fire\n');
      process.exit(3);
    }
    if (has('hangs')) {
      writeSync(2, 'waiting for a lock\n');
      writeFileSync('hanging', '');
      sleep(60_000);
    }
    state.inbox[u].shift();
    state.last = u;
  },
};

const wrongReplies = {
  'not-json': () => '{"state":',
  'wrong-field': () => JSON.stringify({ status: state }),
  'no-state': () => '{}',
  'lacks-variable': () => JSON.stringify({ state: { ...state, sent: undefined } }),
  fraction: () => JSON.stringify({ state: { ...state, sent: 0.5 } }),
  twice: () => [state, state].map((state) => JSON.stringify({ state })).join('\n@bisim '),
  fails: () => '{"error":"no such inbox"}',
};

function perform({ action, args, brief }) {
  const refused = actions[action](args) === false;
  const wrong = action === 'Read' && Object.keys(wrongReplies).find(has);
  if (wrong) return wrongReplies[wrong]();
  return JSON.stringify(refused && brief ? { refused } : { refused, state: shown() });
}

const shown = () => (has('hides') ? { ...state, msgs: undefined } : state);

function repliesTo(request) {
  if (request.steps) return request.steps.map(perform);
  if (request.start) {
    starts += 1;
    const inbox = Object.fromEntries(request.constants.Users.map((u) => [u, []]));
    state = { msgs: [], inbox, sent: 0, last: 'Nobody' };
    return [JSON.stringify({ state: shown() })];
  }
  return [
    JSON.stringify({
      version: has('future') ? 2 : 1,
      actions: Object.keys(actions),
      stepMs: has('impatient') ? 1_500 : 60_000,
      ...(has('hides') && { hidden: ['msgs'] }),
      ...(has('chooses') && { chooses: ['Lose'], refines: true }),
    }),
  ];
}

let buffer = '';
for await (const line of createInterface({ input: process.stdin })) {
  appendFileSync('requests', `${line}\n`);
  const prefix = has('no-prefix') ? '' : '@bisim ';
  for (const reply of repliesTo(JSON.parse(line))) buffer += `${prefix}${reply}\n`;
  if (has('no-flush') && (starts > 0 || !has('greets'))) continue;
  writeSync(1, buffer);
  buffer = '';
}
writeSync(1, buffer);
process.exit(has('exits-badly') ? 66 : 0);
