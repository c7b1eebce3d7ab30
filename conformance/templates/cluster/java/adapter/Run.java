import java.net.*;
import java.nio.file.*;
import java.util.*;
import javax.tools.ToolProvider;

/**
 * Compiles the sources in a directory and runs their class Adapter, because "java Adapter.java" reads
 * only one file before Java 22. With Maven or Gradle, delete this file and run Adapter directly.
 */
public class Run {
  public static void main(String[] arguments) throws Exception {
    var classes = Files.createTempDirectory("adapter");
    var options = new ArrayList<>(List.of("-d", classes.toString()));
    try (var files = Files.walk(Path.of(arguments[0]))) {
      files.map(Path::toString).filter(file -> file.endsWith(".java")).forEach(options::add);
    }
    int status = ToolProvider.getSystemJavaCompiler().run(null, null, null, options.toArray(String[]::new));
    try (var files = Files.walk(classes)) {
      files.forEach(file -> file.toFile().deleteOnExit());
    }
    if (status != 0) System.exit(status);
    var adapter = new URLClassLoader(new URL[] {classes.toUri().toURL()}).loadClass("Adapter");
    adapter.getMethod("main", String[].class).invoke(null, (Object) new String[0]);
  }
}
