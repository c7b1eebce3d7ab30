/**
 * The JVM of the resident parser, which is started when it is first needed and replaced if it ends.
 *
 * Invariants:
 * - While it is idle it has no folder, and does not keep Node alive.
 * - It ends with this process. An idle JVM exits when its stdin closes, and a busy one is killed
 *   like any other.
 */
import { spawn, type ChildProcessByStdio } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, rmSync } from 'node:fs';
import type { Socket } from 'node:net';
import { dirname, join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { realTimers } from '../../../base/runtime/realTimers.ts';
import { killGroup, registerForCleanup } from '../children.ts';
import { classPathOf } from '../classArchive.ts';
import { toolFlags, toolTimeoutMs } from '../javaTool.ts';
import { cleanEnvironment } from '../jvm.ts';
import { watch } from '../watchdog.ts';
import { parserClass } from '../launcher.ts';
import type { ParseRequest, ParseResult } from './parseRequest.ts';

/** An aborted parse may go on for this long, so that a quick second edit does not cost the JVM. */
const abortGraceMs = 1_000;
/** SANY never forgets a name that it has read, so a JVM is replaced after this many parses. */
const parsesMax = 2_000;

/** The format of Java's `readUTF`, for ASCII text. */
function encode(text: string): Buffer {
  const length = Buffer.alloc(2);
  length.writeUInt16BE(text.length);
  return Buffer.concat([length, Buffer.from(text)]);
}

class Jvm {
  parses = 0;
  hasEnded = false;
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #ended: Promise<undefined>;
  /** Ends each of the two parts of a reply. It is random, so that no spec contains it. */
  readonly #separator = randomUUID();
  #onOutput: ((text: string) => void) | undefined;
  #onEnd: ((result: undefined) => void) | undefined;

  constructor(java: string, flags: readonly string[]) {
    this.#child = spawn(java, [...flags, parserClass, this.#separator], {
      // SANY would read a file config.src in its working directory, so that is not the user's.
      cwd: dirname(java),
      env: cleanEnvironment(),
      detached: true,
      stdio: ['pipe', 'pipe', 'ignore'],
    });
    this.#ended = new Promise((resolve) => {
      const onEnd = (): void => {
        this.hasEnded = true;
        this.#onEnd?.(undefined);
        resolve(undefined);
      };
      this.#child.on('error', onEnd).on('exit', onEnd).unref();
    });
    const { stdin, stdout } = this.#child;
    stdout.setEncoding('utf8').on('data', (text: string) => this.#onOutput?.(text));
    for (const pipe of [stdin, stdout]) (pipe as Socket).on('error', () => undefined).unref();
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** Resolves to undefined if the JVM ends before it has replied. */
  async parse({ specs, name }: ParseRequest): Promise<ParseResult> {
    if (this.hasEnded) return undefined;
    const separator = this.#separator;
    const reply = new Promise<ParseResult>((resolve) => {
      let received = '';
      let tail = '';
      this.#onOutput = (text) => {
        received += text;
        tail = (tail + text).slice(-separator.length);
        if (tail !== separator) return;
        const [output = '', messages = '', end] = received.split(separator);
        if (end === undefined) return;
        this.parses++;
        const start = output.indexOf('<?xml');
        const isComplete = start >= 0 && output.trimEnd().endsWith('</modules>');
        resolve({ xml: isComplete ? output.slice(start) : undefined, messages });
      };
      this.#onEnd = resolve;
    });
    this.#child.stdin.write(Buffer.concat([encode(specs), encode(name)]));
    return reply.finally(() => {
      this.#onOutput = this.#onEnd = undefined;
    });
  }

  async stop(): Promise<void> {
    if (this.hasEnded) return;
    this.#child.ref();
    killGroup(this.pid);
    await this.#ended;
  }
}

export class ParserProcess {
  /** The JVM's temporary folder. Java fixes the path at its start, but it exists only in a parse. */
  readonly #folder: string;
  /** The installations, each a Java and a jar, whose first parse failed. They are not tried again. */
  readonly #unusable = new Set<string>();
  #installation = '';
  #jvm: Jvm | undefined;
  #isClosed = false;

  constructor(temporaryFolder: string) {
    this.#folder = join(temporaryFolder, `bisim-parser-${process.pid}-${randomUUID()}`);
  }

  /** Calls must not overlap. Throws if the folder or the process cannot be created. */
  async parse(request: ParseRequest, signal: AbortSignal): Promise<ParseResult> {
    const installation = [request.java.path, request.jar.path, request.jar.sha256].join('\n');
    if (this.#unusable.has(installation)) return undefined;
    // This fails if the folder exists, so no other user can have prepared it.
    mkdirSync(this.#folder, { mode: 0o700 });
    try {
      mkdirSync(join(this.#folder, 'tmp'));
      const jvm = await this.#jvmFor(installation, request);
      if (jvm === undefined) return undefined;
      const result = await this.#parseWithinLimits(jvm, request, signal);
      if (result === undefined && jvm.parses === 0 && !signal.aborted)
        this.#unusable.add(installation);
      return result;
    } finally {
      rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 });
    }
  }

  /** Kills the JVM, which ends a parse in progress. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#jvm?.stop();
  }

  async #jvmFor(installation: string, { jar, java }: ParseRequest): Promise<Jvm | undefined> {
    const [jvm, folder] = [this.#jvm, this.#folder];
    if (jvm?.hasEnded === false && jvm.parses < parsesMax && installation === this.#installation)
      return jvm;
    await jvm?.stop();
    const flags = [
      ...(await toolFlags(jar, java, { folder, tmp: join(folder, 'tmp') })),
      // By default the heap starts at a share of the machine's memory, which garbage would fill.
      '-Xms64m',
      // Without this, the JVM wakes 20 times a second, and leaves a file behind when it is killed.
      '-XX:-UsePerfData',
      '-cp',
      await classPathOf(jar, folder),
    ];
    if (this.#isClosed) return undefined;
    this.#installation = installation;
    return (this.#jvm = new Jvm(java.path, flags));
  }

  async #parseWithinLimits(
    jvm: Jvm,
    request: ParseRequest,
    signal: AbortSignal,
  ): Promise<ParseResult> {
    let hasTimedOut = false;
    const timers = [
      realTimers.setTimeout(() => {
        hasTimedOut = true;
        void jvm.stop();
      }, toolTimeoutMs),
    ];
    const onAbort = (): void =>
      void timers.push(realTimers.setTimeout(() => void jvm.stop(), abortGraceMs));
    if (signal.aborted) onAbort();
    signal.addEventListener('abort', onAbort, { once: true });
    const releases = [
      registerForCleanup({ pid: jvm.pid, folder: this.#folder }),
      watch(jvm.pid, this.#folder),
    ];
    try {
      return (await jvm.parse(request)) ?? (hasTimedOut ? 'timeout' : undefined);
    } finally {
      signal.removeEventListener('abort', onAbort);
      for (const timer of timers) realTimers.clearTimeout(timer);
      for (const release of releases) release();
    }
  }
}
