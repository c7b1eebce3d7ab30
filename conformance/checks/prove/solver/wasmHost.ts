// A process that runs Z3's WebAssembly build on its standard input and output. Z3 blocks its
// thread, so it runs in a worker while the main thread exits as soon as the parent is gone.

import { createRequire } from 'node:module';
import { Worker, parentPort, workerData, type MessagePort } from 'node:worker_threads';
import { endRequest, resetRequest } from './protocol.ts';

/** The synchronous entry points. The package's asynchronous ones start a thread for each call. */
interface Z3Module {
  readonly HEAPU32: Uint32Array;
  _malloc(bytes: number): number;
  _free(address: number): void;
  ccall(name: string, returns: 'string', types: string[], args: number[]): string;
}

interface Z3Api {
  global_param_reset_all(): void;
  mk_config(): number;
  mk_context(config: number): number;
  del_context(context: number): void;
}

interface Z3Package {
  init(): Promise<{ Z3: Z3Api; em: Z3Module }>;
}

/** Copies the text to the heap: `ccall` would put it on the stack, which large scripts overflow. */
function evaluate(wasmModule: Z3Module, context: number, commands: string): string {
  const bytes = Buffer.from(`${commands}\0`);
  const address = wasmModule._malloc(bytes.length);
  new Uint8Array(wasmModule.HEAPU32.buffer).set(bytes, address);
  const reply = wasmModule.ccall(
    'Z3_eval_smtlib2_string',
    'string',
    ['number', 'number'],
    [context, address],
  );
  wasmModule._free(address);
  return reply;
}

async function runWorker(port: MessagePort, packagePath: string): Promise<void> {
  const { Z3, em } = await (createRequire(import.meta.url)(packagePath) as Z3Package).init();
  const config = Z3.mk_config();
  let context = Z3.mk_context(config);
  port.on('message', (request: string) => {
    // Z3's own reset keeps options, which would make an answer depend on earlier queries.
    const isReset = request.startsWith(resetRequest);
    if (isReset) {
      Z3.del_context(context);
      Z3.global_param_reset_all();
      context = Z3.mk_context(config);
    }
    port.postMessage(evaluate(em, context, isReset ? request.slice(resetRequest.length) : request));
  });
}

function relayStandardStreams(): void {
  const worker = new Worker(new URL(import.meta.url), {
    workerData: process.argv[2],
    resourceLimits: { stackSizeMb: 64 },
  });
  const exit = (): void => void process.kill(process.pid, 'SIGKILL');
  worker.on('message', (reply: string) => process.stdout.write(reply));
  worker.on('error', (error) => process.stderr.write(`${String(error)}\n`, () => process.exit(1)));
  let chunks: string[] = [];
  let tail = '';
  process.stdin.setEncoding('utf8').on('close', exit);
  process.stdin.on('data', (chunk: string) => {
    chunks.push(chunk);
    tail = (tail + chunk).slice(-endRequest.length);
    if (tail !== endRequest) return;
    worker.postMessage(chunks.join(''));
    chunks = [];
  });
}

if (parentPort === null) relayStandardStreams();
else await runWorker(parentPort, workerData as string);
