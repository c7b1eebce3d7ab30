/** The built-in models by the name the command line takes. */
import { bank } from './bankModel.ts';
import { counter } from './counterModel.ts';
import { kv, register } from './kv.ts';
import { etcd } from './etcdModel.ts';
import type { Model } from '../model.ts';
import { numbers } from './numbersModel.ts';
import { mutex } from './mutexModel.ts';
import { queue } from './queueModel.ts';
import { set } from './setModel.ts';
import { stack } from './stackModel.ts';

const all: Readonly<Record<string, Model>> = {
  kv,
  register,
  set: set,
  queue: queue,
  stack: stack,
  counter: counter,
  numbers: numbers,
  bank: bank,
  mutex: mutex,
  etcd: etcd,
};

/** The names of the built-in models. */
export const modelNames: readonly string[] = Object.keys(all);

/** Returns the built-in model with this name, or undefined. */
export function modelNamed(name: string): Model | undefined {
  return Object.hasOwn(all, name) ? all[name] : undefined;
}
