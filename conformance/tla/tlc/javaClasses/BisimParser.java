import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.Field;
import java.util.concurrent.atomic.AtomicInteger;
import tla2sany.drivers.SANY;
import tla2sany.modanalyzer.SpecObj;
import tla2sany.parser.TLAplusParserTokenManager;
import tla2sany.semantic.SemanticNode;
import tla2sany.xml.XMLExporter;
import util.ToolIO;

/**
 * The main class of the resident parser, which runs SANY's XML exporter once for each request.
 *
 * Invariant: the export is that of a new JVM, byte for byte.
 *
 * SANY rebuilds its contexts and error logs for each spec, but two static counters survive:
 * - `bracketCount` is the lexer's depth of nested comments. After a comment that is never closed,
 *   the next spec's comments would end in the wrong place.
 * - `uid` numbers the nodes. A new JVM numbers the built-in operators, then a placeholder that the
 *   class Generator creates when it is loaded, and then the spec. Generator is loaded only once, so
 *   `println` skips that id: SANY prints "Parsing file" between the built-in operators and the spec.
 */
public class BisimParser {
  private final PrintStream stdout = System.out;
  private final Field bracketCount;
  private final AtomicInteger uid;
  private final int firstId;
  private final int placeholderId;
  private final int firstSpecId;

  /** The only argument is the separator that ends each part of a reply. */
  public static void main(String[] args) {
    try {
      new BisimParser().serve(args[0]);
    } catch (Throwable any) {
      Runtime.getRuntime().halt(1);
    }
  }

  private BisimParser() throws Exception {
    bracketCount = accessibleField(TLAplusParserTokenManager.class, "bracketCount");
    uid = (AtomicInteger) accessibleField(SemanticNode.class, "uid").get(null);
    firstId = uid.get();
    SANY.frontEndInitialize(new SpecObj("", null), System.err);
    placeholderId = uid.get();
    Class.forName("tla2sany.semantic.Generator");
    firstSpecId = uid.get();
  }

  /** Replies to each request with the XML and SANY's messages. Throws when the parent has gone. */
  private void serve(String separator) throws Exception {
    DataInputStream requests = new DataInputStream(System.in);
    while (true) {
      String folder = requests.readUTF();
      String module = requests.readUTF();
      ByteArrayOutputStream messages = new ByteArrayOutputStream();
      reset(folder, new MessageStream(messages));
      try {
        XMLExporter.main(new String[] {"-I", folder, "-o", module});
      } catch (Exception failure) {
        // The parent sees that the XML is incomplete, and the messages say why.
      }
      stdout.print(separator);
      messages.writeTo(stdout);
      stdout.print(separator);
      stdout.flush();
    }
  }

  private void reset(String folder, PrintStream messages) throws IllegalAccessException {
    ToolIO.out = messages;
    ToolIO.err = messages;
    System.setErr(messages);
    System.setOut(stdout);
    ToolIO.setUserDir(folder);
    uid.set(firstId);
    bracketCount.setInt(null, 0);
  }

  private static Field accessibleField(Class<?> owner, String name) throws NoSuchFieldException {
    Field field = owner.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  class MessageStream extends PrintStream {
    MessageStream(OutputStream target) {
      super(target);
    }

    @Override
    public void println(String line) {
      uid.compareAndSet(placeholderId, firstSpecId);
      super.println(line);
    }
  }
}
