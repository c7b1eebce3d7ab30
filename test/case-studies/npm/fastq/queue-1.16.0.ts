import fastq from 'fastq-1.16.0';
import { bindQueue } from './queue.ts';

export const binding = bindQueue(fastq);
