/** The JSON encoding of the calls between regions (calls.ts), and of their replies. */
import { fieldSwapper } from '../../platform/fieldSwapper.ts';
import type { Json } from '../errors.ts';
import { swapMemberFields, swapReplicationFields, swapTableFields } from '../table/tableCodec.ts';
import type { Call, Reply } from './calls.ts';

const swapRequestFields = fieldSwapper(
  {},
  { members: swapMemberFields, member: swapMemberFields, replication: swapReplicationFields },
);
/** `VoteReply` is the only reply type with a `kind`. */
const swapAnswerFields = fieldSwapper(
  { kind: 'is' },
  { members: swapMemberFields, table: swapTableFields },
);
const swapCallFields = fieldSwapper(
  { kind: 'is', request: 'asked' },
  { request: swapRequestFields },
);
const swapReplyFields = fieldSwapper({ kind: 'is' }, { answer: swapAnswerFields });

export const encodeCall = (call: Call): string => JSON.stringify(swapCallFields(call));

/** Does not validate the call. */
export const parseCall = (text: string): Call => swapCallFields(JSON.parse(text)) as Call;

export const replyToJson = (reply: Reply): Json => swapReplyFields(reply) as Json;

export const parseReply = (text: string): Reply => swapReplyFields(JSON.parse(text)) as Reply;
