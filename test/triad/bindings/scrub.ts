/**
 * Checks src/protocol/scrub.ts, which detects replicas whose data is silently wrong, against
 * specs/scrub/Scrub.tla. The scrubber picks a log position (the `marker`), and each replica reports
 * the checksum of its data (`copy`) at that position (`at`). The scrubber compares those with a
 * `reference` rebuilt from the archive, and lists the replicas that differ in `alarm`. The log, the
 * replicas' data and bit flips are simulated.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import type { TlaValue } from '../../../conformance/tla/value/value.ts';
import { apply, compare, init, mark, rebuild, report } from '../../../src/protocol/scrub.ts';
import type { CopyReport, Replica, Scrubber, Step } from '../../../src/protocol/scrub.ts';
import { archive, choose, flipCopy } from './scrub/environment.ts';
import { checksumOf, replicaOf } from './scrub/group.ts';
import type { Bounds, World } from './scrub/group.ts';

type Constants = Readonly<Record<string, TlaValue>>;
type ReplicaArgs = { readonly r: string };

/** The spec's marker between scrubs. */
const noMarker = -1;
const noReport: CopyReport = { at: noMarker, copy: 'none' };

function boundsOf(constants: Constants): Bounds {
  return {
    replicas: [...(constants.Replicas as ReadonlySet<string>)].sort(),
    positionMax: constants.PositionMax as number,
    flipMax: constants.FlipMax as number,
    buggy: [...(constants.BuggyPositions as ReadonlySet<number>)],
  };
}

function perReplica<T>(bounds: Bounds, valueFor: (r: string) => T): Record<string, T> {
  return Object.fromEntries(bounds.replicas.map((r) => [r, valueFor(r)]));
}

/** Applies a step of replica `r`, and delivers any report to the scrubber. */
function applyReplicaStep(
  world: World,
  r: string,
  step: Step<Replica> | undefined,
): World | undefined {
  if (step === undefined) return undefined;
  const replicas = { ...world.replicas, [r]: step.state };
  const reportsSent = step.outputs.flatMap((output) =>
    output.kind === 'send' ? [output.report] : [],
  );
  const [sentReport] = reportsSent;
  if (sentReport === undefined) return { ...world, replicas };
  const reports = { ...world.scrubber.reports, [r]: sentReport };
  return { ...world, replicas, scrubber: { ...world.scrubber, reports } };
}

/** Applies a step of the scrubber, and delivers any marker to every replica. */
function applyScrubberStep(world: World, step: Step<Scrubber> | undefined): World | undefined {
  if (step === undefined) return undefined;
  const markOutput = step.outputs.find((output) => output.kind === 'mark');
  const replicas = markOutput
    ? perReplica(world.bounds, (r) => ({ ...replicaOf(world, r), marker: markOutput.at }))
    : world.replicas;
  return { ...world, replicas, scrubber: step.state };
}

interface ModelState {
  readonly length: number;
  readonly archived: number;
  readonly applied: Readonly<Record<string, number>>;
  readonly flipped: Readonly<Record<string, boolean>>;
  readonly marker: number;
  readonly reports: Readonly<Record<string, CopyReport>>;
  readonly reference: CopyReport;
  readonly alarm: ReadonlySet<string>;
  readonly flips: number;
}

function decode(values: Readonly<Record<string, TlaValue>>, constants: Constants): World {
  const model = values as unknown as ModelState;
  const { length, archived, flipped, flips } = model;
  const bounds = boundsOf(constants);
  const marker = model.marker === noMarker ? undefined : model.marker;
  const sentReports = Object.entries(model.reports).filter(([, { at }]) => at !== noMarker);
  const reportByReplica = Object.fromEntries(sentReports);
  const scrubber: Scrubber = {
    role: 'scrubber',
    marker,
    reports: reportByReplica,
    reference: model.reference.at === noMarker ? undefined : model.reference,
    alarm: [...model.alarm].sort(),
  };
  const replicas = perReplica(bounds, (r): Replica => {
    const pendingMarker = reportByReplica[r] === undefined ? marker : undefined;
    return { role: 'replica', applied: model.applied[r] ?? 0, marker: pendingMarker };
  });
  return { bounds, length, archived, replicas, flipped, scrubber, flips };
}

function view(world: World): Record<string, TlaValue> {
  const { bounds, length, archived, flipped, flips, scrubber } = world;
  return {
    length,
    archived,
    applied: perReplica(bounds, (r) => replicaOf(world, r).applied),
    flipped: { ...flipped },
    marker: scrubber.marker ?? noMarker,
    reports: perReplica(bounds, (r) => ({ ...(scrubber.reports[r] ?? noReport) })),
    reference: { ...(scrubber.reference ?? noReport) },
    alarm: new Set(scrubber.alarm),
    flips,
  };
}

export const scrub = defineBinding<World>({
  name: 'scrub',
  spec: 'specs/scrub/Scrub.tla',
  init: (constants) => {
    const bounds = boundsOf(constants);
    return {
      bounds,
      length: 0,
      archived: 0,
      replicas: perReplica(bounds, () => init('replica')),
      flipped: perReplica(bounds, () => false),
      scrubber: init('scrubber'),
      flips: 0,
    };
  },
  decode,
  view,
  actions: {
    // The group commits one more log entry.
    Choose: choose,
    Archive: archive,
    Apply: (world, { r }: ReplicaArgs) =>
      applyReplicaStep(world, r, apply(replicaOf(world, r), { length: world.length })),
    Mark: (world) => applyScrubberStep(world, mark(world.scrubber, { length: world.length })),
    Report: (world, { r }: ReplicaArgs) =>
      applyReplicaStep(world, r, report(replicaOf(world, r), { copy: checksumOf(world, r) })),
    Rebuild: (world) => {
      const rebuildArgs = { archived: world.archived, copy: 'right' };
      return applyScrubberStep(world, rebuild(world.scrubber, rebuildArgs));
    },
    Compare: (world) =>
      applyScrubberStep(world, compare(world.scrubber, { replicas: world.bounds.replicas })),
    FlipCopy: (world, { r }: ReplicaArgs) => flipCopy(world, r),
  },
});
