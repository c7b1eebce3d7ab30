// A test project that sends and receives numbered messages, and into which tests can inject bugs.
// Its one implementation is attached to the spec in three ways: by a binding of pure functions, by
// a "running" binding that starts stateful code, and by a separate adapter program.

import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ExplorerApi, Overview, PathStep } from '../../../../conformance/ui/explore/api.ts';
import { cacheFolder } from '../../../../conformance/base/cache/cache.ts';
import { externalToolkit, ToyProject } from '../../toyProject.ts';

/** Text that, if not escaped, would end a string, a comment or a template, or configure Vitest. */
const awkwardText = JSON.stringify('"`${process.exit(9)}\'*/\\ @' + 'vitest-environment none');

export const mailSpec = `---- MODULE Mail ----
EXTENDS Naturals
VARIABLES sent, last, text
Init == sent = {} /\\ last = 0 /\\ text = [__proto__ |-> ${awkwardText}]
Send(n) == n \\notin sent /\\ sent' = sent \\cup {n} /\\ UNCHANGED <<last, text>>
Receive == \\E m \\in sent : m > last /\\ last' = m /\\ UNCHANGED <<sent, text>>
Next == (\\E n \\in 1..3 : Send(n)) \\/ Receive
Small == last < 3
====
`;

/** Fragments of JavaScript that are inserted into the implementation. The defaults are correct. */
interface Bugs {
  /** The condition under which a message is accepted. */
  readonly accepts?: string;
  /** The expression that `receive` stores as the last message. */
  readonly stores?: string;
  /** Statements that run first in `send`. */
  readonly onSend?: string;
}

/**
 * Returns the implementation as plain JavaScript, so that it is subject to Node's own module cache.
 */
export const mailCode = ({
  accepts = 'm > s.last',
  stores = 'm',
  onSend = '',
}: Bugs = {}): string => `
export const init = () => ({ sent: new Set(), last: 0 });
export function send(s, n) {
  ${onSend}
  return s.sent.has(n) ? undefined : { ...s, sent: new Set([...s.sent, n]) };
}
export const receive = (s, m) => (${accepts} ? { ...s, last: ${stores} } : undefined);
`;

export const acceptsOldMessagesBug = { accepts: 'm !== s.last' };

const imports = "import { init, receive, send } from './mail.mjs';";
const commonBindingFields = "name: 'mail', spec: 'Mail.tla', hidden: ['text']";

const pureBinding = `${imports}
export const mail = {
  ${commonBindingFields}, init, view: (s) => s,
  actions: { Send: (s, { n }) => send(s, n), Receive: (s, _, m) => receive(s, m) },
  choices: { Receive: (s) => s.sent },
};`;

const runningBinding = `${imports}
import { appendFileSync } from 'node:fs';
const log = (line) => appendFileSync('tmp/log', line + '\\n');
const applyStep = async (box, next) => (next = await next) !== undefined && void (box.s = next);
export default {
  ${commonBindingFields}, stepMs: 1000,
  start: () => (log('start'), { s: init() }),
  stop: () => log('stop'),
  close: () => log('close'),
  observe: (box) => box.s,
  actions: {
    Send: (box, { n }) => applyStep(box, send(box.s, n)),
    Receive: (box, _, m) => applyStep(box, receive(box.s, m)),
  },
  choices: { Receive: (box) => box.s.sent },
};`;

const adapter = `${imports}
import { createInterface } from 'node:readline';
const reply = (message) => console.log('@bisim ' + JSON.stringify(message));
let s;
function applyStep(next) {
  s = next ?? s;
  reply({ refused: !next, state: { ...s, sent: [...s.sent] } });
}
for await (const line of createInterface({ input: process.stdin })) {
  const { bisim, start, steps = [] } = JSON.parse(line);
  if (bisim) reply({ version: 1, actions: ['Send', 'Receive'], hidden: ['text'], stepMs: 2000 });
  if (start) applyStep(init());
  for (const { action, args } of steps) applyStep(action === 'Send' ? send(s, args.n) : receive(s, args.m));
}`;

/** For each way to attach the code: the file to open, and the value of `--exec`, if any. */
export const mailKinds = {
  pure: { file: 'pure.mjs', exec: undefined },
  running: { file: 'running.mjs', exec: undefined },
  exec: { file: 'Mail.tla', exec: 'node adapter.mjs mail.mjs' },
};

export function mailProject(bugs?: Bugs): ToyProject {
  const files = {
    'Mail.tla': mailSpec,
    'Mail.cfg': 'INIT Init\nNEXT Next\nINVARIANT Small\nCHECK_DEADLOCK FALSE\n',
    'mail.mjs': mailCode(bugs),
    'pure.mjs': pureBinding,
    'running.mjs': runningBinding,
    'adapter.mjs': adapter,
    'vitest.config.js': `export default { ${externalToolkit} };`,
  };
  const project = new ToyProject(files, cacheFolder(process.env));
  const repository = fileURLToPath(new URL('../../../..', import.meta.url));
  mkdirSync(join(project.root, 'node_modules'));
  symlinkSync(repository, join(project.root, 'node_modules/bisim'));
  symlinkSync(join(repository, 'node_modules/vitest'), join(project.root, 'node_modules/vitest'));
  return project;
}

/**
 * Takes steps such as `Send 1` from the first initial state, and returns the last step. The
 * optional number selects a successor: the first one in which the new value of a variable contains
 * that number.
 */
export async function walk(api: ExplorerApi, ...calls: string[]): Promise<PathStep> {
  let step: PathStep | undefined;
  for (const call of ['Init', ...calls]) {
    const [action = '', value] = call.split(' ');
    const node = step?.node ?? 0;
    const { items } = await api.successors({ node, action, offset: 0, limit: 10 });
    const { key } = items.find(
      ({ changes }) => !value || changes?.some(({ after }) => after?.includes(value)),
    )!;
    [step] = (await api.follow({ from: node, keys: [key] })).steps;
  }
  return step!;
}

/** Calls `edit`, and waits until the server has reloaded the project or reported a reload error. */
export async function afterEdit(api: ExplorerApi, edit: () => void): Promise<Overview> {
  const { revision, error } = await api.overview({});
  edit();
  for (;;) {
    const next = await api.overview({ wait: { revision, error } });
    if (next.revision !== revision || next.error !== error) return next;
  }
}
