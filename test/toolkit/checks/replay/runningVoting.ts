/**
 * The toy voting protocol of voting.ts as running (stateful) code: an asynchronous server object
 * and its binding. `a` names an acceptor, and `b` and `bal` are ballot numbers. A method returns
 * false if its action is disabled.
 */
import { setImmediate } from 'node:timers/promises';
import {
  defineRunningBinding,
  type RunningBinding,
} from '../../../../conformance/project/binding/runningBinding.ts';
import { acceptors, type Proposal } from './voting.ts';

/** Tests seed bugs by replacing the methods of this server. */
export class VotingServer {
  msgs: Proposal[] = [];
  promised: Record<string, number> = { a1: 0, a2: 0 };
  votes: Record<string, number[]> = { a1: [], a2: [] };
  /** How many times the binding has stopped this server. */
  stopped = 0;

  async propose(b: number): Promise<boolean> {
    await setImmediate();
    if (this.msgs.some(({ bal }) => bal === b)) return false;
    this.msgs.push({ type: 'propose', bal: b });
    return true;
  }

  async vote(a: string, m: Proposal): Promise<boolean> {
    await Promise.resolve();
    if (m.bal <= this.promised[a]!) return false;
    this.promised[a] = m.bal;
    this.votes[a]!.push(m.bal);
    return true;
  }

  async forget(a: string): Promise<boolean> {
    await Promise.resolve();
    if (this.votes[a]!.length === 0) return false;
    this.votes[a] = [];
    return true;
  }
}

export type VotingBinding = RunningBinding<VotingServer>;

/** Returns a binding for the servers that `createServer` creates. */
export function runningVoting(
  createServer: () => VotingServer = () => new VotingServer(),
  overrides: Partial<VotingBinding> = {},
): VotingBinding {
  return defineRunningBinding<VotingServer>({
    name: 'running-voting',
    spec: 'Voting.tla',
    stepMs: 200,
    start: () => createServer(),
    actions: {
      Propose: (s, { b }: { b: number }) => s.propose(b),
      Vote: (s, { a }: { a: string }, m: Proposal) => s.vote(a, m),
      Forget: (s, { a }: { a: string }) => s.forget(a),
    },
    choices: { Vote: (s) => [...s.msgs] },
    observe: (s) => ({
      msgs: new Set(s.msgs.map((m) => ({ ...m }))),
      promised: { ...s.promised },
      votes: Object.fromEntries(acceptors.map((a) => [a, new Set(s.votes[a])])),
    }),
    stop: (s) => {
      s.stopped += 1;
    },
    ...overrides,
  });
}
