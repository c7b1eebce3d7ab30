/**
 * Runs once before all tests. On a machine without Java, it downloads a JRE and names it in
 * JAVA_HOME, because many tests have caches of their own. It then declines the JRE for the tests, so
 * that one which hides Java neither finds that JRE nor downloads another.
 */
import { dirname } from 'node:path';
import { getJava, isJavaPresent } from '../conformance/tla/tlc/java.ts';

export async function setup(): Promise<void> {
  const java = await getJava().catch(({ message }: Error) => {
    process.stderr.write(`${message}\nThe tests that need Java are skipped.\n`);
  });
  process.env['BISIM_JRE'] = 'off';
  process.env['BISIM_COMMUNITY'] = 'off';
  if (java && !(await isJavaPresent())) process.env['JAVA_HOME'] = dirname(dirname(java.path));
}
