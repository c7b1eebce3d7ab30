/**
 * Recognizes replies that wrap their status and value: `"output": {"status": "ok", "value": 2}`.
 *
 * A stored document may have the same fields. So replies count as envelopes only if the whole file
 * shows it: some have a value, some have none, and nothing that was sent has a status.
 */
import { isObject } from '../../../../base/collections/isObject.ts';
import { type Fields } from './adapter.ts';
import { foundFlags } from './statuses.ts';
import { isResponseField, replyPrefix } from './taggedUnions.ts';

function containsStatus(content: unknown): boolean {
  if (Array.isArray(content)) return content.some(containsStatus);
  return isObject(content) && 'status' in content;
}

export class EnvelopeSurvey {
  #hasValue = false;
  #hasAcknowledgement = false;
  #mayBeStored = false;

  get showsEnvelopes(): boolean {
    return this.#hasValue && this.#hasAcknowledgement && !this.#mayBeStored;
  }

  add(record: Fields): void {
    for (const name in record) {
      const content = record[name];
      if (!containsStatus(content)) continue;
      if (!isResponseField(name)) this.#mayBeStored = true;
      else if (isObject(content) && (content['value'] ?? '') !== '') this.#hasValue = true;
      else this.#hasAcknowledgement = true;
    }
  }
}

/** Moves the envelope's status into the record. Its other fields are reported as unread. */
export function withoutEnvelope(record: Fields): Fields {
  const name = Object.keys(record).find(isResponseField) ?? '';
  const envelope = record[name];
  if (!isObject(envelope) || !('status' in envelope)) return record;
  const { value = null, ...others } = envelope;
  const unwrapped: Record<string, unknown> = { ...record, [name]: value };
  for (const [field, content] of Object.entries(others)) {
    if (field === 'status' && !('status' in record)) unwrapped[field] = content;
    else if (!foundFlags.includes(field.toLowerCase())) unwrapped[replyPrefix + field] = content;
    else if (content === false) unwrapped[name] = null;
  }
  return unwrapped;
}
