/** Hosts the cluster of fixedLeader.ts behind the protocol of `bisim fuzz --exec`. */
import { readSync, writeSync } from 'node:fs';
import type { NodeContext } from '../../conformance/checks/fuzz/cluster.ts';
import type {
  ClientAnswer,
  NodeRequest,
  ResetRequest,
  SentMessage,
} from '../../conformance/checks/fuzz/protocol.ts';
import { fixedLeader, type Message, type Node } from './fixedLeader.ts';

type Request = { readonly op: 'hello' } | ResetRequest | NodeRequest;

const names = ['a', 'b', 'c'];
const nodes = new Map<string, Node>();
let messages: Message[] = [];
let sent: SentMessage[] = [];
let answers: ClientAnswer[] = [];

function perform(request: NodeRequest): unknown {
  const { node: name } = request;
  const node = nodes.get(name)!;
  if (request.op === 'deliver')
    return fixedLeader.receive(node, request.from, messages[request.id]!);
  if (request.op === 'timer') return fixedLeader.timers![request.name]!(node);
  if (request.op === 'write') {
    const answer = (ok: boolean) => (): void => void answers.push({ id: request.id, ok });
    return fixedLeader.write!(node, request.value, { ok: answer(true), fail: answer(false) });
  }
  const send = (to: string, message: Message): void =>
    void sent.push({ to, id: messages.push(message) - 1 });
  const peers: readonly string[] = names.filter((each) => each !== name);
  return nodes.set(name, fixedLeader.start({ name, peers, send } as NodeContext<Message>));
}

function replyTo(request: Request): object {
  if (request.op === 'hello')
    return {
      version: 1,
      nodes: names,
      rules: 'raft',
      tolerates: 0,
      timers: ['heartbeat'],
      write: true,
    };
  [sent, answers] = [[], []];
  if (request.op === 'reset') {
    messages = [];
    return {};
  }
  if (perform(request) === false) return { skipped: true };
  return { view: fixedLeader.view(nodes.get(request.node)!), sent, answers };
}

const buffer = Buffer.alloc(1 << 16);
let pending = '';
for (let length = readSync(0, buffer); length > 0; length = readSync(0, buffer)) {
  const lines = (pending + buffer.toString('utf8', 0, length)).split('\n');
  pending = lines.pop()!;
  for (const line of lines)
    writeSync(1, `@bisim ${JSON.stringify(replyTo(JSON.parse(line) as Request))}\n`);
}
