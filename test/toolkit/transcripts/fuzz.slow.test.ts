import { testTranscripts } from './runner/testTranscripts.ts';

testTranscripts('fuzz');
