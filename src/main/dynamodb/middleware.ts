/**
 * Rebuilds the middleware stack of a request without the steps that find, sign for and describe a
 * connection, which are those that read credentials and ~/.aws.
 */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';

export type Stack = DynamoDBClient['middlewareStack'];
export type Middleware = (next: unknown, context: { endpointV2?: object }) => unknown;

export interface Step {
  readonly middleware: Middleware;
  readonly name?: string;
  /** The step before or after which this one runs. */
  readonly toMiddleware?: string;
}

export const url = new URL('http://dynamodb.invalid');
export const retryStep = 'retryMiddleware';

const connectionSteps = new Set<string | undefined>([
  'endpointV2Middleware',
  'getUserAgentMiddleware',
  'hostHeaderMiddleware',
  'httpAuthSchemeMiddleware',
  'httpSigningMiddleware',
  'awsAuthMiddleware',
  'contentLengthMiddleware',
  'loggerMiddleware',
  'recursionDetectionMiddleware',
]);

const skip: Middleware = (next) => next;

const supplyEndpoint: Middleware = (next, context) => {
  context.endpointV2 = { url };
  return next;
};

export function stepsOf(stack: Stack): Step[] {
  const steps: Step[] = [];
  const add = (_: unknown, step: Step): number => steps.push(step);
  stack.applyToStack({ add, addRelativeTo: add } as unknown as Stack);
  return steps;
}

/** Fills an empty stack with `steps`, in which `retry` replaces the client's own retry step. */
export function addOfflineSteps(stack: Stack, steps: readonly Step[], retry: Middleware): void {
  const kept = steps.filter(({ name }) => !connectionSteps.has(name));
  // The SDK throws if a step is placed relative to a missing one.
  const needsPlaceholders = kept.some(({ toMiddleware }) => connectionSteps.has(toMiddleware));
  stack.add(supplyEndpoint as never);
  for (const step of needsPlaceholders ? steps : kept) {
    const own = connectionSteps.has(step.name) ? skip : step.middleware;
    const middleware = step.name === retryStep ? retry : own;
    const args = [middleware, { ...step, middleware }] as [never, never];
    if (step.toMiddleware === undefined) stack.add(...args);
    else stack.addRelativeTo(...args);
  }
}
