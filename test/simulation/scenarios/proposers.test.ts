/**
 * Proposers in three regions that constantly contend for one item, over a network that loses
 * messages.
 */
import { expect, it } from 'vitest';
import { accept, init, learn, promise } from '../../../src/protocol/strongTable.ts';
import type { State } from '../../../src/protocol/strongTable.ts';
import { voteFor } from '../../../src/services/global/copies.ts';
import type { Copy, Voted } from '../../../src/services/global/copies.ts';
import { Contended, Proposer } from '../../../src/services/global/proposer.ts';
import type { VoteAsked } from '../../../src/services/global/proposer.ts';
import { OutcomeUnknown, Unavailable } from '../../../src/services/requests/client.ts';
import { drawFrom } from '../../../src/world/random.ts';
import { Events } from '../events.ts';
import { ProcessLife } from '../processLife.ts';
import { SeededRandom } from '../seededRandom.ts';

class Region {
  state: State<Copy> = init<Copy>({ time: 0, region: '', value: null });

  vote({ ballot, proposal }: VoteAsked): Voted {
    const { state } = this;
    if (ballot === undefined) return { is: 'vote', vote: state.vote };
    const after = proposal ? accept(state, voteFor(proposal, ballot)) : promise(state, ballot);
    if (after === undefined) return { is: 'refused', promised: state.promised };
    this.state = after;
    return proposal ? { is: 'done' } : { is: 'vote', vote: after.vote };
  }

  learn(chosen: Copy): Promise<void> {
    this.state = learn(this.state, voteFor(chosen)) ?? this.state;
    return Promise.resolve();
  }
}

it('applies a write exactly once if it reports success, and never if it reports failure', async () => {
  const [events, random] = [new Events(), new SeededRandom(1)];
  const life = new ProcessLife('all', events, random, { rate: 1, stoodStillUs: 0, setUs: 0 });
  const regions = [new Region(), new Region(), new Region()];
  const travel = async (): Promise<void> => {
    await life.wait(random.around(10_000));
    if (random.chance(0.1)) throw new Unavailable('it is lost');
  };
  const far =
    (to: Region) =>
    async (asked: VoteAsked): Promise<Voted> => {
      await travel();
      const answer = to.vote(asked);
      await travel();
      return answer;
    };
  const proposerIn = (own: Region): Proposer =>
    new Proposer({
      region: String(regions.indexOf(own)),
      own: (asked) => Promise.resolve(own.vote(asked)),
      others: regions.filter((each) => each !== own).map(far),
      learn: (chosen) => own.learn(chosen),
      clock: life.clock,
      nowMs: life.wallMs,
    });
  /** For each write, the value that it was applied to, or its error. */
  const told = new Map<string, string | Error>();
  const client = async (own: Region, i: number): Promise<void> => {
    for (let nth = 0; nth < 200; nth += 1) {
      const name = `<${i}.${nth}>`;
      const written = proposerIn(own).write((seen) => (seen ?? '') + name);
      told.set(
        name,
        await written.then(
          (seen) => seen ?? '',
          (error: Error) => error,
        ),
      );
      await life.wait(random.around(50_000));
    }
  };
  const restore = drawFrom((length) => random.bytes(length));
  void Promise.all(regions.map(client));
  await events.until(3_600_000_000).finally(restore);

  const last = regions.map(({ state }) => state.vote).sort((a, b) => b.version - a.version)[0]!;
  const value = last.write.value!;
  for (const [name, answer] of told) {
    const times = value.split(name).length - 1;
    if (typeof answer === 'string')
      expect([times, value.startsWith(answer + name)]).toEqual([1, true]);
    else expect(times).toBeLessThanOrEqual(answer instanceof OutcomeUnknown ? 1 : 0);
  }
  const answers = [...told.values()];
  expect(answers).toHaveLength(600);
  expect(answers.filter((each) => typeof each === 'string').length).toBeGreaterThan(300);
  expect(answers.some((each) => each instanceof Contended)).toBe(true);
});
