/** Says what a view must show for the rules and goals that were skipped. */

const ofLogs = {
  applied: 'the list of applied values, in order',
  base: 'the last index that is in a snapshot',
};
const role = '"leader", "candidate" or another string';

/** By shipped spec. A spec of the user's may give the same names other meanings. */
const meanings: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  raft: {
    ...ofLogs,
    role,
    term: 'the current term, an integer',
    vote: 'the node voted for in this term, or null',
    commit: 'the commit index',
    log: 'a list of { term, value }',
    next: "a leader's next index, by peer",
    match: "a leader's match index, by peer",
  },
  log: {
    ...ofLogs,
    decided: "the list of each log slot's decided value, with null for a hole",
    promised: 'the highest Paxos ballot promised, an integer or [round, node]',
  },
  leases: {
    role,
    term: 'the epoch or fencing token, an integer',
    leaseUntil: "the time in ms at which a leader's lease ends",
  },
};

/** `unread` are the fields that no rule reads, which may be misspelt. */
export function missingFieldsAdvice(
  spec: string,
  missing: readonly string[],
  unread: readonly string[],
): string {
  const fields = [...new Set(missing)].map((field) => {
    const meaning = meanings[spec]?.[field];
    return meaning === undefined ? `\`${field}\`` : `\`${field}\` (${meaning})`;
  });
  const hint = unread.length === 0 ? '' : ` No rule reads its fields ${unread.join(', ')}.`;
  return `Add to the view: ${fields.join(', ')}.${hint} If the protocol has no such thing, accept the gap.`;
}
