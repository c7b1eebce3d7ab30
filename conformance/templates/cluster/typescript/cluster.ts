// A small Raft, which sends its whole log in every message. Run it with: npx bisim fuzz cluster.ts
import type { ClientReply, Cluster, NodeContext } from 'bisim';

type Log = readonly { readonly term: number; readonly value: number }[];

/** Every message carries the sender's state. */
interface Message {
  readonly type: 'request' | 'grant' | 'append' | 'stored';
  readonly term: number;
  readonly log: Log;
  readonly commit: number;
}

/** Whether log a is at least as recent as log b. */
const isUpToDate = (a: Log, b: Log): boolean =>
  ((a.at(-1)?.term ?? 0) - (b.at(-1)?.term ?? 0) || a.length - b.length) >= 0;

/** The code under test. Replace it with your own nodes, or with a library. */
class Replica {
  private readonly context: NodeContext<Message>;
  /** The state that survives a restart. */
  private readonly saved: { term: number; vote: string | null; log: Log };
  private role: 'follower' | 'candidate' | 'leader' = 'follower';
  private commit = 0;
  private readonly voters = new Set<string>();
  private readonly stored = new Map<string, number>();
  private readonly waiting = new Map<number, ClientReply>();

  constructor(context: NodeContext<Message>) {
    const { disk } = context;
    if (!disk.has('saved')) disk.set('saved', { term: 0, vote: null, log: [] });
    this.context = context;
    this.saved = disk.get('saved') as Replica['saved'];
  }

  campaign(): boolean {
    if (this.role === 'leader') return false;
    this.enterTerm(this.saved.term + 1);
    [this.role, this.saved.vote] = ['candidate', this.context.name];
    this.send('request');
    return true;
  }

  heartbeat(): boolean {
    if (this.role === 'leader') this.send('append');
    return this.role === 'leader';
  }

  write(value: number, reply: ClientReply): boolean {
    if (this.role !== 'leader') return false;
    this.waiting.set(value, reply);
    this.append(value);
    return true;
  }

  receive(from: string, { type, term, log, commit }: Message): void {
    const { saved } = this;
    if (term > saved.term) this.enterTerm(term);
    if (term < saved.term) return;
    if (type === 'request') {
      // To see a failure, delete the next line: a node that lacks a committed write can then lead.
      if (!isUpToDate(log, saved.log)) return;
      saved.vote ??= from;
      if (saved.vote === from) this.send('grant', [from]);
    } else if (type === 'grant' && this.role === 'candidate') {
      // v8 ignore next -- with three nodes, one reply makes a majority
      if (!this.isMajorityWith(this.voters.add(from).size)) return;
      this.role = 'leader';
      // Entries of earlier terms are committed only together with one of this term.
      this.append(0);
    } else if (type === 'append') {
      if (isUpToDate(log, saved.log)) saved.log = log;
      [this.role, this.commit] = ['follower', Math.max(this.commit, commit)];
      this.send('stored', [from]);
    } else if (type === 'stored' && this.role === 'leader') {
      this.stored.set(from, log.length);
      const copies = [...this.stored.values()].filter((length) => length >= log.length).length;
      // v8 ignore next -- with three nodes, one reply makes a majority
      if (!this.isMajorityWith(copies)) return;
      for (; this.commit < log.length; this.commit += 1)
        this.waiting.get(log[this.commit]!.value)?.ok();
    }
  }

  /** The fields that the rules read. See docs/bisim/reference/fuzz.md. */
  view(): Record<string, unknown> {
    const { saved, role, commit } = this;
    const values = saved.log.slice(0, commit).map(({ value }) => value);
    return { ...saved, role, commit, applied: values.filter((value) => value !== 0) };
  }

  private enterTerm(term: number): void {
    [this.role, this.saved.term, this.saved.vote] = ['follower', term, null];
    this.voters.clear();
    this.stored.clear();
  }

  private append(value: number): void {
    this.saved.log = [...this.saved.log, { term: this.saved.term, value }];
    this.send('append');
  }

  /** Whether this node and so many of its peers are a majority. */
  private isMajorityWith(peers: number): boolean {
    return 2 * (peers + 1) > this.context.peers.length + 1;
  }

  private send(type: Message['type'], to = this.context.peers): void {
    const { term, log } = this.saved;
    for (const peer of to) this.context.send(peer, { type, term, log, commit: this.commit });
  }
}

export const cluster: Cluster<Replica, Message> = {
  name: 'small-raft',
  nodes: 3,
  network: 'unordered',
  rules: 'raft',
  restarts: true,
  start: (context) => new Replica(context),
  receive: (node, from, message) => node.receive(from, message),
  timers: { heartbeat: (node) => node.heartbeat() },
  timeouts: { election: (node) => node.campaign() },
  write: (node, value, reply) => node.write(value, reply),
  view: (node) => node.view(),
};
