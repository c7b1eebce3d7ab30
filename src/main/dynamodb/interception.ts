/**
 * Keeps the code's own DynamoDB clients from reaching a real table. A client of a loaded copy of the
 * SDK is redirected in `send`. Any other, such as a bundled one, is stopped in `http.request`.
 *
 * This happens only in Bisim's own process, from the declaration of the tables on. The wrappers stay,
 * because the code may try again after its run.
 */
import http from 'node:http';
import https from 'node:https';
import { createRequire, syncBuiltinESMExports } from 'node:module';
import { commandScope, currentHost, refuse, storeError } from 'bisim/internal/guard';
import type { StoreHost } from 'bisim/store';
import { loadSdk, maxAttemptsOf, noConnection, redirected, type Client } from './sdkClients.ts';
import type { Session } from './session.ts';

type Send = (this: object, ...args: unknown[]) => unknown;

export const sessions = new WeakMap<StoreHost, Session>();
/** The jobs that have declared tables, the instances that have asked for them, and the jobs' clients. */
const guarded = new WeakSet<object>([noConnection]);
const wrapped = new WeakSet<object>();

const isGuarded = (): boolean =>
  [currentHost(), commandScope()].some((owner) => owner !== undefined && guarded.has(owner));

const earlyAdvice =
  'Await `tables.client(runtime)` first in `start`, and send no requests from `close` or from the background work of a module.';

function stopEarlyRequest(): Promise<never> {
  const error = storeError(
    'a DynamoDB request was stopped, because it came before `tables.client(runtime)` or outside an instance',
    earlyAdvice,
  );
  const host = currentHost();
  return host === undefined ? Promise.reject(error) : refuse(host, () => error);
}

/** Code may return the SDK's output as it is, and a retry must not make that result differ. */
function withoutRetryCounts(output: unknown): unknown {
  return Object.assign(output as object, { $metadata: { httpStatusCode: 200 } });
}

function wrapSend(prototype: { send: Send }): void {
  const original = prototype.send;
  prototype.send = function send(...args) {
    const client = this as Client;
    const isDynamoDb = String(client.config.serviceId).startsWith('DynamoDB');
    const { requestHandler } = client.config;
    if (!isDynamoDb) return original.apply(this, args);
    if (!isGuarded() && !guarded.has(requestHandler)) return original.apply(this, args);
    // A module's timer may outlive its job.
    guarded.add(requestHandler);
    const host = currentHost();
    const session = host && sessions.get(host);
    const site = host?.captureSite(send) ?? {};
    const [command, options] = args.filter((arg) => typeof arg !== 'function');
    const result =
      session === undefined
        ? stopEarlyRequest()
        : maxAttemptsOf(client)
            .then((attempts) =>
              original.call(redirected(client, attempts, session, site), command, options),
            )
            .then(withoutRetryCounts);
    const callback = args.find((arg) => typeof arg === 'function') as
      | ((...all: unknown[]) => void)
      | undefined;
    if (callback === undefined) return result;
    return void result.then((output) => callback(null, output), callback);
  };
}

function wrapRequest(module: { request: Send }): void {
  const original = module.request;
  module.request = function request(...args) {
    const target = args
      .flatMap((arg) => Object.entries((arg as http.RequestOptions | undefined)?.headers ?? {}))
      .find(([name]) => name.toLowerCase() === 'x-amz-target')?.[1] as unknown;
    const [service = '', operation = ''] = String(target).split('.');
    if (!service.startsWith('DynamoDB') || !isGuarded()) return original.apply(this, args);
    const error = storeError(
      `${operation} was stopped, because its DynamoDB client cannot be redirected to the scratch tables`,
      'Pass the code the client from `await tables.client(runtime)`, or import its sources instead of a bundle.',
    );
    currentHost()?.fail(error);
    throw error;
  };
  syncBuiltinESMExports();
}

function wrapOnce<T extends object>(target: object, wrap: (target: T) => void): void {
  if (!wrapped.has(target)) wrap(target as T);
  wrapped.add(target);
}

/** Call this when tables are declared. Each package of the SDK exports its base class as `__Client`. */
export function interceptClients(): void {
  const copies = Object.entries(createRequire(import.meta.url).cache)
    .filter(([path]) => /@aws-sdk[\\/](client|lib)-dynamodb/.test(path))
    .map(([, module]) => Object(module?.exports) as { __Client?: { prototype: object } });
  for (const { __Client: base } of [loadSdk(), ...copies])
    if (base) wrapOnce(base.prototype, wrapSend);
  for (const module of [http, https]) wrapOnce(module, wrapRequest);
  guarded.add(commandScope()!);
}

export function guardInstance(host: StoreHost): void {
  guarded.add(host);
}
