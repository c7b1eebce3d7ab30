/** Vitest's side of `testProcess.ts`. */
import { dirname, resolve } from 'node:path';
import { ConformanceError } from '../../base/errors/conformanceError.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { resolveWorkerPath } from '../../base/installation/bundle.ts';
import { OwnProcess } from '../library/ownProcess.ts';
import { pathOf } from '../library/startLibraryProcess.ts';
import type { SuiteOptions } from './planSuite.ts';
import type { RunnableSuite, SuiteOutline, TestOutcome } from './suitePlan.ts';
import type { CodeLocation } from './testedCode.ts';
import type { TestJobs } from './testProcess.ts';

export function startTestProcess(): OwnProcess<TestJobs> {
  const entry = resolveWorkerPath('./testProcess.js', import.meta.url);
  return new OwnProcess({ entry, isLikeThread: true });
}

/** Returns undefined if the binding was given as a value. */
export function locationOf(source: unknown, from: string): CodeLocation | undefined {
  const path = pathOf(source);
  return path === undefined ? undefined : { from, path: resolve(dirname(from), path) };
}

type SuiteRequest = CodeLocation & { readonly options: SuiteOptions };

interface LoadedSuite {
  readonly own: OwnProcess<TestJobs>;
  readonly outline: SuiteOutline;
  readonly environment: string;
}

const loadMsMax = 120_000;

const currentEnvironment = (): string => JSON.stringify(process.env);

async function loadSuite(request: SuiteRequest): Promise<LoadedSuite> {
  const environment = currentEnvironment();
  const own = startTestProcess();
  try {
    return { own, environment, outline: await own.call('planSuite', request) };
  } catch (error) {
    await own.close();
    throw error;
  }
}

export class RemoteSuite implements RunnableSuite {
  readonly outline: SuiteOutline;
  #loaded: LoadedSuite | undefined;
  readonly #request: SuiteRequest;

  private constructor(request: SuiteRequest, loaded: LoadedSuite) {
    this.#request = request;
    this.#loaded = loaded;
    // Any test may have to load the suite again.
    const tests = loaded.outline.tests.map((test) => ({
      ...test,
      timeoutMs: test.timeoutMs ?? loadMsMax,
    }));
    this.outline = { ...loaded.outline, tests };
  }

  static async open(request: SuiteRequest): Promise<RemoteSuite> {
    if (typeof request.options.histories === 'object')
      throw new UsageError(
        'histories',
        'a model object in `histories` cannot be sent to the process of the binding',
        "Name a built-in model, such as 'kv'. If the binding has no database, you can give its value instead.",
      );
    return new RemoteSuite(request, await loadSuite(request));
  }

  async run(index: number, signal: AbortSignal): Promise<TestOutcome> {
    // Since the tests were listed, a hook may have pointed the environment at another database.
    if (this.#loaded?.environment !== currentEnvironment()) {
      await this.close();
      this.#loaded = await loadSuite(this.#request);
    }
    const { own, outline } = this.#loaded;
    if (outline.tests.length !== this.outline.tests.length)
      throw new ConformanceError(
        'the binding has other tests since a hook changed the environment: set it before conformanceSuite',
      );
    // The code of a cancelled test may never answer.
    const abandon = (): void => {
      this.#loaded = undefined;
      void own.close();
    };
    signal.addEventListener('abort', abandon);
    return own
      .call('runTest', index, { signal })
      .finally(() => signal.removeEventListener('abort', abandon));
  }

  async close(): Promise<void> {
    const own = this.#loaded?.own;
    this.#loaded = undefined;
    await own?.callAndClose('closeSuite', undefined);
  }
}
