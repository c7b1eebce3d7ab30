import { Mutex } from 'async-mutex-0.3.2';
import { bindMutex } from './mutex.ts';

export const binding = bindMutex(Mutex);
