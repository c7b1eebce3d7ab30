import fastq from 'fastq';
import { bindQueue } from './queue.ts';

export const binding = bindQueue(fastq);
