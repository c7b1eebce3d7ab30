/**
 * Tests that trace validation notices a wrong step. One step of a saved recording of real processes
 * is falsified at a time, and validation must reject exactly that step, for every kind of
 * step.
 *
 * The recording has three replication groups: one for a key of triad's native (non-DynamoDB) API, a
 * table's partition (the parent), and the child that splits off from it. `lower` translates a
 * group's recorded steps into the spec's actions.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { change } from 'bisim/recorder';
import { expect, it, onTestFinished } from 'vitest';
import { boundModel } from '../../../conformance/project/config/bindingFiles.ts';
import { recorded } from '../../../src/recorded/membershipTrace/binding.ts';
import { lower, type ModelStep } from '../../../src/recorded/membershipTrace/lower.ts';
import { readGroups } from '../../../src/recorded/membershipTrace/rawSteps.ts';
import type { RawStep } from '../../../src/recorded/membershipTrace/rawSteps.ts';
import { writeRun } from '../../../src/recorded/membershipTrace/writeRun.ts';
import { hasJava } from '../../toolkit/tlcPresent.ts';
import { isLong } from '../../tier.ts';
import { savedRecordings, unpackRecording } from './savedRecording.ts';
import { validateTraces } from '../../toolkit/withoutConfig.ts';

/**
 * The recorded scenario repeats its requests in each of these phases. Every written value begins
 * with its phase, as in `after-put-a`. Every phase repeats the same faults.
 */
const phases = isLong ? ['before', 'during', 'after', 'healed'] : ['before', 'during'];

interface Fault {
  /** The first step with this action that contains both the phase's name and `find` is falsified. */
  readonly action: string;
  readonly find: RegExp;
  readonly replace: string;
  /** The spec action at which validation must reject the falsified recording. */
  readonly rejectedAt: string;
  /** If set, the edit applies to the step's change to the log, instead of to its arguments. */
  readonly part?: 'changed';
}

/** Replaces a value that a transaction wrote with the one that it overwrote. */
const staleValueEdit = { find: /-txn-/g, replace: '-put-' };

const tableFaults: Readonly<Record<string, Fault>> = {
  'a stale consistent read': {
    action: 'StrongRead',
    ...staleValueEdit,
    rejectedAt: 'StrongReadReturns',
  },
  'a condition decided on a stale item': {
    action: 'Put',
    find: /(?<="reads".*)-txn-/g,
    replace: '-put-',
    rejectedAt: 'Sees',
  },
  'a failed condition reported as a success': {
    action: 'Reply',
    find: /"failed"/g,
    replace: '"ok"',
    rejectedAt: 'Reply',
  },
  'a failed condition that returns a stale item': {
    action: 'Reply',
    ...staleValueEdit,
    rejectedAt: 'Reply',
  },
  'a follower that logs another value': {
    action: 'Accept',
    find: /-put-/g,
    replace: '-other-',
    part: 'changed',
    rejectedAt: 'Accept',
  },
  'a follower that logs another transaction': {
    action: 'Accept',
    ...staleValueEdit,
    part: 'changed',
    rejectedAt: 'Accept',
  },
  'an eventual read of an unwritten value': {
    action: 'EventualRead',
    find: /-(put|txn)-/g,
    replace: '-other-',
    rejectedAt: 'EventualReadReturns',
  },
};

const nativeKeyFaults: Readonly<Record<string, Fault>> = {
  'a stale consistent read': {
    action: 'StrongRead',
    find: /-2"/g,
    replace: '-1"',
    rejectedAt: 'StrongReadReturns',
  },
  'a false condition that holds': {
    action: 'Put',
    find: /("expected":\[\["\w+)-1"/g,
    replace: '$1-0"',
    rejectedAt: 'Compares',
  },
};

/** Returns the falsified step, or undefined if the fault does not apply to it in this phase. */
function falsify(step: RawStep, phase: string, fault: Fault): RawStep | undefined {
  const editsLog = fault.part === 'changed';
  const text = JSON.stringify(editsLog ? (step.changed.get('log') ?? {}) : step.args);
  const edited = text.replace(fault.find, fault.replace);
  if (step.action !== fault.action || !text.includes(`${phase}-`) || edited === text)
    return undefined;
  const value = JSON.parse(edited) as never;
  return editsLog
    ? { ...step, changed: new Map(step.changed).set('log', value) }
    : { ...step, args: value };
}

it.skipIf(!hasJava)(
  'rejects each falsified step where it occurs',
  { tags: 'full', timeout: 900_000 },
  async () => {
    const folder = unpackRecording(savedRecordings.version2);
    const groups = await readGroups(readdirSync(folder).map((name) => join(folder, name)));
    const [nativeKeyGroup, parent, child] = [...groups.values()];
    const [origin] = lower(parent!).children.values();
    const recordedGroups = [
      { name: 'native key', steps: nativeKeyGroup!, faults: nativeKeyFaults },
      { name: 'parent', steps: parent!, faults: tableFaults },
      { name: 'child', steps: child!, faults: tableFaults, origin: origin! },
    ];
    const cases = recordedGroups.flatMap((recordedGroup) =>
      Object.entries(recordedGroup.faults).flatMap(([description, fault], faultIndex) =>
        phases.flatMap((phase) => {
          // The child group did not exist in the first phase. It only reads values inherited from
          // that phase, so the faults after the first four (in its log and its eventual reads) are
          // skipped.
          const isInherited = recordedGroup.origin !== undefined && phase === 'before';
          if (isInherited && faultIndex > 3) return [];
          return { ...recordedGroup, description, fault, phase };
        }),
      ),
    );
    const runs = cases.map(({ name, steps, origin: from, description, fault, phase }, i) => {
      const title = `${name}, ${phase}: ${description}`;
      const index = steps.findIndex((step) => falsify(step, phase, fault) !== undefined);
      expect(index, title).toBeGreaterThan(0);
      const run = lower([...steps.slice(0, index), falsify(steps[index]!, phase, fault)!], from);
      const file = join(folder, `case-${i}.ndjson`);
      writeRun(file, run);
      return {
        title,
        file,
        run,
        expected: `${title}: ${fault.rejectedAt} at ${steps[index]!.source}`,
      };
    });

    const modelWithBinding = await boundModel(recorded, {
      path: import.meta.filename,
      from: folder,
    });
    const { traces } = await validateTraces(
      modelWithBinding,
      runs.map(({ file }) => file),
      { explain: false },
    );

    const actualRejections = runs.map(({ title, file, run }) => {
      const { verdict, matched } = traces.find(({ name }) => basename(name) === basename(file))!;
      const step = verdict === 'rejected' ? run.steps[matched] : undefined;
      return `${title}: ${step?.action ?? verdict} at ${step?.source}`;
    });
    expect(actualRejections).toEqual(runs.map(({ expected }) => expected));
  },
);

it.skipIf(!hasJava)(
  'lets a crash lose a copy only before its fsync',
  { timeout: 300_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'triad-copy-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    // The only member, q, has inherited one slot from a split. r is in no epoch.
    const [member, replicas] = [new Set(['q']), new Set(['q', 'r'])];
    const constants = {
      Replica: replicas,
      Storage: replicas,
      InitialMembers: member,
      Leader: 'q',
      Ballot: new Set([11]),
      Rounds: 10,
      Owner: new Map([[11, 'q']]),
      Inherited: ['noop'],
      CrashLimit: 1,
      Batch: 1,
      Known: new Set([0]),
    };
    const step = (action: string, args: ModelStep['args'], changed = {}): ModelStep => ({
      action,
      args: { r: 'r', ...args },
      changed,
      partial: true,
      source: '',
    });
    const copy = step('Copy', { q: 'q' }, { log: change().put(['r'], ['noop']) });
    const crash = [
      step('Kept', { n: 0 }),
      step('Crash', {}),
      step('Lose', { n: 0 }, { log: change().put(['r'], []), commit: change().put(['r'], 0) }),
    ];
    const files = Object.entries({
      unsynced: [copy, ...crash],
      synced: [copy, step('PersistedWrites', { n: 1 }), ...crash],
    }).map(([name, steps]) => {
      const file = join(folder, `${name}.ndjson`);
      writeRun(file, { constants, steps });
      return file;
    });

    const model = await boundModel(recorded, { path: import.meta.filename, from: folder });
    const { traces } = await validateTraces(model, files, { explain: false });

    expect(traces).toMatchObject([{ verdict: 'accepted' }, { verdict: 'rejected', matched: 4 }]);
  },
);
