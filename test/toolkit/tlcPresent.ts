// Detects whether this machine can run TLC. Tests that start it are reported as skipped if Java is
// missing.

import { fileURLToPath } from 'node:url';
import { findJava } from '../../conformance/tla/tlc/java.ts';
import { getJar, type Jar } from '../../conformance/tla/tlc/jar.ts';

export const hasJava = await findJava().then(
  () => true,
  () => false,
);

/** Returns the TLC jar that the tests run, fetching it on first use. */
export const testJar = (): Promise<Jar> => getJar();

/** The directory of the specs that the toolkit's tests use. */
export const specs = fileURLToPath(new URL('./specs/', import.meta.url));
