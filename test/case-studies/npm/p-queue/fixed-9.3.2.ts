import PQueue from 'p-queue-9.3.2';
import { bindFixed } from './fixed.ts';

export const binding = bindFixed(PQueue);
