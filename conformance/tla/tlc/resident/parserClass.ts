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
 *
 *     public class BisimParser extends PrintStream {
 *       static AtomicInteger uid;
 *       static int placeholderId, firstSpecId;
 *
 *       public void println(String line) {
 *         uid.compareAndSet(placeholderId, firstSpecId);
 *         super.println(line);
 *       }
 *       public static void main(String[] args) {
 *         try {
 *           PrintStream out = System.out;
 *           DataInputStream in = new DataInputStream(System.in);
 *           Field bracketCount = accessibleField(TLAplusParserTokenManager.class, "bracketCount");
 *           uid = (AtomicInteger) accessibleField(SemanticNode.class, "uid").get(null);
 *           int firstId = uid.get();
 *           SANY.frontEndInitialize(new SpecObj("", null), System.err);
 *           placeholderId = uid.get();
 *           Class.forName("tla2sany.semantic.Generator");
 *           firstSpecId = uid.get();
 *           for (;;) {
 *             String folder = in.readUTF();              // throws when the parent has gone
 *             String[] command = {"-I", folder, "-o", in.readUTF()};
 *             ByteArrayOutputStream messages = new ByteArrayOutputStream();
 *             System.setErr(ToolIO.out = ToolIO.err = new BisimParser(messages));
 *             System.setOut(out);
 *             ToolIO.setUserDir(folder);
 *             uid.set(firstId);
 *             bracketCount.setInt(null, 0);
 *             try { XMLExporter.main(command); } catch (Exception exportIsIncomplete) {}
 *             out.print(args[0]);
 *             messages.writeTo(out);
 *             out.print(args[0]);
 *             out.flush();
 *           }
 *         } catch (Throwable any) {
 *           Runtime.getRuntime().halt(1);
 *         }
 *       }
 *     }
 */
import { accessFlags, ClassFile, mainType, opcodes, u2, type Bytes } from '../classFile.ts';

export const parserClass = 'BisimParser';

/** Java 5, the last version whose loops and handlers need no stack maps. */
const classVersion = 49;

const string = 'java/lang/String';
const printStream = 'java/io/PrintStream';
const dataInput = 'java/io/DataInputStream';
const byteOutput = 'java/io/ByteArrayOutputStream';
const counter = 'java/util/concurrent/atomic/AtomicInteger';
const field = 'java/lang/reflect/Field';
const system = 'java/lang/System';
const specObj = 'tla2sany/modanalyzer/SpecObj';
const takesString = `(L${string};)V`;
const takesStream = '(Ljava/io/OutputStream;)V';

const staticTypes = { uid: `L${counter};`, placeholderId: 'I', firstSpecId: 'I' };
const locals = {
  args: 0,
  out: 1,
  in: 2,
  bracketCount: 3,
  firstId: 4,
  folder: 5,
  command: 6,
  messages: 7,
};

const load = (name: keyof typeof locals): Bytes => [opcodes.aload, locals[name]];
const store = (name: keyof typeof locals): Bytes => [opcodes.astore, locals[name]];

class ParserClass extends ClassFile {
  constructor() {
    super(parserClass, printStream);
    for (const [name, type] of Object.entries(staticTypes))
      this.addField(accessFlags.static, name, type);
    const thisAndArgument = [opcodes.aload0, opcodes.aload, 1];
    this.addMethod(accessFlags.public, '<init>', takesStream, [
      ...thisAndArgument,
      ...this.withMember(opcodes.invokespecial, printStream, '<init>', takesStream),
      opcodes.return,
    ]);
    this.addMethod(accessFlags.public, 'println', takesString, [
      ...this.#get('uid'),
      ...this.#get('placeholderId'),
      ...this.#get('firstSpecId'),
      ...this.#call(counter, 'compareAndSet', '(II)Z'),
      opcodes.pop,
      ...thisAndArgument,
      ...this.withMember(opcodes.invokespecial, printStream, 'println', takesString),
      opcodes.return,
    ]);
    this.#addMain();
  }

  #addMain(): void {
    const code = [...this.#setUp()];
    const loop = code.length;
    code.push(...this.#readRequest(), ...this.#reset());
    const start = code.length;
    // The null is a placeholder for the exception, so that both paths continue by popping a value.
    code.push(
      ...load('command'),
      ...this.#callStatic('tla2sany/xml/XMLExporter', 'main', mainType),
      opcodes.aconstNull,
    );
    const end = code.length;
    code.push(opcodes.pop, ...this.#reply());
    code.push(opcodes.goto, ...u2(loop - code.length));
    const halt = code.length;
    code.push(
      ...this.#callStatic('java/lang/Runtime', 'getRuntime', '()Ljava/lang/Runtime;'),
      opcodes.iconst1,
      ...this.#call('java/lang/Runtime', 'halt', '(I)V'),
      opcodes.return,
    );
    this.addMethod(accessFlags.public | accessFlags.static, 'main', mainType, code, [
      { start, end, target: end, catches: 'java/lang/Exception' },
      { start: 0, end: halt, target: halt, catches: 'java/lang/Throwable' },
    ]);
  }

  #setUp(): Bytes {
    const nextId = [...this.#get('uid'), ...this.#call(counter, 'get', '()I')];
    const stdin = this.withMember(opcodes.getstatic, system, 'in', 'Ljava/io/InputStream;');
    return [
      this.withMember(opcodes.getstatic, system, 'out', `L${printStream};`),
      store('out'),
      this.newInstance(dataInput, '(Ljava/io/InputStream;)V', stdin),
      store('in'),
      this.#accessibleField('tla2sany/parser/TLAplusParserTokenManager', 'bracketCount'),
      store('bracketCount'),
      this.#accessibleField('tla2sany/semantic/SemanticNode', 'uid'),
      opcodes.aconstNull,
      this.#call(field, 'get', '(Ljava/lang/Object;)Ljava/lang/Object;'),
      this.withClass(opcodes.checkcast, counter),
      this.#set('uid'),
      [...nextId, opcodes.istore, locals.firstId],
      this.newInstance(specObj, `(L${string};Lutil/FilenameToStream;)V`, [
        ...this.string(''),
        opcodes.aconstNull,
      ]),
      this.withMember(opcodes.getstatic, system, 'err', `L${printStream};`),
      this.#callStatic(
        'tla2sany/drivers/SANY',
        'frontEndInitialize',
        `(L${specObj};L${printStream};)V`,
      ),
      [...nextId, ...this.#set('placeholderId')],
      this.string('tla2sany.semantic.Generator'),
      this.#callStatic('java/lang/Class', 'forName', `(L${string};)Ljava/lang/Class;`),
      opcodes.pop,
      [...nextId, ...this.#set('firstSpecId')],
    ].flat();
  }

  #readRequest(): Bytes {
    const read = [...load('in'), ...this.#call(dataInput, 'readUTF', `()L${string};`)];
    const command = [this.string('-I'), load('folder'), this.string('-o'), read];
    return [
      [...read, ...store('folder')],
      [opcodes.bipush, command.length, ...this.withClass(opcodes.anewarray, string)],
      ...command.map((push, i) => [opcodes.dup, opcodes.bipush, i, ...push, opcodes.aastore]),
      store('command'),
    ].flat();
  }

  #reset(): Bytes {
    return [
      [...this.newInstance(byteOutput), ...store('messages')],
      this.newInstance(parserClass, takesStream, load('messages')),
      ...['out', 'err'].map((name) => [
        opcodes.dup,
        ...this.withMember(opcodes.putstatic, 'util/ToolIO', name, `L${printStream};`),
      ]),
      this.#callStatic(system, 'setErr', `(L${printStream};)V`),
      [...load('out'), ...this.#callStatic(system, 'setOut', `(L${printStream};)V`)],
      [...load('folder'), ...this.#callStatic('util/ToolIO', 'setUserDir', takesString)],
      [...this.#get('uid'), opcodes.iload, locals.firstId, ...this.#call(counter, 'set', '(I)V')],
      [...load('bracketCount'), opcodes.aconstNull, opcodes.iconst0],
      this.#call(field, 'setInt', '(Ljava/lang/Object;I)V'),
    ].flat();
  }

  #reply(): Bytes {
    const printSeparator = [
      ...load('out'),
      ...load('args'),
      opcodes.iconst0,
      opcodes.aaload,
      ...this.#call(printStream, 'print', takesString),
    ];
    return [
      printSeparator,
      [...load('messages'), ...load('out'), ...this.#call(byteOutput, 'writeTo', takesStream)],
      printSeparator,
      [...load('out'), ...this.#call(printStream, 'flush', '()V')],
    ].flat();
  }

  #accessibleField(owner: string, name: string): Bytes {
    return [
      ...this.withClass(opcodes.ldcW, owner),
      ...this.string(name),
      ...this.#call('java/lang/Class', 'getDeclaredField', `(L${string};)L${field};`),
      opcodes.dup,
      opcodes.iconst1,
      ...this.#call(field, 'setAccessible', '(Z)V'),
    ];
  }

  #get(name: keyof typeof staticTypes): Bytes {
    return this.withMember(opcodes.getstatic, parserClass, name, staticTypes[name]);
  }

  #set(name: keyof typeof staticTypes): Bytes {
    return this.withMember(opcodes.putstatic, parserClass, name, staticTypes[name]);
  }

  #call(owner: string, name: string, type: string): Bytes {
    return this.withMember(opcodes.invokevirtual, owner, name, type);
  }

  #callStatic(owner: string, name: string, type: string): Bytes {
    return this.withMember(opcodes.invokestatic, owner, name, type);
  }
}

export const parserClassFile = (): Buffer => new ParserClass().toBuffer(classVersion);
