/** Runs SANY on many specs in one JVM, because starting it costs twenty times as much as parsing. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deflateRawSync } from 'node:zlib';
import { Cache, cacheKey } from '../../../../conformance/base/cache/cache.ts';
import { contentKey } from '../../../../conformance/tla/spec/contentKey.ts';
import { testJar } from '../../tlcPresent.ts';

const driver = `
import java.io.PrintStream;
import util.ToolIO;

public class Driver {
  public static void main(String[] args) throws Exception {
    for (int i = 1; i < args.length; i++) {
      try (PrintStream out = new PrintStream(args[i] + "/output", "UTF-8")) {
        ToolIO.out = ToolIO.err = out;
        ToolIO.setUserDir(args[i]);
        System.setOut(out);
        if (args[0].equals("xml")) {
          tla2sany.xml.XMLExporter.main(new String[] {"-I", args[i], "-o", "Shop"});
        } else {
          var spec = new tla2sany.modanalyzer.SpecObj("Shop.tla", new util.SimpleFilenameToStream());
          tla2sany.drivers.SANY.frontEndMain(spec, "Shop.tla", out);
        }
      } catch (tla2sany.drivers.FrontEndException reported) {
      }
    }
  }
}`;

/** Returns SANY's output for the Shop.tla in each folder. */
export async function runSany(
  mode: 'messages' | 'xml',
  folders: readonly string[],
): Promise<string[]> {
  const [source, jar] = [join(folders[0]!, 'Driver.java'), await testJar()];
  writeFileSync(source, driver);
  const flags = [
    '-XX:TieredStopAtLevel=1',
    '-XX:+UseSerialGC',
    '-Dfile.encoding=UTF-8',
    `-Djava.io.tmpdir=${folders[0]}`,
  ];
  execFileSync('java', [...flags, '-cp', jar.path, source, mode, ...folders], { stdio: 'pipe' });
  return folders.map((folder) => readFileSync(join(folder, 'output'), 'utf8'));
}

/** Stores the syntax of each spec where `loadSyntax` looks for it. */
export async function cacheSyntax(folders: readonly string[]): Promise<void> {
  for (const [i, output] of (await runSany('xml', folders)).entries()) {
    const key = cacheKey([await contentKey({ module: join(folders[i]!, 'Shop.tla') }), 'xml']);
    await new Cache().put(key, deflateRawSync(output.slice(output.indexOf('<?xml'))));
  }
}
