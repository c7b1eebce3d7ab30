/** Node loads this first in each process and thread that the code starts. See `children.ts`. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { UsageError } from '../../errors/usageError.ts';
import { traceOrigins } from '../../runtime/callSites.ts';
import { interceptChildren } from '../../runtime/interceptChildren.ts';
import { callerLine } from '../refusal.ts';
import type { ServerFacts } from '../serverRoles.ts';
import { ServerRules } from '../serverRules.ts';
import { StatementCheck } from '../statementCheck.ts';
import { ownOptions } from './childEnvironment.ts';
import { childAdvice } from './childPlan.ts';
import { confineChild, orderVariable, type ChildOrder } from './children.ts';
import { interceptAddOns } from './nativeClients.ts';
import { interceptSockets } from './sockets.ts';
import { allowScratch, type Interceptor } from './use.ts';

function guardThisChild({ address, mayRead, factsFile, reportFile }: ChildOrder): void {
  const facts = existsSync(factsFile)
    ? (JSON.parse(readFileSync(factsFile, 'utf8')) as ServerFacts)
    : undefined;
  const check = facts && new StatementCheck(new ServerRules(facts));
  // A child that retried, or kept a pool open, would make its parent wait for ever.
  const fail = (error: Error): never => {
    const { message, next } = error as UsageError;
    if (existsSync(dirname(reportFile)))
      appendFileSync(reportFile, `${JSON.stringify([message, next])}\n`);
    return process.exit(2);
  };
  const intercept: Interceptor = (use) =>
    allowScratch(use, { check, mayRead }, childAdvice, (refusal) =>
      fail(refusal(callerLine(undefined, use.site))),
    );
  // The server must refuse only for the clients that this guard cannot see.
  const { PGOPTIONS: confiningOptions = '' } = process.env;
  if (mayRead) process.env['PGOPTIONS'] = ownOptions(process.env);
  interceptSockets(intercept);
  interceptAddOns(intercept, () => (process.env['PGOPTIONS'] = confiningOptions));
  const target = address && facts && check && { address, facts, check };
  // The parent's gap covers whatever this child loads or starts.
  const noteChild = (): void => undefined;
  interceptChildren((request, start) =>
    confineChild({ target, mayRead, fail, noteChild }, request, start),
  );
  traceOrigins(() => true);
}

const order = process.env[orderVariable];
if (order !== undefined) guardThisChild(JSON.parse(order) as ChildOrder);
