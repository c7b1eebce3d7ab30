/**
 * Paxos proposers of a strongly consistent global table, in three regions that constantly contend
 * for one item over a network that loses messages.
 */
import { expect, it } from 'vitest';
import { accept, init, learn, promise } from '../../../src/protocol/strongTable.ts';
import type { State } from '../../../src/protocol/strongTable.ts';
import { voteFor } from '../../../src/services/global/copies.ts';
import type { ItemCopy, VoteReply } from '../../../src/services/global/copies.ts';
import { Contended, Proposer } from '../../../src/services/global/proposer.ts';
import type { VoteRequest } from '../../../src/services/global/proposer.ts';
import { OutcomeUnknown, Unavailable } from '../../../src/services/requests/client.ts';
import { setRandomSource } from '../../../src/platform/random.ts';
import { EventQueue } from '../../simulation/events.ts';
import { SimulatedProcess } from '../../simulation/simulatedProcess.ts';
import { SeededRandom } from '../../simulation/seededRandom.ts';

/** The acceptor of one region. A request with no ballot only reads its vote. */
class RegionAcceptor {
  state: State<ItemCopy> = init<ItemCopy>({ time: 0, region: '', value: null });

  vote({ ballot, proposal }: VoteRequest): VoteReply {
    const { state } = this;
    if (ballot === undefined) return { kind: 'vote', vote: state.vote };
    const after = proposal ? accept(state, voteFor(proposal, ballot)) : promise(state, ballot);
    if (after === undefined) return { kind: 'refused', promised: state.promised };
    this.state = after;
    return proposal ? { kind: 'done' } : { kind: 'vote', vote: after.vote };
  }

  learn(chosen: ItemCopy): Promise<void> {
    this.state = learn(this.state, voteFor(chosen)) ?? this.state;
    return Promise.resolve();
  }
}

it('applies a write exactly once if it reports success, and never if it reports failure', async () => {
  const [events, random] = [new EventQueue(), new SeededRandom(1)];
  const proc = new SimulatedProcess('all', events, random, {
    rate: 1,
    monotonicLagUs: 0,
    wallOffsetUs: 0,
  });
  const regions = [new RegionAcceptor(), new RegionAcceptor(), new RegionAcceptor()];
  const networkHop = async (): Promise<void> => {
    await proc.wait(random.exponential(10_000));
    if (random.chance(0.1)) throw new Unavailable('it is lost');
  };
  const remoteVoter =
    (to: RegionAcceptor) =>
    async (request: VoteRequest): Promise<VoteReply> => {
      await networkHop();
      const outcome = to.vote(request);
      await networkHop();
      return outcome;
    };
  const proposerIn = (local: RegionAcceptor): Proposer =>
    new Proposer({
      region: String(regions.indexOf(local)),
      localAcceptor: (request) => Promise.resolve(local.vote(request)),
      remoteAcceptors: regions.filter((each) => each !== local).map(remoteVoter),
      learn: (chosen) => local.learn(chosen),
      clock: proc.clock,
      nowMs: proc.wallMs,
    });
  /** For each write, the value that it was applied to, or its error. */
  const outcomes = new Map<string, string | Error>();
  const runClient = async (local: RegionAcceptor, i: number): Promise<void> => {
    for (let writeIndex = 0; writeIndex < 200; writeIndex += 1) {
      const name = `<${i}.${writeIndex}>`;
      const written = proposerIn(local).write((previous) => (previous ?? '') + name);
      outcomes.set(
        name,
        await written.then(
          (previous) => previous ?? '',
          (error: Error) => error,
        ),
      );
      await proc.wait(random.exponential(50_000));
    }
  };
  const restoreRandomness = setRandomSource((length) => random.bytes(length));
  void Promise.all(regions.map(runClient));
  await events.until(3_600_000_000).finally(restoreRandomness);

  const latestVote = regions
    .map(({ state }) => state.vote)
    .sort((a, b) => b.version - a.version)[0]!;
  const value = latestVote.write.value!;
  for (const [name, outcome] of outcomes) {
    const occurrences = value.split(name).length - 1;
    if (typeof outcome === 'string')
      expect([occurrences, value.startsWith(outcome + name)]).toEqual([1, true]);
    else expect(occurrences).toBeLessThanOrEqual(outcome instanceof OutcomeUnknown ? 1 : 0);
  }
  const allOutcomes = [...outcomes.values()];
  expect(allOutcomes).toHaveLength(600);
  expect(allOutcomes.filter((each) => typeof each === 'string').length).toBeGreaterThan(300);
  expect(allOutcomes.some((each) => each instanceof Contended)).toBe(true);
});
