/**
 * Messages between nodes that belong to no group. Each is sent as JSON in the `from` field of a
 * `question` message, under a reserved group number.
 */
import type { z } from 'zod/v3';
import type { GroupMessage } from '../../replica/messageCodec.ts';

/**
 * The reserved group number of each topic. Those just below are used for frame parts, handshakes,
 * log positions, heartbeats and admission control.
 */
const topicGroups = { leaderBalance: 2 ** 32 + 16, logRepairs: 2 ** 32 + 17 } as const;

export type Send = (node: string, group: number, message: GroupMessage) => void;

export class Topic<Message> {
  readonly #reservedGroup: number;
  readonly #schema: z.ZodType<Message>;
  readonly #send: Send;
  readonly #receive: (message: Message, node: string) => void;

  constructor(
    name: keyof typeof topicGroups,
    schema: z.ZodType<Message>,
    send: Send,
    receive: (message: Message, node: string) => void,
  ) {
    this.#reservedGroup = topicGroups[name];
    this.#schema = schema;
    this.#send = send;
    this.#receive = receive;
  }

  send(node: string, message: Message): void {
    this.#send(node, this.#reservedGroup, {
      type: 'question',
      from: JSON.stringify(message),
      number: 0,
    });
  }

  /**
   * Handles a message of this topic, and returns false for any other. A message that cannot be
   * parsed may be from a later version, and is dropped.
   */
  tryHandle(group: number, message: GroupMessage, node: string): boolean {
    if (group !== this.#reservedGroup) return false;
    const parsed = this.#schema.safeParse(
      message.type === 'question' && tryParseJson(message.from),
    );
    if (parsed.success) this.#receive(parsed.data, node);
    return true;
  }
}

function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
