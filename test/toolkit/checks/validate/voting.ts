/**
 * An implementation of test/toolkit/specs/Voting.tla, in which servers answer a client's requests,
 * and helpers to record it. The validation tests run it and then corrupt its recordings.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  boundModel,
  type BoundModel,
} from '../../../../conformance/project/config/bindingFiles.ts';
import { createRecorder, modelValue } from '../../../../conformance/recorder.ts';
import type { TlaValue } from '../../../../conformance/recorder.ts';
import type { Binding } from '../../../../conformance/project/binding/binding.ts';
import { createIncrementalValidator } from '../../../../conformance/checks/validate/incrementalValidator.ts';
import { readTraces } from '../../../../conformance/checks/validate/readTraces.ts';
import type {
  ValidateOptions,
  ValidateOutcome,
  ValidationTarget,
} from '../../../../conformance/checks/validate/validateTraces.ts';
import { votingBinding } from './votingBinding.ts';

const specs = fileURLToPath(new URL('../../specs/', import.meta.url));
const none = modelValue('None');
const servers = ['s1', 's2'].map(modelValue);

type Message = Readonly<Record<string, TlaValue>>;

export function votingModel(bindingOverrides: Partial<Binding<unknown>> = {}): Promise<BoundModel> {
  const path = fileURLToPath(new URL('./votingBinding.ts', import.meta.url));
  return boundModel({ ...votingBinding, ...bindingOverrides }, { path, from: specs });
}

/** One line of a recording. It is mutable so that tests can corrupt it before writing it. */
export type Line = Record<string, unknown>;

/** Each method takes one step, and returns the new values of the variables that it changed. */
export class Voting {
  promised = new Map<TlaValue, TlaValue>(servers.map((s) => [s, none]));
  msgs: Message[] = [];
  chosen: TlaValue = none;

  ask(bal: number): { msgs: Set<TlaValue> } {
    return { msgs: this.#send({ type: 'ask', bal, from: none }) };
  }

  answer(server: number, bal: number): Record<string, TlaValue> {
    const from = servers[server]!;
    this.promised = new Map([...this.promised, [from, bal]]);
    return { promised: this.promised, msgs: this.#send({ type: 'answer', bal, from }) };
  }

  choose(bal: number): { chosen: TlaValue } {
    this.chosen = bal;
    return { chosen: bal };
  }

  #send(message: Message): Set<TlaValue> {
    const text = JSON.stringify(message);
    if (!this.msgs.some((each) => JSON.stringify(each) === text)) this.msgs.push(message);
    return new Set<TlaValue>(this.msgs);
  }
}

/** A temporary folder of recordings. The test file calls `remove` when it is done. */
export class Recordings {
  readonly folder = mkdtempSync(join(tmpdir(), 'bisim-validate-'));

  path(name: string): string {
    return join(this.folder, name);
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }

  /**
   * Records a correct run of seven steps, each with its arguments and changes, and returns the
   * path.
   */
  run(name: string, options: { process?: string; run?: string } = {}): string {
    const file = this.path(name);
    const recorder = createRecorder({ file, process: 'p', ...options });
    const program = new Voting();
    const s1 = servers[0]!;
    const s2 = servers[1]!;
    recorder.record('Ask', { b: 1 }, program.ask(1));
    recorder.record('Answer', { s: s1, b: 1 }, program.answer(0, 1));
    recorder.record('Ask', { b: 2 }, program.ask(2));
    recorder.record('Answer', { s: s1, b: 2 }, program.answer(0, 2));
    recorder.record('Answer', { s: s2, b: 2 }, program.answer(1, 2));
    recorder.record('Choose', {}, program.choose(2));
    recorder.record('Ask', { b: 1 }, {});
    recorder.close();
    return file;
  }

  write(name: string, lines: readonly unknown[]): string {
    const file = this.path(name);
    const text = lines.map((line) => (typeof line === 'string' ? line : JSON.stringify(line)));
    writeFileSync(file, `${text.join('\n')}\n`);
    return file;
  }
}

export const header = { bisim: 'trace', version: 1, process: 'p' };

/** Validates a finished file event by event, as `--follow` does. */
export async function validateIncrementally(
  target: ValidationTarget,
  path: string,
  options: ValidateOptions = {},
): Promise<ValidateOutcome> {
  const validator = await createIncrementalValidator(target, options);
  const { modelValues } = validator.specNames;
  const [trace] = (await readTraces([path], { ...options, modelValues })).traces;
  await validator.start(trace!);
  for (const event of trace!.events) validator.push(event);
  return validator.outcome();
}
