import Breaker from 'opossum-4.2.0';
import { bindBreaker } from './breaker.ts';

export const binding = bindBreaker(Breaker);
