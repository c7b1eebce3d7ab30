/**
 * The class that starts TLC without a listening socket. TLC's fingerprint set is an RMI object, so
 * even a local run listens on all interfaces, and neither TLC nor Java has a flag against that.
 * It also wakes the thread that reports a simulation's progress, which waits a fixed minute.
 *
 *     public class TLC extends RMISocketFactory implements Runnable {
 *       public static void main(String[] args) {
 *         RMISocketFactory.setSocketFactory(new TLC());
 *         if (Arrays.toString(args).contains(", -simulate,")) startDaemon(new TLC());
 *         tlc2.TLC.main(args);
 *       }
 *       public void run() {
 *         for (;;) {
 *           Thread.sleep(2000);
 *           Stack threads = new Stack();
 *           threads.addAll(new HashMap(Thread.getAllStackTraces()).keySet());
 *           while (threads.size() > 0) {
 *             Object thread = threads.pop();
 *             if (thread.getClass().getName().equals("tlc2.tool.Simulator$ProgressReport"))
 *               synchronized (thread) { thread.notifyAll(); }
 *           }
 *         }
 *       }
 *       public ServerSocket createServerSocket(int port) {
 *         ServerSocket socket = new ServerSocket(); // never bound
 *         socket.close();                           // ends RMI's accept loop
 *         return socket;
 *       }
 *       public Socket createSocket(String host, int port) { throw new IOException(); }
 *     }
 */
import { crc32 } from 'node:zlib';
import { accessFlags, ClassFile, mainType, opcodes, u2, u4, type Bytes } from './classFile.ts';

export const launcherClass = 'bisim.tlc2.TLC';

const internalClassName = launcherClass.replaceAll('.', '/');
const factoryClass = 'java/rmi/server/RMISocketFactory';
const serverSocketClass = 'java/net/ServerSocket';
const threadClass = 'java/lang/Thread';
/** Java 5, the last version whose branches need no stack maps. */
const classVersion = 49;
const progressIntervalMs = 2_000;

/** Runs `body` if the top of the stack is not zero. */
const ifTrue = (body: Bytes): Bytes => [opcodes.ifeq, ...u2(body.length + 3), ...body];
const jumpBack = (bytes: number): Bytes => [opcodes.goto, ...u2(-bytes)];

function startReporterIfSimulating(file: ClassFile): Bytes {
  const { aload0, dup, iconst1, invokestatic, invokevirtual } = opcodes;
  return [
    aload0,
    ...file.withMember(
      invokestatic,
      'java/util/Arrays',
      'toString',
      '([Ljava/lang/Object;)Ljava/lang/String;',
    ),
    ...file.string(', -simulate,'),
    ...file.withMember(
      invokevirtual,
      'java/lang/String',
      'contains',
      '(Ljava/lang/CharSequence;)Z',
    ),
    ...ifTrue([
      ...file.newInstance(threadClass, '(Ljava/lang/Runnable;)V', file.newInstance(file.name)),
      dup,
      iconst1,
      ...file.withMember(invokevirtual, threadClass, 'setDaemon', '(Z)V'),
      ...file.withMember(invokevirtual, threadClass, 'start'),
    ]),
  ];
}

function reporterLoop(file: ClassFile): Bytes {
  const { aload, astore, dup, invokestatic, monitorenter, monitorexit } = opcodes;
  const call = (owner: string, name: string, type?: string): Bytes =>
    file.withMember(opcodes.invokevirtual, `java/${owner}`, name, type);
  const [threads, thread] = [1, 2];
  const hasMore = [aload, threads, ...call('util/Stack', 'size', '()I')];
  const wakeOne = [
    aload,
    threads,
    ...call('util/Stack', 'pop', '()Ljava/lang/Object;'),
    dup,
    astore,
    thread,
    ...call('lang/Object', 'getClass', '()Ljava/lang/Class;'),
    ...call('lang/Class', 'getName', '()Ljava/lang/String;'),
    ...file.string('tlc2.tool.Simulator$ProgressReport'),
    ...call('lang/Object', 'equals', '(Ljava/lang/Object;)Z'),
    ...ifTrue([
      aload,
      thread,
      dup,
      dup,
      monitorenter,
      ...call('lang/Object', 'notifyAll'),
      monitorexit,
    ]),
  ];
  const traces = file.withMember(
    invokestatic,
    threadClass,
    'getAllStackTraces',
    '()Ljava/util/Map;',
  );
  const round = [
    opcodes.sipush,
    ...u2(progressIntervalMs),
    opcodes.i2l,
    ...file.withMember(invokestatic, threadClass, 'sleep', '(J)V'),
    ...file.newInstance('java/util/Stack'),
    dup,
    astore,
    threads,
    ...file.newInstance('java/util/HashMap', '(Ljava/util/Map;)V', traces),
    ...call('util/HashMap', 'keySet', '()Ljava/util/Set;'),
    ...call('util/Stack', 'addAll', '(Ljava/util/Collection;)Z'),
    opcodes.pop,
    ...hasMore,
    ...ifTrue([...wakeOne, ...jumpBack(hasMore.length + ifTrue(wakeOne).length)]),
  ];
  return [...round, ...jumpBack(round.length)];
}

function classFile(): Buffer {
  const file = new ClassFile(internalClassName, factoryClass, ['java/lang/Runnable']);
  file.addMethod(accessFlags.public, 'run', '()V', reporterLoop(file));
  file.addMethod(accessFlags.public, '<init>', '()V', [
    opcodes.aload0,
    ...file.withMember(opcodes.invokespecial, factoryClass, '<init>'),
    opcodes.return,
  ]);
  file.addMethod(accessFlags.public | accessFlags.static, 'main', mainType, [
    ...file.newInstance(internalClassName),
    ...file.withMember(
      opcodes.invokestatic,
      factoryClass,
      'setSocketFactory',
      `(L${factoryClass};)V`,
    ),
    ...startReporterIfSimulating(file),
    opcodes.aload0,
    ...file.withMember(opcodes.invokestatic, 'tlc2/TLC', 'main', mainType),
    opcodes.return,
  ]);
  file.addMethod(accessFlags.public, 'createServerSocket', `(I)L${serverSocketClass};`, [
    ...file.newInstance(serverSocketClass),
    opcodes.dup,
    ...file.withMember(opcodes.invokevirtual, serverSocketClass, 'close'),
    opcodes.areturn,
  ]);
  file.addMethod(accessFlags.public, 'createSocket', '(Ljava/lang/String;I)Ljava/net/Socket;', [
    ...file.newInstance('java/io/IOException'),
    opcodes.athrow,
  ]);
  return file.toBuffer(classVersion);
}

const littleEndian16 = (...values: number[]): Bytes =>
  values.flatMap((value) => u2(value).toReversed());
const littleEndian32 = (...values: number[]): Bytes =>
  values.flatMap((value) => u4(value).toReversed());

/** An uncompressed zip file with the one class. Java cannot archive classes from a directory. */
export function launcherJar(): Buffer {
  const name = Buffer.from(`${internalClassName}.class`);
  const content = classFile();
  const zipVersion = 10;
  const entryFields = [
    ...littleEndian16(zipVersion, 0, 0, 0, 0),
    ...littleEndian32(crc32(content), content.length, content.length),
    ...littleEndian16(name.length, 0),
  ];
  const localFile = [...littleEndian32(0x04034b50), ...entryFields, ...name, ...content];
  const centralDirectory = [
    ...littleEndian32(0x02014b50),
    ...littleEndian16(zipVersion),
    ...entryFields,
    ...littleEndian16(0, 0, 0),
    ...littleEndian32(0, 0),
    ...name,
  ];
  const endRecord = [
    ...littleEndian32(0x06054b50),
    ...littleEndian16(0, 0, 1, 1),
    ...littleEndian32(centralDirectory.length, localFile.length),
    ...littleEndian16(0),
  ];
  return Buffer.from([...localFile, ...centralDirectory, ...endRecord]);
}
