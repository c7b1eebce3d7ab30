/**
 * The claims and gaps of a search. The claims follow from the cluster's description: its rules, its
 * goals, its client operations, and the judges that these call for. The totals supply the evidence.
 */
import { formatInteger } from '../../base/text/quantities.ts';
import type { FuzzFailure, FuzzReport } from '../../results/schemas/fuzzReport.ts';
import { gap, withSubject } from '../../base/verdict/findings.ts';
import type { Claim, ClaimKind, Findings, Gap } from '../../base/verdict/findings.ts';
import { settingAdvice, type Advice } from './advice.ts';
import type { RunSetup } from './clusterRun.ts';
import { missingFieldsAdvice } from './missingFields.ts';
import { hasFailover, promisesToSurvive } from './outages.ts';
import { undeclaredGap } from './promises.ts';
import { convergingFields } from './service.ts';
import type { Description } from './protocol.ts';
import type { Rules, View } from './rules.ts';
import { stepsDefault, type Totals } from './search.ts';

export interface SearchResult {
  readonly setup: RunSetup;
  readonly totals: Totals;
  /** The fields of all views at the start, each with the value of one node. */
  readonly firstView: View;
  /** The fields that had one value in all views of all runs. */
  readonly constantFields: ReadonlySet<string>;
  readonly goals: FuzzReport['goals'];
  /** Each with its reason, which is never empty. */
  readonly waivers: readonly { name: string; runs: number; reason: string }[];
  readonly failure: FuzzFailure | undefined;
  /** Saved schedules are short, so what they do not reach is no gap. */
  readonly isReplay: boolean;
  /** The limit on the events of all shards, if one was given. */
  readonly steps: number | undefined;
  readonly hasTimeBudget: boolean;
  readonly isOneShard: boolean;
  readonly isStopped: boolean;
}

export type FuzzFindings = Findings & Pick<FuzzReport, 'checked' | 'notChecked'>;

/** Rules that read only these fields can judge an election, but cannot notice a lost write. */
const electionFields = new Set(
  'role leader term token vote promised ballot leaseUntil next match base durable'.split(' '),
);
/** A log need not be compacted, and goals demand a change of members where one is due. */
const mayBeConstant = new Set(
  'base voters outgoingVoters learners witnesses configIndex'.split(' '),
);
const configurationFields = ['voters', 'learners', 'witnesses'];
/** Correct libraries differ on these rules of `raft`, so a view opts in to them by their fields. */
const internalRules = ['NextAboveMatch', 'MatchGrows', 'MatchIsStored'];
const internalFields = ['next', 'match'];
const networkFaults = ['overtake', 'drop', 'duplicate', 'reconnect', 'partition'];
const faultNames: Readonly<Record<string, string>> = {
  overtake: 'reordered messages',
  drop: 'lost messages',
  duplicate: 'duplicated messages',
  reconnect: 'broken connections',
  partition: 'network partitions',
  restart: 'restarts',
};
/** How many times longer a search should be after it has missed something. */
const longerSearchFactor = 5;
/** The history of a run of this depth has few concurrent calls. */
const shortDepth = 50;
/** A node is silent by more than chance if its peers would have answered so many of its reads. */
const expectedAnswersMin = 20;
const waiverAdvice =
  'Correct the cluster, or avoid the known failure in the adapter, and remove the waiver.';

const claimKindByFailure: Readonly<Record<FuzzFailure['kind'], ClaimKind>> = {
  rule: 'rule',
  history: 'history',
  progress: 'property',
  crash: 'property',
  hang: 'property',
};

export function fuzzFindings(result: SearchResult): FuzzFindings {
  return new Accounting(result).complete();
}

function boundsOf({ nodes }: Description, { eventCounts }: Totals): string {
  const faults = Object.keys(eventCounts).filter(
    (kind) =>
      eventCounts[kind]! > 0 &&
      (networkFaults.includes(kind) || /^(restart|fault |change )/.test(kind)),
  );
  const names = faults.map((kind) => faultNames[kind] ?? kind.replace(/^fault /, ''));
  const size = `${nodes.length} ${nodes.length === 1 ? 'node' : 'nodes'}`;
  return `${size} and ${names.length === 0 ? 'no faults' : `these faults: ${names.join(', ')}`}`;
}

class Accounting {
  readonly #claims: Omit<Claim, 'subject' | 'scope'>[] = [];
  readonly #gaps: Gap[] = [];
  /** Also names the judges that the cluster does not call for, which are no gap. */
  readonly #notChecked: FuzzReport['notChecked'] = [];
  readonly #description: Description;
  readonly #rules: Rules | undefined;
  readonly #totals: Totals;
  readonly #converging: readonly string[];
  /** Whether the search used its whole budget. Only then is it a gap that something never occurred. */
  readonly #isComplete: boolean;
  readonly #result: SearchResult;

  constructor(result: SearchResult) {
    this.#result = result;
    const { setup, totals, firstView, failure, isReplay, isStopped } = result;
    this.#description = setup.nodes.description;
    this.#rules = setup.rules;
    this.#totals = totals;
    this.#converging = convergingFields(this.#description, firstView);
    this.#isComplete = failure === undefined && !isReplay && !isStopped && totals.runs > 0;
  }

  complete(): FuzzFindings {
    const description = this.#description;
    const totals = this.#totals;
    this.#addRules();
    this.#addGoals();
    this.#addHistories();
    this.#addOperations();
    this.#addProgress();
    this.#addPromises();
    this.#addExcuses();
    this.#addWaivers();
    if (this.#isComplete) {
      this.#addUnjudgedMembers();
      this.#addSilentNodes();
      this.#addConstantFields();
      this.#addMissingEvents();
    }
    const checked = this.#claims
      .filter(({ kind, evidence }) => evidence > 0 && kind !== 'goal' && kind !== 'operation')
      .map(({ name }) => name);
    const [subject, bounds] = [description.name, boundsOf(description, totals)];
    const claims = this.#claimsWithFailure().map((claim): Claim => ({
      ...claim,
      subject,
      scope: 'sampled',
      bounds,
    }));
    const notChecked =
      totals.runs > 0
        ? this.#notChecked
        : ['rules', 'linearizability', 'progress'].map((name) => ({
            name,
            reason: 'no run was completed',
          }));
    return { ...withSubject({ claims, gaps: this.#gaps }, subject), checked, notChecked };
  }

  #claimsWithFailure(): Omit<Claim, 'scope' | 'subject'>[] {
    const { failure } = this.#result;
    if (failure === undefined) return this.#claims;
    const { name, summary: violation } = failure;
    const kind = claimKindByFailure[failure.kind];
    const claim = this.#claims.find((each) => each.kind === kind && each.name === name);
    const evidence = Math.max(1, claim?.evidence ?? 0);
    return [{ kind, name, evidence, violation }, ...this.#claims.filter((each) => each !== claim)];
  }

  #longerSearch(sentence: (setting: string) => string): Advice {
    const { steps = Math.max(stepsDefault, this.#totals.events) } = this.#result;
    const rounded = Number((longerSearchFactor * steps).toPrecision(1));
    return settingAdvice(
      'steps',
      Math.max(stepsDefault, rounded),
      sentence,
      this.#result.hasTimeBudget,
    );
  }

  #isWaived(name: string): boolean {
    return this.#result.setup.waivers.has(name);
  }

  /** A waived check cannot fail, so it has no evidence. */
  #claim(kind: ClaimKind, name: string, evidence: number): void {
    this.#claims.push({ kind, name, evidence: this.#isWaived(name) ? 0 : evidence });
  }

  #addRules(): void {
    const rules = this.#rules;
    const gaps = this.#gaps;
    const fields = Object.keys(this.#result.firstView);
    if (rules === undefined) {
      this.#notChecked.push({ name: 'rules', reason: 'the cluster names none' });
      const unread = fields.filter((field) => !this.#converging.includes(field));
      if (unread.length > 0 && this.#result.failure === undefined)
        gaps.push(
          gap('no-rules', `no rule checks these fields of the view: ${unread.join(', ')}`, {
            items: unread.map((content) => ({ content })),
          }),
        );
      return;
    }
    const { runs, observations } = this.#totals;
    for (const name of rules.names)
      this.#claim('rule', name, rules.initialOnly.includes(name) ? runs : observations);
    for (const name of rules.initialOnly)
      gaps.push(
        gap('initial-states-only', `${name} was checked only at the start`, {
          name,
          next: "List it under INVARIANTS in the rules' cfg.",
        }),
      );
    const unread = fields.filter((field) => !rules.fields.includes(field));
    const isGoal = (name: string): boolean => rules.skippedGoals.includes(name);
    const isOptional = (name: string): boolean =>
      internalRules.includes(name) && !internalFields.some((field) => fields.includes(field));
    for (const { name, fields: missing, isShipped } of rules.skipped) {
      const reason = `the view lacks ${missing.join(', ')}`;
      const text = `${name} was skipped, because ${reason}`;
      this.#notChecked.push({ name, reason });
      // Gaps that are listed together share one step.
      const alike = rules.skipped.filter(
        (each) => isGoal(each.name) === isGoal(name) && isOptional(each.name) === isOptional(name),
      );
      const next = missingFieldsAdvice(
        rules.name,
        alike.flatMap((each) => each.fields),
        unread,
      );
      const id = isShipped ? 'unchecked-rule' : 'unchecked-property';
      const accepted = isOptional(name) && { accepted: 'optional, for views with next and match' };
      if (!isGoal(name)) this.#claim('rule', name, 0);
      gaps.push(gap(id, text, { name, next, ...accepted }));
    }
    for (const name of rules.unused)
      gaps.push(
        gap('ineffective-formula', `${rules.name} defines ${name}, but never uses it`, {
          name,
          next: "List it under INVARIANTS or PROPERTIES in the rules' cfg. If it is a state to reach, start its name with Goal.",
        }),
      );
    if (this.#result.failure === undefined)
      gaps.push(...(rules.mistakes?.(this.#isComplete) ?? []));
    // The other judges cannot replace a spec that the user has asked for.
    if (rules.names.length > 0) return;
    const missing = [...new Set(rules.skipped.flatMap((each) => each.fields))].sort().join(', ');
    const text = `no rule of ${rules.name} applies, because the view lacks ${missing}`;
    const next =
      'Return those fields from `view`. If the nodes have none of them, set `rules` to a spec of your own.';
    gaps.push(gap('nothing-checked', text, { next }));
  }

  #addGoals(): void {
    const gaps = this.#gaps;
    const { goals, failure, isStopped } = this.#result;
    const advice = this.#longerSearch(
      (setting) =>
        `Search for longer, with ${setting}. If that fails too, add the timer or handler that leads there.`,
    );
    for (const { name, reached } of goals) {
      this.#claim('goal', name, Number(reached));
      if (!reached && failure === undefined && !isStopped)
        gaps.push(gap('unreached-goal', `no run reached ${name}`, { name, ...advice }));
    }
  }

  #addHistories(): void {
    const gaps = this.#gaps;
    const notChecked = this.#notChecked;
    const { write, read } = this.#description;
    const { histories, undecidedHistories, checkedCalls, conflictingAnswers } = this.#totals;
    const name = 'linearizability';
    const unread = 'no read was answered, and no list `applied` in the view converged';
    if (histories === 0) notChecked.push({ name, reason: unread });
    if (histories > 0 || ((write || read) && !this.#result.isReplay))
      this.#claim('history', name, histories);
    if (undecidedHistories > 0) {
      notChecked.push({ name, reason: `${undecidedHistories} histories were too hard` });
      const text = "the clients' history of a run was too hard to check";
      const next =
        'Answer each read with the list of all applied values, as in reply.ok([1, 2]), or lower `depth`.';
      gaps.push(gap('undecided-step', text, { name, next, count: undecidedHistories }));
    } else if (this.#isComplete && (write || read) && checkedCalls.write === 0) {
      const reason = histories === 0 ? unread : 'no read followed an acknowledged write';
      const next =
        'Give the cluster a `write` handler, and return the list of applied values as `applied` from `view`.';
      if (!this.#isWaived(name))
        gaps.push(gap('no-rules', `no write was read back: ${reason}`, { name, next }));
    }
    if (conflictingAnswers === 0) return;
    const text = 'a write was both acknowledged and refused, and only its first answer was checked';
    const next = 'Call reply.fail only for a write that never takes effect.';
    gaps.push(gap('excused-result', text, { name: 'write', next, count: conflictingAnswers }));
  }

  #addOperations(): void {
    const { answeredCalls, checkedCalls, eventCounts } = this.#totals;
    for (const name of ['write', 'read'] as const) {
      if (!this.#description[name]) continue;
      const byHistory = this.#isWaived('linearizability') ? 0 : checkedCalls[name];
      const byViews = name === 'write' && this.#doViewsShowWrites() ? answeredCalls.write : 0;
      const evidence = Math.max(byHistory, byViews);
      if (evidence > 0 || this.#isComplete) this.#claim('operation', name, evidence);
      if (evidence > 0 || !this.#isComplete) continue;
      const waiver = this.#result.waivers.find((each) => each.name === 'linearizability');
      const answered = formatInteger(answeredCalls[name]);
      if (answeredCalls[name] === 0) {
        const text = `the nodes accepted ${formatInteger(eventCounts[name]!)} ${name}s, and none succeeded`;
        const next =
          'Call reply.ok when that operation succeeds. If it does so only rarely, raise `steps`. If the nodes do not offer it, remove its handler.';
        this.#gaps.push(gap('nothing-checked', text, { name, next }));
      } else if (waiver !== undefined && checkedCalls[name] > 0) {
        const text = `only the waived check of linearizability looks at a ${name}`;
        this.#gaps.push(gap('unchecked-operation', text, { name, accepted: waiver.reason }));
      } else if (name === 'write') {
        const text = `nothing checked any of the ${answered} acknowledged writes`;
        const next =
          'Return `applied` from `view`: the list of the values that the node has applied, in order.';
        this.#gaps.push(gap('nothing-checked', text, { name, next }));
      } else {
        const text = `none of the histories with the ${answered} answered reads was decided`;
        const advice = settingAdvice(
          'depth',
          shortDepth,
          (setting) => `Make the runs shorter, as with ${setting}.`,
        );
        this.#gaps.push(gap('undecided', text, { name, ...advice }));
      }
    }
  }

  /** Whether a rule, or the comparison of the nodes' final states, could notice a mishandled write. */
  #doViewsShowWrites(): boolean {
    const rules = this.#rules;
    const isInformative = (field: string): boolean =>
      !electionFields.has(field) && !this.#result.constantFields.has(field);
    if (rules?.names.some((name) => !this.#isWaived(name)))
      if (rules.readsAcknowledged || rules.fields.some(isInformative)) return true;
    return !this.#isWaived('progress') && this.#converging.some(isInformative);
  }

  #addProgress(): void {
    const gaps = this.#gaps;
    const notChecked = this.#notChecked;
    const converging = this.#converging;
    const description = this.#description;
    const { healedRuns, unequalField } = this.#totals;
    const name = 'progress';
    if (converging.length > 0 || description.write || this.#totals.outages > 0) {
      this.#claim('property', name, healedRuns);
      if (healedRuns === 0)
        notChecked.push({
          name,
          reason: 'every run failed or stalled before the nodes could recover',
        });
    }
    if (converging.length === 0) {
      const reason = 'the view lacks `applied` and `commit`, and `converge` is not set';
      notChecked.push({ name: 'convergence', reason });
      const accepted = description.converge && { accepted: 'requested with an empty `converge`' };
      const text = `the nodes' final states were not compared: ${reason}`;
      const next =
        "Set the cluster's `converge` to the list of the fields of `view` that must become equal on all nodes.";
      if (description.write && description.nodes.length > 1 && this.#result.failure === undefined)
        gaps.push(gap('no-rules', text, { name: 'convergence', next, ...accepted }));
    } else if (unequalField !== undefined && this.#result.failure === undefined) {
      const text = `runs ended with ${unequalField} unequal, because \`converge\` omits it`;
      const next = `Add ${unequalField} to \`converge\`, which replaces the default.`;
      gaps.push(gap('no-rules', text, { name: unequalField, next }));
    }
    if (!description.write)
      notChecked.push({ name: 'service after healing', reason: 'the cluster has no client' });
  }

  /** What the judge of progress did not demand. */
  #addPromises(): void {
    const gaps = this.#gaps;
    const description = this.#description;
    const totals = this.#totals;
    const { tolerates, needsElections, nodes, write } = description;
    const { firstView } = this.#result;
    const declare = (name: string, text: string): void =>
      void gaps.push(gap('weaker-progress', text, { name, accepted: `declared by \`${name}\`` }));
    if (typeof tolerates === 'number' && 2 * (tolerates + 1) < nodes.length)
      declare('tolerates', `at most ${tolerates} of ${nodes.length} nodes stayed down`);
    if (needsElections) declare('needsElections', 'nodes timed out although they heard a leader');
    const minority = Math.floor((nodes.length - 1) / 2);
    if (this.#isComplete && (tolerates ?? 0) > minority) {
      const text = `\`tolerates\` is ${tolerates}, but no run left more than ${minority} of ${nodes.length} nodes down`;
      const next = `Set \`tolerates\` to ${minority}, because an outage always leaves a majority.`;
      gaps.push(gap('event-never-happened', text, { name: 'tolerates', next }));
    }
    if (this.#result.failure === undefined)
      for (const [promise, summary] of totals.unkeptPromises)
        gaps.push(undeclaredGap(promise, summary));
    if (totals.unkeptPromises.has('outage')) return;
    if (totals.outages > 0 || !this.#isComplete || nodes.length < 3 || tolerates === 0) return;
    const name = 'service with a minority down';
    const advice = this.#longerSearch(
      (setting) =>
        `Search for longer, with ${setting} and at least three voters. If no node may fail, set \`tolerates: 0\`.`,
    );
    if (this.#isWaived('progress')) this.#notChecked.push({ name, reason: 'progress is waived' });
    else if (promisesToSurvive(description, firstView))
      gaps.push(
        gap('event-never-happened', 'no run showed that the others serve while a node is down', {
          name: 'outage',
          ...advice,
        }),
      );
    else if (write && !hasFailover(description, firstView))
      this.#notChecked.push({ name, reason: 'the cluster has no timeouts, terms or `tolerates`' });
  }

  #addExcuses(): void {
    const { excusedRuns, runs } = this.#totals;
    for (const [reason, count] of excusedRuns)
      this.#gaps.push(gap('excused-stall', `a run made no progress, but ${reason}`, { count }));
    const excused = [...excusedRuns.values()].reduce((sum, count) => sum + count, 0);
    if (!this.#isComplete || 2 * excused <= runs || this.#isWaived('progress')) return;
    const text = `${formatInteger(excused)} of ${formatInteger(runs)} runs stalled during a change of membership`;
    const next = 'Check that each view shows the configuration that its node uses.';
    this.#gaps.push(gap('nothing-checked', text, { name: 'progress', next }));
  }

  /** The views decide who must converge, so one that leaves out a node exempts it. */
  #addUnjudgedMembers(): void {
    const { nodes, changes } = this.#description;
    const { members } = this.#totals;
    const next =
      'Return every member in `voters` or `learners` from `view`. If a node never joins, remove it from `nodes`.';
    const add = (name: string, text: string): void =>
      void this.#gaps.push(gap('incomplete-view', text, { name, next }));
    for (const node of members.size > 0 ? nodes : [])
      if (!members.has(node))
        add(node, `node ${node} ended no run as a member, so it never had to converge`);
    if (
      changes.length > 0 &&
      configurationFields.every((each) => !(each in this.#result.firstView))
    )
      add('changes', 'no change of membership had to take effect, because the view lacks voters');
  }

  #addWaivers(): void {
    const { runs: allRuns, histories } = this.#totals;
    const mayBeFixed = this.#isComplete && !this.#result.isOneShard;
    for (const { name, runs, reason } of this.#result.waivers) {
      const use =
        runs > 0
          ? `failed in ${formatInteger(runs)} ${runs === 1 ? 'run' : 'runs'}`
          : `never applied${mayBeFixed ? '; remove the waiver if the bug is fixed' : ''}`;
      const accepted = `${reason} (${use})`;
      this.#gaps.push(
        gap('waived-failure', `${name} is waived`, { name, accepted, next: waiverAdvice }),
      );
      if (runs === 0 || !['progress', 'crash', 'hang'].includes(name)) continue;
      // Only a list on which the nodes have converged counts as a read.
      const omitted = `the final state of ${runs} of ${allRuns} runs`;
      if (histories > 0)
        this.#notChecked.push({
          name: 'linearizability',
          reason: `${omitted}, because ${name} is waived`,
        });
      const text = `${omitted} was not checked`;
      this.#gaps.push(
        gap('waived-failure', text, { name, accepted: `${name} is waived`, next: waiverAdvice }),
      );
      if (!this.#isComplete || 2 * runs <= allRuns) continue;
      const share = `${formatInteger(runs)} of ${formatInteger(allRuns)} runs`;
      // A waiver of progress ends a run only after the rules have judged all of its faults.
      const id = name !== 'progress' && runs === allRuns ? 'nothing-checked' : 'behind-failure';
      this.#gaps.push(
        gap(id, `the waiver of ${name} ended ${share}`, { name, next: waiverAdvice }),
      );
    }
  }

  /** An unanswered write is still checked, once a read or a view shows it. */
  #addSilentNodes(): void {
    const { readsByNode, eventCounts } = this.#totals;
    const answers = [...readsByNode.values()].reduce((sum, { answered }) => sum + answered, 0);
    for (const [name, { accepted, answered }] of readsByNode) {
      if (answered > 0 || accepted === 0) continue;
      if ((accepted * answers) / eventCounts['read']! < expectedAnswersMin) continue;
      const text = `node ${name} accepted ${formatInteger(accepted)} reads, and answered none`;
      this.#gaps.push(gap('silent-node', text, { name }));
    }
  }

  #addConstantFields(): void {
    const { constantFields, firstView } = this.#result;
    // The rules on changes apply only if members change, and most hold vacuously without an index.
    const needsIndex = this.#rules?.names.includes('ConfigurationAgreement') === true;
    for (const name of new Set([...(this.#rules?.fields ?? []), ...this.#converging])) {
      const isExempt = mayBeConstant.has(name) && !(name === 'configIndex' && needsIndex);
      if (!constantFields.has(name) || isExempt) continue;
      const text = `the field ${name} was ${JSON.stringify(firstView[name] ?? null)} in every view`;
      const next =
        "Make `view` read the field from the node's current state. If it does, add the handler that changes it.";
      this.#gaps.push(gap('incomplete-view', text, { name, next }));
    }
  }

  #addMissingEvents(): void {
    const { nodes, network, reconnect, restarts } = this.#description;
    const { eventCounts } = this.#totals;
    const add = (name: string, text: string, advice: Advice): void =>
      void this.#gaps.push(gap('event-never-happened', text, { name, ...advice }));
    const faultAdvice = this.#longerSearch((setting) => `Search for longer, with ${setting}.`);
    const handlerAdvice = this.#longerSearch(
      (setting) =>
        `Correct or remove its handler, if that always returns false. Otherwise, search with ${setting}.`,
    );
    const isSilent = eventCounts['deliver'] === 0;
    if (isSilent && nodes.length > 1)
      add('deliver', 'no message was delivered', {
        next: 'Make the nodes send through the `send` function that `start` receives.',
      });
    for (const [kind, count] of Object.entries(eventCounts)) {
      // Whether a message can overtake another depends on the protocol.
      if (count > 0 || ['deliver', 'overtake', 'heal', 'write', 'read'].includes(kind)) continue;
      const fault = faultNames[kind];
      if (fault === undefined) add(kind, `the event "${kind}" never happened`, handlerAdvice);
      else if (!isSilent || !networkFaults.includes(kind))
        add(kind, `no run had ${fault}`, faultAdvice);
    }
    if (reconnect && (network.order !== 'fifo' || !(network.loss || restarts)))
      add(
        'reconnect',
        'the handler `reconnect` was never called, because no connection can break',
        { next: "Use a 'fifo' network with loss or restarts, or remove the handler." },
      );
    this.#gaps.push(...(this.#result.setup.nodes.gaps?.() ?? []));
  }
}
