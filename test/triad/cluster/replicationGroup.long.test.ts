/** `verify` runs the correct group. These mutants show that the search could have made it fail. */
import { expect, it } from 'vitest';
import { fuzzCluster } from '../../../conformance/checks/fuzz/fuzzCluster.ts';
import { withinEpoch } from '../../../src/protocol/membership/operators.ts';
import { noBallot } from '../../../src/protocol/replication/ballot.ts';
import { put } from '../../../src/protocol/replication/calls.ts';
import { isStorage } from '../../../src/protocol/replication/operators.ts';
import { GroupMember, protocol, type Protocol } from './groupMember.ts';
import { cluster } from './replicationGroup.ts';

const mutants: [bug: string, summary: RegExp, mutation: Partial<Protocol>][] = [
  [
    'a new leader ignores the logs of its voters',
    /^Agreement is violated|refuses to change slot/,
    {
      receivePromise: (state, { message, nowMs }) =>
        protocol.receivePromise(state, { message: { ...message, logBallot: noBallot }, nowMs }),
    },
  ],
  [
    'a leader appends writes after a reconfiguration',
    /^AppliedAgree is violated/,
    { put: (state, args) => withinEpoch(state, put(state, args)) },
  ],
  [
    'a log replica acknowledges no entry',
    /still acknowledge no write/,
    { accept: (state, args) => (isStorage(state) ? protocol.accept(state, args) : undefined) },
  ],
];

it.each(mutants)('fails if %s', { timeout: 600_000 }, async (_, summary, mutation) => {
  const actions = { ...protocol, ...mutation };
  const { failure } = await fuzzCluster(
    { cluster: { ...cluster, start: (context) => new GroupMember(context, actions) } },
    { steps: 50_000 },
  );
  expect(failure?.summary).toMatch(summary);
});
