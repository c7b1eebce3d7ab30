/**
 * One step of a real recording is falsified at a time, and trace validation must reject exactly that
 * step. The long tier (BISIM_LONG=1) falsifies every kind of step in every phase.
 */
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, it } from 'vitest';
import { boundModel } from '../../conformance/model/bindingFiles.ts';
import { validateTraces } from '../../conformance/validate/validateTraces.ts';
import { recorded } from '../../src/recorded/membershipTrace/binding.ts';
import { lower } from '../../src/recorded/membershipTrace/lower.ts';
import { readGroups } from '../../src/recorded/membershipTrace/rawSteps.ts';
import type { RawStep } from '../../src/recorded/membershipTrace/rawSteps.ts';
import { writeRun } from '../../src/recorded/membershipTrace/writeRun.ts';
import { hasJava } from '../toolkit/tlcPresent.ts';
import { savedRecordings, unpackRecording } from './savedRecording.ts';

const isLong = process.env['BISIM_LONG'] === '1';
const phases = ['before', 'during', 'after', 'healed'];

interface Fault {
  /** The first step with this action that contains both the phase's name and `find` is falsified. */
  readonly action: string;
  readonly find: RegExp;
  readonly replace: string;
  /** The spec action at which validation must reject the falsified recording. */
  readonly rejectedAt: string;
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

const keyFaults: Readonly<Record<string, Fault>> = {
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

function falsify(step: RawStep, phase: string, fault: Fault): RawStep | undefined {
  const isLog = fault.part === 'changed';
  const text = JSON.stringify(isLog ? (step.changed.get('log') ?? {}) : step.args);
  const edited = text.replace(fault.find, fault.replace);
  if (step.action !== fault.action || !text.includes(`${phase}-`) || edited === text)
    return undefined;
  const value = JSON.parse(edited) as never;
  return isLog
    ? { ...step, changed: new Map(step.changed).set('log', value) }
    : { ...step, args: value };
}

it.skipIf(!hasJava)(
  'rejects each falsified step where it occurs',
  { timeout: 900_000 },
  async () => {
    const folder = unpackRecording(savedRecordings.version2);
    const groups = await readGroups(readdirSync(folder).map((name) => join(folder, name)));
    const [native, parent, child] = [...groups.values()];
    const [origin] = lower(parent!).children.values();
    const subjects = [
      { name: 'native key', steps: native!, faults: keyFaults },
      { name: 'parent', steps: parent!, faults: tableFaults },
      { name: 'child', steps: child!, faults: tableFaults, origin: origin! },
    ];
    const cases = subjects.flatMap((subject) =>
      Object.entries(subject.faults).flatMap(([description, fault], nth) =>
        phases.flatMap((phase) => {
          // The child group did not exist in the first phase. It only reads values inherited from
          // that phase, so the faults in its log and eventual reads are skipped.
          const isInherited = subject.origin !== undefined && phase === 'before';
          if (isInherited && nth > 3) return [];
          return isLong || nth === 0 || phase === 'after'
            ? { ...subject, description, fault, phase }
            : [];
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

    const bound = await boundModel(recorded, { path: import.meta.filename, from: folder });
    const { traces } = await validateTraces(
      bound,
      runs.map(({ file }) => file),
      { explain: false },
    );

    const found = runs.map(({ title, file, run }) => {
      const { verdict, matched } = traces.find(({ name }) => basename(name) === basename(file))!;
      const step = verdict === 'rejected' ? run.steps[matched] : undefined;
      return `${title}: ${step?.action ?? verdict} at ${step?.source}`;
    });
    expect(found).toEqual(runs.map(({ expected }) => expected));
  },
);
