import Breaker from 'opossum-4.2.1';
import { bindBreaker } from './breaker.ts';

export const binding = bindBreaker(Breaker);
