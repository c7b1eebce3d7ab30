// Estimates the memory that stored paths keep alive. Asking the heap would make a search depend on
// when garbage is collected.

import { Composite, Fcn, SetValue, type Value } from '../value/value.ts';
import { explicit } from './stepper.ts';
import type { Step } from './types.ts';

const objectBytes = 140;
/** A set may also cache its elements in TLC's order, and a function may have a domain of its own. */
const elementBytes = 20;
const sampleSize = 50;

function unseenBytes(values: readonly Value[], seen: Set<Value>): number {
  let bytes = objectBytes + elementBytes * values.length;
  for (const value of values) {
    if (!(value instanceof Composite) || seen.has(value)) continue;
    seen.add(value);
    const whole = explicit(value);
    if (whole instanceof SetValue) bytes += unseenBytes(whole.items, seen);
    if (whole instanceof Fcn) bytes += unseenBytes([...whole.values, whole.domain.set], seen);
  }
  return bytes;
}

/** Paths share their prefixes, and a state shares most of its values with its parent. */
export function retainedBy(ends: readonly Step[]): { steps: number; bytesPerStep: number } {
  const all = new Set(ends);
  for (const { parent } of all) if (parent) all.add(parent);
  const sample = [...all].filter((_, i) => i % Math.ceil(all.size / sampleSize) === 0);
  let bytes = 0;
  for (const { parent, state, choices } of sample) {
    const seen = new Set<Value>();
    unseenBytes(parent?.state ?? [], seen);
    bytes += unseenBytes([...state, ...choices], seen);
  }
  return { steps: all.size, bytesPerStep: bytes / sample.length };
}
