// The entry of the process that hosts a binding. See bindingProcess.ts.

// Not the globals, which the code may replace with fake timers.
import { clearInterval, setInterval } from 'node:timers';
import { setImmediate } from 'node:timers/promises';
import {
  type AnyBinding,
  type AnyRunningBinding,
  isRunning,
  loadExportedBinding,
} from '../../binding/loadBinding.ts';
import { boundModel } from '../../model/bindingFiles.ts';
import { taskError } from '../../model/taskError.ts';
import { errorOf } from '../../replay/failure.ts';
import { closeBinding } from '../../replay/running/instance.ts';
import { cacheFolder } from '../../sources/cacheFolder.ts';
import type { Call, CodeStep, PathNode } from '../model/codeSide.ts';
import { Comparison } from './comparison.ts';
import {
  heartbeatMs,
  type Host,
  type HostMessage,
  type HostRequest,
  type SentPath,
} from './hostProtocol.ts';
import { pureCode } from './pureCode.ts';
import { RunningCode } from './runningCode.ts';

// Code that announces itself to a process manager must not write to this channel.
const send: (message: HostMessage) => void = process.send!.bind(process);
delete process.send;

const onOffer = (offer: Call): void => send({ offer });
const nodes: PathNode[] = [];
let binding: AnyBinding | AnyRunningBinding;
let seed: number;
let code: ReturnType<typeof pureCode>;
/** Thrown where nothing awaits it, and not yet reported. */
let stray: Error | undefined;

async function reach({ added, node }: SentPath): Promise<PathNode> {
  for (const { parent, ...rest } of added) {
    nodes.push({ ...rest, parent: parent === undefined ? undefined : nodes[parent] });
    await code.at(nodes.at(-1)!);
    // Lets heartbeats through while a restarted host repeats a long path.
    await setImmediate();
  }
  return nodes[node]!;
}

const host: Host = {
  async load(source) {
    const exported = await loadExportedBinding(source.path, cacheFolder('transpiled'));
    binding = exported.binding;
    seed = source.seed;
    const { files } = await boundModel(binding, source);
    const stepMs = isRunning(binding) ? binding.stepMs : undefined;
    return { name: binding.name, exportName: exported.name, files, stepMs };
  },
  bind(signature) {
    code = isRunning(binding)
      ? new RunningCode(binding, new Comparison(binding, signature), { seed, onOffer })
      : pureCode(binding, signature);
    return code.running;
  },
  at: async (path) => code.at(await reach(path)),
  async steps({ calls, ...path }) {
    const node = await reach(path);
    if (code instanceof RunningCode) return code.steps(node, calls);
    const steps: (readonly CodeStep[])[] = [];
    for (const call of calls) {
      onOffer(call);
      steps.push(await code.steps(node, [call]));
    }
    return steps.flat();
  },
  close: () => (code instanceof RunningCode ? code.close() : closeBinding(binding)),
};

async function handle({ id, method, argument }: HostRequest): Promise<void> {
  // Loading has no time limit of its own, so it must not count as a sign of life.
  const heartbeat = method === 'load' ? undefined : setInterval(() => send({}), heartbeatMs);
  try {
    const answer: unknown = await host[method](argument as never);
    // Unhandled rejections are reported once the microtask queue is empty.
    await setImmediate();
    if (stray !== undefined) throw stray;
    send({ id, answer });
  } catch (error) {
    send({ id, error: taskError('explore', error) });
  } finally {
    stray = undefined;
    clearInterval(heartbeat);
  }
}

function noteStray(thrown: unknown): void {
  stray ??= new Error(`uncaught error in this or an earlier step: ${errorOf(thrown).message}`);
}

process.on('uncaughtException', noteStray).on('unhandledRejection', noteStray);
process.on('message', (request: HostRequest) => void handle(request));
process.on('disconnect', () => process.exit());
