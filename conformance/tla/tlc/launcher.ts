/**
 * The class that starts TLC without a listening socket. TLC's fingerprint set is an RMI object, so
 * even a local run listens on all interfaces, and neither TLC nor Java has a flag against that.
 *
 *     public class TLC extends RMISocketFactory {
 *       public static void main(String[] args) {
 *         RMISocketFactory.setSocketFactory(new TLC());
 *         tlc2.TLC.main(args);
 *       }
 *       public ServerSocket createServerSocket(int port) {
 *         ServerSocket socket = new ServerSocket(); // never bound
 *         socket.close();                           // ends RMI's accept loop
 *         return socket;
 *       }
 *       public Socket createSocket(String host, int port) { throw new IOException(); }
 *     }
 *
 * A JRE has no compiler, so the class file is assembled here (JVM specification, chapter 4).
 */
import { crc32 } from 'node:zlib';

export const launcherClass = 'bisim.tlc2.TLC';

const internalClassName = launcherClass.replaceAll('.', '/');
const factoryClass = 'java/rmi/server/RMISocketFactory';
const serverSocketClass = 'java/net/ServerSocket';
const mainType = '([Ljava/lang/String;)V';

/** Java 8. Methods without branches need no stack map. */
const classVersion = 52;
const accessFlags = { public: 0x01, static: 0x08, super: 0x20 };
const constantTags = { utf8: 1, class: 7, method: 10, nameAndType: 12 };
const opcodes = {
  aload0: 0x2a,
  dup: 0x59,
  areturn: 0xb0,
  return: 0xb1,
  invokevirtual: 0xb6,
  invokespecial: 0xb7,
  invokestatic: 0xb8,
  new: 0xbb,
  athrow: 0xbf,
};
/** The maximum stack depth and number of locals, which suffice for every method above. */
const frameLimits = { stack: 2, locals: 3 };

type Bytes = readonly number[];

/** Big-endian integers of two and four bytes, named as in the JVM specification. */
const u2 = (...values: number[]): Bytes => values.flatMap((value) => [value >> 8, value & 0xff]);
const u4 = (value: number): Bytes => u2(value >>> 16, value & 0xffff);

function classFile(): Buffer {
  const constantPool: Bytes[] = [];
  // `push` returns the new length, and the pool is numbered from 1.
  const addUtf8 = (value: string): number =>
    constantPool.push([constantTags.utf8, ...u2(value.length), ...Buffer.from(value)]);
  const addClass = (name: string): number =>
    constantPool.push([constantTags.class, ...u2(addUtf8(name))]);
  const callInstruction = (opcode: number, owner: string, name: string, type = '()V'): Bytes => {
    const signature = constantPool.push([
      constantTags.nameAndType,
      ...u2(addUtf8(name), addUtf8(type)),
    ]);
    return [
      opcode,
      ...u2(constantPool.push([constantTags.method, ...u2(addClass(owner), signature)])),
    ];
  };
  const newInstanceInstructions = (name: string): Bytes => [
    opcodes.new,
    ...u2(addClass(name)),
    opcodes.dup,
    ...callInstruction(opcodes.invokespecial, name, '<init>'),
  ];
  const method = (flags: number, name: string, type: string, code: Bytes): Bytes => {
    // The trailing zeros count exception handlers and attributes.
    const body = [
      ...u2(frameLimits.stack, frameLimits.locals),
      ...u4(code.length),
      ...code,
      ...u2(0, 0),
    ];
    return [
      ...u2(flags, addUtf8(name), addUtf8(type), 1, addUtf8('Code')),
      ...u4(body.length),
      ...body,
    ];
  };
  const methods = [
    method(accessFlags.public, '<init>', '()V', [
      opcodes.aload0,
      ...callInstruction(opcodes.invokespecial, factoryClass, '<init>'),
      opcodes.return,
    ]),
    method(accessFlags.public | accessFlags.static, 'main', mainType, [
      ...newInstanceInstructions(internalClassName),
      ...callInstruction(
        opcodes.invokestatic,
        factoryClass,
        'setSocketFactory',
        `(L${factoryClass};)V`,
      ),
      opcodes.aload0,
      ...callInstruction(opcodes.invokestatic, 'tlc2/TLC', 'main', mainType),
      opcodes.return,
    ]),
    method(accessFlags.public, 'createServerSocket', `(I)L${serverSocketClass};`, [
      ...newInstanceInstructions(serverSocketClass),
      opcodes.dup,
      ...callInstruction(opcodes.invokevirtual, serverSocketClass, 'close'),
      opcodes.areturn,
    ]),
    method(accessFlags.public, 'createSocket', '(Ljava/lang/String;I)Ljava/net/Socket;', [
      ...newInstanceInstructions('java/io/IOException'),
      opcodes.athrow,
    ]),
  ];
  // The zeros count interfaces and fields.
  const header = u2(
    accessFlags.public | accessFlags.super,
    addClass(internalClassName),
    addClass(factoryClass),
    0,
    0,
  );
  return Buffer.from([
    ...u4(0xcafebabe),
    ...u2(0, classVersion, constantPool.length + 1),
    ...constantPool.flat(),
    ...header,
    ...u2(methods.length),
    ...methods.flat(),
    ...u2(0),
  ]);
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
