/** The examples of `bisim init` in the languages that are slow to compile. */
import { describe } from 'vitest';
import { nightlyLanguages, testClusterExamples, testLockExamples } from './languageExamples.ts';

describe('init --language', () => testLockExamples(nightlyLanguages));
describe('init --fuzz', () => testClusterExamples(nightlyLanguages));
