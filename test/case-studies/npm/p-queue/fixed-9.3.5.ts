import PQueue from 'p-queue';
import { bindFixed } from './fixed.ts';

export const binding = bindFixed(PQueue);
