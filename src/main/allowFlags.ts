/** The flags that widen what an endpoint answers, for `triad endpoint` and `triad dev`. */
import { parseText } from './command.ts';

export interface AllowFlags {
  readonly allowOrigin?: readonly string[];
  readonly allowHost?: readonly string[];
}

export const allowFlags = {
  allowOrigin: {
    kind: 'parsed',
    placeholder: 'URL',
    parse: parseText,
    brief: 'Also serve the DynamoDB API to web pages from this origin (default: loopback only)',
    variadic: true,
    optional: true,
  },
  allowHost: {
    kind: 'parsed',
    placeholder: 'NAME',
    parse: parseText,
    brief: 'Also serve the DynamoDB API under this host name, as behind a reverse proxy',
    variadic: true,
    optional: true,
  },
} as const;
