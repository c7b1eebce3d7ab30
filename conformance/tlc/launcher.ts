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

const self = launcherClass.replaceAll('.', '/');
const factory = 'java/rmi/server/RMISocketFactory';
const serverSocket = 'java/net/ServerSocket';
const mainType = '([Ljava/lang/String;)V';

/** Java 8. Methods without branches need no stack map. */
const classVersion = 52;
const access = { public: 0x01, static: 0x08, super: 0x20 };
const tag = { utf8: 1, class: 7, method: 10, nameAndType: 12 };
const op = {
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
const frame = { stack: 2, locals: 3 };

type Bytes = readonly number[];

const u2 = (...values: number[]): Bytes => values.flatMap((value) => [value >> 8, value & 0xff]);
const u4 = (value: number): Bytes => u2(value >>> 16, value & 0xffff);

function classFile(): Buffer {
  const pool: Bytes[] = [];
  // `push` returns the new length, and the pool is numbered from 1.
  const text = (value: string): number =>
    pool.push([tag.utf8, ...u2(value.length), ...Buffer.from(value)]);
  const classOf = (name: string): number => pool.push([tag.class, ...u2(text(name))]);
  const call = (opcode: number, owner: string, name: string, type = '()V'): Bytes => {
    const signature = pool.push([tag.nameAndType, ...u2(text(name), text(type))]);
    return [opcode, ...u2(pool.push([tag.method, ...u2(classOf(owner), signature)]))];
  };
  const create = (name: string): Bytes => [
    op.new,
    ...u2(classOf(name)),
    op.dup,
    ...call(op.invokespecial, name, '<init>'),
  ];
  const method = (flags: number, name: string, type: string, code: Bytes): Bytes => {
    // The trailing zeros count exception handlers and attributes.
    const body = [...u2(frame.stack, frame.locals), ...u4(code.length), ...code, ...u2(0, 0)];
    return [...u2(flags, text(name), text(type), 1, text('Code')), ...u4(body.length), ...body];
  };
  const methods = [
    method(access.public, '<init>', '()V', [
      op.aload0,
      ...call(op.invokespecial, factory, '<init>'),
      op.return,
    ]),
    method(access.public | access.static, 'main', mainType, [
      ...create(self),
      ...call(op.invokestatic, factory, 'setSocketFactory', `(L${factory};)V`),
      op.aload0,
      ...call(op.invokestatic, 'tlc2/TLC', 'main', mainType),
      op.return,
    ]),
    method(access.public, 'createServerSocket', `(I)L${serverSocket};`, [
      ...create(serverSocket),
      op.dup,
      ...call(op.invokevirtual, serverSocket, 'close'),
      op.areturn,
    ]),
    method(access.public, 'createSocket', '(Ljava/lang/String;I)Ljava/net/Socket;', [
      ...create('java/io/IOException'),
      op.athrow,
    ]),
  ];
  // The zeros count interfaces and fields.
  const header = u2(access.public | access.super, classOf(self), classOf(factory), 0, 0);
  return Buffer.from([
    ...u4(0xcafebabe),
    ...u2(0, classVersion, pool.length + 1),
    ...pool.flat(),
    ...header,
    ...u2(methods.length),
    ...methods.flat(),
    ...u2(0),
  ]);
}

const le2 = (...values: number[]): Bytes => values.flatMap((value) => u2(value).toReversed());
const le4 = (...values: number[]): Bytes => values.flatMap((value) => u4(value).toReversed());

/** An uncompressed zip file with the one class. Java cannot archive classes from a directory. */
export function launcherJar(): Buffer {
  const name = Buffer.from(`${self}.class`);
  const content = classFile();
  const zipVersion = 10;
  const entry = [
    ...le2(zipVersion, 0, 0, 0, 0),
    ...le4(crc32(content), content.length, content.length),
    ...le2(name.length, 0),
  ];
  const file = [...le4(0x04034b50), ...entry, ...name, ...content];
  const list = [
    ...le4(0x02014b50),
    ...le2(zipVersion),
    ...entry,
    ...le2(0, 0, 0),
    ...le4(0, 0),
    ...name,
  ];
  const end = [...le4(0x06054b50), ...le2(0, 0, 1, 1), ...le4(list.length, file.length), ...le2(0)];
  return Buffer.from([...file, ...list, ...end]);
}
