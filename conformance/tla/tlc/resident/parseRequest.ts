import type { Jar } from '../jar.ts';
import type { Java } from '../java.ts';
import type { Stage } from '../stage.ts';

/** Asks for the XML export of a staged module. */
export interface ParseRequest extends Pick<Stage, 'folder' | 'specs'> {
  readonly jar: Jar;
  readonly java: Java;
  /** The module's name, without .tla. */
  readonly name: string;
  /** Requests with the same key are for the same text, and may share one parse. */
  readonly contentKey?: string | undefined;
}

interface ParserOutput {
  /** Undefined unless the export is complete. SANY also exports some specs that it rejects. */
  readonly xml: string | undefined;
  /** What SANY printed, including its errors. */
  readonly messages: string;
}

/** Undefined means that the resident parser gave no answer, and that a new JVM must parse. */
export type ParseResult = ParserOutput | 'timeout' | undefined;
