/** The sentences that say where and why a spec rejects a trace. */
import { shorten } from '../base/text/shorten.ts';
import { citation } from '../project/recording/recording.ts';
import type { EventLocation, NamedCall, Rejection } from './schemas/validateReport.ts';

const valueCharsMax = 400;

export const truncate = (text: string): string => shorten(text, valueCharsMax);

export const valueLines = (values: NamedCall['args'] = {}): string[] =>
  Object.entries(values).map(([name, value]) => `${name} = ${truncate(value)}`);

export function callText({ action, args }: NamedCall): string {
  const argumentList = valueLines(args);
  return argumentList.length === 0 ? action : `${action}(${argumentList.join(', ')})`;
}

export function eventText({ actions, args }: EventLocation): string {
  const name = actions.length === 0 ? 'a step without a name' : actions.join(' then ');
  return callText({ action: name, args });
}

/** Summarizes a rejection in one line: its location and its cause. */
export function rejectionLine(rejection: Rejection): string {
  const { event, property } = rejection;
  const prefix = event === undefined ? '' : `${citation(event)}: `;
  const suffix = property === undefined ? '' : ` (${property.file}:${property.line})`;
  return prefix + rejectionCause(rejection) + suffix;
}

export function rejectionCause(rejection: Rejection): string {
  const { event, falseGuard, differences, tlc: tlcError, property } = rejection;
  if (property !== undefined) {
    const { source, name } = property;
    const subject = event === undefined ? 'the initial state' : eventText(event);
    return `${subject} violates ${source} ${name}`;
  }
  const names = differences.map(({ variable }) => variable).join(', ');
  const differenceText = names === '' ? '' : `: the spec expects a different value of ${names}`;
  if (event === undefined)
    return `no initial state of the spec matches the start of this recording${differenceText}`;
  const subject = `${eventText(event)} is not a step of the spec`;
  if (falseGuard !== undefined) return `${subject}: ${falseGuard.text} is false`;
  if (differences.length > 0) return subject + differenceText;
  return tlcError === undefined
    ? `${subject} there`
    : `${subject}: TLC cannot compare the recorded values`;
}
