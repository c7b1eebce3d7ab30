import Breaker from 'opossum';
import { bindBreaker } from './breaker.ts';

export const binding = bindBreaker(Breaker);
