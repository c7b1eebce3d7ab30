/**
 * Measures the cost of the trace point, with recording off and on. Four builds take turns: one with
 * the trace point's line removed, an identical one that shows the noise, one with the trace point
 * but no recording, and one that records to files.
 *
 * The benchmark first times the state machine runner alone, in nanoseconds per action. It then
 * measures the CPU time of a put through three replicas in this process. The number of actions per
 * put comes from the recording.
 *
 * Usage: npm run bench -- recording [--slices N] [--puts N] [--value BYTES]
 *
 * Exits with 1 if the trace point costs more than 2% of a put while recording is off.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type { Replica } from '../src/services/replica/replica.ts';
import { Group, loadBuild, waitTurns } from './recording/group.ts';
import type { Build } from './recording/group.ts';

const { values } = parseArgs({
  options: {
    slices: { type: 'string', default: '100' },
    puts: { type: 'string', default: '640' },
    value: { type: 'string', default: '100' },
  },
});
const [slices, puts, valueBytes] = [values.slices, values.puts, values.value].map(Number) as [
  number,
  number,
  number,
];
const costMax = 0.02;
const putsInFlight = 64;
const warmUps = 20;
const recordedEvery = 10;
const actionsPerLoop = 20_000;
const loops = 10;
const dist = resolve(import.meta.dirname, '../dist');

/** Copies the build into `folder`, with or without its trace point. */
function copyBuild(folder: string, hasTracePoint: boolean): string {
  cpSync(join(dist, 'src'), folder, { recursive: true });
  const path = join(folder, 'platform/stateMachineRunner.js');
  const text = readFileSync(path, 'utf8');
  const point = /^ *this\.#trace\?\.\(.*\n/gm;
  if (text.match(point)?.length !== 1) throw new Error(`${path} must have exactly one trace point`);
  if (!hasTracePoint) writeFileSync(path, text.replace(point, ''));
  return folder;
}

const value = 'v'.repeat(valueBytes);

function put(leader: Replica, number: number): Promise<void> {
  return new Promise((resolvePut, reject) => {
    leader.calls.put({ token: `t${number}`, key: `k${number % 1_000}`, value }, ({ status }) => {
      if (status === 'ok') resolvePut();
      else reject(new Error(`a put was ${status}`));
    });
  });
}

/** The 10th percentile, which represents a measurement with little interference. */
function tenthPercentile(all: readonly number[]): number {
  const sorted = [...all].sort((a, b) => a - b);
  return sorted[Math.floor(0.1 * (sorted.length - 1))] ?? NaN;
}

/** One build and its measurements. */
class Variant {
  readonly name: string;
  readonly #build: Build;
  readonly #group = new Group();
  readonly #cpuUs: number[] = [];
  readonly #actNs: number[] = [];
  #leader: Replica | undefined;
  #next = 0;

  constructor(name: string, build: Build) {
    this.name = name;
    this.#build = build;
  }

  async open(record?: string): Promise<void> {
    await this.#group.open(this.#build, record);
    this.#leader = await this.#group.electLeader();
  }

  /** Times trivial actions, each of which increments a number and has one output. */
  measureActions(isMeasured: boolean): void {
    let replies = 0;
    const { StateMachineRunner } = this.#build.drive;
    const drive = new StateMachineRunner({ n: 0 }, { reply: () => (replies += 1) });
    const action = ({ n }: { n: number }, { by }: { by: number }) => {
      return { state: { n: n + by }, outputs: [{ kind: 'reply' }] as const };
    };
    const args = { by: 1 };
    const startNs = process.hrtime.bigint();
    for (let i = 0; i < actionsPerLoop; i += 1) drive.act('Put', action, args);
    const ns = Number(process.hrtime.bigint() - startNs) / actionsPerLoop;
    if (replies !== actionsPerLoop || drive.state.n !== actionsPerLoop)
      throw new Error('an action was lost');
    if (isMeasured) this.#actNs.push(ns);
  }

  async measurePuts(isMeasured: boolean): Promise<void> {
    const end = this.#next + puts;
    const before = process.cpuUsage();
    const writer = async (): Promise<void> => {
      while (this.#next < end) await put(this.#leader!, (this.#next += 1));
    };
    await Promise.all(Array.from({ length: putsInFlight }, writer));
    await waitTurns(10);
    const { user, system } = process.cpuUsage(before);
    if (isMeasured) this.#cpuUs.push((user + system) / puts);
  }

  get actNs(): number {
    return tenthPercentile(this.#actNs);
  }

  get putUs(): number {
    return tenthPercentile(this.#cpuUs);
  }

  get puts(): number {
    return this.#next;
  }

  close(): Promise<void> {
    return this.#group.close();
  }
}

/** Rotates the order, so that no build always runs first. */
const rotate = <T>(all: readonly T[], turn: number): readonly T[] =>
  all.map((_, i) => all[(i + turn) % all.length]!);

function countRecordedEvents(folder: string): number {
  const files = readdirSync(folder).map((name) => readFileSync(join(folder, name)));
  return files.reduce((sum, file) => sum + file.filter((byte) => byte === 10).length - 1, 0);
}

execFileSync(process.execPath, [resolve(dist, '../scripts/build.js'), 'src']);
const folder = mkdtempSync(join(dist, 'recording-'));
const records = mkdtempSync(join(tmpdir(), 'triad-recording-'));
try {
  const createVariant = async (name: string, hasTracePoint: boolean): Promise<Variant> => {
    const buildFolder = copyBuild(mkdtempSync(join(folder, 'build-')), hasTracePoint);
    return new Variant(name, await loadBuild(buildFolder, join(dist, 'conformance')));
  };
  const bare = await createVariant('no trace point', false);
  const bareControl = await createVariant('no trace point, again', false);
  const recordingOff = await createVariant('trace point, nothing recorded', true);
  const recordingOn = await createVariant('recording', true);
  const nonRecording = [bare, bareControl, recordingOff];
  for (let turn = 0; turn < warmUps + slices; turn += 1) {
    for (let loop = 0; loop < loops; loop += 1) {
      for (const variant of rotate(nonRecording, turn + loop))
        variant.measureActions(turn >= warmUps);
    }
  }
  for (const variant of nonRecording) await variant.open();
  await recordingOn.open(records);
  for (let turn = 0; turn < warmUps + slices; turn += 1) {
    // Records only some slices, to limit disk use.
    const variants = turn % recordedEvery === 0 ? [...nonRecording, recordingOn] : nonRecording;
    for (const variant of rotate(variants, turn)) await variant.measurePuts(turn >= warmUps);
  }
  for (const variant of [...nonRecording, recordingOn]) await variant.close();
  const actions = countRecordedEvents(records) / recordingOn.puts;
  const share = (actions * (recordingOff.actNs - bare.actNs)) / (1_000 * bare.putUs);
  const load1 = loadavg()[0]!.toFixed(1);
  console.log(`${slices} slices of ${puts} puts of ${valueBytes} bytes; load ${load1}`);
  for (const { name, actNs, putUs } of [...nonRecording, recordingOn]) {
    const loop = Number.isNaN(actNs) ? '' : `${actNs.toFixed(2)} ns per action alone; `;
    const overheadPercent = (100 * (putUs / bare.putUs - 1)).toFixed(1);
    console.log(`${name}: ${loop}${putUs.toFixed(1)} CPU µs per put, ${overheadPercent} % more`);
  }
  console.log(
    `a put is ${actions.toFixed(1)} actions: the trace point takes ${(100 * share).toFixed(3)} % of it`,
  );
  if (!(share <= costMax)) process.exitCode = 1;
} finally {
  rmSync(folder, { recursive: true, force: true });
  rmSync(records, { recursive: true, force: true });
}
