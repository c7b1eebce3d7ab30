import PQueue from 'p-queue-10.0.0';
import { bindFixed } from './fixed.ts';

export const binding = bindFixed(PQueue);
